"""Runs a program against mocks: no Pulumi engine, no Azure, no Docker.

`deploy` returns what the program registered. A test of a program in the folder of a project:

    def test_the_cluster_has_three_managers():
        deployed = testing.deploy(pathlib.Path(__file__).parent, settings={"managers": "3"})

        assert len(deployed.all("azure-swarm:components:ContainerHost")) == 3

docs/programs.md has more examples.
"""

import asyncio
import contextlib
import contextvars
import copy
import dataclasses
import functools
import json
import pathlib
import runpy
import sys
import types
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

import pulumi
import yaml
from pulumi.runtime import config, mocks, rpc
from pulumi.runtime.proto import resource_pb2

from azure_swarm import arm, failures, transformations
from azure_swarm.arm import catalogue
from azure_swarm.providers import base
from azure_swarm.providers.swarm import sdk

__all__ = ["DIGEST", "Deployment", "Mocks", "deploy", "unwrap"]

DIGEST = "sha256:" + "d" * 64


@dataclasses.dataclass
class Deployment:
    """The resources that a program registered, its outputs, and the names of the secret outputs.

    Resources are registered in parallel, so their order says nothing; `depends_on` does.
    """

    resources: list[arm.Resource] = dataclasses.field(default_factory=list)
    """What the program registered: inputs, computed ids and outputs, and options."""
    outputs: dict[str, Any] = dataclasses.field(default_factory=dict)
    """What the program exports."""
    secret_outputs: set[str] = dataclasses.field(default_factory=set)
    """The names of the outputs that are secret."""

    def all(self, token: str) -> list[arm.Resource]:
        """List the resources of a type by name."""
        return [
            resource for resource in arm.sort(self.resources) if resource.token == token
        ]

    def names(self, token: str) -> list[str]:
        """List the names of the resources of a type."""
        return [resource.name for resource in self.all(token)]

    def one(self, token: str, name: str | None = None) -> arm.Resource:
        """Return the only resource of a type, or of a type and a name."""
        matches = [
            resource for resource in self.all(token) if name in (None, resource.name)
        ]
        assert len(matches) == 1, (
            f"{len(matches)} resources {token} {name}: {self.names(token)}"
        )
        return matches[0]


def deploy(
    program: Callable[[], object] | pathlib.Path,
    *,
    project: str = "azure-swarm",
    stack: str = "dev",
    organization: str = "organization",
    preview: bool = False,
    settings: Mapping[str, str] | None = None,
    failing: Collection[str] = (),
    answers: Mapping[str, Mapping[str, Any]] | None = None,
) -> Deployment:
    """Run a function, or the program in the folder of a project, to its end.

    An exception in it reaches the caller.

    A folder's Pulumi.yaml has the project's name and the defaults of its settings.
    Settings without a namespace belong to the project. In a preview, computed outputs
    are unknown. The resources named in `failing` fail, and the program goes on without
    them, as in `pulumi up --continue-on-error`. `answers` has outputs of resources by
    name, beside those that the mocks compute, and the results of functions by token.
    """
    deployment = Deployment()
    defaults = dict[str, str]()
    modules: contextlib.AbstractContextManager[None] = contextlib.nullcontext()
    if isinstance(program, pathlib.Path):
        folder = program.resolve()
        project, defaults = _read_project(program)
        modules = _import_anew(folder)
        program = functools.partial(runpy.run_path, str(folder), run_name="__main__")
    else:
        folder = pathlib.Path.cwd()
    named = {
        key if ":" in key else f"{project}:{key}": value
        for key, value in (defaults | dict(settings or {})).items()
    }

    def run() -> None:
        try:
            asyncio.get_event_loop()
        except RuntimeError:
            # A test that called `asyncio.run` has removed the loop, which Pulumi expects.
            asyncio.set_event_loop(asyncio.new_event_loop())
        monitor = _Monitor(Mocks(preview, answers), deployment.resources, failing)
        config.set_all_config(named)
        mocks.set_mocks(
            monitor.mocks,
            project=project,
            stack=stack,
            preview=preview,
            monitor=monitor,
            organization=organization,
        )
        mocks.test(lambda: _run_and_read_outputs(program, deployment))()  # type: ignore[no-untyped-call]

    with contextlib.chdir(folder), modules:
        # In its own context, mocks, settings and the root resource do not leak into the next run.
        contextvars.Context().run(run)
    return deployment


@contextlib.contextmanager
def _import_anew(folder: pathlib.Path) -> Iterator[None]:
    """Forget the modules that a program imports from its folder, so that they declare their resources in each run."""
    known = set(sys.modules)
    try:
        yield
    finally:
        for name in sys.modules.keys() - known:
            package, _, short_name = name.rpartition(".")
            if _lies_in(folder, sys.modules[name]) and not name.startswith(
                f"{__package__}."
            ):
                del sys.modules[name]
                if package in sys.modules:
                    # `from package import module` looks there first.
                    vars(sys.modules[package]).pop(short_name, None)


def _lies_in(folder: pathlib.Path, module: types.ModuleType) -> bool:
    """True if a module is in a folder, and not in a virtual environment there.

    A package may have no file.
    """
    places = [
        getattr(module, "__file__", None) or "/",
        *getattr(module, "__path__", []),
    ]
    return any(
        pathlib.Path(place).is_relative_to(folder) and "site-packages" not in place
        for place in places
    )


def _read_project(folder: pathlib.Path) -> tuple[str, dict[str, str]]:
    """Return the name of a project and the defaults of its settings."""
    project = yaml.safe_load((folder / "Pulumi.yaml").read_text(encoding="utf-8"))
    entries = {
        # Settings of the project have a default, those of others a value.
        key: entry.get("value", entry.get("default"))
        if isinstance(entry, dict)
        else entry
        for key, entry in (project.get("config") or {}).items()
    }
    texts = {
        key: value if isinstance(value, str) else json.dumps(value)
        for key, value in entries.items()
    }
    return project["name"], {
        key: texts[key] for key, value in entries.items() if value is not None
    }


def _run_and_read_outputs(
    program: Callable[[], object], deployment: Deployment
) -> pulumi.Output[Any]:
    # The root of `set_mocks` has ended already, so it refuses `pulumi.run`.
    pulumi.runtime.settings.set_root_resource(None)  # type: ignore[arg-type]
    root = pulumi.runtime.stack.Stack()
    # Mocks delete nothing.
    vars(root)[failures.PREVENTED] = True
    transformations.drop_version_aliases()
    pulumi.runtime.register_stack_transformation(_run_hooks)
    program()

    async def read(name: str, output: pulumi.Output[Any]) -> None:
        if await output.is_secret():
            deployment.secret_outputs.add(name)
        deployment.outputs[name] = await output.future()

    outputs = {
        name: pulumi.Output.from_input(value) for name, value in root.outputs.items()
    }
    reads: list[pulumi.Output[None]] = [
        pulumi.Output.from_input(read(*output)) for output in outputs.items()
    ]
    return pulumi.Output.all(*reads)


def _run_hooks(args: pulumi.ResourceTransformationArgs) -> None:
    """Run the hooks of a component that the engine runs, also in previews, before it creates one."""
    if isinstance(args.resource, pulumi.CustomResource) or args.opts.hooks is None:
        return
    for hook in args.opts.hooks.before_create or []:
        if (
            isinstance(hook, pulumi.ResourceHook)
            and hook.opts is not None
            and hook.opts.on_dry_run
        ):
            hook(
                pulumi.ResourceHookArgs(
                    "", "", args.name, args.type_, new_inputs=args.props
                )
            )


class _Monitor(mocks.MockMonitor):
    """Keeps every resource that a program registers."""

    def __init__(
        self,
        answers: mocks.Mocks,
        resources: list[arm.Resource],
        failing: Collection[str],
    ) -> None:
        super().__init__(answers)
        self._kept = resources
        self._failed = set(failing)

    def RegisterResource(self, request: Any) -> Any:
        if self._failed.intersection(
            [request.name, *map(_get_name, request.dependencies)]
        ):
            # Pulumi skips what depends on a failed resource.
            self._failed.add(request.name)
            urn = self.make_urn(request.parent, request.type, request.name)
            return resource_pb2.RegisterResourceResponse(
                urn=urn, result=resource_pb2.Result.FAIL
            )
        response = super().RegisterResource(request)  # type: ignore[no-untyped-call]
        if request.type != "pulumi:pulumi:Stack":
            state = self.resources[response.urn]
            self._kept.append(_read_resource(request, state.id or "", state.state))
        for name in set(request.additionalSecretOutputs) & set(response.object):
            # A copy, since the update clears the value first.
            value = copy.deepcopy(response.object[name])
            response.object.update(
                {name: {rpc._special_sig_key: rpc._special_secret_sig, "value": value}}
            )
        return response


def _read_resource(request: Any, id_: str, outputs: dict[str, Any]) -> arm.Resource:
    inputs = rpc.deserialize_properties(request.object)
    aliases = (
        alias.urn
        or ", ".join(
            f"{field.name}: {value}"
            for field, value in alias.spec.ListFields()
            if value
        )
        for alias in request.aliases
    )
    return arm.Resource(
        token=request.type,
        name=request.name,
        inputs=unwrap(inputs),
        secrets=frozenset(_list_secret_paths(inputs, "")),
        id=id_,
        outputs=outputs,
        secret_outputs=tuple(request.additionalSecretOutputs),
        version=request.version,
        parent=_get_name(request.parent),
        depends_on=sorted(_get_name(urn) for urn in request.dependencies),
        deleted_with=_get_name(request.deletedWith),
        protect=request.protect,
        provider=_get_name(request.provider.rpartition("::")[0]),
        replace_on_changes=tuple(request.replaceOnChanges),
        ignore_changes=tuple(request.ignoreChanges),
        delete_before_replace=request.deleteBeforeReplace
        if request.deleteBeforeReplaceDefined
        else None,
        retain_on_delete=request.retainOnDelete,
        custom_timeouts={
            field.name: str(value)
            for field, value in request.customTimeouts.ListFields()
        },
        import_id=request.importId,
        aliases=sorted(aliases),
    )


def _get_name(urn: str) -> str:
    return urn.rpartition("::")[2]


def _list_secret_paths(value: Any, path: str) -> Iterator[str]:
    if rpc.is_rpc_secret(value):
        yield path
    elif isinstance(value, Mapping):
        for key, item in value.items():
            yield from _list_secret_paths(item, f"{path}.{key}" if path else key)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _list_secret_paths(item, f"{path}[{index}]")


def unwrap(value: Any) -> Any:
    """Return a value without the wrapping of secrets, and with integers, which the wire has as floats."""
    if rpc.is_rpc_secret(value):
        return unwrap(rpc.unwrap_rpc_secret(value))
    if isinstance(value, Mapping):
        return {key: unwrap(item) for key, item in value.items()}
    if isinstance(value, list):
        return [unwrap(item) for item in value]
    return int(value) if isinstance(value, float) and value.is_integer() else value


class Mocks(mocks.Mocks):
    """Answers as the providers do.

    In a preview it omits computed outputs, so the program does not know them.
    """

    def __init__(
        self, preview: bool, answers: Mapping[str, Mapping[str, Any]] | None = None
    ) -> None:
        self._preview = preview
        self._answers = answers or {}

    def new_resource(
        self, args: mocks.MockResourceArgs
    ) -> tuple[str | None, dict[str, Any]]:
        """Answer the registration of a resource with its id and its outputs."""
        inputs = unwrap(args.inputs)
        chosen = self._answers.get(args.name, {})
        if self._preview:
            # The answer about a machine's identity has another form than the request.
            return None, {
                key: value for key, value in inputs.items() if key != "identity"
            } | dict(chosen)
        type_ = catalogue.TYPES.get(args.typ)
        compute = (
            type_.mock_outputs
            if type_
            else _OUTPUTS.get(args.typ, lambda name, inputs: {})
        )
        computed = {**_name_outputs(args.typ, args.name), **compute(args.name, inputs)}
        name = inputs.get(type_.name_inputs[-1], args.name) if type_ else args.name
        return catalogue.make_id(args.typ, inputs) or args.name, {
            "name": name,
            **inputs,
            **computed,
            **chosen,
        }

    def call(
        self, args: mocks.MockCallArgs
    ) -> tuple[dict[str, Any], list[tuple[str, str]]]:
        """Answer a function call."""
        if args.token in self._answers:
            return dict(self._answers[args.token]), []
        if args.token == "azure-native:authorization:getClientConfig":
            return dict.fromkeys(
                ("tenantId", "subscriptionId", "clientId", "objectId"),
                catalogue.SUBSCRIPTION,
            ), []
        raise AssertionError(
            f"The mocks have no answer to {args.token}: pass one in `answers`."
        )


def _name_outputs(token: str, resource: str) -> dict[str, str]:
    """Return a value for each output of a type of the swarm provider, such as nodeId-of-worker-0."""
    kind = (
        getattr(sdk, token.rpartition(":")[2]) if token.startswith("swarm:") else None
    )
    names = [base.make_wire_name(name) for name in kind.__annotations__] if kind else []
    return {name: f"{name}-of-{resource}" for name in names}


# Values that tests recognize better, and Docker's. `arm.catalogue` has Azure's part.
_OUTPUTS: dict[str, Callable[[str, dict[str, Any]], dict[str, Any]]] = {
    "swarm:index:SshAuthority": lambda name, inputs: {
        "caPublicKey": "ssh-ed25519 CA comment",
        "caPrivateKey": "ca-private",
        "operatorPublicKey": "ssh-ed25519 OPERATOR",
        "operatorPrivateKey": "operator-private",
    },
    "swarm:index:HostIdentity": lambda name, inputs: {
        "publicKey": f"public-{name}",
        "privateKey": f"private-{name}",
        "certificate": f"certificate-{name}",
    },
    "swarm:index:HostReady": lambda name, inputs: {
        "engineVersion": "28.0",
        "cpus": 2,
        "memoryBytes": 4_000_000_000,
    },
    "swarm:index:RandomToken": lambda name, inputs: {"value": f"token-{name}"},
    "swarm:index:RegistryPassword": lambda name, inputs: {"value": "pass-word"},
    "swarm:index:ImageCopy": lambda name, inputs: {
        "digest": inputs["source"].partition("@")[2] or DIGEST
    },
    "swarm:index:Network": lambda name, inputs: {
        "networkId": f"id-of-{inputs['name']}"
    },
    "swarm:index:Config": lambda name, inputs: {
        "configId": f"id-of-{inputs['name']}",
        "objectName": f"{inputs['name']}-hash",
    },
    "swarm:index:Secret": lambda name, inputs: {
        "secretId": f"id-of-{inputs['name']}",
        "objectName": f"{inputs['name']}-hash",
    },
    "docker:index/remoteImage:RemoteImage": lambda name, inputs: {
        "imageId": f"image-{name}"
    },
    "docker:index/registryImage:RegistryImage": lambda name, inputs: {
        "sha256Digest": DIGEST
    },
}

"""Runs a program against mocks: no Pulumi engine, no Azure, no Docker.

`deploy` returns what the program registered. Here is a test of the program in the folder
of a project:

    def test_the_cluster_has_three_managers():
        folder = pathlib.Path(__file__).parent
        deployed = testing.deploy(folder, settings={"managers": "3"})

        assert len(deployed.all("azure-swarm:components:ContainerHost")) == 3

docs/api/programs.md has more examples.
"""

import asyncio
import collections
import contextlib
import contextvars
import copy
import dataclasses
import functools
import json
import pathlib
import runpy
import sys
from collections.abc import Callable, Collection, Iterator, Mapping
from typing import Any

import pulumi
from google.protobuf import json_format
from pulumi.runtime import config, mocks, rpc, sync_await
from pulumi.runtime.proto import resource_pb2

from azure_swarm import arm, failures, transformations, values
from azure_swarm.arm import catalogue
from azure_swarm.compose import pulumi_files
from azure_swarm.engine_api import views
from azure_swarm.providers import base
from azure_swarm.providers.swarm import sdk

__all__ = ["DIGEST", "Deployment", "Mocks", "deploy", "deploy_stack", "unwrap"]

DIGEST = "sha256:" + "d" * 64
_STACK = "pulumi:pulumi:Stack"
# Only Pulumi can read the images of another stack, so a dry run builds its own. No
# resource of Azure depends on that.
_BUILDS = {"imagesFrom": "", "imageDigests": {}}


@dataclasses.dataclass
class Deployment:
    """The resources that a program registered, and its outputs.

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
    defaults: dict[str, str] = {}
    modules: contextlib.AbstractContextManager[None] = contextlib.nullcontext()
    if isinstance(program, pathlib.Path):
        folder = program.resolve()
        description = pulumi_files.read(folder / "Pulumi.yaml")
        project = description["name"]
        defaults = _format_config(pulumi_files.list_declared(description))
        modules = _import_anew(folder)
        program = functools.partial(runpy.run_path, str(folder), run_name="__main__")
    else:
        folder = pathlib.Path.cwd()

    configuration = {}
    for key, value in [*defaults.items(), *(settings or {}).items()]:
        full_key = key if ":" in key else f"{project}:{key}"
        configuration[full_key] = value

    def run() -> None:
        monitor = _Monitor(Mocks(preview, answers), deployment.resources, failing)
        config.set_all_config(configuration)
        mocks.set_mocks(
            monitor.mocks,
            project=project,
            stack=stack,
            preview=preview,
            monitor=monitor,
            organization=organization,
        )
        test = functools.partial(_run_and_read_outputs, program, deployment)
        try:
            mocks.test(test)()  # type: ignore[no-untyped-call]
        except BaseException:
            _cancel_tasks()
            raise

        for urn, count in sorted(collections.Counter(monitor.urns).items()):
            if count > 1:
                raise pulumi.RunError(
                    f"Duplicate resource URN '{urn}'; try giving it a unique name"
                )

    with contextlib.chdir(folder), modules:
        # A context of its own keeps the mocks, the settings and the root resource from
        # leaking into the next run.
        contextvars.Context().run(run)
    return deployment


def deploy_stack(
    folder: pathlib.Path,
    stack: str,
    changes: Mapping[str, Any] | None = None,
    *,
    answers: Mapping[str, Mapping[str, Any]] | None = None,
    preview: bool = False,
) -> Deployment:
    """Run the program in a folder with the settings of Pulumi.<stack>.yaml, and changes.

    `answers` and `preview` are as in `deploy`.
    """
    sections = pulumi_files.read(folder / f"Pulumi.{stack}.yaml") or {}
    settings = make_config(sections.get("config") or {}, changes)
    return deploy(
        folder, stack=stack, settings=settings, answers=answers, preview=preview
    )


def make_config(
    settings: Mapping[str, Any],
    changes: Mapping[str, Any] | None = None,
) -> dict[str, str]:
    """Return a stack's settings as a program gets them, with samples for encrypted ones."""
    plain = {
        key: pulumi_files.decrypt_setting(key, value) for key, value in settings.items()
    }
    return _format_config({**plain, **_BUILDS, **(changes or {})})


def _format_config(settings: Mapping[str, Any]) -> dict[str, str]:
    return {
        key: value if isinstance(value, str) else json.dumps(value, default=str)
        for key, value in settings.items()
        if value is not None
    }


def _cancel_tasks() -> None:
    """End what a failed program has begun: it would go on in the next run, and fail it."""
    loop = asyncio.get_event_loop()
    # In an asynchronous test, the tasks are not all the program's.
    if loop.is_running():
        return
    loop.set_exception_handler(_log_unless_raised)
    while tasks := asyncio.all_tasks(loop):
        for task in tasks:
            task.cancel()
        loop.run_until_complete(asyncio.gather(*tasks, return_exceptions=True))


def _log_unless_raised(
    loop: asyncio.AbstractEventLoop, context: dict[str, Any]
) -> None:
    """Do not log an error again for each of the hundreds of outputs that it has failed."""
    is_output = "future" in context and "exception" in context
    if not is_output and not isinstance(context.get("exception"), pulumi.RunError):
        loop.default_exception_handler(context)


@contextlib.contextmanager
def _import_anew(folder: pathlib.Path) -> Iterator[None]:
    """Forget, at the end, the modules that a program has imported from its folder.

    The next run imports them again, so they declare their resources in each run.
    """
    known = set(sys.modules)
    try:
        yield
    finally:
        for name in sys.modules.keys() - known:
            module = sys.modules[name]
            # A package may have no file.
            file = getattr(module, "__file__", None) or "/"
            places = [file, *getattr(module, "__path__", [])]
            # A virtual environment in the folder does not count.
            in_folder = any(
                pathlib.Path(place).is_relative_to(folder)
                and "site-packages" not in place
                for place in places
            )
            if not in_folder or name.startswith(f"{__package__}."):
                continue

            del sys.modules[name]
            package, _, short_name = name.rpartition(".")
            if package in sys.modules:
                # `from package import module` looks there first.
                vars(sys.modules[package]).pop(short_name, None)


def _run_and_read_outputs(
    program: Callable[[], object],
    deployment: Deployment,
) -> pulumi.Output[Any]:
    # The root of `set_mocks` has ended already, so it refuses `pulumi.run`.
    pulumi.runtime.settings.set_root_resource(None)  # type: ignore[arg-type]
    root = pulumi.runtime.stack.Stack()
    # Mocks delete nothing.
    vars(root)[failures.PREVENTED] = True
    transformations.drop_version_aliases()
    pulumi.runtime.register_stack_transformation(_run_hooks)
    # gRPC crashes Python if a failed output stops the server for hooks while it is starting.
    sync_await._sync_await(pulumi.runtime.settings._get_callbacks())
    program()

    async def read(name: str, value: object) -> None:
        output = pulumi.Output.from_input(value)
        if await output.is_secret():
            deployment.secret_outputs.add(name)
        deployment.outputs[name] = await output.future()

    reads = [read(name, value) for name, value in root.outputs.items()]
    return pulumi.Output.all(*reads)


def _run_hooks(args: pulumi.ResourceTransformationArgs) -> None:
    """Run a component's `before_create` hooks, if the engine runs them in previews too."""
    if isinstance(args.resource, pulumi.CustomResource) or args.opts.hooks is None:
        return
    for hook in args.opts.hooks.before_create or []:
        if not isinstance(hook, pulumi.ResourceHook):
            continue
        if hook.opts is not None and hook.opts.on_dry_run:
            hook_args = pulumi.ResourceHookArgs(
                urn="",
                id="",
                name=args.name,
                type=args.type_,
                new_inputs=args.props,
            )
            hook(hook_args)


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
        self.urns: list[str] = []

    def make_urn(self, parent: str, type_: str, name: str) -> str:
        """Return the URN as the engine does, with the types of all ancestors."""
        ancestors = parent.split("::")[2] if parent else _STACK
        if ancestors != _STACK:
            type_ = f"{ancestors}${type_}"
        return super().make_urn("", type_, name)

    def RegisterResource(self, request: Any) -> Any:
        urn = self.make_urn(request.parent, request.type, request.name)
        if request.type != _STACK:
            self.urns.append(urn)

        dependencies = [_get_name(urn) for urn in request.dependencies]
        if self._failed.intersection([request.name, *dependencies]):
            # Pulumi skips what depends on a failed resource.
            self._failed.add(request.name)
            return resource_pb2.RegisterResourceResponse(
                urn=urn,
                result=resource_pb2.Result.FAIL,
            )

        response = super().RegisterResource(request)  # type: ignore[no-untyped-call]
        if request.type != _STACK:
            state = self.resources[response.urn]
            resource = _read_resource(request, state.id or "", state.state)
            self._kept.append(resource)

        for name in set(request.additionalSecretOutputs) & set(response.object):
            # A copy, since the update clears the value first.
            value = copy.deepcopy(response.object[name])
            secret = {rpc._special_sig_key: rpc._special_secret_sig, "value": value}
            response.object.update({name: secret})
        return response


def _read_resource(request: Any, id_: str, outputs: dict[str, Any]) -> arm.Resource:
    inputs = rpc.deserialize_properties(request.object)
    # To Pulumi's SDK, a whole input is secret if a part is. Most of a spec is not.
    has_parts = request.type == sdk.Service.token
    marked = json_format.MessageToDict(request.object) if has_parts else inputs

    aliases = []
    for alias in request.aliases:
        if alias.urn:
            aliases.append(alias.urn)
        else:
            fields = alias.spec.ListFields()
            parts = [f"{field.name}: {value}" for field, value in fields if value]
            aliases.append(", ".join(parts))

    delete_before_replace = None
    if request.deleteBeforeReplaceDefined:
        delete_before_replace = request.deleteBeforeReplace

    provider_urn, _, _ = request.provider.rpartition("::")
    timeouts = request.customTimeouts.ListFields()
    return arm.Resource(
        token=catalogue.strip_version(request.type),
        name=request.name,
        inputs=unwrap(inputs),
        secrets=frozenset(_list_secret_paths(marked, "")),
        id=id_,
        outputs=outputs,
        secret_outputs=tuple(request.additionalSecretOutputs),
        version=request.version,
        parent=_get_name(request.parent),
        depends_on=sorted(_get_name(urn) for urn in request.dependencies),
        deleted_with=_get_name(request.deletedWith),
        protect=request.protect,
        provider=_get_name(provider_urn),
        replace_on_changes=tuple(request.replaceOnChanges),
        ignore_changes=tuple(request.ignoreChanges),
        delete_before_replace=delete_before_replace,
        retain_on_delete=request.retainOnDelete,
        custom_timeouts={field.name: str(value) for field, value in timeouts},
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
            item_path = f"{path}.{key}" if path else key
            yield from _list_secret_paths(item, item_path)
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _list_secret_paths(item, f"{path}[{index}]")


def unwrap(value: Any) -> Any:
    """Return a value without the wrapping of secrets.

    Whole numbers, which are floats on the wire, become integers again.
    """
    if rpc.is_rpc_secret(value):
        return unwrap(rpc.unwrap_rpc_secret(value))
    if isinstance(value, Mapping):
        return {key: unwrap(item) for key, item in value.items()}
    if isinstance(value, list):
        return [unwrap(item) for item in value]
    if isinstance(value, float) and value.is_integer():
        return int(value)
    return value


class Mocks(mocks.Mocks):
    """Answers as the providers do.

    In a preview it omits computed outputs, so the program does not know them. It creates
    an event loop if the thread has none.
    """

    def __init__(
        self,
        preview: bool,
        answers: Mapping[str, Mapping[str, Any]] | None = None,
    ) -> None:
        self._preview = preview
        self._answers = answers or {}
        try:
            asyncio.get_event_loop()
        except RuntimeError:
            # `set_mocks` needs a loop, which Python does not create on demand.
            asyncio.set_event_loop(asyncio.new_event_loop())

    def new_resource(
        self,
        args: mocks.MockResourceArgs,
    ) -> tuple[str | None, dict[str, Any]]:
        """Answer the registration of a resource with its id and its outputs."""
        inputs = unwrap(args.inputs)
        chosen = self._answers.get(args.name, {})
        token = catalogue.strip_version(args.typ)
        if self._preview:
            is_azure = token.startswith(arm.AZURE)
            unknown = values.list_open_inputs(inputs) if is_azure else []
            known = {key: value for key, value in inputs.items() if key not in unknown}
            return None, {**known, **chosen}

        computed: dict[str, Any] = {}
        if args.typ.startswith("swarm:"):
            # Each output of the swarm provider gets a value such as nodeId-of-worker-0.
            _, _, class_name = args.typ.rpartition(":")
            for output in getattr(sdk, class_name).__annotations__:
                wire_name = base.make_wire_name(output)
                computed[wire_name] = f"{wire_name}-of-{args.name}"

        name = args.name
        if type_ := catalogue.TYPES.get(token):
            computed.update(type_.mock_outputs(args.name, inputs))
            name = inputs.get(type_.name_inputs[-1], args.name)
        elif args.typ in _OUTPUTS:
            compute = _OUTPUTS[args.typ]
            computed.update(compute(args.name, inputs))

        id_ = catalogue.make_id(token, inputs) or args.name
        return id_, {"name": name, **inputs, **computed, **chosen}

    def call(
        self,
        args: mocks.MockCallArgs,
    ) -> tuple[dict[str, Any], list[tuple[str, str]]]:
        """Answer a function call."""
        if args.token in self._answers:
            return dict(self._answers[args.token]), []
        if args.token == "swarm:index:inspectImage":
            return {"digest": "", "missing": False}, []
        if args.token in ("swarm:index:findHostname", "swarm:index:startPulls"):
            return {}, []
        if args.token == "azure-native:authorization:getClientConfig":
            keys = ("tenantId", "subscriptionId", "clientId", "objectId")
            return dict.fromkeys(keys, catalogue.SUBSCRIPTION), []
        raise AssertionError(
            f"The mocks have no answer to {args.token}: pass one in `answers`."
        )


_Compute = Callable[[str, dict[str, Any]], dict[str, Any]]
# Outputs of the swarm provider that tests recognize better than the generic values, and
# outputs of the Docker provider. `arm.catalogue` has those of Azure.
_OUTPUTS: dict[str, _Compute] = {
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
    "swarm:index:GroupShare": lambda name, inputs: {"name": inputs["group"]},
    "swarm:index:RandomToken": lambda name, inputs: {"value": f"token-{name}"},
    "swarm:index:FixedOutput": lambda name, inputs: {"value": inputs.get("output")},
    "swarm:index:RegistryPassword": lambda name, inputs: {"value": "pass-word"},
    "swarm:index:ImageCopy": lambda name, inputs: {
        "digest": inputs["source"].partition("@")[2] or DIGEST
    },
    "swarm:index:Service": lambda name, inputs: {
        "image": views.Service(inputs.get("spec")).image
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

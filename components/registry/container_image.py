"""An image that is built locally, pushed to the private registry and referenced by digest."""

import hashlib
import os
import pathlib
from collections.abc import Collection, Mapping, Sequence
from typing import Annotated, Any, NotRequired, Protocol, TypedDict, runtime_checkable

import pulumi
import pulumi_docker as docker

from azure_swarm import failures, plugins
from azure_swarm.components import inputs, last_update, validators
from azure_swarm.components.registry import (
    build_context,
    build_hashes,
    build_logs,
    build_secrets,
)
from azure_swarm.engine_api import names

_TYPE = "azure-swarm:components:ContainerImage"
_TAG_DIGITS = 12
_LAST_LINES = 20
# The provider's default of 20 minutes is too short for an emulated build or a slow uplink.
_TIMEOUTS = pulumi.CustomTimeouts(create="3h", update="3h")
# Docker Engine uses Docker Hub credentials only if they have this server address.
_DOCKER_HUB = "https://index.docker.io/v1/"
_CACHE_VARIABLE = "AZURE_SWARM_BUILD_CACHE"
# These inputs differ between machines, or may be missing in the state. A change that matters
# also changes a trigger, and Pulumi then gives the new build its current inputs.
_MACHINE_INPUTS = (
    "builder",
    "platform",
    "context",
    "dockerfile",
    "secrets",
    "cacheFroms",
    "cacheTos",
)
_FILES = pathlib.Path(build_context.FILES)
"""The folder for build logs and for inline Dockerfiles, which must be written to files.

It is inside the project because a preview compares a log's path, so that must be the same on
every machine.
"""


@runtime_checkable
class Registry(Protocol):
    """The interface that every kind of container registry provides to the program."""

    @property
    def server(self) -> pulumi.Output[str]:
        """The registry's server name, which is the prefix of its image names."""

    @property
    def push_login(self) -> Mapping[str, pulumi.Input[str]]:
        """The credentials for pushing images: username, password and serveraddress.

        The server address may differ from `server` if pushes take a different route than
        pulls.
        """

    @property
    def pull_login(self) -> Mapping[str, pulumi.Input[str]]:
        """The credentials that nodes use to pull images, in the format of `push_login`.

        They do not need permission to push.
        """

    @property
    def authorities(self) -> Mapping[str, pulumi.Input[str]]:
        """The CA certificate (PEM) to trust for each server, or empty if system CAs suffice."""

    @property
    def docker(self) -> docker.Provider:
        """A Docker provider that is logged in and may push."""

    @property
    def resource_id(self) -> pulumi.Output[str] | None:
        """The Azure resource ID for logs and locks, or None for an external registry."""


class ContainerImageArgs(TypedDict):
    """Arguments of a `ContainerImage`."""

    registry: Registry
    """The registry that the image is pushed to."""
    repository: Annotated[str, validators.repository]
    """The image's repository name in the registry, such as shop/web."""
    context: str
    """The build context, a folder."""
    dockerfile: NotRequired[str]
    """The Dockerfile, relative to the context; default Dockerfile."""
    dockerfile_inline: NotRequired[str]
    """The text of the Dockerfile, in place of a file; default none."""
    build_args: NotRequired[Mapping[str, str]]
    """Build arguments; default none."""
    target: NotRequired[str]
    """The stage to build; default the last one."""
    options: NotRequired[Mapping[str, Any]]
    """Additional options for pulumi-docker's build; default none.

    Give `additional_contexts` as a map from context name to location.
    """
    platform: NotRequired[str]
    """The target platform, such as linux/amd64; default the build machine's architecture.

    A platform in `options` takes precedence.
    """
    after: NotRequired[ContainerImage]
    """An image that is pushed first, so that common layers are sent once; default none.

    If it has the same build inputs, it is also built first, and this build reuses its layers.
    """


class ContainerImage(pulumi.ComponentResource):
    """Builds an image, pushes it to a registry, and exposes its digest in `reference`.

    The tag is a hash of the build context, so old versions remain available for rollbacks.
    """

    reference: pulumi.Output[str]
    """The image with its digest: server/repository@digest."""
    digest: pulumi.Output[str]
    """The digest of the pushed image."""
    content_hash: str
    """The hash of everything that the image is built from."""
    pushed: docker.RegistryImage
    """The Pulumi resource that pushes the image to the registry."""

    def __init__(
        self,
        name: str,
        args: ContainerImageArgs,
        opts: pulumi.ResourceOptions | None = None,
        *,
        not_source: Collection[str] = (),
        reads: Collection[str] | None = None,
        reads_build_output: bool = False,
        secrets: Mapping[str, build_secrets.Secret] | None = None,
    ) -> None:
        build = _prepare_build(name, args, reads)
        options = build.options
        cache_options = _make_cache_options(args["repository"], options)
        content = build.hash_content()
        facts = {"content": content}
        super().__init__(_TYPE, name, facts, opts)
        self.content_hash = content
        # A rollback holds until this changes; see `Version.source`.
        self.source = build.make_source(content, not_source, reads_build_output)
        if secrets and not find_pushed_digest(name, content):
            build_secrets.warn_of_missing(secrets, self)
        supply = build_secrets.Supply(secrets or {})

        log = _FILES / f"{name}.log"
        _FILES.mkdir(exist_ok=True)
        log.unlink(missing_ok=True)

        def show_log(_failure: pulumi.ErrorHookArgs) -> bool:
            # A build error names only the failed command, so show the end of the log too.
            if log.is_file():
                lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
                head = f"The build of '{name}' failed. The end of its log:"
                pulumi.error("\n".join([head, *lines[-_LAST_LINES:]]))
            if options.get("additional_contexts"):
                pulumi.error(
                    f"The build of '{name}' uses additional_contexts. If Docker on this "
                    "machine is older than 23, upgrade it, or move those files into the "
                    "build context and remove the key."
                )
            return False

        registry = args["registry"]
        repository = args["repository"]
        push_server = registry.push_login["serveraddress"]
        earlier = [args["after"]] if "after" in args else []
        # Concurrent builds would miss the cache, and give the same files different layers.
        twins = [image._built for image in earlier if image.content_hash == content]
        built = docker.RemoteImage(
            f"{name}-build",
            name=pulumi.Output.concat(push_server, "/", repository, ":", content),
            build={
                "context": os.path.relpath(build.context),
                "dockerfile": os.path.relpath(build.dockerfile, build.context),
                "build_args": dict(args.get("build_args", {})),
                "target": args.get("target", ""),
                "build_log_file": str(log),
                "platform": args.get("platform"),
                **options,
                **cache_options,
                "secrets": [*options.get("secrets", ()), *supply.options] or None,
            },
            triggers={"content": content},
            opts=pulumi.ResourceOptions(
                parent=self,
                provider=registry.docker,
                custom_timeouts=_TIMEOUTS,
                depends_on=pulumi.Output.from_input(_wait_for(twins)),
                hooks=pulumi.ResourceHookBinding(
                    on_error=[pulumi.ErrorHook(f"{name}-log", show_log)]
                ),
                ignore_changes=[f"build.{key}" for key in _MACHINE_INPUTS],
                # A changed platform rebuilds the image, unless the state records no
                # platform. Such an image already has the right platform, or its hosts could
                # not run it.
                replacement_trigger=args.get("platform"),
            ),
        )
        self._built: docker.RemoteImage = built
        if supply.options:
            self._cleanup: pulumi.Output[None] = pulumi.Output.from_input(
                supply.delete_after(built)
            )
        if plugins.is_run_by_pulumi() and not pulumi.runtime.is_dry_run():
            # Pulumi waits for every output.
            self._progress: pulumi.Output[None] = pulumi.Output.from_input(
                build_logs.follow(log, built, self)
            )
        pushes = [image.pushed for image in earlier]
        self.pushed = docker.RegistryImage(
            f"{name}-push",
            name=built.name,
            # Old digests must stay pullable for a rollback.
            keep_remotely=True,
            triggers={"content": content, "image": built.image_id},
            opts=pulumi.ResourceOptions(
                parent=self,
                provider=registry.docker,
                custom_timeouts=_TIMEOUTS,
                depends_on=pulumi.Output.from_input(_wait_for(pushes)),
            ),
        )
        self.digest = self.pushed.sha256_digest
        path = f"/{repository}@"
        self.reference = pulumi.Output.concat(registry.server, path, self.digest)
        # These outputs do not wait for the build, so they are stored even if it fails.
        self.register_outputs({**facts, "source": self.source})


async def _wait_for(resources: Sequence[pulumi.Resource]) -> list[pulumi.Resource]:
    """Return an empty `depends_on` once the resources have succeeded or failed.

    The state must not record this order. After the failure of a recorded dependency, Pulumi
    skips the deletion of a replaced image, but still creates its replacement.
    """
    await failures.list_succeeded(resources)
    return []


def hash_content(
    name: str, args: ContainerImageArgs, reads: Collection[str] | None = None
) -> str:
    """Return the `content_hash` that an image would have, without declaring it."""
    return _prepare_build(name, args, reads).hash_content()


def find_pushed_digest(name: str, content_hash: str) -> str:
    """Return the digest from the last update if the image needs no rebuild, or an empty string."""
    build = last_update.find("docker:index/remoteImage:RemoteImage", f"{name}-build")
    push = last_update.find("docker:index/registryImage:RegistryImage", f"{name}-push")
    is_pushed = push.get("triggers") == {
        "content": content_hash,
        "image": build.get("imageId"),
    }
    # After a failed build, the state still lists the earlier build, which was deleted.
    attempted = last_update.find(_TYPE, name).get("content", content_hash)
    return push["sha256Digest"] if is_pushed and attempted == content_hash else ""


def _prepare_build(
    name: str, args: ContainerImageArgs, reads: Collection[str] | None
) -> build_hashes.BuildInputs:
    """Check the arguments, and return the inputs of the build."""
    with inputs.Checks(f"ContainerImage '{name}'") as checks:
        checks.check(ContainerImageArgs, args)
        context = pathlib.Path(args["context"])
        name_of_file = args.get("dockerfile", "Dockerfile")
        text = args.get("dockerfile_inline")
        dockerfile = context / name_of_file
        if text:
            # Name the file after its content, because several programs may run
            # concurrently.
            digest = hashlib.sha256(text.encode()).hexdigest()
            dockerfile = _FILES / digest[:_TAG_DIGITS]
            _FILES.mkdir(exist_ok=True)
            dockerfile.write_text(text, encoding="utf-8")
        if not (context.is_dir() and dockerfile.is_file()):
            expected = f"a folder with a {name_of_file}"
            checks.require("context", args["context"], expected)

    # Make paths relative to the project, where the plugin runs, so that two checkouts of
    # the same commit build the same image.
    options = dict(args.get("options", {}))
    if contexts := options.get("additional_contexts", {}):
        options["additional_contexts"] = [
            f"{key}={_make_relative(place)}" for key, place in contexts.items()
        ]
    if secrets := options.get("secrets"):
        options["secrets"] = [
            {**secret, "src": _make_relative(secret["src"])} for secret in secrets
        ]
    return build_hashes.BuildInputs(
        context=context,
        dockerfile=dockerfile,
        target=args.get("target", ""),
        arguments=args.get("build_args", {}),
        options=options,
        other_contexts=[
            pathlib.Path(one) for one in contexts.values() if os.path.isdir(one)
        ],
        reads=reads,
    )


def _make_cache_options(repository: str, options: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options for the build cache of this machine, unless the build has its own."""
    kind = os.environ.get(_CACHE_VARIABLE, "")
    if kind not in ("", "gha"):
        raise inputs.ComponentError(
            f"The environment variable {_CACHE_VARIABLE} must be 'gha' or empty; got '{kind}'."
        )
    if not kind or options.get("cache_tos"):
        return {}
    cache = f"type=gha,scope={repository}"
    return {
        "cache_froms": [*options.get("cache_froms", ()), cache],
        "cache_tos": [f"{cache},mode=max,ignore-error=true"],
    }


def make_login(
    server: str,
    account: pulumi.Input[str],
) -> dict[str, pulumi.Input[str]]:
    """Convert user:password credentials to the Docker Engine API's registry auth format."""
    secret = pulumi.Output.secret(account)
    return {
        "username": secret.apply(lambda text: text.partition(":")[0]),
        "password": secret.apply(lambda text: text.partition(":")[2]),
        "serveraddress": _DOCKER_HUB if server == names.DOCKER_HUB else server,
    }


def create_provider(
    name: str,
    login: Mapping[str, pulumi.Input[str]],
    parent: pulumi.Resource,
    depends_on: Sequence[pulumi.Resource] = (),
) -> docker.Provider:
    """Create a Docker provider that authenticates to a registry with the given credentials."""
    # A preview does not know a new password. Use a placeholder, because the provider cannot
    # compare images without a password.
    given: pulumi.Output[str] = pulumi.Output.from_input(login["password"])
    password = given.apply(
        lambda text: "unknown" if pulumi.contains_unknowns(text) else text,
        run_with_unknowns=True,
    )
    account = {
        "address": login["serveraddress"],
        "username": login["username"],
        "password": password,
    }
    # Without an explicit host, the SDK would write this machine's DOCKER_HOST to the shared
    # state. The plugin reads that environment variable itself.
    host: Any = pulumi.Output.from_input(None)
    opts = pulumi.ResourceOptions(parent=parent, depends_on=list(depends_on))
    return docker.Provider(name, registry_auth=[account], host=host, opts=opts)


def _make_relative(place: str) -> str:
    return os.path.relpath(place) if pathlib.Path(place).is_absolute() else place

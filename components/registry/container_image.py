"""An image that is built here, pushed to the private registry and known by its digest."""

import hashlib
import os
import pathlib
from collections.abc import Mapping, Sequence
from typing import Annotated, Any, NotRequired, Protocol, TypedDict, runtime_checkable

import pulumi
import pulumi_docker as docker

from azure_swarm import failures
from azure_swarm.components import inputs, last_update, validators
from azure_swarm.components.registry import build_context
from azure_swarm.engine_api import names

_TYPE = "azure-swarm:components:ContainerImage"
_TAG_DIGITS = 12
_LAST_LINES = 20
# The engine uses an account for Docker Hub only with this address.
_DOCKER_HUB = "https://index.docker.io/v1/"
_FILES = pathlib.Path(build_context.FILES)
"""The folder for the logs of builds, and for inline Dockerfiles, which must be files.

It is in the project, since a preview compares the paths, which must be the same on every machine.
"""


@runtime_checkable
class Registry(Protocol):
    """What the program needs from a registry, whoever runs it."""

    @property
    def server(self) -> pulumi.Output[str]:
        """The address that the names of its images begin with."""

    @property
    def push_login(self) -> Mapping[str, pulumi.Input[str]]:
        """The account that pushes images: username, password and serveraddress.

        The address may differ from `server`, if images are pushed by another way than
        hosts pull them.
        """

    @property
    def pull_login(self) -> Mapping[str, pulumi.Input[str]]:
        """The account that nodes pull images with, in the same format.

        It need not be able to push.
        """

    @property
    def authorities(self) -> Mapping[str, pulumi.Input[str]]:
        """By server, the authority in PEM form to trust; empty if the system trusts it."""

    @property
    def docker(self) -> docker.Provider:
        """A Docker provider that is logged in and may push."""

    @property
    def resource_id(self) -> pulumi.Output[str] | None:
        """The id on Azure, for logs and locks; None if the registry is somebody else's."""


class ContainerImageArgs(TypedDict):
    """Arguments of a `ContainerImage`."""

    registry: Registry
    """The registry that it is pushed to."""
    repository: Annotated[str, validators.repository]
    """Its name in the registry, such as shop/web."""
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
    """Other arguments of pulumi-docker's build, and the places of `additional_contexts`
    by name; default none.
    """
    platform: NotRequired[str]
    """What it is built for, such as linux/amd64, unless `options` say so; default the
    processor of the machine that builds it.
    """
    after: NotRequired["ContainerImage"]
    """An image that is pushed first, so that common layers are sent once; default none."""


class ContainerImage(pulumi.ComponentResource):
    """`reference` is server/repository@digest.

    The tag is a hash of the context, so old versions stay for rollbacks.
    """

    reference: pulumi.Output[str]
    """The image with its digest: server/repository@digest."""
    digest: pulumi.Output[str]
    """The digest."""
    content_hash: str
    """The hash of everything that the image is built from."""
    pushed: docker.RegistryImage
    """The image in the registry."""

    def __init__(
        self,
        name: str,
        args: ContainerImageArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        dockerfile, options = _prepare_build(name, args)
        context = pathlib.Path(args["context"])
        content = _hash_content(args, dockerfile, options)
        facts = {"content": content}
        super().__init__(_TYPE, name, facts, opts)
        self.content_hash = content

        log = _FILES / f"{name}.log"
        _FILES.mkdir(exist_ok=True)
        log.unlink(missing_ok=True)

        def show_log(_failure: pulumi.ErrorHookArgs) -> bool:
            # The error of a build names only the command.
            if log.is_file():
                lines = log.read_text(encoding="utf-8", errors="replace").splitlines()
                head = f"The build of '{name}' failed. The end of its log:"
                pulumi.error("\n".join([head, *lines[-_LAST_LINES:]]))
            return False

        registry = args["registry"]
        repository = args["repository"]
        push_server = registry.push_login["serveraddress"]
        built = docker.RemoteImage(
            f"{name}-build",
            name=pulumi.Output.concat(push_server, "/", repository, ":", content),
            build={
                "context": os.path.relpath(context),
                "dockerfile": os.path.relpath(dockerfile, context),
                "build_args": dict(args.get("build_args", {})),
                "target": args.get("target", ""),
                "build_log_file": str(log),
                "platform": args.get("platform"),
                **options,
            },
            triggers={"content": content},
            opts=pulumi.ResourceOptions(
                parent=self,
                provider=registry.docker,
                hooks=pulumi.ResourceHookBinding(
                    on_error=[pulumi.ErrorHook(f"{name}-log", show_log)]
                ),
                # Another platform builds the image anew, unless the state has none. Such
                # an image was built for the right one, or its hosts could not run it.
                ignore_changes=["build.platform"],
                replacement_trigger=args.get("platform"),
            ),
        )
        earlier = [args["after"].pushed] if "after" in args else []
        self.pushed = docker.RegistryImage(
            f"{name}-push",
            name=built.name,
            # Old digests must stay pullable for a rollback.
            keep_remotely=True,
            triggers={"content": content, "image": built.image_id},
            opts=pulumi.ResourceOptions(
                parent=self,
                provider=registry.docker,
                depends_on=pulumi.Output.from_input(failures.list_succeeded(earlier)),
            ),
        )
        self.digest = self.pushed.sha256_digest
        path = f"/{repository}@"
        self.reference = pulumi.Output.concat(registry.server, path, self.digest)
        # Without waiting for the build, so the state has it after a failure too.
        self.register_outputs(facts)


def hash_content(name: str, args: ContainerImageArgs) -> str:
    """Return the `content_hash` of an image without declaring it."""
    return _hash_content(args, *_prepare_build(name, args))


def find_pushed_digest(name: str, content_hash: str) -> str:
    """Return the digest of an image that Pulumi will not build again; otherwise empty."""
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
    name: str, args: ContainerImageArgs
) -> tuple[pathlib.Path, dict[str, Any]]:
    """Check the arguments, and return the Dockerfile and the options of the build."""
    with inputs.Checks(f"ContainerImage '{name}'") as checks:
        checks.check(ContainerImageArgs, args)
        context = pathlib.Path(args["context"])
        name_of_file = args.get("dockerfile", "Dockerfile")
        text = args.get("dockerfile_inline")
        dockerfile = context / name_of_file
        if text:
            # The name depends on the text, since programs may run at once.
            digest = hashlib.sha256(text.encode()).hexdigest()
            dockerfile = _FILES / digest[:_TAG_DIGITS]
            _FILES.mkdir(exist_ok=True)
            dockerfile.write_text(text, encoding="utf-8")
        if not (context.is_dir() and dockerfile.is_file()):
            expected = f"a folder with a {name_of_file}"
            checks.require("context", args["context"], expected)

    # Paths are relative to the project, where the plugin runs: two checkouts of one
    # commit build one image.
    options = dict(args.get("options", {}))
    if contexts := options.get("additional_contexts"):
        options["additional_contexts"] = [
            f"{key}={_make_relative(place)}" for key, place in contexts.items()
        ]
    if secrets := options.get("secrets"):
        options["secrets"] = [
            {**secret, "src": _make_relative(secret["src"])} for secret in secrets
        ]
    return dockerfile, options


def _hash_content(
    args: ContainerImageArgs,
    dockerfile: pathlib.Path,
    options: Mapping[str, Any],
) -> str:
    """Return a hash of all that an image is built from.

    A default platform is not in it, as it was not always set.
    """
    extra = [
        dockerfile.read_text(encoding="utf-8", errors="backslashreplace"),
        args.get("target", ""),
        repr(sorted(args.get("build_args", {}).items())),
    ]
    if options:
        extra.append(repr(sorted(options.items())))
    for place in args.get("options", {}).get("additional_contexts", {}).values():
        folder = pathlib.Path(place)
        if folder.is_dir():
            extra.append(build_context.hash_context(folder))
    return build_context.hash_context(pathlib.Path(args["context"]), extra, dockerfile)


def make_login(
    server: str,
    account: pulumi.Input[str],
) -> dict[str, pulumi.Input[str]]:
    """Return an account, given as user:password, in the format of the Engine API."""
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
    """Create a Docker provider that is logged in with an account."""
    # Without some password, a preview that does not know a new one could not compare
    # the images.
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
    # Without it, the SDK would put this machine's DOCKER_HOST into the state, which
    # others share. The plugin reads the variable itself.
    host: Any = pulumi.Output.from_input(None)
    opts = pulumi.ResourceOptions(parent=parent, depends_on=list(depends_on))
    return docker.Provider(name, registry_auth=[account], host=host, opts=opts)


def _make_relative(place: str) -> str:
    return os.path.relpath(place) if pathlib.Path(place).is_absolute() else place

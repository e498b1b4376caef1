"""Builds or copies the images that an application requests, and supplies the planned images."""

import dataclasses
import fnmatch
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NotRequired, TypedDict

import pulumi

from azure_swarm import compose, failures, hints, wording
from azure_swarm.components import inputs, last_update
from azure_swarm.components.azure import names
from azure_swarm.components.registry import container_image, copied_image
from azure_swarm.components.swarm import swarm_queries
from azure_swarm.components.swarm.releases import build_sources
from azure_swarm.engine_api import Service, comparison
from azure_swarm.engine_api import names as engine_names
from azure_swarm.migrations import older_defaults
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import planner, plans, record
from azure_swarm.releases.plans import Supply


class _ImageArguments(TypedDict):
    """The arguments of a `ComposeStack` that concern its images."""

    model: compose.StackSpec
    registry: NotRequired[container_image.Registry]
    registry_accounts: NotRequired[Mapping[str, pulumi.Input[str]]]
    images_from: NotRequired[copied_image.ImageSource]
    image_digests: NotRequired[Mapping[str, str]]
    mirrored_images: NotRequired[Sequence[str]]


@dataclasses.dataclass(frozen=True)
class Requested:
    """The image that the compose files or a promotion request, before the planner decides."""

    supply: Supply
    image: pulumi.Input[str]
    source: str
    """The content hash, digest or tag; empty if the checkout does not choose the image."""
    actual_source: pulumi.Input[str]
    """The source once the image exists."""
    is_private: bool = True
    """Whether the image is built for, or copied to, the private registry."""
    is_reusable: bool = False
    """Whether an earlier image with the same source may run in its place."""
    pushed_digest: str = ""
    """The digest of an earlier build of this source, if the state still has that build."""
    unrecorded: str = ""
    """A running image of this source that the release record does not have."""
    follows_tag: bool = False
    """Whether this update gives the image's tag its current digest."""
    files: build_sources.BuildSources | None = None
    """The files that this update builds the image from."""


class ServiceImages:
    """The images of one `ComposeStack`."""

    def __init__(
        self,
        stack: pulumi.Resource,
        cluster: swarm_queries.Cluster,
        args: _ImageArguments,
    ) -> None:
        self._stack = stack
        self._name = stack.pulumi_resource_name
        self._args = args
        self._model = args["model"]
        self._cluster = cluster
        self._update = self._cluster.update
        self._child = pulumi.ResourceOptions(parent=stack)
        # The first image of each group of services with the same build, in order.
        self._first_builds: dict[str, container_image.ContainerImage] = {}
        self._built = {
            service: self._copy(service) or self._build(service)
            for service in self._model.builds
        }

    def declare(self, service: str) -> Requested:
        """Return the built, promoted or pulled image of a service, ignoring rollbacks.

        Declare a copy in the private registry if the image matches `mirrored_images`.
        """
        if built := self._built.get(self._model.built_by.get(service, service)):
            return built

        spec = Service(self._model.services[service])
        image = spec.image
        promotion = self._update.record.promotion
        if promotion and comparison.is_pinned(image, promotion.pulled.get(spec.name)):
            image = promotion.pulled[spec.name]
        mirror = self._mirror_image(self._make_name(service), image)
        pulls = self._update.request.pull
        if mirror is None:
            follows = "@" not in image and (pulls or self._cluster.follows_tags)
            return Requested(
                Supply.PULL, image, image, image, is_private=False, follows_tag=follows
            )
        is_pinned = self._cluster.pins_tags and not pulls
        return Requested(
            Supply.PULL,
            mirror.reference,
            image,
            image,
            is_reusable=is_pinned,
            follows_tag=not is_pinned,
        )

    def get_group(self, service: str) -> str:
        """Return a key that is equal for services with the same build inputs or image tag."""
        builder = self._model.built_by.get(service, service)
        if builder not in self._model.builds:
            return Service(self._model.services[service]).image
        digest = self._find_pinned(builder)
        promotion = self._update.record.promotion
        if digest and not (promotion and digest in promotion.digests.values()):
            # The user has pinned this image.
            return digest
        builds = self._model.builds
        return next(f"build {key}" for key in builds if builds[key] == builds[builder])

    def supply(
        self, service: str, requested: Requested, plan: inputs.OrOutput[plans.Plan]
    ) -> tuple[pulumi.Input[str], pulumi.Input[Any] | None]:
        """Return the image that a service's plan names, and the credentials that pull it."""

        def find_image(known: plans.Plan) -> Any:
            if not requested.is_private:
                return known.image or requested.source
            if known.image:
                return self._require_registry(service, known.image)
            return (
                self._await_build(requested, known)
                if known.reusable
                else requested.image
            )

        def find_login(known: plans.Plan) -> Any:
            if known.image or not requested.is_private:
                return self._find_login(known.image or requested.source)
            return self._args["registry"].pull_login

        if isinstance(plan, pulumi.Output):
            login = plan.apply(
                lambda known: pulumi.Output.from_input(find_login(known))
            )
            return plan.apply(find_image), login
        return find_image(plan), find_login(plan)

    def pull_early(
        self,
        service: str,
        requested: Requested,
        args: sdk.ServiceArgs,
        nodes: pulumi.Output[Any],
    ) -> None:
        """Let hosts pull a deployed service's new image as soon as the image and `nodes` exist.

        Pulumi calls the provider for the service itself only after its dependencies, such as a
        migration, have finished.
        """
        deployed = self.get_deployed(service).image
        if not deployed or pulumi.runtime.is_dry_run():
            return

        async def start(ready: Mapping[str, Any]) -> None:
            known = ready["args"]
            if requested.follows_tag or Service(known["spec"]).image != deployed:
                arguments = {
                    "name": known["name"],
                    "spec": pulumi.Output.secret(known["spec"]),
                    "registryAuth": pulumi.Output.secret(known["registry_auth"]),
                }
                options = pulumi.InvokeOptions(provider=self._cluster.provider)
                token = "swarm:index:startPulls"
                await pulumi.runtime.invoke_async(token, arguments, options)

        # Pulumi waits for every output.
        _: pulumi.Output[None] = pulumi.Output.all(nodes=nodes, args=args).apply(start)

    def find_recorded(self, service: str) -> str | None:
        """Return the `tag@digest` that a service last ran for its current image tag, or None."""
        spec = Service(self._model.services[service])
        for version in self._update.record.list_working(spec.name):
            if comparison.is_pinned(spec.image, version.image):
                return version.image
        return None

    def find_digest(self, requested: Requested) -> pulumi.Output[str]:
        """Return the current digest of a requested tag; empty if the registry does not respond."""

        async def look_up(image: str) -> str:
            if digest := image.partition("@")[2]:
                return digest
            found = await self._inspect(image, self._find_login(image))
            return str(found.get("digest", ""))

        image: pulumi.Output[str] = pulumi.Output.from_input(requested.image)
        return image.apply(look_up)

    def _make_name(self, service: str) -> str:
        return f"{self._name}_{service}"

    def _find_kept(self, service: str) -> str:
        name = self._model.services[service]["Name"]
        return self._update.find_kept(name, self.get_deployed(service))

    def get_deployed(self, service: str) -> Service:
        """Return a service's spec in the previous state, which is empty if it is new or lost."""
        state = last_update.find(sdk.Service.token, self._make_name(service))
        return Service(state.get("spec"))

    def _require_registry(self, service: str, image: str) -> pulumi.Output[str]:
        """Return an earlier image, or fail the update if its private registry is being replaced."""
        builder = self._model.built_by.get(service, service)
        repository = names.make_repository(self._name, builder)

        def check(server: str) -> str:
            is_private = f"/{repository}@" in image or "/mirror/" in image
            if is_private and not image.startswith(f"{server}/"):
                failures.explain(
                    f"Service '{self._make_name(service)}' cannot keep the image {image}, "
                    f"because the registry is now {server}. Lift any rollback, and "
                    f"deploy without {hints.current().option('KEEP_IMAGES', True)}."
                )
            return image

        return self._args["registry"].server.apply(check)

    def _await_build(
        self, requested: Requested, plan: plans.Plan
    ) -> pulumi.Output[str]:
        """Let the planner choose between a build and the reusable image of the same source."""

        async def choose(built: Any) -> Any:
            # Only `pulumi up --replace` or another platform repeats a build in the state.
            is_forced = not str(built).endswith(requested.pushed_digest)
            is_open = not is_forced and built != plan.reusable
            is_missing = is_open and await self._is_missing(plan.reusable)
            return planner.choose_build(
                plan, built, is_forced=is_forced, is_missing=is_missing
            )

        image: pulumi.Output[str] = pulumi.Output.from_input(requested.image)
        return image.apply(choose, run_with_unknowns=True)

    async def _is_missing(self, image: str) -> bool:
        """True if the private registry does not have an image."""
        registry = self._args["registry"]
        if not image.startswith(f"{await registry.server.future()}/"):
            return True
        found = await self._inspect(image, registry.pull_login)
        return bool(found.get("missing"))

    async def _inspect(self, image: str, login: pulumi.Input[Any]) -> Mapping[str, Any]:
        """Let a manager look up an image in its registry."""
        known = await pulumi.Output.from_input(login).future()
        arguments = {"image": image, "registryAuth": pulumi.Output.secret(known)}
        token = "swarm:index:inspectImage"
        return await swarm_queries.invoke(self._cluster, token, arguments)

    def _find_pinned(self, service: str) -> str | None:
        """Return the promoted or pinned digest of a built service."""
        digests = self._args.get("image_digests", {})
        key = self._model.services[service]["Name"]
        # The name of the resource may begin with the name of the cluster.
        return digests.get(key) or digests.get(self._make_name(service))

    def _copy(self, service: str) -> Requested | None:
        """Copy the image that another cluster has built, if the arguments name one."""
        name = self._make_name(service)
        key = self._model.services[service]["Name"]
        digest = self._find_pinned(service)
        if digest is None and "images_from" not in self._args:
            return None

        repository = names.make_repository(self._name, service)
        digest = self._find_kept(service).partition(f"/{repository}@")[2] or digest
        promotion = self._update.record.promotion
        if promotion and digest is None:
            return Requested(Supply.COPY, "", "", "")
        args: copied_image.CopiedImageArgs = {
            "registry": self._args["registry"],
            "repository": repository,
            "service": key,
        }
        if digest is not None:
            args["digest"] = digest
        if "images_from" in self._args:
            args["source"] = self._args["images_from"]
        copy = copied_image.CopiedImage(name, args, self._child)
        sources = promotion.sources if promotion else {}
        return Requested(
            Supply.COPY,
            copy.reference,
            sources.get(digest, digest) if digest else "",
            copy.digest.apply(lambda copied: sources.get(copied, copied)),
        )

    def _build(self, service: str) -> Requested:
        """Build the image of a service, unless the user keeps the running images."""
        name = self._make_name(service)
        files = build_sources.BuildSources(self._model, service)
        repository = names.make_repository(self._name, service)
        args = files.make_args(self._args["registry"], repository)
        if self._cluster.platform:
            args["platform"] = self._cluster.platform
        group = self.get_group(service)
        if self._first_builds:
            # Only the first push has to send common layers. Images with the same build share
            # all layers, and the other images of an application usually share a base.
            first = next(iter(self._first_builds.values()))
            args["after"] = self._first_builds.get(group, first)

        # The release record does not have the images of our own applications.
        is_lost = self._model.name in record.BUILT_IN and not self._find_kept(service)
        is_kept = self._update.request.keep_images and not is_lost
        # An unchanged build stays in the state, so the next update need not repeat it.
        if is_kept and not _find_pushed(name, args, files.hashed_paths):
            return Requested(Supply.BUILD, "", "", "")

        image = files.declare(name, args, self._child)
        self._first_builds.setdefault(group, image)

        def find_source(triggers: Any) -> Any:
            # With `--target`, the pushed image may be that of an earlier update.
            pushed = (triggers or {}).get("content")
            return image.source if pushed == image.content_hash else pushed

        return Requested(
            Supply.BUILD,
            image.reference,
            image.source,
            image.pushed.triggers.apply(find_source),
            is_reusable=True,
            pushed_digest=container_image.find_pushed_digest(name, image.content_hash),
            unrecorded=self._find_unrecorded(service, args),
            files=files,
        )

    def _find_unrecorded(
        self, service: str, args: container_image.ContainerImageArgs
    ) -> str:
        """Return the running image of an unchanged context, for a stack without a record."""
        running = self.get_deployed(service).image
        if not running or self._update.record.list_known():
            return ""
        name = self._make_name(service)
        build = last_update.find(
            "docker:index/remoteImage:RemoteImage", f"{name}-build"
        )
        digest = _find_pushed(name, args, reads=None)
        platform = args.get("platform", "")
        return older_defaults.find_reusable(running, digest, build, platform)

    def _mirror_image(self, name: str, image: str) -> copied_image.CopiedImage | None:
        """Copy an external image to the private registry if it matches `mirrored_images`."""
        server, repository, _ = engine_names.split_reference(image)
        full_name = f"{_get_written_registry(image)}/{repository}"
        patterns = self._args.get("mirrored_images", ())
        if not _matches(full_name, patterns):
            if _matches(f"{server}/{repository}", patterns):
                pulumi.warn(
                    f"The image of service '{name}' must begin with {server} to be "
                    f"copied as {wording.spell('mirroredImages')} says; got '{image}'.",
                    self._stack,
                )
            return None

        account = self._find_login(image) or {}
        args: copied_image.CopiedImageArgs = {
            "registry": self._args["registry"],
            # A port is not part of a repository's name.
            "repository": f"mirror/{full_name.replace(':', '-')}",
            "source": copied_image.ImageSource(server, {name: image}, account),
        }
        if self._cluster.platform:
            args["platforms"] = [self._cluster.platform]
        return copied_image.CopiedImage(name, args, self._child)

    def _find_login(self, image: str) -> pulumi.Input[Any] | None:
        """Return the credentials for an image's registry, or None if they are unknown."""
        server = engine_names.get_registry(image)
        accounts = self._args.get("registry_accounts", {})
        for key in (_get_written_registry(image), server):
            if key in accounts:
                return container_image.make_login(key, accounts[key])
        if "registry" not in self._args:
            return None

        # A preview may know the server and not the password, which other images do not need.
        login = self._args["registry"].pull_login
        own_server: pulumi.Output[str] = pulumi.Output.from_input(
            login["serveraddress"]
        )
        return own_server.apply(
            lambda known: pulumi.Output.all(**login) if known == server else None
        )


def _find_pushed(
    name: str, args: container_image.ContainerImageArgs, reads: Collection[str] | None
) -> str:
    """Return the digest of the state's build if it has the checkout's current context."""
    try:
        content_hash = container_image.hash_content(name, args, reads)
    except inputs.ComponentError:
        # The deployed files may name a context that the checkout no longer has.
        return ""
    return container_image.find_pushed_digest(name, content_hash)


def _get_written_registry(image: str) -> str:
    """Return an image's registry, keeping Docker Hub's old hostname if the image uses it.

    Settings and mirrored repositories may contain that name, and changing it would restart
    services.
    """
    if image.startswith(f"{engine_names.OLD_DOCKER_HUB}/"):
        return engine_names.OLD_DOCKER_HUB
    return engine_names.get_registry(image)


def _matches(name: str, patterns: Sequence[str]) -> bool:
    return any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)

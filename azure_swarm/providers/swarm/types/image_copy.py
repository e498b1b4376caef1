"""ImageCopy: copies a container image from another registry by its digest."""

import asyncio
import contextlib
import functools
import math
from collections.abc import Mapping

from azure_swarm.engine_api import names
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport import image_copier, image_registry

# An unreachable registry must not delay a preview.
_SECONDS = 5.0
_TO_PLAN = ("source", "sourceLogin", "authorities", "platforms")


class ImageCopy(kit.ResourceType):
    """An image that is copied to a target registry, unless that registry already has it.

    Earlier copies are kept for rollbacks.
    """

    token = "swarm:index:ImageCopy"
    description = (
        "A container image copied from another registry. An image that is specified by digest "
        "is copied with all its platforms, to preserve the digest."
    )
    inputs = {
        "source": kit.Property(
            "string",
            "The source image, specified by digest (server/shop/web@sha256:…) or by tag.",
            required=True,
        ),
        "sourceLogin": kit.Property(
            "object",
            "The credentials for pulling the source image: `username` and `password`. By "
            "default, the image is pulled anonymously.",
            secret=True,
        ),
        "repository": kit.Property(
            "string",
            "The repository in the target registry, such as shop/web.",
            required=True,
            replaces=True,
        ),
        "login": kit.Property(
            "object",
            "The credentials for pushing the copy: `username`, `password` and "
            "`serveraddress`, which specifies the target registry.",
            secret=True,
            required=True,
        ),
        "authorities": kit.Property(
            "array",
            "Optional CA certificates to trust in addition to the system's CAs, in PEM "
            "format.",
            default=[],
        ),
        "platforms": kit.Property(
            "array",
            "The platforms to copy, such as linux/amd64, if `source` is specified by tag. "
            "Defaults to all platforms.",
        ),
    }
    outputs = {
        "digest": kit.Property("string", "The digest of the copy."),
        "sourceDigest": kit.Property("string", "The digest of the source."),
    }

    def __init__(self) -> None:
        self._copier = image_copier.Copier()
        # Caches the digest of each tag, so that a run resolves it only once.
        self._digests: dict[str, str] = {}

    def diff(self, state: Plain, inputs: Plain) -> dict[str, kit.Change]:
        """Return the changed inputs, ignoring changes that may not need a new image copy.

        `platforms` is ignored because the copy may already include the new platforms. The
        source and its credentials are ignored if the source specifies the digest that was
        already copied.
        """
        ignored: tuple[str, ...] = ("platforms",)
        if _find_digest(inputs["source"]) == state["digest"]:
            ignored += ("source",)
        return {
            path: change
            for path, change in super().diff(state, inputs).items()
            if not path.startswith(ignored)
        }

    async def find_drift(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> dict[str, kit.Change]:
        """Report a change if the source tag has a new digest, or the copy is missing a platform."""
        previous = _get_previous(state, state)
        digest = await self._resolve(inputs)
        if digest not in ("", previous.digest, previous.source_digest):
            return {"source": kit.Change(kit.ChangeKind.UPDATE)}

        if _covers_platforms(previous, inputs):
            return {}
        # If planning fails, report a change. The update then shows the error.
        with contextlib.suppress(kit.ResourceError):
            plan = await self._try_plan(inputs, previous.source_digest, previous)
            if plan and plan.digest == previous.digest:
                return {}
        return {"platforms": kit.Change(kit.ChangeKind.UPDATE)}

    async def preview_create(self, context: kit.Context, inputs: Plain) -> Plain:
        """Report the digest that the source tag resolves to, and the size of the image copy."""
        return await self._preview(context, inputs, None)

    async def preview_update(
        self,
        context: kit.Context,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Report whether the source tag points to a new digest, and the size of the image copy."""
        previous = _get_previous(state, context.inputs)
        if inputs["source"] != state["source"]:
            return await self._preview(context, inputs, previous)

        digest = await self._resolve(inputs) or previous.source_digest
        plan = await self._try_plan(inputs, digest, previous)
        outputs = _predict(context, inputs, digest, plan)
        if digest == previous.source_digest:
            if plan is None and _covers_platforms(previous, inputs):
                outputs["digest"] = previous.digest
        elif outputs["digest"] == previous.digest:
            context.info(
                f"The tag of {inputs['source']} has moved, "
                "but the image for the hosts' platform is the same."
            )
        else:
            context.warn(
                f"The tag of {inputs['source']} has moved: "
                f"{previous.source_digest} -> {digest}."
            )
        return outputs

    async def create(self, context: kit.Context, inputs: Plain) -> kit.CreateResult:
        """Copy the parts of the image that are missing from the target registry."""
        outputs = await self._copy(context, inputs, None)
        return kit.CreateResult(inputs["repository"], outputs)

    async def update(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
        inputs: Plain,
    ) -> Plain:
        """Copy the parts of the updated image that are missing from the target registry."""
        return await self._copy(context, inputs, _get_previous(state, context.inputs))

    async def read(
        self,
        context: kit.Context,
        resource_id: str,
        state: Plain,
    ) -> kit.ReadResult | None:
        """Return the state, or None if the registry says that the copy is gone."""
        if not state:
            return None
        try:
            copies = _open_copies(state)
            if not await asyncio.to_thread(copies.find_digest, state["digest"]):
                return None
        except image_registry.RegistryError as error:
            if not error.is_transient:
                raise
            context.warn(str(error))
        inputs = self.pick_inputs(state)
        if "platforms" in context.inputs:
            # The platforms can change without an update, so the state may be outdated.
            inputs["platforms"] = context.inputs["platforms"]
        return kit.ReadResult(resource_id, state, inputs)

    async def _preview(
        self,
        context: kit.Context,
        inputs: Plain,
        previous: image_copier.Previous | None,
    ) -> Plain:
        """Predict the outputs for a new source image, and report its digest and size."""
        digest = await self._resolve(inputs)
        if digest and not _find_digest(inputs["source"]):
            context.info(f"The tag of {inputs['source']} resolves to {digest}.")
        plan = await self._try_plan(inputs, digest, previous)
        return _predict(context, inputs, digest, plan)

    async def _try_plan(
        self,
        inputs: Plain,
        digest: str,
        previous: image_copier.Previous | None,
    ) -> image_copier.Plan | None:
        """Plan the image copy for a preview; None if an input is unknown or a registry fails."""
        needed = [inputs.get(key) for key in _TO_PLAN]
        if not digest or kit.contains_unknown(needed):
            return None
        target = None
        if not kit.contains_unknown([inputs["login"], inputs["repository"]]):
            target = _open_copies(inputs, _SECONDS)
        elif previous:
            # Deciding whether to keep the previous copy requires the target registry.
            return None

        source, _ = _open_source(inputs, _SECONDS)
        platforms = _list_platforms(inputs)
        order = image_copier.Order(source, digest, target, platforms, previous)
        try:
            return await asyncio.to_thread(self._copier.plan, order)
        except image_registry.RegistryError:
            return None

    async def _copy(
        self,
        context: kit.Context,
        inputs: Plain,
        previous: image_copier.Previous | None,
    ) -> Plain:
        source, tag = _open_source(inputs)
        target = _open_copies(inputs)
        digest = await self._resolve(inputs)
        if not digest:
            # The quick lookup failed. Retry with a longer timeout, and raise any error.
            find_digest = functools.partial(source.find_digest, tag)
            digest = await asyncio.to_thread(image_registry.repeat, find_digest)
        if not digest:
            raise kit.ResourceError(
                f"Registry {source.server} has no image {source.name}:{tag}."
            )

        platforms = _list_platforms(inputs)
        order = image_copier.Order(source, digest, target, platforms, previous)
        make_plan = functools.partial(self._copier.plan, order)
        plan = await asyncio.to_thread(image_registry.repeat, make_plan)

        lacking = await asyncio.to_thread(self._copier.list_lacking, plan, target)
        if lacking:
            context.info(f"Copying {_format_size(lacking)} of {inputs['source']}.")
        await asyncio.to_thread(self._copier.send, plan, lacking, source, target)
        return {"digest": plan.digest, "sourceDigest": digest}

    async def _resolve(self, inputs: Plain) -> str:
        """Return the source's digest; empty if it is unknown or the registry fails."""
        image = inputs["source"]
        digest = _find_digest(image)
        needed = [image, inputs.get("sourceLogin"), inputs.get("authorities")]
        if digest or kit.contains_unknown(needed):
            return digest

        if image not in self._digests:
            source, tag = _open_source(inputs, _SECONDS)
            try:
                self._digests[image] = await asyncio.to_thread(source.find_digest, tag)
            except image_registry.RegistryError:
                self._digests[image] = ""
        return self._digests[image]


def _get_previous(state: Plain, old_inputs: Plain) -> image_copier.Previous:
    # If the state has no source digest, the whole image was copied, so the digests are
    # equal.
    source_digest = state.get("sourceDigest") or state["digest"]
    platforms = old_inputs.get("platforms", [])
    return image_copier.Previous(state["digest"], source_digest, platforms)


def _covers_platforms(previous: image_copier.Previous, inputs: Plain) -> bool:
    """True if the previous image copy is known to cover the desired platforms."""
    # An image is copied whole if no platforms are given, or if it is specified by digest.
    if not previous.platforms or _find_digest(inputs["source"]):
        return True
    return previous.platforms == inputs.get("platforms")


def _list_platforms(inputs: Plain) -> list[str]:
    """List the image platforms to copy, where an empty list means all platforms.

    An image that is specified by digest is always copied whole, to preserve the digest.
    """
    return [] if _find_digest(inputs["source"]) else inputs.get("platforms", [])


def _predict(
    context: kit.Context,
    inputs: Plain,
    source_digest: str,
    plan: image_copier.Plan | None,
) -> Plain:
    """Report the size of the image copy, and return its predicted digests, which may be unknown."""
    digest = "" if _list_platforms(inputs) else source_digest
    if plan:
        digest = plan.digest
        if plan.blobs:
            size = _format_size(plan.blobs)
            context.info(f"Up to {size} of {inputs['source']} will be copied.")
    return {
        "digest": digest or kit.UNKNOWN,
        "sourceDigest": source_digest or kit.UNKNOWN,
    }


def _format_size(blobs: Mapping[str, int]) -> str:
    return f"{math.ceil(sum(blobs.values()) / 1e6):,} MB"


def _open_source(
    inputs: Plain,
    seconds: float | None = None,
) -> tuple[image_registry.Repository, str]:
    """Return a client for the source image's repository, and the image's tag or digest."""
    server, name, reference = names.split_reference(inputs["source"])
    login = inputs.get("sourceLogin")
    authorities = inputs["authorities"]
    source = image_registry.Repository(server, name, login, authorities, seconds)
    return source, reference


def _open_copies(
    inputs: Plain,
    seconds: float | None = None,
) -> image_registry.Repository:
    login = inputs["login"]
    return image_registry.Repository(
        login["serveraddress"],
        inputs["repository"],
        login,
        inputs["authorities"],
        seconds,
    )


def _find_digest(image: object) -> str:
    """Return the digest in an image's name; empty if it has none or is unknown."""
    return image.partition("@")[2] if isinstance(image, str) else ""

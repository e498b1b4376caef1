"""Pins the images of services to digests, so that all their tasks run the same one.

This is what `docker stack deploy --resolve-image` does: the registry says which digest
a tag means now.
"""

import asyncio
from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import comparison, names
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.options import ResolveImage
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

# A registry that does not answer must not hold up a preview.
_SECONDS = 5
_NO_ANSWER = f"none within {_SECONDS} seconds"


class Images:
    """The digests of tags.

    A run asks for each tag once, and no longer asks a registry that did not answer in
    time.
    """

    def __init__(self) -> None:
        self._answers: dict[str, asyncio.Task[tuple[str, str]]] = {}
        self._silent: set[str] = set()

    async def has_moved(self, client: SwarmClient, inputs: Plain, live: Plain) -> bool:
        """True if a live ServiceSpec has the wanted tag, but an outdated digest."""
        image = _get_image(inputs["spec"])
        old = _get_image(live)
        if not _is_same(image, old) or not _needs_digest(client, image, old):
            return False
        digest, _ = await self._find_digest(client, image, inputs.get("registryAuth"))
        return bool(digest) and old != f"{image}@{digest}"

    async def pin(
        self,
        context: kit.Context,
        client: SwarmClient,
        inputs: Plain,
        spec: Plain,
        live: Plain | None = None,
    ) -> Plain:
        """Return the ServiceSpec with the digest of its image, and report a new image.

        If the digest is not known, a service keeps the one that it has.
        """
        image = _get_image(spec)
        old = _get_image(live)
        if not _needs_digest(client, image, old):
            return spec
        account = inputs.get("registryAuth")
        digest, error = await self._find_digest(client, image, account)
        pinned = f"{image}@{digest}" if digest else image

        name = inputs["name"]
        if digest and not old:
            context.info(f"Service '{name}' gets the image {pinned}.")
        elif digest and pinned != old:
            has_moved = comparison.is_pinned(image, old)
            reason = ", since the tag has moved" if has_moved else ""
            context.warn(
                f"Service '{name}' gets another image{reason}: {old} -> {pinned}."
            )
        elif not digest and not _is_same(image, old):
            context.warn(
                f"Service '{name}' gets the image {image} without a digest, "
                "so each node pulls what the tag means at that moment. "
                f"The registry's answer: {error}"
            )

        template = spec["TaskTemplate"]
        container = {**template["ContainerSpec"], "Image": pinned}
        return {**spec, "TaskTemplate": {**template, "ContainerSpec": container}}

    async def _find_digest(
        self,
        client: SwarmClient,
        image: str,
        account: Any,
    ) -> tuple[str, str]:
        """Return the digest of a tag and an error text; one of the two is empty."""
        if image not in self._answers:
            question = self._ask_registry(client, image, account)
            self._answers[image] = asyncio.ensure_future(question)
        # Shielded, since a caller that gives up must not cancel it for the others.
        return await asyncio.shield(self._answers[image])

    async def _ask_registry(
        self,
        client: SwarmClient,
        image: str,
        account: Any,
    ) -> tuple[str, str]:
        registry = names.get_registry(image)
        if registry in self._silent:
            return "", _NO_ANSWER

        path = f"/distribution/{image}/json"
        auth = None if kit.contains_unknown(account) else account
        try:
            # `SwarmClient.request` would take some of a registry's errors for an
            # election, so ask a manager directly.
            manager = await client.manager()
            async with asyncio.timeout(_SECONDS):
                answer = await manager.request("GET", path, registry_auth=auth)
        except TimeoutError:
            self._silent.add(registry)
            return "", _NO_ANSWER
        except kit.ResourceError as error:
            return "", " ".join(str(error).split())
        return str(answer["Descriptor"]["digest"]), ""


def _needs_digest(client: SwarmClient, image: str, old: str) -> bool:
    """True if the setting says that the registry decides about an image."""
    if not image or "@" in image:
        return False
    setting = client.options.resolve_image
    if setting is ResolveImage.NEVER:
        return False
    return setting is ResolveImage.ALWAYS or not _is_same(image, old)


def _is_same(image: str, old: str) -> bool:
    """True if the live image has the wanted tag."""
    return image == old or comparison.is_pinned(image, old)


def _get_image(spec: Any) -> str:
    """Return the image of a ServiceSpec; empty if it has none, or it is unknown."""
    for key in ("TaskTemplate", "ContainerSpec", "Image"):
        spec = spec.get(key) if isinstance(spec, Mapping) else None
    return spec if isinstance(spec, str) else ""

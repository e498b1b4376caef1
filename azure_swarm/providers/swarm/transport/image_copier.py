"""Plans and performs image copies between registries.

Blobs that the target already has are not uploaded again, and no manifest is pulled twice.
"""

import dataclasses
import functools
import json
import threading
from collections.abc import Mapping, Sequence
from concurrent import futures

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import (
    image_registry,
    manifest_cache,
    manifests,
)

# Copying layers in parallel is faster when bandwidth is limited per connection.
_LAYERS = 4
_TAG_DIGITS = 12


@dataclasses.dataclass(frozen=True)
class Previous:
    """The previously copied image, which services currently run."""

    digest: str
    source_digest: str
    """The digest of the source image from which the copy was made."""
    platforms: Sequence[str]
    """The previous platforms of the hosts. Old hosts keep running tasks until they leave."""


@dataclasses.dataclass(frozen=True)
class Order:
    """A request to copy an image from a source repository to a target repository."""

    source: image_registry.Repository
    digest: str
    """The digest of the image at the source."""
    target: image_registry.Repository | None
    """The destination repository, or None in a preview if the registry is not yet known."""
    platforms: Sequence[str] = ()
    """The platforms of the hosts. If empty, all platforms of the image are copied."""
    previous: Previous | None = None


@dataclasses.dataclass(frozen=True)
class Plan:
    """The digest that a copied image will have, and the manifests to upload for it."""

    digest: str
    parts: Sequence[manifests.Manifest] = ()
    """The manifests to upload, in dependency order. Empty if the target already has the image."""

    @property
    def blobs(self) -> dict[str, int]:
        """The sizes of the image's config and layer blobs, by digest."""
        blobs: dict[str, int] = {}
        for part in self.parts:
            blobs |= part.blobs
        return blobs


class Copier:
    """Copies images between registries. Methods block, and raise `kit.ResourceError`.

    The copier remembers which repository holds each blob, because images in a registry often share
    blobs.
    """

    def __init__(self) -> None:
        self._cache = manifest_cache.ManifestCache()
        self._places: dict[tuple[str, str], str] = {}
        self._locks: dict[tuple[str, str], threading.Lock] = {}

    def plan(self, order: Order) -> Plan:
        """Determine which manifests to copy, using read-only requests without retries."""
        if not order.platforms:
            if order.target and order.target.find_digest(order.digest):
                return Plan(order.digest)
            return Plan(order.digest, self._list_parts(order, order.digest))

        if order.previous and self._is_enough(order, order.previous):
            return Plan(order.previous.digest)

        original = self._read(order, order.digest)
        offered = _list_platforms(original, order.source)
        chosen = set()
        for platform in order.platforms:
            images = manifests.choose_images(offered, platform)
            if not images:
                # An index lists attestations as images for the platform unknown/unknown.
                found = ", ".join(sorted(offered.keys() - {"unknown/unknown"}))
                raise kit.ResourceError(
                    f"Image {order.source.server}/{order.source.name} must support the "
                    f"hosts' platform {platform}. Its platforms are: {found or 'none'}."
                )
            chosen.update(images)
        if order.previous:
            for platform in order.previous.platforms:
                chosen.update(manifests.choose_images(offered, platform))

        parts = []
        for digest in sorted(chosen):
            parts += self._list_parts(order, digest)
        # One image needs no index, and so keeps the digest that it has at the source.
        if len(chosen) > 1:
            parts.append(original.make_index(chosen))
        return Plan(parts[-1].digest, parts)

    def list_lacking(
        self,
        plan: Plan,
        target: image_registry.Repository,
    ) -> dict[str, int]:
        """Return the sizes of the blobs that are missing from the target repository, by digest."""
        lacking = {}
        for digest, size in plan.blobs.items():
            if image_registry.repeat(functools.partial(target.has_blob, digest)):
                self._places[target.server, digest] = target.name
            else:
                lacking[digest] = size
        return lacking

    def send(
        self,
        plan: Plan,
        lacking: Mapping[str, int],
        source: image_registry.Repository,
        target: image_registry.Repository,
    ) -> None:
        """Upload the missing blobs to the target repository, and then the manifests.

        The copy is tagged, because some registries delete untagged images.
        """
        with futures.ThreadPoolExecutor(_LAYERS) as pool:
            copies = [
                pool.submit(self._copy_blob, source, target, digest, size)
                for digest, size in lacking.items()
            ]
        for copy in copies:
            copy.result()

        digits = plan.digest.partition(":")[2]
        for part in plan.parts:
            tag = digits[:_TAG_DIGITS] if part.digest == plan.digest else ""
            image_registry.repeat(functools.partial(target.put_manifest, part, tag))

    def _is_enough(self, order: Order, previous: Previous) -> bool:
        """Return whether the previous copy has up-to-date images for all host platforms."""
        if order.target is None:
            return False
        copy = order.target.find_manifest(previous.digest)
        if copy is None:
            return False

        present = _list_platforms(copy, order.target)
        offered = present
        if order.digest != previous.source_digest:
            offered = _list_platforms(self._read(order, order.digest), order.source)
        for platform in order.platforms:
            images = manifests.choose_images(present, platform)
            if not images or images != manifests.choose_images(offered, platform):
                return False
        return True

    def _list_parts(self, order: Order, digest: str) -> list[manifests.Manifest]:
        manifest = self._read(order, digest)
        parts = []
        for image in manifest.images:
            parts += self._list_parts(order, image)
        return [*parts, manifest]

    def _read(self, order: Order, digest: str) -> manifests.Manifest:
        """Read a manifest from the cache, the target or the source, in that order.

        The source is tried last because it may limit pulls.
        """
        source = order.source

        def pull() -> manifests.Manifest:
            manifest = order.target.find_manifest(digest) if order.target else None
            manifest = manifest or source.find_manifest(digest)
            if manifest is None:
                raise image_registry.Missing(
                    f"Registry {source.server} has no image {source.name}@{digest}.",
                    404,
                )
            if manifest.kind not in manifests.KINDS:
                raise kit.ResourceError(
                    f"Image {source.server}/{source.name} must have an OCI or Docker "
                    f"schema 2 manifest; got {manifest.kind}."
                )
            return manifest

        return self._cache.read(digest, pull)

    def _copy_blob(
        self,
        source: image_registry.Repository,
        target: image_registry.Repository,
        digest: str,
        size: int,
    ) -> None:
        place = (target.server, digest)

        def send() -> None:
            # The registry may be able to mount the blob from another of its repositories.
            other = self._places.get(place, "")
            if other == target.name and target.has_blob(digest):
                return
            if source.server == target.server:
                other = source.name
            if upload := target.begin_upload(digest, other):
                target.end_upload(upload, digest, size, source.read_blob(digest, size))

        # If several images have a new layer, the first sends it, and the others wait.
        with self._locks.setdefault(place, threading.Lock()):
            image_registry.repeat(send)
            self._places[place] = target.name


def _list_platforms(
    manifest: manifests.Manifest,
    repository: image_registry.Repository,
) -> dict[str, list[str]]:
    """Return the digests of a manifest's images, by platform.

    For a single image without an index, the platform is read from its config blob.
    """
    if not manifest.config:
        return manifest.platforms
    size = manifest.blobs[manifest.config]
    content = b"".join(repository.read_blob(manifest.config, size))
    try:
        platform = manifests.read_platform(json.loads(content))
    except (ValueError, AttributeError) as error:
        raise kit.ResourceError(
            f"Image {repository.server}/{repository.name} must have a configuration in "
            f"JSON; got other content in {manifest.config}."
        ) from error
    return {platform: [manifest.digest]}

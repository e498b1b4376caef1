"""Manifests of images: what they consist of, and which platforms they are for.

The formats are those of the OCI Image Specification, and Docker's that came before them.
"""

import dataclasses
import functools
import hashlib
import json
import re
from collections.abc import Collection, Mapping
from typing import Any

KINDS = (
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
)
"""The media types of manifests that engines pull."""

_FOREIGN = re.compile(r"\.(foreign|nondistributable)\.")
_ARCHITECTURES = {"x86_64": "amd64", "x86-64": "amd64", "aarch64": "arm64"}
# An engine takes an image of 32 bits if there is none of 64.
_SMALLER = {"linux/amd64": "linux/386", "linux/arm64": "linux/arm"}


@dataclasses.dataclass(frozen=True)
class Manifest:
    """The parts of an image, or the images of an index: one for each architecture."""

    kind: str
    content: bytes

    @property
    def digest(self) -> str:
        """The digest. Unlike a tag, it can never name another image."""
        return f"sha256:{hashlib.sha256(self.content).hexdigest()}"

    @property
    def images(self) -> list[str]:
        """The digests of the images in an index."""
        return [image["digest"] for image in self._fields.get("manifests", ())]

    @property
    def platforms(self) -> dict[str, list[str]]:
        """The digests of the images in an index, by platform."""
        platforms: dict[str, list[str]] = {}
        for image in self._fields.get("manifests", ()):
            platform = read_platform(image.get("platform") or {})
            platforms.setdefault(platform, []).append(image["digest"])
        return platforms

    @property
    def config(self) -> str:
        """The digest of the configuration; empty for an index."""
        return str(self._fields.get("config", {}).get("digest", ""))

    @property
    def blobs(self) -> dict[str, int]:
        """The sizes of the configuration and the layers, by digest.

        Foreign layers are left out: they name addresses of their own, and a registry
        need not have them.
        """
        blobs = []
        if "config" in self._fields:
            blobs.append(self._fields["config"])
        for layer in self._fields.get("layers") or ():
            is_foreign = _FOREIGN.search(layer.get("mediaType", ""))
            if not (is_foreign and layer.get("urls")):
                blobs.append(layer)
        return {blob["digest"]: blob["size"] for blob in blobs}

    def make_index(self, digests: Collection[str]) -> "Manifest":
        """Return an index with some of the images in this one."""
        images = self._fields["manifests"]
        fields = {
            "schemaVersion": 2,
            "mediaType": self.kind,
            "manifests": [image for image in images if image["digest"] in digests],
        }
        return Manifest(self.kind, json.dumps(fields).encode())

    @functools.cached_property
    def _fields(self) -> dict[str, Any]:
        fields: dict[str, Any] = json.loads(self.content)
        return fields


def read_platform(fields: Mapping[str, Any]) -> str:
    """Return the platform in a configuration or in an index, such as linux/amd64.

    It has no variant. It is empty if the image does not say.
    """
    architecture = fields.get("architecture")
    if not architecture:
        return ""
    system = fields.get("os") or "linux"
    return f"{system}/{_ARCHITECTURES.get(architecture, architecture)}"


def choose_images(offered: Mapping[str, list[str]], platform: str) -> list[str]:
    """Return the images that a host may take, of those that are offered by platform.

    They include all variants, such as amd64/v2, since only a host knows its processor.
    """
    own = "/".join(platform.split("/")[:2])
    for candidate in (own, _SMALLER.get(own, own), ""):
        if candidate in offered:
            return offered[candidate]
    return []

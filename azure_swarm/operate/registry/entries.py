"""What a manifest in a registry is, and what it belongs to; pure."""

import dataclasses
import datetime
import enum
import functools
import json
import re
from typing import Any

from azure_swarm.providers.swarm.transport import image_registry

DELETING = "deleting-"
"""Begins the tag by which the next run finds what an interrupted one has left."""

# The tags of cosign, which may have a prefix, and the tag of a list of referrers.
_ATTACHED = re.compile(r".*sha256-([0-9a-f]{64})(\.\w+)?")
_IMAGE_CONFIGS = (
    "application/vnd.oci.image.config.v1+json",
    "application/vnd.docker.container.image.v1+json",
)
_IMAGE_LAYERS = (
    "application/vnd.oci.image.layer.",
    "application/vnd.docker.image.rootfs.",
)
_PREDICATE = "dev.sigstore.bundle.predicateType"
_SIGNING = "https://sigstore.dev/cosign/sign/v1"
# Reproducible builds write the year 1, 1970 or 1980.
_FIRST_YEAR = 1990


class Kind(enum.StrEnum):
    """What a manifest describes. Each value takes an s in the plural."""

    IMAGE = "image"
    LIST = "manifest list"
    SIGNATURE = "signature"
    ATTESTATION = "attestation"
    SBOM = "SBOM"
    ARTIFACT = "artifact"


# Words in the media types of artifacts.
_KINDS = {
    "simplesigning": Kind.SIGNATURE,
    "notary.signature": Kind.SIGNATURE,
    "sigstore.bundle": Kind.SIGNATURE,
    "dsse": Kind.ATTESTATION,
    "in-toto": Kind.ATTESTATION,
    "spdx": Kind.SBOM,
    "cyclonedx": Kind.SBOM,
    "syft": Kind.SBOM,
}


@dataclasses.dataclass
class Entry:
    """A manifest in a repository, with its tags and, for an image, its configuration."""

    repository: str
    manifest: image_registry.Manifest
    tags: set[str] = dataclasses.field(default_factory=set)
    config: bytes = b""

    @functools.cached_property
    def digest(self) -> str:
        """The digest of the manifest."""
        return self.manifest.digest

    @property
    def kind(self) -> Kind:
        """What it is. Signatures pose as images, but their layers have other types."""
        if "manifests" in self._fields:
            return Kind.LIST
        if self._is_image():
            return Kind.IMAGE

        annotations = self._fields.get("annotations") or {}
        if annotations.get(_PREDICATE, _SIGNING) != _SIGNING:
            return Kind.ATTESTATION
        types = [self._fields.get("artifactType") or ""]
        types += [blob.get("mediaType", "") for blob in (self._config, *self._layers)]
        for word, kind in _KINDS.items():
            if word in " ".join(types):
                return kind
        return Kind.ARTIFACT

    @property
    def parts(self) -> list[str]:
        """The digests in a list."""
        return [part["digest"] for part in self._fields.get("manifests") or ()]

    @property
    def subject(self) -> str | None:
        """The digest that the manifest itself says it is about."""
        subject: dict[str, str] = self._fields.get("subject") or {}
        return subject.get("digest")

    @property
    def owners(self) -> set[str]:
        """The digests that it is attached to, by its subject or its tags."""
        owners = {self.subject} if self.subject else set()
        for tag in self.tags:
            if attached := _ATTACHED.fullmatch(tag):
                owners.add(f"sha256:{attached[1]}")
        # Some mirrors tag everything with its own digest.
        return owners - {self.digest}

    @property
    def is_named(self) -> bool:
        """True if somebody gave it a tag of its own."""
        return any(
            not _ATTACHED.fullmatch(tag) and not tag.startswith(DELETING)
            for tag in self.tags
        )

    @property
    def is_marked(self) -> bool:
        """True if an earlier run was about to delete it."""
        return any(tag.startswith(DELETING) for tag in self.tags)

    @property
    def built(self) -> datetime.datetime | None:
        """When an image was built, or None if it has no real date."""
        try:
            built = datetime.datetime.fromisoformat(json.loads(self.config)["created"])
        except (ValueError, KeyError, TypeError):
            return None
        if built.tzinfo is None or built.year < _FIRST_YEAR:
            return None
        return built

    def _is_image(self) -> bool:
        if self._fields.get("artifactType") or "digest" not in self._config:
            return False
        if self._config.get("mediaType") not in (*_IMAGE_CONFIGS, None):
            return False
        return all(
            layer["mediaType"].startswith(_IMAGE_LAYERS)
            for layer in self._layers
            if "mediaType" in layer
        )

    @property
    def _config(self) -> dict[str, str]:
        return self._fields.get("config") or {}

    @property
    def _layers(self) -> list[dict[str, str]]:
        return self._fields.get("layers") or []

    @functools.cached_property
    def _fields(self) -> dict[str, Any]:
        fields: dict[str, Any] = json.loads(self.manifest.content)
        return fields

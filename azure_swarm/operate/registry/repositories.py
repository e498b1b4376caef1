"""Lists and deletes the manifests in a registry's repositories."""

import functools
import http
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm.operate.registry import entries
from azure_swarm.providers.swarm.transport import image_registry


def list_entries(
    repository: image_registry.Repository,
    needed: Iterable[str],
) -> list[entries.Entry]:
    """List a repository's manifests, including the children of manifest lists.

    If the registry can only list tags, also look up the digests in `needed`.
    """
    listed = image_registry.repeat(repository.list_images)
    if any(":" in reference for reference in listed):
        references = image_registry.repeat(repository.list_tags) + listed
    else:
        # This registry lists only tags. A manifest list that is in use may have lost its tag, and
        # may share child manifests with other lists.
        references = listed + sorted(needed)

    found: dict[str, entries.Entry] = {}
    for reference in references:
        if reference in found:
            continue
        find_manifest = functools.partial(_find_manifest, repository, reference)
        manifest = image_registry.repeat(find_manifest)
        if manifest is None:
            continue
        entry = entries.Entry(repository.name, manifest)
        entry = found.setdefault(entry.digest, entry)
        if reference != entry.digest:
            entry.tags.add(reference)
        # Extend the list during iteration, so that the loop also visits the child manifests.
        references.extend(entry.parts)

    for entry in found.values():
        if entry.kind is entries.Kind.IMAGE:
            read = functools.partial(_read_config, repository, entry.manifest)
            entry.config = image_registry.repeat(read)
    return list(found.values())


def delete_entries(
    repositories: Mapping[str, image_registry.Repository],
    doomed: Sequence[entries.Entry],
) -> None:
    """Delete manifests in the given order.

    Untagged child manifests are tagged first, so that they can still be found after an
    interruption.
    """
    # Once its manifest list is deleted, a child manifest can only be found by a tag.
    parts = {part for entry in doomed for part in entry.parts}
    for entry in doomed:
        if entry.digest in parts and not entry.tags:
            mark = functools.partial(_mark, repositories[entry.repository], entry)
            image_registry.repeat(mark)

    for entry in doomed:
        repository = repositories[entry.repository]
        image_registry.repeat(functools.partial(repository.delete_image, entry.digest))


def _find_manifest(
    repository: image_registry.Repository,
    reference: str,
) -> image_registry.Manifest | None:
    try:
        return repository.find_manifest(reference)
    except image_registry.RegistryError as error:
        # Pulumi states and build caches also contain blob digests. Distribution 2 responds with
        # HTTP 500 when a blob is requested as a manifest.
        is_failure = error.status == http.HTTPStatus.INTERNAL_SERVER_ERROR
        if is_failure and ":" in reference and repository.has_blob(reference):
            return None
        raise


def _read_config(
    repository: image_registry.Repository,
    manifest: image_registry.Manifest,
) -> bytes:
    size = manifest.blobs[manifest.config]
    try:
        return b"".join(repository.read_blob(manifest.config, size))
    except image_registry.Missing:
        return b""


def _mark(repository: image_registry.Repository, entry: entries.Entry) -> None:
    tag = entries.DELETING + entry.digest.partition(":")[2]
    try:
        repository.put_manifest(entry.manifest, tag)
    except image_registry.RegistryError as error:
        # An image with a missing layer cannot be tagged, but it can still be deleted.
        if error.status != http.HTTPStatus.BAD_REQUEST:
            raise

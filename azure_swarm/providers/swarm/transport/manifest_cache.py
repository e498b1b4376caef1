"""Caches image manifests locally, because registries count each manifest download as a pull."""

import contextlib
import os
import pathlib
import tempfile
import threading
import urllib.parse
from collections.abc import Callable

from azure_swarm.providers.swarm.transport import manifests


class ManifestCache:
    """Caches manifests by digest, in memory and in files that only the user can read.

    Entries never expire, because a digest always identifies the same content. If the files cannot
    be written, the next command downloads the manifests again.
    """

    def __init__(self) -> None:
        self._known: dict[str, manifests.Manifest] = {}
        self._locks: dict[str, threading.Lock] = {}

    def read(
        self,
        digest: str,
        pull: Callable[[], manifests.Manifest],
    ) -> manifests.Manifest:
        """Return a cached manifest, calling `pull` on a miss. Concurrent threads share one pull."""
        with self._locks.setdefault(digest, threading.Lock()):
            manifest = self._known.get(digest) or _load(digest)
            if manifest is None:
                manifest = pull()
                _save(manifest)
            self._known[digest] = manifest
        return manifest


def _load(digest: str) -> manifests.Manifest | None:
    try:
        kind, _, content = _get_file(digest).read_bytes().partition(b"\n")
    except OSError:
        return None
    manifest = manifests.Manifest(kind.decode(errors="replace"), content)
    is_intact = manifest.digest == digest and manifest.kind in manifests.KINDS
    return manifest if is_intact else None


def _save(manifest: manifests.Manifest) -> None:
    file = _get_file(manifest.digest)
    with contextlib.suppress(OSError):
        file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with tempfile.NamedTemporaryFile(dir=file.parent, delete=False) as draft:
            draft.write(f"{manifest.kind}\n".encode() + manifest.content)
        pathlib.Path(draft.name).replace(file)


def _get_file(digest: str) -> pathlib.Path:
    caches = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
    cache = os.environ.get("AZURE_SWARM_CACHE") or f"{caches}/azure-swarm"
    # The digest comes from a registry, so escape it to prevent path traversal.
    return pathlib.Path(cache, "manifests", urllib.parse.quote(digest, safe=""))

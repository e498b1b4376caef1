"""Pushes images to a registry and pulls them by digest, with nothing but Python: it
also runs on a host.

python3 registry_client.py push URL ACCOUNT MEGABYTES   pushes new images until stdin ends, and prints their digests
python3 registry_client.py pull URL ACCOUNT DIGEST...   pulls images, checks every byte, and prints their size
python3 registry_client.py watch URL ACCOUNT DIGEST     pulls an image until stdin ends, and prints each result
python3 registry_client.py delete URL ACCOUNT DIGEST    deletes an image, and prints the digests of its parts
"""

import base64
import hashlib
import http.client
import io
import json
import os
import sys
import tarfile
import threading
import time
import urllib.request
from collections.abc import Callable
from typing import IO

REPOSITORY = "tests/random"
_IMAGE = "application/vnd.oci.image.manifest.v1+json"
_CONFIG = "application/vnd.oci.image.config.v1+json"
_LAYER = "application/vnd.oci.image.layer.v1.tar"


class Registry:
    """One repository of a registry. `account` is user:password."""

    def __init__(self, url: str, account: str) -> None:
        self._url = f"{url}/v2/{REPOSITORY}"
        self._headers = {
            "Authorization": f"Basic {base64.b64encode(account.encode()).decode()}"
        }

    def _send(
        self, method: str, url: str, data: bytes | None = None, kind: str = ""
    ) -> http.client.HTTPResponse:
        headers = {
            **self._headers,
            "Accept": _IMAGE,
            "Content-Type": kind or "application/octet-stream",
        }
        request = urllib.request.Request(url, data, headers, method=method)
        answer: http.client.HTTPResponse = urllib.request.urlopen(request, timeout=60)
        return answer

    def upload(self, content: bytes) -> dict[str, object]:
        """Upload a blob, and return how a manifest refers to it."""
        digest = _hash(content)
        place = self._send("POST", f"{self._url}/blobs/uploads/").headers["Location"]
        self._send("PUT", f"{place}&digest={digest}", content)
        return {"digest": digest, "size": len(content)}

    def push(self, megabytes: int) -> str:
        """Push an image of two layers with a random file each, and return its digest."""
        layers = [
            {"mediaType": _LAYER, **self.upload(_make_layer(megabytes * 500_000))}
            for _ in range(2)
        ]
        files = {"type": "layers", "diff_ids": [layer["digest"] for layer in layers]}
        content = json.dumps(
            {"architecture": "amd64", "os": "linux", "rootfs": files}
        ).encode()
        config = {"mediaType": _CONFIG, **self.upload(content)}
        manifest = json.dumps(
            {
                "schemaVersion": 2,
                "mediaType": _IMAGE,
                "config": config,
                "layers": layers,
            }
        ).encode()
        digest = _hash(manifest)
        self._send("PUT", f"{self._url}/manifests/{digest}", manifest, _IMAGE)
        return digest

    def pull(self, digest: str) -> int:
        """Pull an image, and return its size. Raise an error if any byte is missing or wrong."""
        return sum(
            len(self._read(f"blobs/{part}", part)) for part in self._list_parts(digest)
        )

    def delete(self, digest: str) -> list[str]:
        """Delete an image, and return the digests of its parts, which stay until the
        registry cleans up.
        """
        parts = self._list_parts(digest)
        self._send("DELETE", f"{self._url}/manifests/{digest}")
        return parts

    def _list_parts(self, digest: str) -> list[str]:
        manifest = json.loads(self._read(f"manifests/{digest}", digest))
        return [part["digest"] for part in (manifest["config"], *manifest["layers"])]

    def _read(self, path: str, digest: str) -> bytes:
        content = self._send("GET", f"{self._url}/{path}").read()
        if digest != _hash(content):
            raise ValueError(f"{path} has another content")
        return content


def _hash(content: bytes) -> str:
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


def _make_layer(size: int) -> bytes:
    """Return the archive of a layer whose only file has random content."""
    archive = io.BytesIO()
    file = tarfile.TarInfo(f"file-{os.urandom(4).hex()}")
    file.size = size
    with tarfile.open(fileobj=archive, mode="w") as writer:
        writer.addfile(file, io.BytesIO(os.urandom(size)))
    return archive.getvalue()


def repeat(action: Callable[[], object], end: IO[str], *, shows_errors: bool) -> None:
    """Do something until a file ends, at least once, and print each result.

    Nothing else ends it.
    """
    waiting = threading.Thread(target=end.read, daemon=True)
    waiting.start()
    ended = False
    while not ended:
        ended = not waiting.is_alive()
        try:
            print(action(), flush=True)
        except (OSError, http.client.HTTPException) as error:
            if shows_errors:
                print(f"failed: {error!r}", flush=True)
            time.sleep(0.1)


if __name__ == "__main__":
    command, url, account, *rest = sys.argv[1:]
    registry = Registry(url, account)
    if command == "push":
        # A registry that was killed is back after a moment.
        repeat(lambda: registry.push(int(rest[0])), sys.stdin, shows_errors=False)
    elif command == "watch":
        repeat(lambda: registry.pull(rest[0]), sys.stdin, shows_errors=True)
    elif command == "delete":
        print(*registry.delete(rest[0]))
    else:
        print(sum(map(registry.pull, rest)))

"""A registry of images in memory, on a port of this machine, and images to put into it.

It asks for a login as Azure's registry does: with a token for one repository, which a
login buys. Blobs come from a second address, which refuses logins.
`tests/e2e/test_promotion.py` holds the client to a real registry.
"""

import base64
import contextlib
import hashlib
import http.server
import json
import threading
import urllib.parse
from collections.abc import Iterator
from typing import Any

from azure_swarm.providers.swarm.transport.image_registry import Manifest

LOGIN = {"username": "images-push", "password": "hidden-1"}
IMAGE = "application/vnd.oci.image.manifest.v1+json"
INDEX = "application/vnd.oci.image.index.v1+json"


def hash_content(content: bytes) -> str:
    """Return the digest of a blob."""
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


class MemoryRegistry(http.server.ThreadingHTTPServer):
    """The registry.

    `refusals` are statuses for its next answers, `sent` the blobs that clients have
    sent.

    On Azure, a registry also lists images that have no tag.
    """

    daemon_threads = True

    def __init__(self, is_azure: bool = False) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.is_azure = is_azure
        self.blobs: dict[tuple[str, str], bytes] = {}
        self.manifests: dict[tuple[str, str], Manifest] = {}
        self.sent: list[tuple[str, str]] = []
        self.refusals: list[int] = []

    @property
    def address(self) -> str:
        """Return the server as in the names of images."""
        return f"127.0.0.1:{self.server_address[1]}"

    @property
    def login(self) -> dict[str, str]:
        """Return the account in the format of the Engine API."""
        return {**LOGIN, "serveraddress": self.address}

    def add_image(self, repository: str, *layers: bytes, config: bytes = b"{}") -> str:
        """Add an image, and return its digest."""
        blobs = [
            {"digest": hash_content(layer), "size": len(layer)}
            for layer in (config, *layers)
        ]
        for blob, layer in zip(blobs, (config, *layers), strict=True):
            self.blobs[repository, str(blob["digest"])] = layer
        return self._add(repository, IMAGE, {"config": blobs[0], "layers": blobs[1:]})

    def add_index(self, repository: str, *digests: str) -> str:
        """Add an index of images, and return its digest."""
        return self._add(
            repository, INDEX, {"manifests": [{"digest": digest} for digest in digests]}
        )

    def list_names(self, path: str) -> dict[str, list[Any]] | None:
        """Return what the registry lists at a path, or None."""
        if path == "/v2/_catalog":
            return {"repositories": sorted({name for name, _ in self.manifests})}
        for before, after, key in (
            ("/v2/", "/tags/list", "tags"),
            ("/acr/v1/", "/_manifests", "manifests"),
        ):
            if (
                path.startswith(before)
                and path.endswith(after)
                and (self.is_azure or key == "tags")
            ):
                name = path.removeprefix(before).removesuffix(after)
                found = [
                    reference
                    for repository, reference in self.manifests
                    if repository == name
                ]
                tags = [reference for reference in found if ":" not in reference]
                digests = [
                    {"digest": reference} for reference in found if ":" in reference
                ]
                return {key: tags if key == "tags" else digests}
        return None

    def _add(self, repository: str, kind: str, fields: dict[str, Any]) -> str:
        manifest = Manifest(kind, json.dumps(fields).encode())
        self.manifests[repository, manifest.digest] = manifest
        return manifest.digest


@contextlib.contextmanager
def serve(*, is_azure: bool = False) -> Iterator[MemoryRegistry]:
    """Yield a registry that answers."""
    with MemoryRegistry(is_azure) as registry:
        threading.Thread(
            target=registry.serve_forever, args=(0.01,), daemon=True
        ).start()
        yield registry
        registry.shutdown()


class _Handler(http.server.BaseHTTPRequestHandler):
    server: MemoryRegistry

    def do_GET(self) -> None:
        path, query = self._read_target()
        if path == "/token":
            expected = base64.b64encode(":".join(LOGIN.values()).encode()).decode()
            if self.headers["Authorization"] != f"Basic {expected}":
                return self._refuse(401, "wrong password")
            return self._answer(200, json.dumps({"token": query["scope"]}).encode())
        if path.startswith("/storage/"):
            if self.headers["Authorization"]:
                return self._refuse(400, "storage knows no login")
            _, _, repository, digest = path.split("/", 3)
            return self._answer(
                200, self.server.blobs[urllib.parse.unquote(repository), digest]
            )
        if self._is_refused():
            return None
        if names := self.server.list_names(path):
            ((key, items),) = names.items()
            # One at a time.
            start = int(query.get("last", 0))
            more = (
                {"Link": f'<{path}?last={start + 1}>; rel="next"'}
                if start + 1 < len(items)
                else {}
            )
            return self._answer(
                200, json.dumps({key: items[start : start + 1]}).encode(), **more
            )
        repository, kind, name = self._split(path)
        if kind == "manifests":
            found = self.server.manifests.get((repository, name))
            if found is None:
                return self._refuse(404)
            headers = {
                "Content-Type": found.kind,
                "Docker-Content-Digest": found.digest,
            }
            return self._answer(200, found.content, **headers)
        if (repository, name) not in self.server.blobs:
            return self._refuse(404)
        place = f"http://localhost:{self.server.server_address[1]}/storage/{urllib.parse.quote(repository, '')}/{name}"
        return (
            self._answer(307, Location=place)
            if self.command == "GET"
            else self._answer(200)
        )

    do_HEAD = do_GET

    def do_POST(self) -> None:
        if self._is_refused():
            return None
        path, query = self._read_target()
        repository = self._split(path)[0]
        blob = self.server.blobs.get((query.get("from", ""), query.get("mount", "")))
        if blob is None:
            return self._answer(
                202, Location=f"/v2/{repository}/blobs/uploads/1?state=begun"
            )
        self.server.blobs[repository, query["mount"]] = blob
        return self._answer(201)

    def do_PUT(self) -> None:
        content = self.rfile.read(int(self.headers["Content-Length"]))
        if self._is_refused():
            return None
        path, query = self._read_target()
        repository, kind, name = self._split(path)
        if kind == "manifests":
            return self._put_manifest(
                repository, name, Manifest(self.headers["Content-Type"], content)
            )
        if hash_content(content) != query["digest"]:
            return self._refuse(400, "provided digest did not match uploaded content")
        self.server.sent.append((repository, query["digest"]))
        self.server.blobs[repository, query["digest"]] = content
        return self._answer(201)

    def do_DELETE(self) -> None:
        if self._is_refused():
            return None
        repository, _, digest = self._split(self._read_target()[0])
        manifests = self.server.manifests
        for key in [
            key
            for key, manifest in manifests.items()
            if key[0] == repository and manifest.digest == digest
        ]:
            del manifests[key]
        return self._answer(202)

    def _put_manifest(self, repository: str, name: str, manifest: Manifest) -> None:
        missing = [
            digest
            for digest in manifest.blobs
            if (repository, digest) not in self.server.blobs
        ]
        missing += [
            digest
            for digest in manifest.images
            if (repository, digest) not in self.server.manifests
        ]
        if missing:
            return self._refuse(400, "manifest blob unknown")
        for reference in (name, manifest.digest):
            self.server.manifests[repository, reference] = manifest
        return self._answer(201)

    def _read_target(self) -> tuple[str, dict[str, str]]:
        target = urllib.parse.urlsplit(self.path)
        return target.path, dict(urllib.parse.parse_qsl(target.query))

    def _split(self, path: str) -> tuple[str, str, str]:
        """Return repository, kind and name of what a path means."""
        for kind in ("manifests", "blobs"):
            before, separator, name = path.removeprefix("/v2/").partition(f"/{kind}/")
            if separator:
                return before, kind, name
        return path, "", ""

    def _is_refused(self) -> bool:
        """Answer with the next refusal, or ask for a login, if there is a reason."""
        repository = self._split(self._read_target()[0])[0]
        scope = f"repository:{repository}:pull,push"
        if self.headers["Authorization"] != f"Bearer {scope}":
            realm = (
                "Bearer "
                f'realm="http://{self.server.address}/token",service="it",scope="{scope}"'
            )
            self._refuse(401, "authentication required", **{"WWW-Authenticate": realm})
            return True
        if self.server.refusals:
            self._refuse(
                self.server.refusals.pop(0), "Not now.", **{"Retry-After": "3"}
            )
            return True
        return False

    def _refuse(self, status: int, message: str = "not found", **headers: str) -> None:
        self._answer(
            status, json.dumps({"errors": [{"message": message}]}).encode(), **headers
        )

    def _answer(self, status: int, content: bytes = b"", **headers: str) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(content)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(content)

    def log_message(self, format: str, *arguments: Any) -> None:
        """Print nothing."""

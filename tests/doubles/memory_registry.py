"""A registry of images in memory, on a port of this machine, and images to put into it.

It asks for a login as strictly as the token specification allows: a token has the scopes
that were asked for, each in a parameter of its own. Blobs come from a second address,
which refuses logins and is signed for one method, as S3's are.
`tests/sandbox/test_image_copies.py` holds the client to a real registry.
"""

import base64
import contextlib
import hashlib
import http.server
import json
import secrets
import threading
import urllib.parse
from collections.abc import Callable, Iterator
from typing import Any

from azure_swarm.providers.swarm.transport.image_registry import Manifest

LOGIN = {"username": "images-push", "password": "hidden-1"}
IMAGE = "application/vnd.oci.image.manifest.v1+json"
INDEX = "application/vnd.oci.image.index.v1+json"
_SERVICE = "the registry"
_ACTIONS = {
    "GET": "pull",
    "HEAD": "pull",
    "POST": "pull,push",
    "PUT": "pull,push",
    "DELETE": "delete",
}


def hash_content(content: bytes) -> str:
    """Return the digest of a blob."""
    return f"sha256:{hashlib.sha256(content).hexdigest()}"


class MemoryRegistry(http.server.ThreadingHTTPServer):
    """The registry.

    `refusals` are statuses for its next answers, `sent` the blobs that clients have
    sent, and `pulls` the manifests that they have read, as Docker Hub counts them.

    On Azure, a registry also lists images that have no tag.
    """

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, is_azure: bool = False) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.is_azure = is_azure
        self.blobs: dict[tuple[str, str], bytes] = {}
        self.manifests: dict[tuple[str, str], Manifest] = {}
        self.sent: list[tuple[str, str]] = []
        self.refusals: list[int] = []
        self.pulls: list[str] = []
        self.pull_limit: int | None = None
        # Clear it, and all tokens have expired.
        self.tokens: dict[str, set[str]] = {}
        # The repositories that the account has no right to.
        self.forbidden: set[str] = set()
        # For the next downloads of a blob, after how many bytes each breaks off.
        self.breaks: dict[str, list[int]] = {}
        self.tells_digests = True
        self.uploads_to_storage = False
        # A status for all answers of the storage, or of the token server.
        self.storage_status = 0
        self.token_status = 0
        # Called with method and path before each answer.
        self.on_request: Callable[[str, str], None] = lambda _method, _path: None

    @property
    def address(self) -> str:
        """Return the server as in the names of images."""
        return f"127.0.0.1:{self.server_address[1]}"

    @property
    def storage(self) -> str:
        """Return the address of the storage, which is another host to clients."""
        return f"http://localhost:{self.server_address[1]}/storage"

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

    def add_platforms(self, repository: str, tag: str, layers: dict[str, bytes]) -> str:
        """Tag an index with an image for each platform, and return its digest."""
        images = []
        for name, layer in layers.items():
            keys = ("os", "architecture", "variant")
            platform = dict(zip(keys, name.split("/"), strict=False))
            config = json.dumps(platform).encode()
            digest = self.add_image(repository, layer, config=config)
            images.append({"digest": digest, "platform": platform})
        digest = self._add(repository, INDEX, {"manifests": images})
        self.manifests[repository, tag] = self.manifests[repository, digest]
        return digest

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
        self.server.on_request(self.command, path)
        if path == "/token":
            return self._issue_token()
        if path.startswith("/storage/"):
            return self._download(path, query)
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
            if self.command == "GET":
                if len(self.server.pulls) == self.server.pull_limit:
                    return self._refuse(429, "You have reached your pull rate limit.")
                self.server.pulls.append(found.digest)
            headers = {"Content-Type": found.kind}
            if self.server.tells_digests:
                headers["Docker-Content-Digest"] = found.digest
            return self._answer(200, found.content, **headers)
        if (repository, name) not in self.server.blobs:
            return self._refuse(404)
        place = f"{self.server.storage}/{repository}/blobs/{name}"
        return self._answer(307, Location=f"{place}?signed={self.command}")

    do_HEAD = do_GET

    def do_POST(self) -> None:
        path, query = self._read_target()
        self.server.on_request(self.command, path)
        if self._is_refused():
            return None
        repository = self._split(path)[0]
        blob = self.server.blobs.get((query.get("from", ""), query.get("mount", "")))
        if blob is None:
            root = self.server.storage if self.server.uploads_to_storage else "/v2"
            place = f"{root}/{repository}/blobs/uploads/1?signed=PUT"
            return self._answer(202, Location=place)
        self.server.blobs[repository, query["mount"]] = blob
        return self._answer(201)

    def do_PUT(self) -> None:
        size = int(self.headers["Content-Length"])
        content = self.rfile.read(size)
        path, query = self._read_target()
        self.server.on_request(self.command, path)
        if len(content) < size:
            return None
        is_storage = path.startswith("/storage/")
        if self._is_refused_by_storage(query) if is_storage else self._is_refused():
            return None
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

    def _issue_token(self) -> None:
        expected = base64.b64encode(":".join(LOGIN.values()).encode()).decode()
        if self.headers["Authorization"] != f"Basic {expected}":
            return self._refuse(401, "wrong password")
        if self.server.token_status:
            return self._refuse(self.server.token_status)
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)
        if query.get("service") != [_SERVICE]:
            return self._refuse(400, "unknown service")

        rights = set()
        for scope in query.get("scope", ()):
            resource, _, actions = scope.rpartition(":")
            if resource.partition(":")[2] not in self.server.forbidden:
                rights |= {f"{resource}:{action}" for action in actions.split(",")}
        token = secrets.token_hex()
        self.server.tokens[token] = rights
        return self._answer(200, json.dumps({"token": token}).encode())

    def _download(self, path: str, query: dict[str, str]) -> None:
        if self._is_refused_by_storage(query):
            return None
        repository, _, digest = self._split(path)
        blob = self.server.blobs[repository, digest]
        breaks = self.server.breaks.get(digest)
        end = breaks.pop(0) if breaks else None
        return self._answer(200, blob[:end], **{"Content-Length": str(len(blob))})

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
            rest = path.removeprefix("/v2/").removeprefix("/storage/")
            before, separator, name = rest.partition(f"/{kind}/")
            if separator:
                return before, kind, name
        return path, "", ""

    def _list_scopes(self) -> list[str]:
        """List the scopes that the request needs."""
        path, query = self._read_target()
        if path == "/v2/_catalog":
            return ["registry:catalog:*"]
        if path.startswith("/acr/v1/"):
            repository = path.removeprefix("/acr/v1/").removesuffix("/_manifests")
            return [f"repository:{repository}:metadata_read"]
        repository = self._split(path.replace("/tags/list", "/manifests/"))[0]
        scopes = [f"repository:{repository}:{_ACTIONS[self.command]}"]
        if "from" in query:
            scopes.append(f"repository:{query['from']}:pull")
        return scopes

    def _is_refused_by_storage(self, query: dict[str, str]) -> bool:
        if self.headers["Authorization"]:
            self._refuse(400, "storage knows no login")
        elif query.get("signed") != self.command:
            self._refuse(403, "signed for another method")
        elif self.server.storage_status:
            realm = f'Bearer realm="{self.server.storage}/token"'
            self._refuse(self.server.storage_status, **{"WWW-Authenticate": realm})
        else:
            return False
        return True

    def _is_refused(self) -> bool:
        """Answer with the next refusal, or ask for a login, if there is a reason."""
        scopes = self._list_scopes()
        needed = set()
        for scope in scopes:
            resource, _, actions = scope.rpartition(":")
            needed |= {f"{resource}:{action}" for action in actions.split(",")}
        token = self.headers.get("Authorization", "").removeprefix("Bearer ")
        if not needed <= self.server.tokens.get(token, set()):
            realm = (
                f'Bearer realm="http://{self.server.address}/token",'
                f'service="{_SERVICE}",scope="{" ".join(scopes)}"'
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

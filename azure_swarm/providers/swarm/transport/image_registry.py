"""Requests to image registries, and copies of images between them.

The requests follow the OCI Distribution Specification. One that the registry was too
busy for is repeated, and what has arrived is not sent again.
"""

import base64
import contextlib
import dataclasses
import datetime
import functools
import hashlib
import http.client
import json
import re
import ssl
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent import futures
from typing import Any, TypeVar

from azure_swarm.engine_api import names
from azure_swarm.providers import kit

_T = TypeVar("_T")
_DOCKER_HUB = "registry-1.docker.io"
_KINDS = (
    "application/vnd.oci.image.index.v1+json",
    "application/vnd.docker.distribution.manifest.list.v2+json",
    "application/vnd.oci.image.manifest.v1+json",
    "application/vnd.docker.distribution.manifest.v2+json",
)
_CHALLENGE = re.compile(r'(\w+)="([^"]*)"')
_NEXT_PAGE = re.compile(r'<([^>]*)>; *rel="?next')
_LONG_AGO = datetime.datetime.fromtimestamp(0, datetime.UTC)
_BLOCK = 2**20
_SECONDS = 60.0
# A copy of several layers at a time is faster where each connection has a limit.
_LAYERS = 4
_WAITS = (1.0, 2.0, 4.0, 8.0)
_LONGEST_WAIT = 30.0
_TAG_DIGITS = 12


class RegistryError(kit.ResourceError):
    """A registry refused a request; `status` is the HTTP status, 0 if there was no answer."""

    def __init__(
        self,
        sentence: str,
        status: int,
        seconds: float | None = None,
    ) -> None:
        super().__init__(sentence)
        self.status = status
        self.seconds = seconds

    @property
    def is_passing(self) -> bool:
        """True if the same request may succeed later."""
        return self.status in (0, 408, 429) or self.status >= 500


class Missing(RegistryError):
    """The registry does not have what was asked for."""


class Untrusted(RegistryError):
    """This machine does not trust the registry's certificate; it may have expired."""

    @property
    def is_passing(self) -> bool:
        """False: nobody renews a certificate within seconds."""
        return False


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
    def blobs(self) -> dict[str, int]:
        """The sizes of the configuration and the layers, by digest."""
        blobs = []
        if "config" in self._fields:
            blobs.append(self._fields["config"])
        blobs += self._fields.get("layers", ())
        return {blob["digest"]: blob["size"] for blob in blobs}

    @functools.cached_property
    def _fields(self) -> dict[str, Any]:
        fields: dict[str, Any] = json.loads(self.content)
        return fields


class Repository:
    """The images of one name in a registry. Methods block, and raise `RegistryError`."""

    def __init__(
        self,
        server: str,
        name: str,
        login: Mapping[str, str] | None = None,
        authorities: Iterable[str] = (),
        seconds: float | None = None,
    ) -> None:
        self.server = server
        self.name = name
        self._seconds = seconds or _SECONDS
        self._login = ""
        if login:
            self._login = f"{login['username']}:{login['password']}"
        self._authorization = ""

        context = ssl.create_default_context()
        for authority in authorities:
            context.load_verify_locations(cadata=authority)
        handler = urllib.request.HTTPSHandler(context=context)
        self._opener = urllib.request.build_opener(handler)

        # Like Docker's engine, use no TLS on this machine itself. The sandbox's
        # registries, on port 443, do have it.
        is_plain = server.startswith(("127.", "localhost:")) and ":" in server
        scheme = "http" if is_plain else "https"
        host = _DOCKER_HUB if server == names.DOCKER_HUB else server
        self._root = f"{scheme}://{host}"

    def find_manifest(self, reference: str) -> Manifest | None:
        """Return the manifest with this tag or digest, or None if there is none."""
        headers = {"Accept": ", ".join(_KINDS)}
        try:
            with self._send("GET", f"manifests/{reference}", headers) as answer:
                manifest = Manifest(answer.headers.get_content_type(), answer.read())
        except Missing:
            return None
        if ":" in reference and manifest.digest != reference:
            raise RegistryError(
                f"Registry {self.server} has another image in place of "
                f"{self.name}@{reference}.",
                404,
            )
        return manifest

    def find_digest(self, reference: str) -> str:
        """Return the digest that a tag means now, or nothing if there is none.

        This request does not count towards a registry's limit of pulls.
        """
        headers = {"Accept": ", ".join(_KINDS)}
        try:
            with self._send("HEAD", f"manifests/{reference}", headers) as answer:
                return str(answer.headers.get("Docker-Content-Digest", ""))
        except Missing:
            return ""

    def put_manifest(self, manifest: Manifest, tag: str = "") -> None:
        """Add an image whose parts are in the repository.

        Registries may delete images without a tag.
        """
        headers = {"Content-Type": manifest.kind}
        path = f"manifests/{tag or manifest.digest}"
        self._send("PUT", path, headers, manifest.content).close()

    def list_repositories(self) -> list[str]:
        """List the names of all repositories in the registry."""
        return list(self._read_pages("/v2/_catalog", "repositories"))

    def list_images(self) -> list[str]:
        """List all images: on Azure their digests, elsewhere their tags.

        Only Azure lists images without a tag.
        """
        with contextlib.suppress(Missing):
            manifests = self._read_pages(f"/acr/v1/{self.name}/_manifests", "manifests")
            return [manifest["digest"] for manifest in manifests]
        with contextlib.suppress(Missing):
            return list(self._read_pages("tags/list", "tags"))
        return []

    def find_creation(self, manifest: Manifest) -> datetime.datetime:
        """Return when an image was built; long ago if it does not say.

        For an index, the image of the first architecture counts.
        """
        if manifest.images:
            first = self.find_manifest(manifest.images[0])
            return self.find_creation(first) if first else _LONG_AGO

        config_digest = next(iter(manifest.blobs))
        with self.open_blob(config_digest) as content:
            config = json.load(content)
        if not config.get("created"):
            return _LONG_AGO
        return datetime.datetime.fromisoformat(config["created"])

    def _read_pages(self, path: str, key: str) -> Iterator[Any]:
        while path:
            with self._send("GET", path) as answer:
                yield from json.load(answer).get(key) or ()
                following = _NEXT_PAGE.match(answer.headers.get("Link", ""))
                if following is None:
                    return
                path = urllib.parse.urljoin(answer.url, following[1])

    def delete_image(self, digest: str) -> None:
        """Delete an image with its tags, if it exists. Its space is freed later."""
        with contextlib.suppress(Missing):
            self._send("DELETE", f"manifests/{digest}").close()

    def has_blob(self, digest: str) -> bool:
        """True if the repository has a configuration or layer."""
        try:
            self._send("HEAD", f"blobs/{digest}").close()
        except Missing:
            return False
        return True

    def open_blob(self, digest: str) -> http.client.HTTPResponse:
        """Return the content of a configuration or layer, to be read."""
        return self._send("GET", f"blobs/{digest}")

    def begin_upload(self, digest: str, other: str = "") -> str:
        """Return where to send a blob.

        Return nothing if the registry has taken the blob from its repository `other`.
        """
        path = "blobs/uploads/"
        if other:
            query = urllib.parse.urlencode({"mount": digest, "from": other})
            path += f"?{query}"
        with self._send("POST", path) as answer:
            if answer.status == http.HTTPStatus.CREATED:
                return ""
            location = str(answer.headers["Location"])
            return urllib.parse.urljoin(answer.geturl(), location)

    def end_upload(
        self,
        place: str,
        digest: str,
        size: int,
        content: Iterable[bytes],
    ) -> None:
        """Send a blob. The registry refuses it if it has another digest."""
        separator = "&" if "?" in place else "?"
        query = urllib.parse.urlencode({"digest": digest})
        url = place + separator + query
        headers = {
            "Content-Type": "application/octet-stream",
            "Content-Length": str(size),
        }
        self._send("PUT", url, headers, content).close()

    def _send(
        self,
        method: str,
        path: str,
        headers: Mapping[str, str] | None = None,
        content: Any = None,
    ) -> http.client.HTTPResponse:
        """Send a request, and log in if the registry asks for it."""
        url = urllib.parse.urljoin(f"{self._root}/v2/{self.name}/", path)
        try:
            # Another thread may log in meanwhile.
            refused = self._authorization
            try:
                return self._open(method, url, headers or {}, content)
            except urllib.error.HTTPError as error:
                if error.code != http.HTTPStatus.UNAUTHORIZED:
                    raise
                self._log_in(error.headers["WWW-Authenticate"])
                if self._authorization == refused:
                    raise
            return self._open(method, url, headers or {}, content)
        except urllib.error.HTTPError as error:
            raise self._explain(error) from error
        except (OSError, http.client.HTTPException) as error:
            reason = getattr(error, "reason", error)
            if isinstance(reason, ssl.SSLCertVerificationError):
                raise Untrusted(
                    f"Registry {self.server} has no valid certificate: "
                    f"{reason.verify_message}.",
                    0,
                ) from error
            raise RegistryError(
                f"Registry {self.server} does not answer: {reason}.",
                0,
            ) from error

    def _open(
        self,
        method: str,
        url: str,
        headers: Mapping[str, str],
        content: Any,
    ) -> http.client.HTTPResponse:
        request = urllib.request.Request(url, content, dict(headers), method=method)
        if self._authorization:
            # The registry may send clients to a storage account, which refuses its login.
            request.add_unredirected_header("Authorization", self._authorization)
        answer: http.client.HTTPResponse = self._opener.open(
            request,
            timeout=self._seconds,
        )
        return answer

    def _log_in(self, challenge: str | None) -> None:
        """Log in as the registry asks."""
        basic = base64.b64encode(self._login.encode()).decode()
        kind, _, text = (challenge or "").partition(" ")
        if kind.lower() == "bearer":
            asked = dict(_CHALLENGE.findall(text))
            realm = asked.pop("realm")
            query = urllib.parse.urlencode(asked)
            request = urllib.request.Request(f"{realm}?{query}")
            if self._login:
                request.add_unredirected_header("Authorization", f"Basic {basic}")
            with self._opener.open(request, timeout=self._seconds) as answer:
                fields = json.load(answer)
            token = fields.get("token") or fields["access_token"]
            self._authorization = f"Bearer {token}"
        elif self._login:
            self._authorization = f"Basic {basic}"

    def _explain(self, error: urllib.error.HTTPError) -> RegistryError:
        """Return an error of one sentence, with the registry's own words if it has any."""
        try:
            said = json.load(error)["errors"][0]["message"]
        except (ValueError, LookupError, TypeError, OSError):
            said = error.reason
        said = " ".join(str(said).split()).rstrip(".")

        what = f"answers {error.code} about"
        if error.code in (401, 403):
            what = "refuses the login for"
        sentence = f"Registry {self.server} {what} {self.name}: {said}."

        wait = error.headers.get("Retry-After", "")
        seconds = float(wait) if wait.isdecimal() else None
        kind = Missing if error.code == http.HTTPStatus.NOT_FOUND else RegistryError
        return kind(sentence, error.code, seconds)


class Copier:
    """Copies images.

    It remembers where blobs are, since images of one registry often have the same ones.
    """

    def __init__(self) -> None:
        self._places: dict[tuple[str, str], str] = {}
        self._locks: dict[tuple[str, str], threading.Lock] = {}

    def copy(self, source: Repository, reference: str, target: Repository) -> str:
        """Copy an image with all its architectures, and return its digest.

        An image that the target has already is not sent again. It gets a tag, since some
        registries delete images without one.
        """
        if ":" in reference and repeat(lambda: target.find_manifest(reference)):
            return reference
        manifest = self._copy_parts(source, reference, target)
        digits = manifest.digest.partition(":")[2]
        tag = digits[:_TAG_DIGITS]
        repeat(lambda: target.put_manifest(manifest, tag))
        return manifest.digest

    def _copy_parts(
        self,
        source: Repository,
        reference: str,
        target: Repository,
    ) -> Manifest:
        manifest = repeat(lambda: source.find_manifest(reference))
        if manifest is None:
            separator = "@" if ":" in reference else ":"
            name = f"{source.name}{separator}{reference}"
            raise RegistryError(f"Registry {source.server} has no image {name}.", 404)

        for image in manifest.images:
            part = self._copy_parts(source, image, target)
            repeat(functools.partial(target.put_manifest, part))

        with futures.ThreadPoolExecutor(_LAYERS) as pool:
            copies = [
                pool.submit(self._copy_blob, source, target, digest, size)
                for digest, size in manifest.blobs.items()
            ]
        for copy in copies:
            copy.result()
        return manifest

    def _copy_blob(
        self,
        source: Repository,
        target: Repository,
        digest: str,
        size: int,
    ) -> None:
        place = (target.server, digest)
        # If several images have a new layer, the first sends it, and the others wait.
        with self._locks.setdefault(place, threading.Lock()):
            repeat(lambda: self._send_blob(source, target, digest, size))
            self._places[place] = target.name

    def _send_blob(
        self,
        source: Repository,
        target: Repository,
        digest: str,
        size: int,
    ) -> None:
        if target.has_blob(digest):
            return

        # The registry may take the blob from another repository of its own.
        other = source.name
        if source.server != target.server:
            other = self._places.get((target.server, digest), "")
        if place := target.begin_upload(digest, other):
            with source.open_blob(digest) as content:
                blocks = iter(lambda: content.read(_BLOCK), b"")
                target.end_upload(place, digest, size, blocks)


def repeat(action: Callable[[], _T]) -> _T:
    """Do something that may fail because a registry is busy, up to five times."""
    for wait in _WAITS:
        try:
            return action()
        except RegistryError as error:
            if not error.is_passing:
                raise
            time.sleep(min(error.seconds or wait, _LONGEST_WAIT))
    return action()

"""The images in a registry. The requests follow the OCI Distribution Specification."""

import contextlib
import http.client
import json
import re
import urllib.parse
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from azure_swarm.providers.swarm.transport import manifests, registry_session

# What callers of a repository need with it.
Manifest = manifests.Manifest
Missing = registry_session.Missing
RegistryError = registry_session.RegistryError
repeat = registry_session.repeat

_ACCEPT = {"Accept": ", ".join(manifests.KINDS)}
_NEXT_PAGE = re.compile(r'<([^>]*)>; *rel="?next')
_BLOCK = 2**20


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
        self._session = registry_session.Session(
            server,
            name,
            login,
            authorities,
            seconds,
        )
        self._send = self._session.send

    def find_manifest(self, reference: str) -> Manifest | None:
        """Return the manifest with this tag or digest, or None if there is none."""
        try:
            answer = self._send("GET", f"manifests/{reference}", _ACCEPT)
        except Missing:
            return None
        with answer, self._session.explain_errors():
            manifest = Manifest(answer.headers.get_content_type(), answer.read())
        if ":" in reference and manifest.digest != reference:
            raise RegistryError(
                f"Registry {self.server} has another image in place of "
                f"{self.name}@{reference}.",
                404,
            )
        return manifest

    def find_digest(self, reference: str) -> str:
        """Return the digest that a tag means now, or nothing if there is none.

        This does not count towards a limit of pulls, unless the registry tells digests
        only with the manifest.
        """
        try:
            with self._send("HEAD", f"manifests/{reference}", _ACCEPT) as answer:
                digest = answer.headers.get("Docker-Content-Digest")
        except Missing:
            return ""
        if digest:
            return digest
        manifest = self.find_manifest(reference)
        return manifest.digest if manifest else ""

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
            images = self._read_pages(f"/acr/v1/{self.name}/_manifests", "manifests")
            return [image["digest"] for image in images]
        return self.list_tags()

    def list_tags(self) -> list[str]:
        """List the tags of all images."""
        with contextlib.suppress(Missing):
            return list(self._read_pages("tags/list", "tags"))
        return []

    def _read_pages(self, path: str, key: str) -> Iterator[Any]:
        while path:
            with self._send("GET", path) as answer, self._session.explain_errors():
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

    def read_blob(self, digest: str, size: int) -> Iterator[bytes]:
        """Yield all of a configuration or layer, in blocks."""
        with self.open_blob(digest) as content, self._session.explain_errors():
            while size > 0:
                block = content.read(min(size, _BLOCK))
                if not block:
                    # To `read`, a connection that is closed early is the end.
                    raise http.client.IncompleteRead(block, size)
                size -= len(block)
                yield block

    def begin_upload(self, digest: str, other: str = "") -> str:
        """Return where to send a blob.

        Return nothing if the registry has taken the blob from its repository `other`.
        """
        path = "blobs/uploads/"
        if other:
            mount = [("mount", digest), ("from", other)]
            path = registry_session.add_query(path, mount)
        try:
            answer = self._send("POST", path)
        except RegistryError as error:
            if not other or error.is_passing:
                raise
            # The account may have no right to the other repository.
            return self.begin_upload(digest)
        with answer:
            if answer.status == http.HTTPStatus.CREATED:
                return ""
            location = str(answer.headers["Location"])
            return urllib.parse.urljoin(answer.url, location)

    def end_upload(
        self,
        place: str,
        digest: str,
        size: int,
        content: Iterable[bytes],
    ) -> None:
        """Send a blob. The registry refuses it if it has another digest."""
        url = registry_session.add_query(place, [("digest", digest)])
        headers = {
            "Content-Type": "application/octet-stream",
            "Content-Length": str(size),
        }
        self._send("PUT", url, headers, content).close()

"""A client for image repositories that follows the OCI Distribution Specification."""

import contextlib
import http.client
import json
import re
import urllib.parse
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from azure_swarm.providers.swarm.transport import manifests, registry_session

# Re-exported for callers of `Repository`.
Manifest = manifests.Manifest
Missing = registry_session.Missing
RegistryError = registry_session.RegistryError
repeat = registry_session.repeat

_ACCEPT = {"Accept": ", ".join(manifests.KINDS)}
_NEXT_PAGE = re.compile(r'<([^>]*)>; *rel="?next')
_BLOCK = 2**20


class Repository:
    """A client for one repository in a registry. Methods block, and raise `RegistryError`."""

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
                f"Registry {self.server} returned a different image than the requested "
                f"{self.name}@{reference}.",
                404,
            )
        return manifest

    def find_digest(self, reference: str) -> str:
        """Return the digest that a tag currently points to, or "" if the tag does not exist.

        This does not count towards pull limits, unless the registry omits the digest from HEAD
        responses and the manifest must be downloaded.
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
        """Upload a manifest whose blobs or child manifests are already in the repository.

        Registries may delete the image if it has no `tag`.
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
        """Return whether the repository contains the config or layer blob with this digest."""
        try:
            self._send("HEAD", f"blobs/{digest}").close()
        except Missing:
            return False
        return True

    def open_blob(self, digest: str) -> http.client.HTTPResponse:
        """Open a config or layer blob for reading, as an HTTP response."""
        return self._send("GET", f"blobs/{digest}")

    def read_blob(self, digest: str, size: int) -> Iterator[bytes]:
        """Yield the entire content of a config or layer blob in chunks."""
        with self.open_blob(digest) as content, self._session.explain_errors():
            while size > 0:
                block = content.read(min(size, _BLOCK))
                if not block:
                    # `read` reports a prematurely closed connection as a normal EOF.
                    raise http.client.IncompleteRead(block, size)
                size -= len(block)
                yield block

    def begin_upload(self, digest: str, other: str = "") -> str:
        """Start a blob upload and return the upload URL.

        Return "" if the registry mounted the blob from the repository `other` instead.
        """
        path = "blobs/uploads/"
        if other:
            mount = [("mount", digest), ("from", other)]
            path = registry_session.add_query(path, mount)
        try:
            answer = self._send("POST", path)
        except RegistryError as error:
            if not other or error.is_transient:
                raise
            # The credentials may not have permission to read the other repository.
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
        """Upload a blob to the URL `place`. The registry rejects it if `digest` does not match."""
        url = registry_session.add_query(place, [("digest", digest)])
        headers = {
            "Content-Type": "application/octet-stream",
            "Content-Length": str(size),
        }
        self._send("PUT", url, headers, content).close()

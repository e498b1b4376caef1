"""An HTTP client for a Docker engine, local or behind SSH.

Each request has a connection of its own.
"""

import asyncio
import contextlib
import http.client
import io
import json
import urllib.parse
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

Connect = Callable[[], Awaitable[tuple[Any, Any]]]
"""Opens a connection and returns its reader and writer, those of asyncio or asyncssh."""

_MOST_BYTES = 65_536


class HttpClient:
    """Sends requests over connections that `connect` opens.

    Raises an `OSError` when a connection fails or takes longer than `seconds`, and what
    `connect` raises.
    """

    def __init__(self, connect: Connect, *, seconds: float) -> None:
        self._connect = connect
        self._seconds = seconds

    async def send(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, str] | None = None,
        headers: Mapping[str, str] | None = None,
        body: Any = None,
        content: bytes = b"",
    ) -> tuple[int, bytes]:
        """Send a request, and return the status and the bytes of the answer.

        `body` is sent as JSON, `content` as it is.
        """
        headers = headers or {}
        if body is not None:
            headers = {**headers, "Content-Type": "application/json"}
            content = json.dumps(body).encode()

        # What the caller has quoted stays as it is.
        target = urllib.parse.quote(path, safe="/:@%")
        if query:
            target += f"?{urllib.parse.urlencode(query)}"
        fields = {
            "Host": "docker",
            "Connection": "close",
            "Content-Length": str(len(content)),
            **headers,
        }
        head = f"{method} {target} HTTP/1.1\r\n"
        for name, value in fields.items():
            head += f"{name}: {value}\r\n"
        head += "\r\n"
        request = head.encode("ascii") + content

        async with asyncio.timeout(self._seconds):
            reader, writer = await self._connect()
            try:
                writer.write(request)
                # An engine may answer before it has read the whole request, such as the
                # padding of an archive. Then the connection ends with a reset.
                data = bytearray()
                with contextlib.suppress(ConnectionResetError):
                    while received := await reader.read(_MOST_BYTES):
                        data += received
            finally:
                writer.close()

        source = _Received(bytes(data))
        answer = http.client.HTTPResponse(source, method=method)  # type: ignore[arg-type]
        try:
            answer.begin()
            return answer.status, answer.read()
        except http.client.HTTPException as error:
            text = "the connection ended before the answer did"
            raise ConnectionError(text) from error


class _Received:
    """What `http.client` needs of a socket to read an answer that has arrived."""

    def __init__(self, data: bytes) -> None:
        self._data = data

    def makefile(self, _mode: str) -> io.BytesIO:
        return io.BytesIO(self._data)


def read_message(content: bytes) -> str:
    """Return the text of an engine's error: plain text, or JSON with a `message`."""
    try:
        return str(json.loads(content)["message"])
    except (ValueError, KeyError, TypeError):
        return content.decode(errors="replace").strip()

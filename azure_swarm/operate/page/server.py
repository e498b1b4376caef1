"""Serves the dashboard and its data over HTTP, on the loopback address only."""

import base64
import contextlib
import hashlib
import http.server
import json
import pathlib
import re
import time
from collections.abc import Callable
from http import HTTPStatus
from typing import Any

_ADDRESS = "127.0.0.1"
_PORT = 8090
_PAGE = pathlib.Path(__file__).with_name("page.html")
_INLINE_CODE = re.compile(r"<(style|script)>(.*?)</\1>", re.DOTALL)
_SECONDS = 1.0
# A keep-alive for when the data is unchanged. Only a write detects a disconnected browser.
_NOTHING_NEW = b":\n\n"


class Server(http.server.ThreadingHTTPServer):
    """The dashboard's HTTP server. The `read` callback returns the data to display."""

    def __init__(self, port: int, read: Callable[[], Any]) -> None:
        super().__init__((_ADDRESS, port), _Handler)
        self.read = read
        self.page = _PAGE.read_bytes()

        # The Content-Security-Policy allows requests for the dashboard's data, and allows its
        # inline style and script by their hashes.
        hashes = {}
        for tag, text in _INLINE_CODE.findall(self.page.decode()):
            digest = hashlib.sha256(text.encode()).digest()
            hashes[tag] = base64.b64encode(digest).decode()
        self.policy = (
            f"default-src 'none'; style-src 'sha256-{hashes['style']}'; "
            f"script-src 'sha256-{hashes['script']}'; "
            "connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; "
            "frame-ancestors 'none'"
        )

    @property
    def url(self) -> str:
        """Return the dashboard's URL."""
        return f"http://{_ADDRESS}:{self.server_port}"


def listen(read: Callable[[], Any], port: int = _PORT) -> Server:
    """Return a dashboard server that listens on `port`, or on a free port if `port` is in use."""
    try:
        return Server(port, read)
    except OSError:
        return Server(0, read)


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Server

    def do_GET(self) -> None:
        """Serve the dashboard's HTML or its event stream to a local browser."""
        port = self.server.server_port
        # Prevent DNS rebinding: another website could point its hostname at this IP address and
        # read the responses. The Host header would then contain that hostname.
        is_ours = self.headers.get("Host") in (
            f"{_ADDRESS}:{port}",
            f"localhost:{port}",
        )

        with contextlib.suppress(ConnectionError):
            if not is_ours:
                hint = f"The dashboard is at {self.server.url}\n"
                self._send(HTTPStatus.FORBIDDEN, "text/plain", hint.encode())
            elif self.path == "/":
                self._send(HTTPStatus.OK, "text/html; charset=utf-8", self.server.page)
            elif self.path == "/events":
                self._stream()
            else:
                self._send(HTTPStatus.NOT_FOUND, "text/plain", b"The only page is /\n")

    def _stream(self) -> None:
        """Send the dashboard's data as a server-sent event whenever it changes."""
        self._send(HTTPStatus.OK, "text/event-stream", b"")
        sent = b""
        while True:
            event = b"data: %b\n\n" % json.dumps(self.server.read()).encode()
            self.wfile.write(_NOTHING_NEW if event == sent else event)
            sent = event
            time.sleep(_SECONDS)

    def _send(self, status: HTTPStatus, kind: str, body: bytes) -> None:
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Cache-Control", "no-store")
        self.send_header("Content-Security-Policy", self.server.policy)
        self.send_header("X-Content-Type-Options", "nosniff")
        self.send_header("Referrer-Policy", "no-referrer")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_arguments: object) -> None:
        """Suppress request logging, so that the terminal shows only the dashboard's URL."""

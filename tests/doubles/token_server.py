"""A token server as the Distribution project specifies it, for a real registry."""

import base64
import contextlib
import datetime
import http.server
import json
import secrets
import threading
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

LOGIN = {"username": "images-push", "password": "hidden-2"}
ISSUER = "tokens"


class TokenServer(http.server.ThreadingHTTPServer):
    """It grants `LOGIN` what it asks for, but nothing in the `forbidden` repositories."""

    request_queue_size = 128

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.realm = f"http://127.0.0.1:{self.server_address[1]}/token"
        self.forbidden: set[str] = set()
        self._key = rsa.generate_private_key(65537, 2048)
        name = x509.Name.from_rfc4514_string(f"CN={ISSUER}")
        now = datetime.datetime.now(datetime.UTC)
        day = datetime.timedelta(days=1)
        builder = x509.CertificateBuilder(
            name, name, self._key.public_key(), 1, now - day, now + day
        )
        self.certificate = builder.sign(self._key, hashes.SHA256())

    def make_token(self, service: str, scopes: list[str]) -> str:
        """Return a signed JSON Web Token."""
        access = []
        for scope in scopes:
            kind, _, rest = scope.partition(":")
            name, _, actions = rest.rpartition(":")
            if name not in self.forbidden:
                access.append(
                    {"type": kind, "name": name, "actions": actions.split(",")}
                )
        now = int(time.time())
        claims = {
            "iss": ISSUER,
            "sub": LOGIN["username"],
            "aud": service,
            "iat": now,
            "nbf": now,
            "exp": now + 60,
            "jti": secrets.token_hex(),
            "access": access,
        }
        certificate = self.certificate.public_bytes(serialization.Encoding.DER)
        chain = [base64.b64encode(certificate).decode()]
        header = {"typ": "JWT", "alg": "RS256", "x5c": chain}
        parts = [_encode(json.dumps(part).encode()) for part in (header, claims)]
        signed = ".".join(parts)
        signature = self._key.sign(signed.encode(), padding.PKCS1v15(), hashes.SHA256())
        return f"{signed}.{_encode(signature)}"


@contextlib.contextmanager
def serve() -> Iterator[TokenServer]:
    """Yield a token server that answers."""
    with TokenServer() as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server
        server.shutdown()


class _Handler(http.server.BaseHTTPRequestHandler):
    server: TokenServer

    def do_GET(self) -> None:
        expected = base64.b64encode(":".join(LOGIN.values()).encode()).decode()
        if self.headers["Authorization"] != f"Basic {expected}":
            return self.send_error(401)
        query = urllib.parse.parse_qs(urllib.parse.urlsplit(self.path).query)
        token = self.server.make_token(query["service"][0], query.get("scope", []))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"access_token": token}).encode())
        return None

    def log_message(self, format: str, *arguments: Any) -> None:
        """Print nothing."""


def _encode(content: bytes) -> str:
    return base64.urlsafe_b64encode(content).decode().rstrip("=")

"""Azure Resource Manager over HTTPS, for the few requests that our own provider sends to Azure.

It answers to a login, about the passwords of a registry's tokens, and about disks.
azure-native's requests do not come here: the sandbox stands in for the whole plugin.
"""

import asyncio
import http.server
import json
import re
import ssl
import threading
import urllib.parse
from collections.abc import Coroutine, Iterable, Mapping
from typing import Any, TypeVar

from azure_swarm.providers import kit
from sandbox import arm, certificates
from sandbox.home import Home, write_private
from sandbox.store import Record
from sandbox.types.disks import Disk, Snapshot
from sandbox.types.management import ResourceGroup
from sandbox.types.storage import Token

_T = TypeVar("_T")
_LOGIN = re.compile(
    r"/[^/]+(/v2\.0/\.well-known/openid-configuration|/oauth2/v2\.0/token)"
)
_BEARER = "sandbox"
_Type = TypeVar("_Type", bound=arm.ArmType)
# By the end of the path of their lists.
_PLAIN: Mapping[str, type[arm.ArmType]] = {
    "/disks": Disk,
    "/snapshots": Snapshot,
    "/resourceGroups": ResourceGroup,
}
# What Azure has beside the properties.
_BESIDE = ("location", "tags", "managedBy", "zones", "sku")


class Endpoint(http.server.ThreadingHTTPServer):
    """The server.

    Create it in the event loop of the plugin, which then runs the operations of the
    types.
    """

    # Several plugins of one sandbox may run at once. Each can answer, since they share the records.
    allow_reuse_port = True
    daemon_threads = True

    def __init__(self, place: Home, types: Iterable[kit.ResourceType]) -> None:
        super().__init__(place.arm_address, _Handler)
        address, port = place.arm_address
        self.url = f"https://{address}:{port}"
        self._types = {type(covered): covered for covered in types}
        self._loop = asyncio.get_running_loop()
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        certificate = place.folder / "ca/endpoint.pem"
        if not certificate.exists():
            content = b"".join(
                certificates.make_server_certificate(place.folder / "ca", address)
            )
            write_private(certificate, content)
        context.load_cert_chain(certificate)
        # The handshake happens in the thread of the connection.
        self.socket = context.wrap_socket(
            self.socket, server_side=True, do_handshake_on_connect=False
        )

    def start(self) -> None:
        """Answer requests in the background, until the process ends or `shutdown` is called."""
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def answer(
        self, method: str, target: str, body: bytes, login: str
    ) -> tuple[int, dict[str, str], kit.Plain]:
        """Return status, headers and content of the answer to a request."""
        path = urllib.parse.urlsplit(target).path
        if path == "/metadata/endpoints":
            authentication = {"loginEndpoint": self.url, "audiences": [self.url]}
            return (
                200,
                {},
                {"resourceManager": self.url, "authentication": authentication},
            )
        if _LOGIN.fullmatch(path):
            return 200, {}, self._log_in(path)
        if login != f"Bearer {_BEARER}":
            return (
                401,
                {},
                _describe("AuthenticationFailed", "The request has no valid login."),
            )
        try:
            return self._manage(method, target, json.loads(body or b"{}"))
        except arm.ArmError as error:
            return error.status, {}, _describe(error.code, error.message)

    def _log_in(self, path: str) -> kit.Plain:
        """Return the addresses for a login, or a token for any login."""
        if path.endswith("/token"):
            return {"token_type": "Bearer", "expires_in": 3600, "access_token": _BEARER}
        tenant = f"{self.url}{path.partition('/v2.0/')[0]}"
        addresses = {
            f"{what}_endpoint": f"{tenant}/oauth2/v2.0/{what}"
            for what in ("authorization", "token")
        }
        return {"issuer": f"{tenant}/v2.0", **addresses}

    def _manage(
        self, method: str, target: str, body: kit.Plain
    ) -> tuple[int, dict[str, str], kit.Plain]:
        parts = urllib.parse.urlsplit(target)
        arm.authorize(method, parts.path)
        registry, _, operation = parts.path.rpartition("/")
        tokens = self._find(Token)
        disks = self._find(Disk)
        if operation == "generateCredentials":
            # The operation runs when the client asks for its result. So no process has
            # to remember it.
            result = f"{self.url}{registry}/operationStatuses/{operation}-0?{urllib.parse.urlencode(body)}"
            return 202, {"Location": result, "Retry-After": "0"}, {}
        if registry.endswith("/operationStatuses"):
            asked = dict(urllib.parse.parse_qsl(parts.query))
            return (
                200,
                {},
                self._run(tokens.generate_password(asked["tokenId"], asked["name"])),
            )
        if operation == "deallocate":
            self._run(disks.stop_machine(registry))
            return 200, {}, {}
        if registry.endswith("/virtualMachines"):
            machine = disks.require(parts.path)
            if method == "PATCH":
                self._run(
                    disks.change_machine(
                        machine.id, body["properties"]["storageProfile"]["dataDisks"]
                    )
                )
            storage = {"dataDisks": disks.list_of_machine(machine.id)}
            return (
                200,
                {},
                {
                    "properties": {
                        "provisioningState": "Succeeded",
                        "storageProfile": storage,
                    }
                },
            )
        for ending, kind in _PLAIN.items():
            if parts.path.endswith(ending):
                return (
                    200,
                    {},
                    {
                        "value": self._list(
                            self._find(kind), registry.partition("/providers/")[0]
                        )
                    },
                )
            if registry.endswith(ending):
                return 200, {}, self._change(self._find(kind), method, parts.path, body)
        token = tokens.require(parts.path)
        if method == "PATCH":
            self._run(tokens.put(token.id, {**token.inputs, **body["properties"]}))
        return (
            200,
            {},
            {
                "id": token.id,
                "name": token.name,
                "properties": self._run(tokens.get(token.id)),
            },
        )

    def _find(self, kind: type[_Type]) -> _Type:
        found = self._types[kind]
        assert isinstance(found, kind)
        return found

    def _change(
        self, type_: arm.ArmType, method: str, path: str, body: kit.Plain
    ) -> kit.Plain:
        """Create, delete or read a resource whose properties azure-native has beside the others."""
        if method == "DELETE":
            self._run(type_.remove(path))
            return {}
        if method == "PUT":
            inputs = {key: value for key, value in body.items() if key != "properties"}
            self._run(type_.put(path, {**inputs, **body.get("properties", {})}))
        return self._describe(type_, type_.require(path))

    def _list(self, type_: arm.ArmType, group: str) -> list[kit.Plain]:
        records = [
            record for record in type_.list_records() if arm.refers(record.id, group)
        ]
        return [self._describe(type_, record) for record in records]

    def _describe(self, type_: arm.ArmType, record: Record) -> kit.Plain:
        facts = {
            **record.inputs,
            **type_.describe(record),
            "provisioningState": "Succeeded",
        }
        beside = {
            "id": record.id,
            "name": record.name,
            **{key: facts.get(key) for key in _BESIDE},
        }
        return {
            **beside,
            "properties": {
                key: value for key, value in facts.items() if key not in _BESIDE
            },
        }

    def _run(self, operation: Coroutine[Any, Any, _T]) -> _T:
        return asyncio.run_coroutine_threadsafe(operation, self._loop).result()


class _Handler(http.server.BaseHTTPRequestHandler):
    server: Endpoint

    def _answer(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        login = self.headers.get("Authorization", "")
        status, headers, answer = self.server.answer(
            self.command, self.path, body, login
        )
        content = json.dumps(answer).encode()
        self.send_response(status)
        for name, value in {
            **headers,
            "Content-Type": "application/json",
            "Content-Length": str(len(content)),
        }.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = _answer

    def log_message(self, format: str, *arguments: Any) -> None:
        """Print nothing: Pulumi would show it."""


def _describe(code: str, message: str) -> kit.Plain:
    return {"error": {"code": code, "message": message}}

"""Docker's engine on this host."""

import contextlib
import http.client
import json
import socket
import urllib.parse
from typing import Any

Object = dict[str, Any]
"""A service, a task or a node, as the Engine API has it."""

# Without a quorum, the engine gives up after 20 seconds.
_SECONDS = 30


class EngineError(Exception):
    """The engine does not answer, or refuses."""


class Engine:
    """Requests name no version of the API, so that no field of a spec is lost."""

    def __init__(self, path: str) -> None:
        self._path = path

    def read(self, path: str) -> Any:
        """Return what the engine has at a path, such as `/services`."""
        return self._request("GET", path, None)

    def list_tasks(self, service: Object) -> list[Object]:
        """List a service's tasks, also those that have ended."""
        filters = json.dumps({"service": [service["ID"]]})
        return list(self.read(f"/tasks?filters={urllib.parse.quote(filters)}"))

    def set_mode(self, service: Object, mode: Object) -> None:
        """Change a service's mode, unless somebody has written it since it was read.

        The engine keeps the registry's credentials, since the request brings none.
        """
        version = service["Version"]["Index"]
        spec = {**service["Spec"], "Mode": mode}
        path = f"/services/{service['ID']}/update?version={version}"
        self._request("POST", path, json.dumps(spec))

    def _request(self, method: str, path: str, body: str | None) -> Any:
        connection = http.client.HTTPConnection("docker")
        connection.sock = socket.socket(socket.AF_UNIX)
        connection.sock.settimeout(_SECONDS)
        try:
            with contextlib.closing(connection):
                connection.sock.connect(self._path)
                headers = {"Content-Type": "application/json"}
                connection.request(method, path, body, headers)
                response = connection.getresponse()
                answer = json.load(response)
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise EngineError(f"The engine does not answer: {error}") from error

        if response.status != 200:
            raise EngineError(f"The engine refuses: {answer['message']}")
        return answer

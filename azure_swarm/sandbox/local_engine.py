"""A client for Docker's engine on this machine, with only what the sandbox needs.

kit.ResourceError
└── LocalEngineError   the engine refused a request or does not answer
    └── ContainerEnded   a container does not keep running
"""

import asyncio
import contextlib
import http
import io
import json
import tarfile
import time
from collections.abc import Mapping
from typing import Any

from azure_swarm.providers import kit

# The exit statuses of a script whose container ended: it was killed, or never started.
_KILLED = 137
_NOT_STARTED = 126
_LAST_LINES = 5
_END_SECONDS = 10.0
_RESTART_SECONDS = 2.0
_SECONDS = 120.0


class LocalEngineError(kit.ResourceError):
    """The engine refused a request (`status`) or does not answer (status 0)."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(message)
        self.status = status


class ContainerEnded(LocalEngineError):
    """A container does not keep running. The message includes its last lines."""

    def __init__(self, container: str, last_lines: str) -> None:
        text = f"Container '{container}' has exited. Its log ends with: {last_lines}"
        super().__init__(0, text)


class LocalEngine:
    """Docker's engine on this machine, through its socket.

    All methods raise `LocalEngineError`.
    """

    def __init__(self, socket: str) -> None:
        self._socket = socket
        self._client = kit.HttpClient(
            lambda: asyncio.open_unix_connection(socket),
            seconds=_SECONDS,
        )

    async def request(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, str] | None = None,
        body: Any = None,
    ) -> Any:
        """Send a request and return the decoded JSON, or None for an empty answer."""
        content = await self._send(method, path, query=query, body=body)
        return json.loads(content) if content.strip() else None

    async def fetch(self, path: str) -> bytes:
        """Return an answer that is not JSON."""
        return await self._send("GET", path)

    async def find(self, path: str) -> Any:
        """Return an object, or None if it does not exist."""
        return await self._request_existing("GET", path)

    async def remove(self, path: str, query: Mapping[str, str] | None = None) -> None:
        """Remove an object if it exists."""
        await self._request_existing("DELETE", path, query)

    async def remove_container(self, name: str) -> None:
        """Remove a container if it exists, with its unnamed volumes."""
        try:
            await self.remove(f"/containers/{name}", {"force": "true", "v": "true"})
        except LocalEngineError as error:
            if error.status != http.HTTPStatus.CONFLICT:
                raise
            # An interrupted run asked for it, and the engine is still busy with it.
            await self._request_existing(
                "POST",
                f"/containers/{name}/wait",
                {"condition": "removed"},
            )

    async def _request_existing(
        self,
        method: str,
        path: str,
        query: Mapping[str, str] | None = None,
    ) -> Any:
        try:
            return await self.request(method, path, query=query)
        except LocalEngineError as error:
            if error.status != http.HTTPStatus.NOT_FOUND:
                raise
            return None

    async def put_files(self, container: str, files: Mapping[str, bytes]) -> None:
        """Write files that only root can read into a container, running or not."""
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w") as archive:
            for path, content in files.items():
                entry = tarfile.TarInfo(path.lstrip("/"))
                entry.size = len(content)
                entry.mode = 0o600
                archive.addfile(entry, io.BytesIO(content))
        await self._send(
            "PUT",
            f"/containers/{container}/archive",
            query={"path": "/"},
            content=packed.getvalue(),
        )

    async def find_running(self, container: str) -> Any:
        """Return a running container; None if it is missing, stopped or keeps failing.

        Docker reports a container as running while it waits to restart it. A machine
        that reboots itself is back after a tenth of a second; for a container that
        keeps failing the wait doubles each time.
        """
        deadline = time.monotonic() + _RESTART_SECONDS
        while True:
            description = await self.find(f"/containers/{container}/json")
            if description is None:
                return None
            state = description["State"]
            if not state["Restarting"]:
                return description if state["Running"] else None
            if time.monotonic() >= deadline:
                return None
            await asyncio.sleep(0.1)

    async def execute(self, container: str, script: str) -> None:
        """Run a shell script in a running container.

        Raise a `LocalEngineError` with the output if the script fails, and a
        `ContainerEnded` if the container ends.
        """
        body = {
            "Cmd": ["sh", "-euc", script],
            "AttachStdout": True,
            "AttachStderr": True,
            "Tty": True,
            "User": "root",
        }
        try:
            execution = await self.request(
                "POST",
                f"/containers/{container}/exec",
                body=body,
            )
            path = f"/exec/{execution['Id']}"
            output = await self._send(
                "POST",
                f"{path}/start",
                body={"Detach": False, "Tty": True},
            )
            result = await self.request("GET", f"{path}/json")
            status = result["ExitCode"]
        except LocalEngineError as error:
            # While it removes a container, the engine answers 409, then 500, then 404.
            is_conflict = error.status == http.HTTPStatus.CONFLICT
            if not is_conflict and await self.find_running(container) is not None:
                raise
            status = _KILLED
            output = b""

        if status in (_KILLED, _NOT_STARTED):
            raise ContainerEnded(container, await self._read_last_lines(container))
        if status:
            printed = output.decode(errors="replace").strip()
            raise LocalEngineError(
                0,
                f"A step in container '{container}' failed with status {status}: "
                f"{printed}.",
            )

    async def _read_last_lines(self, container: str) -> str:
        query = {"stdout": "true", "stderr": "true", "tail": str(_LAST_LINES)}
        try:
            # The engine reports the end of a step before the log is whole. The wait has
            # a limit, since a container that restarts may be running again.
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(_END_SECONDS):
                    await self._send("POST", f"/containers/{container}/wait")
            log = await self._send("GET", f"/containers/{container}/logs", query=query)
        except LocalEngineError as error:
            # The container is being removed, and its log with it.
            return str(error)

        text = b""
        while log:
            # Each part has a header of eight bytes; the last four are its length.
            end = 8 + int.from_bytes(log[4:8])
            text += log[8:end]
            log = log[end:]
        return text.decode(errors="replace").strip()

    async def _send(self, method: str, path: str, **options: Any) -> bytes:
        try:
            status, content = await self._client.send(method, path, **options)
        except OSError as error:
            raise LocalEngineError(
                0,
                f"Docker's engine at {self._socket} does not respond: {error}.",
            ) from error
        if status >= http.HTTPStatus.BAD_REQUEST:
            reason = kit.read_message(content)
            raise LocalEngineError(
                status,
                f"Docker's engine refused {method} {path}: {reason}.",
            )
        return content

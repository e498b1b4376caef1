"""Sends a provider's log and progress messages to the Pulumi engine for display."""

import asyncio
import contextlib
import dataclasses
from collections.abc import AsyncIterator
from typing import Any

import grpc
from pulumi.runtime.proto import engine_pb2, engine_pb2_grpc

# How long a finished operation waits for the Pulumi engine to accept its log messages.
_FLUSH_SECONDS = 1.0
# The interval at which a resource's progress message is repeated.
_REPEAT_SECONDS = 10.0


@dataclasses.dataclass(frozen=True)
class _Step:
    """A resource's current progress message and the time when it was first shown."""

    text: str
    since: float


class EngineLog:
    """Sends log messages to the Pulumi engine in order, each attached to a resource.

    A logging failure never fails the operation.
    """

    def __init__(self, address: str) -> None:
        self._address = address
        self._stub: Any = None
        # Each line waits for the one before it.
        self._last: asyncio.Task[None] | None = None
        self._steps: dict[str, _Step] = {}
        # The longest duration of each step in this run, across all resources.
        self._longest: dict[str, float] = {}

    def connect(self, address: str) -> None:
        """Send future messages to the Pulumi engine at `address`."""
        self._address = address
        self._stub = None

    def progress(self, urn: str, message: str) -> None:
        """Show a progress message beside the resource while its operation runs."""
        step = self._steps.get(urn)
        if step is not None and step.text == message:
            return
        self._finish_step(urn)
        now = asyncio.get_running_loop().time()
        self._steps[urn] = _Step(message, since=now)
        self._send(urn, message, engine_pb2.INFO, ephemeral=True)

    @contextlib.asynccontextmanager
    async def follow(self, urn: str) -> AsyncIterator[None]:
        """Repeat an operation's progress message, with the elapsed time, every ten seconds.

        Pending messages are flushed when the context exits.
        """
        repeating = asyncio.ensure_future(self._repeat(urn))
        try:
            yield
            self._finish_step(urn)
        finally:
            repeating.cancel()
            self._steps.pop(urn, None)
            await self.flush()

    async def _repeat(self, urn: str) -> None:
        while True:
            await asyncio.sleep(_REPEAT_SECONDS)
            step = self._steps.get(urn)
            if step is None:
                continue

            age = asyncio.get_running_loop().time() - step.since
            line = f"{step.text}, {age:.0f} s"
            longest = self._longest.get(step.text)
            if longest is not None:
                line += f", others took up to {longest:.0f} s"
            self._send(urn, line, engine_pb2.INFO, ephemeral=True)

    def _finish_step(self, urn: str) -> None:
        if step := self._steps.pop(urn, None):
            age = asyncio.get_running_loop().time() - step.since
            longest = self._longest.get(step.text, 0)
            self._longest[step.text] = max(age, longest)

    def info(self, urn: str, message: str) -> None:
        """Log an informational message that stays in Pulumi's output."""
        self._send(urn, message, engine_pb2.INFO, ephemeral=False)

    def warn(self, urn: str, message: str) -> None:
        """Log a warning that stays in Pulumi's output."""
        self._send(urn, message, engine_pb2.WARNING, ephemeral=False)

    async def flush(self) -> None:
        """Wait briefly for pending messages to be delivered, because Pulumi may exit next."""
        if self._last is not None:
            await asyncio.wait([self._last], timeout=_FLUSH_SECONDS)

    def _send(self, urn: str, message: str, severity: Any, *, ephemeral: bool) -> None:
        if not self._address:
            return
        request = engine_pb2.LogRequest(
            severity=severity,
            message=message,
            urn=urn,
            ephemeral=ephemeral,
        )
        self._last = asyncio.ensure_future(self._deliver(request, self._last))

    async def _deliver(self, request: Any, previous: asyncio.Task[None] | None) -> None:
        if previous is not None:
            await asyncio.wait([previous])
        if self._stub is None:
            channel = grpc.aio.insecure_channel(self._address)
            self._stub = engine_pb2_grpc.EngineStub(channel)
        try:
            await self._stub.Log(request)
        except grpc.aio.AioRpcError:
            # A lost line must not fail its operation.
            return

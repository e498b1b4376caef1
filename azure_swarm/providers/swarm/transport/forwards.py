"""Local addresses that end at a port of a host, over the SSH of the provider.

Docker pushes to a registry this way.
"""

import asyncio
import contextlib
import socket
from collections.abc import Mapping

import asyncssh

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.transport.ssh_hosts import SshHosts

PATIENCE_SECONDS = 15.0
_BLOCK = 2**18

_Streams = tuple[asyncssh.SSHReader[bytes], asyncssh.SSHWriter[bytes]]


class Forwards:
    """Listens while the plugin runs, and reaches a host once a client connects."""

    def __init__(self, hosts: SshHosts, ends: Mapping[str, str]) -> None:
        self._hosts = hosts
        self._tasks: list[asyncio.Task[None]] = []
        for address, end in ends.items():
            ip, _, port = address.rpartition(":")
            # The socket listens from here on, so a client that connects before the task
            # runs waits. It is shared, since the provider of a replaced host listens
            # here, too, until the host is deleted.
            try:
                listener = socket.create_server((ip, int(port)), reuse_port=True)
            except OSError as error:
                raise kit.ResourceError(
                    f"The address {address} on this machine cannot be used: "
                    f"{error.strerror}."
                ) from error
            task = asyncio.ensure_future(self._serve(listener, end))
            self._tasks.append(task)

    def close(self) -> None:
        """Stop listening."""
        for task in self._tasks:
            task.cancel()

    async def _open(self, host: str, port: int) -> _Streams:
        # A server that has just started does not listen yet.
        waiter = waiting.Waiter(f"port {port} of host '{host}'", PATIENCE_SECONDS)
        while True:
            try:
                return await self._hosts.open(host, port)
            except HostUnreachable as error:
                await waiter.pause(str(error).rstrip("."))

    async def _serve(self, listener: socket.socket, end: str) -> None:
        host, _, port = end.partition(":")

        async def forward(
            reader: asyncio.StreamReader,
            writer: asyncio.StreamWriter,
        ) -> None:
            with (
                contextlib.closing(writer),
                contextlib.suppress(waiting.DeadlineReached),
            ):
                far_reader, far_writer = await self._open(host, int(port))
                with contextlib.closing(far_writer):
                    await asyncio.gather(
                        _copy(reader, far_writer),
                        _copy(far_reader, writer),
                    )

        server = await asyncio.start_server(forward, sock=listener, limit=_BLOCK)
        async with server:
            await server.serve_forever()


async def _copy(
    reader: asyncio.StreamReader | asyncssh.SSHReader[bytes],
    writer: asyncio.StreamWriter | asyncssh.SSHWriter[bytes],
) -> None:
    """Copy until the sender has finished. The other direction goes on."""
    with contextlib.suppress(OSError, asyncssh.Error):
        while block := await reader.read(_BLOCK):
            writer.write(block)
            await writer.drain()
        writer.write_eof()

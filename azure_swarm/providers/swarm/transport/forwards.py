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


class Forwards:
    """Listens as long as the plugin runs. A host is reached when the first client connects."""

    def __init__(self, hosts: SshHosts, ends: Mapping[str, str]) -> None:
        self._hosts = hosts
        # The sockets listen from here on, so a client that connects before the tasks run waits.
        self._tasks = [
            asyncio.ensure_future(self._serve(_listen(address), end))
            for address, end in ends.items()
        ]

    def close(self) -> None:
        """Stop listening."""
        for task in self._tasks:
            task.cancel()

    async def _open(
        self, host: str, port: int
    ) -> tuple[asyncssh.SSHReader[bytes], asyncssh.SSHWriter[bytes]]:
        async def probe(
            waiter: waiting.Waiter,
        ) -> tuple[asyncssh.SSHReader[bytes], asyncssh.SSHWriter[bytes]] | None:
            try:
                return await self._hosts.open(host, port)
            except HostUnreachable as error:
                waiter.last_seen = str(error).rstrip(".")
                return None

        # A server that has just started does not listen yet.
        return await waiting.wait_for(
            f"port {port} of host '{host}'", probe, seconds=PATIENCE_SECONDS
        )

    async def _serve(self, listener: socket.socket, end: str) -> None:
        host, _, port = end.partition(":")

        async def forward(
            reader: asyncio.StreamReader, writer: asyncio.StreamWriter
        ) -> None:
            with (
                contextlib.closing(writer),
                contextlib.suppress(waiting.DeadlineReached),
            ):
                far_reader, far_writer = await self._open(host, int(port))
                with contextlib.closing(far_writer):
                    await asyncio.gather(
                        _copy(reader, far_writer), _copy(far_reader, writer)
                    )

        async with await asyncio.start_server(
            forward, sock=listener, limit=_BLOCK
        ) as server:
            await server.serve_forever()


def _listen(address: str) -> socket.socket:
    host, _, port = address.rpartition(":")
    try:
        # Shared, since the provider of a replaced host listens here, too, until the
        # host is deleted.
        return socket.create_server((host, int(port)), reuse_port=True)
    except OSError as error:
        raise kit.ResourceError(
            f"The address {address} on this machine cannot be used: {error.strerror}."
        ) from error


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

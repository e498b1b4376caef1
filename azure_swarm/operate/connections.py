"""Opens a command's SSH connections, and lets consecutive steps share them."""

import asyncio
import contextlib
import contextvars
import time
from collections.abc import Callable, Iterator
from typing import Any

from azure_swarm import ssh
from azure_swarm.providers.swarm.transport.hosts import Hosts

# Between two steps, no event loop sends keepalives or notices a lost connection.
_IDLE_SECONDS = 2.0


class _Session:
    """An event loop, and the connections of the last step that ran in it."""

    def __init__(self) -> None:
        # With a factory, the runner leaves the thread's own event loop in place.
        self._runner = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        self._closing = contextlib.AsyncExitStack()
        self._access: ssh.SshAccess[str] | None = None
        self._expiry = 0.0

    def connect(self, access: ssh.SshAccess[str], work: Callable[[Hosts], Any]) -> Any:
        """Call `work` with SSH access to the hosts, and return its result."""
        # Imported here so that commands can start Pulumi first.
        from azure_swarm.providers.swarm.transport import ssh_hosts

        async def main() -> Any:
            if access != self._access or time.monotonic() > self._expiry:
                await self._closing.aclose()
                self._access = access
                self._hosts = ssh_hosts.SshHosts(access)
                self._closing.push_async_callback(self._hosts.close)
            return await work(self._hosts)

        result = self._runner.run(main())
        self._expiry = time.monotonic() + _IDLE_SECONDS
        return result

    def close(self) -> None:
        """Close the connections and the event loop."""
        with self._runner:
            self._runner.run(self._closing.aclose())


_shared = contextvars.ContextVar[_Session | None]("session", default=None)


def connect_over_ssh(access: ssh.SshAccess[str], work: Callable[[Hosts], Any]) -> Any:
    """Call `work` with SSH access to the hosts, and return its result."""
    if session := _shared.get():
        return session.connect(access, work)
    with contextlib.closing(_Session()) as own:
        return own.connect(access, work)


@contextlib.contextmanager
def share() -> Iterator[None]:
    """Keep connections open from one step to the next, until the `with` block ends."""
    with contextlib.closing(_Session()) as session:
        token = _shared.set(session)
        try:
            yield
        finally:
            _shared.reset(token)

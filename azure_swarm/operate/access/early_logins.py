"""Opens SSH connections with the operator's personal key while Pulumi exports the state.

The connections use the hosts and SSH settings (the route) that an earlier command cached. They
are kept only if the current state has the same route, so an outdated cache cannot change or
delay a command's result.
"""

import asyncio
import concurrent.futures
import contextlib
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

from azure_swarm import ssh
from azure_swarm.operate import stacks
from azure_swarm.operate.access import routes
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport.hosts import Hosts


@contextlib.contextmanager
def open_stack(stack: Stack, view: Stack) -> Iterator[Stack]:
    """Read the state, and yield a stack that connects with a personal key if there is one.

    `view` is `stack.public` if the command needs no secret except for logging in, and
    otherwise `stack`.
    """
    cached = routes.find_cached(stack)
    with contextlib.closing(_Session(stack)) as session:
        with session.logging_in(cached):
            # Without a personal key, one decrypted export serves both purposes.
            may_have_key = cached or _mentions_operators(stack)
            stacks.preload(stacks.SSH_MODULE)
            (view if may_have_key else stack).load()
        session.switch_to(routes.find_current(stack))
        if session.route != cached:
            routes.cache(stack, session.route)
        yield view.with_connection(session.connect) if session.route else stack


def _mentions_operators(stack: Stack) -> bool:
    file = stack.project.find_settings_file(stack.name)
    return file.exists() and b":operators:" in file.read_bytes()


class _Session:
    """SSH connections, and an event loop that runs first in a thread and then in the caller."""

    def __init__(self, stack: Stack) -> None:
        self.route: routes.Route | None = None
        """The route of the connections; None if the user has no personal key for it."""
        self._stack = stack
        self._runner = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        self._closing = contextlib.AsyncExitStack()
        self._is_confirmed = asyncio.Event()

    @contextlib.contextmanager
    def logging_in(self, route: routes.Route | None) -> Iterator[None]:
        """Open SSH connections to the hosts in the background while the `with` block runs."""
        ended = concurrent.futures.Future[None]()

        async def log_in() -> None:
            await self._open(route)
            await asyncio.wrap_future(ended)

        with concurrent.futures.ThreadPoolExecutor() as thread:
            try:
                # A failure leaves `route` empty, so `switch_to` tries again.
                thread.submit(self._runner.run, log_in())
                yield
            finally:
                ended.set_result(None)

    def switch_to(self, route: routes.Route | None) -> None:
        """Reconnect if the given hosts, SSH settings or keys differ from those in use."""
        if route != self.route:
            self._runner.run(self._open(route))

    def connect(
        self, _access: ssh.SshAccess[str], work: Callable[[Hosts], Awaitable[Any]]
    ) -> Any:
        """Call `work` with the connections, and return its result."""

        async def main() -> Any:
            self._is_confirmed.set()
            return await work(self._hosts)

        return self._runner.run(main())

    def close(self) -> None:
        """Close the connections and the event loop."""
        with self._runner:
            self._runner.run(self._closing.aclose())

    async def _open(self, route: routes.Route | None) -> None:
        await self._closing.aclose()
        self.route = None
        if route is None:
            return
        # Importing the SSH library takes about as long as Pulumi's export.
        from azure_swarm.operate.access import personal_keys
        from azure_swarm.providers.swarm.transport import ssh_hosts

        if key := await personal_keys.find(route.operator_keys, self._closing):
            login = ssh_hosts.PersonalLogin(key, self._read_shared_key)
            self._hosts = ssh_hosts.SshHosts(route.access, personal=login)
            self._closing.push_async_callback(self._hosts.close)
            for host in route.hosts:
                self._hosts.start_connecting(host)
            self.route = route

    async def _read_shared_key(self) -> str:
        # The shared key is for the current route only, and a prompt needs the main thread.
        await self._is_confirmed.wait()
        return self._stack.access.operator_private_key

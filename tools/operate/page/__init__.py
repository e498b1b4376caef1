"""`make page` shows in a browser what `make status`, `make doctor` and `make cost` know, and follows an `up`."""

import asyncio
import contextlib
import dataclasses
import os
import threading
import time
from collections.abc import Awaitable, Callable, Mapping
from typing import Any

import tools
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import Hosts
from tools.operate import messages
from tools.operate.access import connections
from tools.operate.health import inspection
from tools.operate.health.observations import Observation
from tools.operate.page import server, view
from tools.operate.stack import pulumi_cli, state

__all__ = ["Collector", "serve"]

# How often a manager lists the tasks, and how often every host is examined.
_SWARM_SECONDS = 2.0
_HOSTS_SECONDS = 10.0
# How old Pulumi's state may be; an `up` changes it all the time.
_STATE_SECONDS = 60.0
_STATE_SECONDS_DURING_UP = 15.0
# Browsers read every second.
_UNREAD_SECONDS = 5.0


def serve(
    pulumi: pulumi_cli.Pulumi,
    cloud: str,
    connect: connections.Connect = connections.connect,
) -> int:
    """Show the environment on a page for the browser, until Ctrl-C."""
    collector = Collector(pulumi, messages.MakeCommands(pulumi.stack, cloud), connect)
    with server.listen(collector.read) as page, contextlib.suppress(KeyboardInterrupt):
        threading.Thread(target=collector.run, daemon=True).start()
        print(page.url, flush=True)
        page.serve_forever()
    return 0


class Collector:
    """Keeps a view of the environment up to date while somebody reads it."""

    def __init__(
        self,
        pulumi: pulumi_cli.Pulumi,
        commands: messages.MakeCommands,
        connect: connections.Connect,
    ) -> None:
        self._pulumi = pulumi
        self._commands = commands
        self._connect = connect
        self._events = pulumi_cli.find_event_log(os.environ, pulumi.stack)
        self._cluster: Mapping[str, Any] = {}
        self._read_at = 0.0
        # The last run when Pulumi's state was read.
        self._known_run = view.Run()

    def read(self) -> dict[str, Any]:
        """Return the view."""
        self._read_at = time.monotonic()
        run = view.find_run(self._events)
        return {
            "stack": self._commands.stack,
            "cloud": self._commands.cloud,
            "up": view.read_up(self._events, run),
            # An `up` changes what is expected, so until its end is known, a difference
            # is nothing to worry about.
            "settled": not run.is_alive and run == self._known_run,
            **self._cluster,
        }

    def run(self) -> None:
        """Collect whenever somebody reads, without end."""
        while True:
            if self._is_read():
                self.collect()
            time.sleep(0.2)

    def _is_read(self) -> bool:
        return time.monotonic() - self._read_at < _UNREAD_SECONDS

    def collect(self) -> None:
        """Read Pulumi's state, and ask the hosts until the state may be old or nobody reads the view."""
        run = view.find_run(self._events)
        try:
            outputs = pulumi_cli.read_outputs(self._pulumi)
            export = self._pulumi.read("stack", "export", "--show-secrets")
            # The first `up` has no outputs until it ends.
            access = state.find_access(export or {})
            if access is None or not state.list_hosts(export):
                raise tools.ToolError(
                    state.explain_absence(self._pulumi.stack, outputs, export)
                )
            ask = inspection.make_collector(self._commands, outputs, export, access)
            make = view.Maker(self._pulumi.stack, outputs, export)
            self._connect(access, lambda hosts: self._follow(hosts, ask, make, run))
        except Exception as error:
            # Whatever it is, the page must not go on showing what was true before.
            self._cluster = {"error": str(error) or type(error).__name__}
            time.sleep(_SWARM_SECONDS)

    async def _follow(
        self,
        hosts: Hosts,
        ask: Callable[[Hosts], Awaitable[Observation]],
        make: view.Maker,
        run: view.Run,
    ) -> None:
        end = time.monotonic() + (
            _STATE_SECONDS_DURING_UP if run.is_alive else _STATE_SECONDS
        )

        async def ask_later() -> Observation:
            await asyncio.sleep(_HOSTS_SECONDS)
            return await ask(hosts)

        observation = await ask(hosts)
        asked = None
        self._cluster = make(observation)
        self._known_run = run
        while (
            self._is_read()
            and time.monotonic() < end
            and view.find_run(self._events).is_alive == run.is_alive
        ):
            asked = asked or asyncio.ensure_future(ask_later())
            await asyncio.wait([asked], timeout=_SWARM_SECONDS)
            if asked.done():
                observation = asked.result()
                asked = None
            elif observation.swarm:
                # A host that does not answer keeps the others waiting, but tasks move meanwhile.
                with contextlib.suppress(kit.ResourceError):
                    swarm = await inspection.read_swarm(
                        hosts, observation.swarm.manager
                    )
                    observation = dataclasses.replace(
                        observation, swarm=swarm, now=time.time()
                    )
            self._cluster = make(observation)
        if asked:
            asked.cancel()

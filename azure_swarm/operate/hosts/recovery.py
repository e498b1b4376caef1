"""Brings a swarm back whose hosts were stopped.

`wake` uses it, and `doctor` names its command.
"""

import contextlib
from collections.abc import Sequence, Set

from azure_swarm import operate
from azure_swarm.engine_api import Task
from azure_swarm.engine_api.nodes import LocalState
from azure_swarm.operate import terminal
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.membership import unlocking
from azure_swarm.providers.swarm.services import convergence, revival
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.absence import (
    QuorumLost,
    make_recovery_command,
)
from azure_swarm.providers.swarm.transport.hosts import (
    GONE,
    EngineError,
    Hosts,
    HostUnreachable,
)
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_RENEWAL_SECONDS = 120.0


def make_renewal_command(address: str) -> str:
    """Return the command that lets a manager with an expired certificate go on alone.

    The certificate expired while the host was stopped, and an engine refuses to recover
    a swarm that it could not return to. So the engine must first forget that it was in
    one. The swarm's data stay, and the manager gets a new certificate.
    """
    steps = [
        "sudo systemctl stop docker.socket docker",
        "sudo mv /var/lib/docker/swarm/docker-state.json /var/tmp/",
        "sudo systemctl start docker",
        make_recovery_command(address),
    ]
    return " && ".join(steps)


class Managers:
    """The managers of a swarm, and what they need after their hosts have started."""

    def __init__(self, stack: Stack) -> None:
        self.names = stack.swarm.managers
        self._unlock_key = stack.unlock_key
        self._hints = stack.hints

    async def await_leader(self, hosts: Hosts, seconds: float) -> None:
        """Unlock the managers, and wait until they have a leader.

        Raise a `ToolError` if they cannot have one.
        """
        client = SwarmClient(hosts, self.names)

        async def probe(waiter: waiting.Waiter) -> bool | None:
            client.expect_manager()
            # Managers that answer may have no leader yet.
            with contextlib.suppress(QuorumLost):
                if await client.exists():
                    return True

            engines = await client.inspect_all(self.names)
            away = [host for host, engine in engines.items() if engine is None]
            expired = [
                host
                for host, engine in engines.items()
                if engine is not None and engine.expired
            ]
            waiter.last_seen = f"without {', '.join(away) or 'a leader'}"
            if 2 * len(expired) >= len(self.names):
                await self._renew(hosts, expired)
            elif 2 * len(away) < len(self.names):
                # An unlocked manager waits for a leader, and so for most of the others.
                await self._unlock(client)
            return None

        await waiting.wait_for("a manager to answer", probe, seconds=seconds)

    async def _unlock(self, client: SwarmClient) -> None:
        # An engine whose certificate has expired refuses the right key, and says why
        # only after that.
        with contextlib.suppress(EngineError, HostUnreachable):
            await unlocking.unlock_all(client, self.names, self._unlock_key)

    async def _renew(self, hosts: Hosts, expired: Sequence[str]) -> None:
        """Let the only manager continue with a new certificate.

        With several managers a person must choose one, so raise a `ToolError`. Raise
        one with autolock, too.
        """
        if len(self.names) > 1 or self._unlock_key:
            raise operate.ToolError(
                "The swarm cannot start, since the certificates of "
                f"{', '.join(expired)} expired while they were stopped: "
                f"'{self._hints.make('doctor')}' names the way out."
            )

        (manager,) = expired
        terminal.log(
            f"The swarm certificate of {manager} expired while it was stopped: "
            "renewing it."
        )
        engine = await hosts.engine(manager)
        info = await engine.request("GET", "/info")
        command = make_renewal_command(info["Swarm"]["NodeAddr"])
        await hosts.run(manager, command, seconds=_RENEWAL_SECONDS)

    async def await_nodes(
        self,
        hosts: Hosts,
        nodes: Sequence[str],
        seconds: float,
    ) -> None:
        """Wait until nodes are back in the swarm."""
        client = SwarmClient(hosts, self.names)

        async def probe(waiter: waiting.Waiter) -> list[str] | None:
            # Managers may be late, and they need the key, too.
            await self._unlock(client)

            engines = await client.inspect_all(nodes)
            expired = []
            missing = []
            for host, engine in engines.items():
                if engine is not None and engine.expired:
                    expired.append(host)
                elif engine is None or engine.state is not LocalState.ACTIVE:
                    missing.append(host)
            waiter.last_seen = f"without {', '.join(missing)}"
            return None if missing else expired

        what = "the hosts to be back in the swarm"
        expired = await waiting.wait_for(what, probe, seconds=seconds)
        if expired:
            raise operate.ToolError(
                f"The certificates of {', '.join(expired)} expired while they were "
                f"stopped: '{self._hints.make('up')}' lets them join "
                "the swarm again."
            )

    async def start_services(
        self,
        hosts: Hosts,
        nodes: Sequence[str],
        seconds: float,
    ) -> None:
        """Start the services that their restart policy leaves down.

        `nodes` have just started, so the managers may not know yet what has ended there.
        """
        client = SwarmClient(hosts, self.names)
        services = await client.request("GET", "/services") or []
        ids = {
            service["ID"]
            for service in services
            if revival.may_stay_down(service["Spec"])
        }
        if not ids:
            return

        async def probe(waiter: waiting.Waiter) -> bool | None:
            late = [
                host for host in nodes if not await _has_reported(client, host, ids)
            ]
            waiter.last_seen = f"not yet: {', '.join(late)}"
            return None if late else True

        what = "the hosts to report their tasks"
        await waiting.wait_for(what, probe, seconds=seconds)
        down = await revival.start_again(client, revival.may_have_ended_with_host)
        for service in down:
            name = service["Spec"]["Name"]
            terminal.log(f"Starting {name}, which its restart policy has left down.")


async def _has_reported(client: SwarmClient, host: str, services: Set[str]) -> bool:
    """True if a node is ready, and runs what the managers believe of these services."""
    view = await client.inspect(host)
    ready = [node.node_id for node in await client.list_nodes() if node.ready]
    if view is None or view.node_id not in ready:
        return False

    engine = await client.hosts.engine(host)
    for task in await convergence.list_tasks(client, {"node": [view.node_id]}):
        if task["ServiceID"] not in services:
            continue
        status = task["Status"]
        has_ended = status["State"] in ("failed", "complete")
        if has_ended and task["DesiredState"] == "running":
            # Swarm has yet to decide about a successor.
            return False
        container_id = Task(task).container_id
        if status["State"] != "running" or not container_id:
            continue
        try:
            container = await engine.request("GET", f"/containers/{container_id}/json")
        except EngineError as error:
            if error.status != GONE:
                raise
            return False
        if not container["State"]["Running"]:
            return False
    return True

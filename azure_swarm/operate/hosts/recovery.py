"""Brings a swarm back online after its hosts were stopped.

`wake` and `recover` use this module, and `doctor` suggests its certificate renewal command.
"""

import contextlib
from collections.abc import Collection, Sequence, Set

from azure_swarm import operate
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    constraints,
    disk,
    homes,
    mounts,
)
from azure_swarm.engine_api.nodes import LocalState
from azure_swarm.operate import terminal
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.membership import unlocking
from azure_swarm.providers.swarm.services import restart_stopped, slow_starts
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import (
    EngineError,
    Hosts,
    HostUnreachable,
)
from azure_swarm.providers.swarm.transport.manager_errors import (
    QuorumLost,
    make_recovery_command,
)
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)
from azure_swarm.providers.swarm.volumes import copies, disk_services

_RENEWAL_SECONDS = 120.0


def make_renewal_command(address: str) -> str:
    """Return the shell command that recovers a swarm from one manager with an expired certificate.

    The certificate expired while the host was stopped, and Docker refuses to recover a swarm that
    it could not rejoin. So the command first moves Docker's membership file away. The swarm's data
    is kept, and the host becomes the only manager, with a new certificate.
    """
    steps = [
        "sudo systemctl stop docker.socket docker",
        "sudo mv /var/lib/docker/swarm/docker-state.json /var/tmp/",
        "sudo systemctl start docker",
        make_recovery_command(address),
    ]
    return " && ".join(steps)


class Managers:
    """Runs the recovery steps on a swarm's managers after stopped VMs have started again."""

    def __init__(self, stack: Stack) -> None:
        self.names = stack.swarm.managers
        self._unlock_key = stack.unlock_key
        self._hints = stack.hints

    async def await_leader(self, hosts: Hosts, seconds: float) -> None:
        """Unlock the managers, and wait until they have elected a leader.

        Raise `ToolError` if expired certificates make an election impossible.
        """
        client = SwarmClient(hosts, self.names)

        async def probe(waiter: waiting.Waiter) -> bool | None:
            client.expect_manager()
            # Managers that respond may not have elected a leader yet.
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
                # Unlock only once a majority is reachable, because an unlocked manager waits for a
                # leader.
                await self._unlock(client)
            return None

        await waiting.wait_for("a manager to respond", probe, seconds=seconds)

    async def _unlock(self, client: SwarmClient) -> None:
        # An engine with an expired certificate rejects even the correct key, and reports the expiry
        # only after that attempt.
        with contextlib.suppress(EngineError, HostUnreachable):
            await unlocking.unlock_all(client, self.names, self._unlock_key)

    async def _renew(self, hosts: Hosts, expired: Sequence[str]) -> None:
        """Renew the expired certificate of the swarm's only manager.

        Raise `ToolError` if there are several managers, because the operator must choose which to
        recover from. Also raise it if autolock is enabled.
        """
        if len(self.names) > 1 or self._unlock_key:
            raise operate.ToolError(
                "The swarm cannot start, since the certificates of "
                f"{', '.join(expired)} expired while they were stopped. Run "
                f"'{self._hints.make('doctor')}' for the recovery steps."
            )

        (manager,) = expired
        terminal.log(
            f"The swarm certificate of {manager} expired while it was stopped. Renewing it."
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
            # Managers that boot late must be unlocked too.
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
                f"The certificates of {', '.join(expired)} expired while they were stopped. "
                f"Run '{self._hints.repair}' to join them to the swarm again."
            )

    async def start_services(
        self,
        hosts: Hosts,
        nodes: Sequence[str],
        seconds: float,
    ) -> None:
        """Start the stopped services that swarm will not restart because of their restart policy.

        First wait for `nodes` to report their tasks. They have just booted, so the managers may not
        know yet which of their tasks have ended.
        """
        client = SwarmClient(hosts, self.names)
        services = await client.list_services()
        ids = {
            service["ID"]
            for service in services
            if restart_stopped.may_stay_down(service["Spec"])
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
        down = await restart_stopped.start_again(
            client, restart_stopped.may_have_ended_with_host
        )
        for service in down:
            name = service["Spec"]["Name"]
            terminal.log(
                f"Starting {name}, because its restart policy did not restart it."
            )

    async def await_services(
        self,
        hosts: Hosts,
        names: Collection[str],
        seconds: float,
    ) -> None:
        """Wait until each named service that should run has a task, or raise `ToolError`."""
        client = SwarmClient(hosts, self.names)
        services = await client.list_services()
        missing = [service for service in services if Service(service).name in names]
        waiter = slow_starts.Waiter("the services to run", seconds)
        try:
            while missing := [
                service
                for service in missing
                if disk.is_paused(service["Spec"])
                or not await disk_services.is_back(client, service)
            ]:
                await waiter.allow_for(client, missing, terminal.log)
                await waiter.pause()
        except waiting.DeadlineReached as error:
            down = (await copies.read_swarm(client)).silent
            advice = [self._advise_on_pin(item["Spec"], down) for item in missing]
            raise operate.ToolError(
                f"These services have no running task after {seconds:g} s: "
                f"{disk_services.name(missing)}. Run '{self._hints.make('doctor')}' to "
                f"find the cause.{''.join(advice)}"
            ) from error

    def _advise_on_pin(self, spec: ApiObject, down: Collection[str]) -> str:
        """Return a paragraph about a service that is pinned to a host that is down, if it is."""
        host = constraints.find_pin(spec)
        if host not in down:
            return ""
        name = spec["Name"]
        local = [
            home for home in homes.list_homes(spec) if home.kind is homes.Kind.HOST
        ]
        paths = ",".join(home.target for home in local)
        removals = "".join(
            f"remove its mount at {home.target}, "
            for home in local
            if not mounts.has_generated_name(name, home)
        )
        return (
            f"\n{name} is pinned to {host}, which is down and stores {paths}. If those files "
            f"are disposable, {removals}{homes.advise_ephemeral(paths)}, "
            f"and run '{self._hints.up(KEEP_IMAGES=True, USE_CHECKOUT=True)}'."
        )


async def _has_reported(client: SwarmClient, host: str, services: Set[str]) -> bool:
    """True if a node is ready and the managers' view of these services' tasks on it is current."""
    view = await client.inspect(host)
    ready = [node.node_id for node in await client.list_nodes() if node.ready]
    if view is None or view.node_id not in ready:
        return False

    engine = await client.hosts.engine(host)
    for task in await client.list_tasks({"node": [view.node_id]}):
        if task["ServiceID"] not in services:
            continue
        status = task["Status"]
        has_ended = status["State"] in ("failed", "complete")
        if has_ended and task["DesiredState"] == "running":
            # Swarm has not yet decided whether to replace the task.
            return False
        container_id = Task(task).container_id
        if status["State"] != "running" or not container_id:
            continue
        request = engine.request("GET", f"/containers/{container_id}/json")
        container = await ignore_missing(request)
        if container is None or not container["State"]["Running"]:
            return False
    return True

"""Restarts hosts one at a time, drained, and the tasks of services: what `make reboot` and `make restart` do.

An upgrade that needs a restart writes /var/run/reboot-required. Before a host is
drained, a marker file with the id of its boot is written to its disk, and removed when
the host serves again. So an interrupted run can continue: a host that still has the
marked boot is restarted, and one with a newer boot is returned to service.
"""

import asyncio
import contextlib
import dataclasses
import time
from collections.abc import Callable, Sequence
from typing import Any

import tools
from azure_swarm.boot import host_names
from azure_swarm.engine_api import comparison
from azure_swarm.engine_api.nodes import LocalState, Node, Role, read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import (
    membership,
    planner,
    quorum,
    unlocking,
)
from azure_swarm.providers.swarm.services import convergence, judgement
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts, HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tools.operate.hosts import host_script
from tools.operate.stack import state

__all__ = ["Boot", "plan_service", "restart_hosts", "restart_service"]

_MARKER = host_script.RESTARTING
# The kernel's boot id and the start time of process 1: only the latter changes when a
# sandbox's container restarts.
_BOOT = "$(cat /proc/sys/kernel/random/boot_id)/$(cut -d' ' -f22 /proc/1/stat)"
_INSPECT = (
    f'echo "{_BOOT}"; test -e {host_script.RESTART_REQUIRED} && echo yes || echo no; '
    f"test ! -e {_MARKER} || {{ cat {_MARKER}; stat -c %Y {_MARKER}; }}"
)
_MARK = (
    f'sudo mkdir -p {_MARKER.rpartition("/")[0]} && echo "{_BOOT}" | sudo tee '
    f"{_MARKER} >/dev/null"
)
_BOOT_SECONDS = 600.0
_STEP_SECONDS = 180.0
_LOGIN_SECONDS = 15.0
_SERVICE_SECONDS = 600.0


@dataclasses.dataclass(frozen=True)
class Boot:
    """A host's current boot, whether it needs a restart, the boot in which a run drained it, and the marker's time."""

    boot_id: str
    needs_restart: bool
    marked_id: str = ""
    marked_at: str = ""


async def restart_hosts(
    hosts: Hosts, desired: state.DesiredSwarm, only: str, report: Callable[[str], None]
) -> Sequence[str]:
    """Restart the host `only`, or all that need it, and return their names in that order.

    Leave out hosts that are down, and raise a `ResourceError` that names them once the
    others have restarted. Raise one before anything changes if a manager must not
    restart, or if another run is at work.
    """
    run = _Run(hosts, desired, report)
    names = [only] if only else list(desired.nodes)
    boots = dict(
        zip(names, await asyncio.gather(*map(run.find_boot, names)), strict=True)
    )
    nodes = await run.client.list_nodes()
    selected = []
    for name, boot in boots.items():
        if boot is None or not (only or boot.needs_restart or boot.marked_id):
            continue
        if (
            name in desired.workers
            and not boot.marked_id
            and not _is_ready(name, nodes)
        ):
            run.left_out[name] = "The managers do not hear from it."
            continue
        selected.append(name)
    order = planner.order_restarts(selected, nodes)
    for name in order:
        if name in desired.managers:
            await run.check(name)
    for name in order:
        await run.restart(name)
    if run.left_out:
        reasons = " ".join(
            f"{name} was left out: {reason}" for name, reason in run.left_out.items()
        )
        raise kit.ResourceError(f"Restarted {', '.join(order) or 'no host'}. {reasons}")
    return order


def _is_ready(host: str, nodes: Sequence[Node]) -> bool:
    return any(node.ready and host_names.matches(node.hostname, host) for node in nodes)


class _Run:
    """One run of the command. `left_out` has the hosts that are down, with the reasons."""

    def __init__(
        self, hosts: Hosts, desired: state.DesiredSwarm, report: Callable[[str], None]
    ) -> None:
        self.client = SwarmClient(hosts, desired.managers)
        self.left_out: dict[str, str] = {}
        self._hosts = hosts
        self._nodes = desired.nodes
        self._started = time.monotonic()
        self._report = report

    def _log(self, host: str, text: str) -> None:
        self._report(f"{time.monotonic() - self._started:6.1f} s  {host}: {text}")

    async def find_boot(self, host: str) -> Boot | None:
        """Return the boot of a host; None if the host does not answer, and is left out."""
        try:
            return await self._inspect(host)
        except waiting.DeadlineReached as error:
            self.left_out[host] = str(error)
            return None

    async def _inspect(self, host: str) -> Boot:
        """Return the boot of a host. Raise a `ResourceError` if another run works on it."""
        boot = await self._read_boot(host)

        async def probe(_waiter: waiting.Waiter) -> bool | None:
            return (await self._read_boot(host)).marked_at != boot.marked_at or None

        if boot.marked_id:
            # Only a run that was interrupted leaves the marker as it is.
            with contextlib.suppress(waiting.DeadlineReached):
                await waiting.wait_for(
                    "another run", probe, seconds=2 * host_script.BEAT_SECONDS
                )
                raise quorum.Refused(
                    f"Another 'make reboot' works on host '{host}': wait for its end."
                )
        return boot

    async def _read_boot(self, host: str) -> Boot:
        """Return the boot of a host.

        One that an interrupted run restarted may still be booting, so wait for it.
        """
        answer = await self._wait_for_answer(
            host, _INSPECT, f"host '{host}' to answer", _STEP_SECONDS
        )
        boot_id, required, *marker = answer.splitlines()
        return Boot(boot_id, required == "yes", *marker)

    async def _wait_for_answer(
        self, host: str, command: str, what: str, seconds: float, old: str = ""
    ) -> str:
        """Return the output of a command as soon as the host answers with anything but `old`."""

        async def probe(waiter: waiting.Waiter) -> str | None:
            try:
                answer = (
                    await self._hosts.run(host, command, seconds=_LOGIN_SECONDS)
                ).strip()
            except HostUnreachable as error:
                await self._hosts.disconnect(host)
                waiter.last_seen = str(error).rstrip(".")
                return None
            waiter.last_seen = "not restarted yet"
            return None if answer == old else answer

        return await waiting.wait_for(what, probe, seconds=seconds)

    def _make_spec(self, host: str) -> planner.NodeSpec:
        node = self._nodes[host]
        role = Role(node.get("role", "worker"))
        return planner.NodeSpec(
            host, role, str(node.get("availability", "active")), node.get("labels", {})
        )

    def _make_member(self, host: str) -> membership.Membership:
        node = self._nodes[host]
        return membership.Membership(
            self.client,
            self._make_spec(host),
            seconds=float(node.get("timeoutSeconds", _STEP_SECONDS)),
            drain_seconds=float(node.get("drainSeconds", 0)),
            ready_seconds=float(node.get("readySeconds", 0)),
            progress=lambda text: self._log(host, text),
        )

    async def check(self, host: str) -> None:
        """Raise `Refused` if a host must not restart now."""
        planner.plan_restart(host, await self._make_member(host).take_snapshot())

    async def restart(self, host: str) -> None:
        """Drain a host, restart it and return it to service, from wherever an earlier run stopped."""
        boot = await self._inspect(host)
        # The only manager cannot be asked for it once it has restarted.
        unlock_key = await unlocking.read_key(self.client)
        beat = asyncio.ensure_future(self._keep_marker(host))
        try:
            if boot.marked_id and boot.marked_id != boot.boot_id:
                self._log(
                    host, "was restarted by an earlier run, and returns to service"
                )
            else:
                await self._drain(host)
                await self._reboot(host, boot.boot_id)
            await self._wait_for_swarm(host, unlock_key)
            await self._resume(host)
        finally:
            beat.cancel()

    async def _keep_marker(self, host: str) -> None:
        """Touch the marker again and again, so that other runs see that this one is at work."""
        while True:
            await asyncio.sleep(host_script.BEAT_SECONDS)
            with contextlib.suppress(kit.ResourceError):
                await self._hosts.run(
                    host, f"sudo touch -c {_MARKER}", seconds=_LOGIN_SECONDS
                )

    async def _drain(self, host: str) -> None:
        """Mark a host and drain it.

        If that fails, return it to service, since it will not restart.
        """
        member = self._make_member(host)
        actions = planner.plan_restart(host, await member.take_snapshot())
        if self.client.wanted_managers == [host]:
            self._log(
                host,
                "is the only manager: services continue, "
                "but nothing can be changed until it is back",
            )
        await self._hosts.run(host, _MARK)
        try:
            await member.perform(actions)
        except kit.ResourceError:
            self._log(host, "is not restarted")
            with contextlib.suppress(kit.ResourceError):
                await self._resume(host)
            raise

    async def _resume(self, host: str) -> None:
        member = self._make_member(host)
        plan = planner.plan_return(self._make_spec(host), await member.take_snapshot())
        await member.perform([*plan, planner.Action(planner.Verb.END_RESTART)])
        self._log(host, "serves again")

    async def _reboot(self, host: str, boot_id: str) -> None:
        self._log(host, "restart")
        with contextlib.suppress(HostUnreachable):
            await self._hosts.run(host, "sudo systemctl reboot", seconds=_LOGIN_SECONDS)
        await self._hosts.disconnect(host)
        what = f"host '{host}' to come back from its restart"
        await self._wait_for_answer(
            host, f'echo "{_BOOT}"', what, _BOOT_SECONDS, old=boot_id
        )
        self._log(host, "answers")

    async def _wait_for_swarm(self, host: str, unlock_key: str) -> None:
        """Wait until the host's engine is back in the swarm.

        Before that, it would count as a new node.
        """

        async def probe(waiter: waiting.Waiter) -> bool | None:
            view = await self.client.inspect(host)
            waiter.last_seen = "no engine" if view is None else view.state.value
            if view is not None and view.state is LocalState.LOCKED:
                self._log(host, "unlock")
                await unlocking.unlock(self.client, host, [unlock_key])
            return (
                True if view is not None and view.state is LocalState.ACTIVE else None
            )

        await waiting.wait_for(
            f"the engine of host '{host}' to be back in the swarm",
            probe,
            seconds=_STEP_SECONDS,
        )


async def plan_service(
    client: SwarmClient, desired: state.DesiredSwarm, name: str
) -> str:
    """Return what a restart of a service does, in one sentence."""
    service, tasks, nodes = await _read_service(client, name)
    names = {node["ID"]: read_hostname(node) for node in nodes}
    running = [
        task
        for task in tasks
        if task["Status"]["State"] == task["DesiredState"] == "running"
    ]
    hosts = sorted(names.get(task["NodeID"], "") for task in running)
    update = comparison.fill_defaults(service["Spec"])["UpdateConfig"]
    most = int(update["Parallelism"]) or len(hosts)
    order = "each new task runs before the old one stops"
    if update["Order"] != "start-first":
        ports = (service["Spec"].get("EndpointSpec") or {}).get("Ports") or []
        # The load balancer sends requests to the workers if there are any, and these
        # ports forward to no other node.
        behind = (
            desired.workers
            if any(port.get("PublishMode") == "host" for port in ports)
            else []
        )
        serving = [host for host in hosts if host in (behind or hosts)]
        order = "each old task stops before the new one starts"
        order += ", and requests fail in between" if len(serving) <= most else ""
    return (
        f"{name} restarts its tasks on {', '.join(hosts) or 'no host'}, "
        f"{most} at a time: {order}."
    )


async def restart_service(
    client: SwarmClient, name: str, report: Callable[[str], None]
) -> None:
    """Replace the tasks of a service as an update does, and wait until it is complete.

    Its settings stay.
    """
    started = time.monotonic()
    service, tasks, _ = await _read_service(client, name)
    baseline = judgement.make_baseline(tasks)

    def force(spec: dict[str, Any]) -> None:
        template = spec["TaskTemplate"]
        # Neither a preview nor a refresh compares this counter.
        template["ForceUpdate"] = template.get("ForceUpdate", 0) + 1

    await client.change(f"/services/{service['ID']}", force)
    await convergence.wait_until_complete(
        client,
        name,
        service["ID"],
        baseline,
        seconds=_SERVICE_SECONDS
        + len(baseline.running) * judgement.get_step_seconds(service),
        progress=lambda text: report(f"{time.monotonic() - started:6.1f} s  {text}"),
    )


async def _read_service(client: SwarmClient, name: str) -> tuple[Any, Any, Any]:
    services = await client.request("GET", "/services") or []
    for service in services:
        if service["Spec"]["Name"] == name:
            return await convergence.read_service(client, service["ID"])
    raise tools.ToolError(f"The swarm has no service {name}: 'make up' creates it.")

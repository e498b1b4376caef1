"""Restarts hosts (`reboot`) and the tasks of services (`restart`).

Hosts are drained and rebooted one at a time. An upgrade that needs a reboot creates
/var/run/reboot-required.

Before a host is drained, its current boot ID is written to a marker file on its disk. The file is
removed when the host is back in service. This lets an interrupted run continue: a host whose boot
ID still matches the marker is rebooted, and a host with a new boot ID is returned to service.
"""

import asyncio
import contextlib
import dataclasses
import time
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from azure_swarm import hints
from azure_swarm.boot import host_names
from azure_swarm.engine_api import ApiObject, Service, Task, comparison, rollout_status
from azure_swarm.engine_api.nodes import LocalState, Role, read_hostname
from azure_swarm.operate.display import screen
from azure_swarm.operate.hosts import host_script
from azure_swarm.operate.stack import state
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import (
    membership,
    planner,
    quorum,
    unlocking,
)
from azure_swarm.providers.swarm.services import changes, convergence, failed_runs
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts, HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_MARKER = host_script.RESTARTING
_MARKER_FOLDER = _MARKER.rpartition("/")[0]
# The kernel's boot id and the start time of process 1: only the latter changes when a
# sandbox's container restarts.
_BOOT = "$(cat /proc/sys/kernel/random/boot_id)/$(cut -d' ' -f22 /proc/1/stat)"
_INSPECT = (
    f'echo "{_BOOT}"; test -e {host_script.RESTART_REQUIRED} && echo yes || echo no; '
    f"test ! -e {_MARKER} || {{ cat {_MARKER}; stat -c %Y {_MARKER}; }}"
)
_MARK = (
    f'sudo mkdir -p {_MARKER_FOLDER} && echo "{_BOOT}" | sudo tee {_MARKER} >/dev/null'
)
_REBOOT = "sudo systemctl reboot"
_BOOT_SECONDS = 600.0
_STEP_SECONDS = 180.0
_LOGIN_SECONDS = 15.0
_SERVICE_SECONDS = 600.0


@dataclasses.dataclass(frozen=True)
class Boot:
    """A host's current boot ID, and whether the host needs a reboot.

    If `reboot` has left a marker file on the host, `marked_id` is the boot ID at the time of the
    drain, and `marked_at` is the file's modification time.
    """

    boot_id: str
    needs_restart: bool
    marked_id: str = ""
    marked_at: str = ""


async def restart_hosts(
    hosts: Hosts,
    desired: state.DesiredSwarm,
    only: str,
    report: Callable[[str], None],
    check: Callable[[Sequence[str]], Awaitable[None]] | None = None,
) -> Sequence[str]:
    """Reboot the host named by `only`, or all hosts that need it, and return their names in order.

    Skip hosts that are down, and name them in a `ResourceError` after the other hosts have
    rebooted. Raise `ResourceError` before any change if a manager cannot safely reboot, or if
    another `reboot` is in progress. `check` receives the selected hosts before any change.
    """
    run = _Run(hosts, desired, report)
    names = [only] if only else list(desired.nodes)
    boots = await asyncio.gather(*map(run.find_boot, names))
    nodes = await run.client.list_nodes()
    ready = [node.hostname for node in nodes if node.ready]

    selected = []
    for name, boot in zip(names, boots, strict=True):
        if boot is None:
            continue
        is_due = only or boot.needs_restart or boot.marked_id
        if not is_due:
            continue

        is_ready = any(host_names.matches(hostname, name) for hostname in ready)
        if name in desired.workers and not boot.marked_id and not is_ready:
            run.left_out[name] = "The managers do not hear from it."
        else:
            selected.append(name)

    order = planner.order_restarts(selected, nodes)
    if order and check:
        await check(order)
    for name in order:
        if name in desired.managers:
            await run.check(name)
    for name in order:
        await run.restart(name)

    if run.left_out:
        reasons = " ".join(
            f"{name} was skipped: {reason}" for name, reason in run.left_out.items()
        )
        restarted = ", ".join(order) or "no host"
        raise kit.ResourceError(f"Restarted {restarted}. {reasons}")
    return order


class _Run:
    """One run of `reboot`. `left_out` maps each host that was skipped as down to the reason."""

    def __init__(
        self,
        hosts: Hosts,
        desired: state.DesiredSwarm,
        report: Callable[[str], None],
    ) -> None:
        self.client = SwarmClient(hosts, desired.managers)
        self.left_out: dict[str, str] = {}
        self._hosts = hosts
        self._nodes = desired.nodes
        self._started = time.monotonic()
        self._report = report

    def _log(self, host: str, text: str) -> None:
        elapsed = time.monotonic() - self._started
        self._report(str(screen.Row("Host", f"{host}: {text} ({elapsed:.0f} s)")))

    async def find_boot(self, host: str) -> Boot | None:
        """Return a host's boot status. If it is unreachable, mark it skipped and return None."""
        try:
            return await self._inspect(host)
        except waiting.DeadlineReached as error:
            self.left_out[host] = str(error)
            return None

    async def _inspect(self, host: str) -> Boot:
        """Return a host's boot status. Raise `ResourceError` if another run is rebooting it."""
        boot = await self._read_boot(host)

        async def probe(_waiter: waiting.Waiter) -> bool | None:
            current = await self._read_boot(host)
            return True if current.marked_at != boot.marked_at else None

        if boot.marked_id:
            # An active `reboot` keeps touching its marker file. An interrupted `reboot` does not.
            seconds = 2 * host_script.BEAT_SECONDS
            with contextlib.suppress(waiting.DeadlineReached):
                await waiting.wait_for("another run", probe, seconds=seconds)
                raise quorum.Refused(
                    f"Another '{hints.current().program} reboot' is working on host "
                    f"'{host}'. Wait for it to finish."
                )
        return boot

    async def _read_boot(self, host: str) -> Boot:
        """Read a host's boot ID, reboot-required flag and marker file.

        Wait for the host to respond: it may still be booting after an interrupted `reboot`.
        """
        what = f"host '{host}' to respond"
        answer = await self._wait_for_answer(host, _INSPECT, what, _STEP_SECONDS)
        boot_id, required, *marker = answer.splitlines()
        return Boot(boot_id, required == "yes", *marker)

    async def _wait_for_answer(
        self,
        host: str,
        command: str,
        what: str,
        seconds: float,
        old: str = "",
    ) -> str:
        """Repeat a command on a host until its output differs from `old`, and return the output."""

        async def probe(waiter: waiting.Waiter) -> str | None:
            try:
                output = await self._hosts.run(host, command, seconds=_LOGIN_SECONDS)
            except HostUnreachable as error:
                await self._hosts.disconnect(host)
                waiter.last_seen = str(error).rstrip(".")
                return None
            waiter.last_seen = "not restarted yet"
            answer = output.strip()
            return None if answer == old else answer

        return await waiting.wait_for(what, probe, seconds=seconds)

    def _make_spec(self, host: str) -> planner.NodeSpec:
        node = self._nodes[host]
        role = Role(node.get("role", "worker"))
        availability = str(node.get("availability", "active"))
        labels = node.get("labels", {})
        return planner.NodeSpec(host, role, availability, labels)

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
        """Raise `Refused` if it is not safe to reboot a host now."""
        snapshot = await self._make_member(host).take_snapshot()
        planner.plan_restart(host, snapshot)

    async def restart(self, host: str) -> None:
        """Drain a host, restart it and return it to service.

        If an earlier run was interrupted, continue where it stopped.
        """
        boot = await self._inspect(host)
        # Read the unlock key now: if this is the only manager, the swarm cannot provide the key
        # after the reboot.
        unlock_key = await unlocking.read_key(self.client)

        beat = asyncio.ensure_future(self._keep_marker(host))
        try:
            if boot.marked_id and boot.marked_id != boot.boot_id:
                news = "was restarted by an earlier run, and returns to service"
                self._log(host, news)
            else:
                await self._drain(host)

                self._log(host, "restarting")
                with contextlib.suppress(HostUnreachable):
                    await self._hosts.run(host, _REBOOT, seconds=_LOGIN_SECONDS)
                await self._hosts.disconnect(host)
                await self._wait_for_answer(
                    host,
                    command=f'echo "{_BOOT}"',
                    what=f"host '{host}' to come back from its restart",
                    seconds=_BOOT_SECONDS,
                    old=boot.boot_id,
                )
                self._log(host, "responds again")

            await self._wait_for_swarm(host, unlock_key)
            await self._resume(host)
        finally:
            beat.cancel()

    async def _keep_marker(self, host: str) -> None:
        """Touch the marker file periodically, as a heartbeat that other `reboot` runs can see."""
        touch = f"sudo touch -c {_MARKER}"
        while True:
            await asyncio.sleep(host_script.BEAT_SECONDS)
            with contextlib.suppress(kit.ResourceError):
                await self._hosts.run(host, touch, seconds=_LOGIN_SECONDS)

    async def _drain(self, host: str) -> None:
        """Write the reboot marker file on a host, and drain the host.

        If the drain fails, return the host to service, because it will not be rebooted.
        """
        member = self._make_member(host)
        actions = planner.plan_restart(host, await member.take_snapshot())
        if self.client.wanted_managers == [host]:
            self._log(
                host,
                "is the only manager: only tasks on other hosts continue, "
                "and nothing can be changed until it is back",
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
        spec = self._make_spec(host)
        snapshot = await member.take_snapshot()
        plan = planner.plan_return(spec, snapshot)
        end = planner.Action(planner.Verb.END_RESTART)
        await member.perform([*plan, end])
        self._log(host, "serves again")

    async def _wait_for_swarm(self, host: str, unlock_key: str) -> None:
        """Wait until the host's Docker engine has rejoined the swarm, unlocking it if necessary.

        Until then, the host would be mistaken for a new node.
        """

        async def probe(waiter: waiting.Waiter) -> bool | None:
            view = await self.client.inspect(host)
            if view is None:
                waiter.last_seen = "no engine"
                return None
            waiter.last_seen = view.state.value
            if view.state is LocalState.LOCKED:
                self._log(host, "unlocking the swarm")
                await unlocking.unlock(self.client, host, [unlock_key])
            return True if view.state is LocalState.ACTIVE else None

        what = f"the engine of host '{host}' to be back in the swarm"
        await waiting.wait_for(what, probe, seconds=_STEP_SECONDS)


async def plan_service(
    client: SwarmClient,
    desired: state.DesiredSwarm,
    service_id: str,
) -> str:
    """Return a sentence that tells the user how a restart will replace a service's tasks."""
    service, tasks, nodes = await convergence.read_service(client, service_id)
    name = service["Spec"]["Name"]
    names = {node["ID"]: read_hostname(node) for node in nodes}
    running = [task for task in tasks if Task(task).keeps_running]
    if not running:
        return f"{name} has no running task to stop, and starts again."

    hosts = sorted(names.get(task["NodeID"], "") for task in running)
    update = comparison.fill_defaults(service["Spec"])["UpdateConfig"]
    at_a_time = int(update["Parallelism"]) or len(hosts)

    if update["Order"] == "start-first":
        order = "each new task runs before the old one stops"
    else:
        order = "each old task stops before the new one starts"
        # A port published in host mode does not forward requests to other nodes.
        serving = hosts
        if "host" in Service(service).publish_modes:
            serving = [host for host in hosts if host in desired.targets]
        if len(serving) <= at_a_time:
            order += ", and requests fail in between"

    places = ", ".join(hosts)
    return f"{name} restarts its tasks on {places}, {at_a_time} at a time: {order}."


async def restart_service(
    client: SwarmClient,
    service_id: str,
    deployed: ApiObject,
    report: Callable[[str], None],
) -> None:
    """Force a rolling update of a service, and wait until the service has converged.

    The service's configuration is unchanged. `deployed` holds its inputs from Pulumi's state,
    because the swarm may have outdated registry credentials for a one-off job.
    """
    started = time.monotonic()
    service, tasks, _ = await convergence.read_service(client, service_id)
    baseline = rollout_status.make_baseline(tasks)

    def progress(text: str) -> None:
        elapsed = time.monotonic() - started
        report(f"{elapsed:6.1f} s  {text}")

    def start_again(spec: dict[str, Any]) -> None:
        failed_runs.resume(spec, deployed.get("spec", {}))
        changes.force_update(spec)

    account = deployed.get("registryAuth")
    await client.change(f"/services/{service_id}", start_again, registry_auth=account)
    await convergence.wait_until_complete(
        client,
        service["Spec"]["Name"],
        service_id,
        baseline,
        seconds=_SERVICE_SECONDS,
        progress=progress,
    )

"""Moves the data disk to a healthy host from the Pulumi state alone (docs/adr/recovery.md).

Every check runs before the first change. The order makes an interruption harmless: the old
host is stopped, the state names the new host, and only then does the disk move, by the same
steps as in `up`.
"""

import dataclasses
import functools
import time
from collections.abc import Sequence
from typing import Any

from azure_swarm import operate
from azure_swarm.boot import host_names
from azure_swarm.engine_api import (
    ApiObject,
    NodeFacts,
    Service,
    Task,
    constraints,
    disk,
    homes,
    rollout_status,
)
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.operate import terminal
from azure_swarm.operate.deployment import repairs
from azure_swarm.operate.display import screen
from azure_swarm.operate.hosts import data_guard, outage
from azure_swarm.operate.stack import state, storage_state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import (
    copies,
    disk_move,
    disk_services,
    managed_disk,
    node_data,
    snapshots,
)

# The managers declare a node down after three missed heartbeats, or later after an election.
_NOTICE_SECONDS = 120


@dataclasses.dataclass(frozen=True)
class Plan:
    """A move of the data disk."""

    target: str
    """The host that gets the disk."""
    owner: str
    """The host that Azure has attached the disk to; empty if the disk is unattached."""
    must_stop_owner: bool
    """True if the owner is down, and therefore cannot unmount the disk."""
    services: Sequence[str]
    """The services that stop during the move."""

    def describe(self) -> list[str]:
        """Return the steps of the move as sentences."""
        if self.owner == self.target:
            return [f"Keep the data disk on {self.target}, and run its services there."]
        steps = []
        if self.must_stop_owner:
            steps.append(
                f"Stop {self.owner}, so that it cannot write to the data disk."
            )
        elif self.owner and self.services:
            names = ", ".join(self.services)
            steps.append(f"Stop {names}, with downtime until the disk has moved.")
        origin = f" from {self.owner}" if self.owner else ""
        steps.append(f"Move the data disk{origin} to {self.target}.")
        if self.services:
            steps.append(f"Start {', '.join(self.services)} on {self.target}.")
        return steps


class Failover:
    """Plans and performs the move of one cluster's data disk.

    A plan assumes that the `starting` hosts come back.
    """

    def __init__(
        self, stack: Stack, survey: outage.Survey, starting: Sequence[str] = ()
    ) -> None:
        self._stack = stack
        self._azure = stack.cloud.make_manager()
        self._down = survey.down
        self._starting = starting
        self._machines = state.list_machines(stack.export)
        self._zones = {node["name"]: node["zone"] for node in stack.outputs["nodes"]}
        started = time.monotonic()

        # The cache prints each line of progress once, although polling loops repeat it.
        @functools.cache
        def log(text: str) -> None:
            elapsed = time.monotonic() - started
            terminal.log(str(screen.Row("Data disk", f"{text} ({elapsed:.0f} s)")))

        note = functools.cache(terminal.log)
        self._context = kit.Context("recover", "", 0, log, note, note)

    @property
    def _attachment(self) -> dict[str, Any]:
        return dict(state.reveal(state.find_disk(self._stack.export)))

    def plan(self, wanted: str) -> Plan | None:
        """Return the necessary move, or None if the disk is in place on a healthy host.

        `wanted` is the host that the user has chosen, or empty. Raise a `ToolError` if no
        host can take the disk, and a `ResourceError` if the move would fail or lose data.
        """
        return self._stack.connect(functools.partial(self._plan, wanted))

    async def _plan(self, wanted: str, hosts: Hosts) -> Plan | None:
        current = self._attachment["host"]
        condition = self._down.get(current)
        if not wanted and condition is outage.Condition.UNCERTAIN:
            return None
        is_healthy = current in self._stack.swarm.nodes and condition is None
        target = wanted or (current if is_healthy else "")

        client = data_guard.make_client(self._stack, hosts)
        await managed_disk.require_data_disk(self._azure, self._attachment["diskId"])
        is_settled = not storage_state.find_abandoned_host(self._stack.swarm)
        move = self._make_move(client, current, may_force=False)
        if target == current and is_settled and await move.is_complete():
            return None

        data_disk = managed_disk.ManagedDisk(self._azure, self._attachment["diskId"])
        facts = await copies.read_swarm(client)
        users = [item for item in facts.services if disk.follows(item["Spec"])]
        users.sort(key=lambda item: item["Spec"]["Name"])
        target = await self._choose(data_disk, facts, users, target)

        owner = (await data_disk.find_machine()).lower()
        names = {id_.lower(): name for name, id_ in self._machines.items()}
        owner_name = names.get(owner, "")
        try:
            await self._refuse_data_loss(client, target)
            await self._make_move(client, target, may_force=False).plan()
        except kit.ResourceError:
            if owner_name not in ("", target):
                logical_name = host_names.strip_generation(owner_name)
                command = self._stack.hints.make("recover", TO=logical_name)
                terminal.log(
                    f"The data disk is still on {owner_name}. "
                    f"To run its services there instead, run '{command}'."
                )
            raise
        running = await disk_services.list_unfinished(client, users)
        services = [Service(item).name for item in running]
        return Plan(target, owner_name, owner_name in self._down, services)

    async def _choose(
        self,
        data_disk: managed_disk.ManagedDisk,
        facts: copies.Facts,
        users: Sequence[ApiObject],
        wanted: str,
    ) -> str:
        """Choose the data disk's new host, or raise a `ToolError` if no candidate is suitable.

        If `wanted` names a host, it is the only candidate. Otherwise, prefer workers to
        managers, and then the host with the most unreserved memory.
        """
        swarm = self._stack.swarm
        candidates = []
        obstacles = []
        for host in [wanted] if wanted else swarm.nodes:
            node = _find_node(facts.nodes, host)
            if node and host in self._starting:
                node = {**node, "Status": {"State": "ready"}}
            if host in self._down and host not in self._starting:
                obstacles.append(f"{host} {self._down[host]}.")
            elif node is None or not constraints.takes_tasks(node):
                obstacles.append(f"{host} is drained, or is not ready in the swarm.")
            elif unsuited := _list_unsuited(users, node):
                obstacles.append(f"The placement of {unsuited[0]} excludes {host}.")
            elif reason := await data_disk.explain_zone(self._zones.get(host, "")):
                obstacles.append(f"Azure cannot attach it to {host}: {reason}.")
            else:
                rank = (host in swarm.managers, -_measure_free_memory(facts, node))
                candidates.append((rank, host))
        if candidates:
            return min(candidates)[1]
        subject = f"{wanted} cannot" if wanted else "No host can"
        raise operate.ToolError(f"{subject} take the data disk. {' '.join(obstacles)}")

    async def _refuse_data_loss(self, client: SwarmClient, new: str) -> None:
        """Refuse to move the `storage` label if a service would leave host-local data behind."""
        nodes = self._stack.swarm.nodes
        before = {}
        after = {}
        for host in {*storage_state.list_labelled(self._stack.swarm), new}:
            labels = nodes[host].get("labels") or {}
            before[host] = {"Labels": labels}
            after[host] = {"Labels": homes.set_storage_label(labels, host == new)}
        volumes = disk.collect_volumes(self._attachment["services"])
        await node_data.check_change(client, before, after, volumes, terminal.log)

    def perform(self, plan: Plan, *, may_force: bool) -> None:
        """Move the disk, and record its new host in the Pulumi state.

        Raise `UnconfirmedStop` if the old host may still be running, unless `may_force`
        allows a forced detach.
        """
        stack = self._stack
        # Force does not help while the managers hear from the host, and leave its tasks there.
        may_serve = self._down.get(plan.owner) is outage.Condition.UNCERTAIN
        if plan.must_stop_owner and (may_serve or not may_force):
            # If another run holds the state's lock, this write fails before the host stops.
            stack.replace_state(stack.whole_export, repairs.mark_interruption(stack))
            terminal.log(f"Stopping {plan.owner}.")
            stack.connect(functools.partial(self._stop, plan.owner))

        if not plan.must_stop_owner:
            stack.connect(functools.partial(self._pull_images, plan.target))

        # Pulumi rejects this write while an `up` runs, which may be moving the disk itself.
        begun = storage_state.begin(
            repairs.mark_interruption(stack),
            stack.export,
            plan.target,
            self._machines[plan.target],
            self._zones.get(plan.target, ""),
        )
        stack.replace_state(stack.whole_export, begun)
        has_label = bool(storage_state.list_labelled(stack.swarm))

        async def move(hosts: Hosts) -> None:
            client = data_guard.make_client(self._stack, hosts)
            if plan.must_stop_owner:
                await _wait_until_down(client, plan.owner)
            if has_label:
                await _move_storage_label(client, plan.target)
            mover = self._make_move(client, plan.target, may_force=may_force)
            await mover.perform(snapshots.Precaution(self._azure))

        stack.connect(move)
        if has_label:
            finished = storage_state.finish(
                stack.whole_export, stack.export, plan.target
            )
            stack.replace_state(stack.whole_export, finished)

    async def _pull_images(self, host: str, hosts: Hosts) -> None:
        client = data_guard.make_client(self._stack, hosts)
        move = self._make_move(client, host, may_force=False)
        await move.pull_images(await move.plan())

    async def _stop(self, host: str, _hosts: Hosts) -> None:
        data_disk = managed_disk.ManagedDisk(self._azure, self._attachment["diskId"])
        await data_disk.fence(self._machines[host])

    def _make_move(
        self,
        client: SwarmClient,
        host: str,
        *,
        may_force: bool,
    ) -> disk_move.DiskMove:
        before = self._attachment
        inputs = before | {"host": host, "zone": self._zones.get(host, "")}
        return disk_move.DiskMove(
            self._azure, client, self._context, inputs, before, may_force=may_force
        )


def _find_node(nodes: Sequence[ApiObject], host: str) -> ApiObject | None:
    """Return a host's node. A lost machine and its replacement have the same name."""
    named = [node for node in nodes if host_names.matches(read_hostname(node), host)]
    return max(named, key=constraints.is_ready, default=None)


def _list_unsuited(users: Sequence[ApiObject], node: ApiObject) -> list[str]:
    """List the services that could not run on a node even if it had the data disk."""
    labels = homes.set_storage_label(NodeFacts(node).labels, True)
    labels[disk.LABEL] = "true"
    planned = {**node, "Spec": {**node["Spec"], "Labels": labels}}
    return [
        Service(service).name
        for service in users
        if not copies.list_suitable(service["Spec"], [planned])
    ]


def _measure_free_memory(facts: copies.Facts, node: ApiObject) -> int:
    """Return the bytes of a node's memory that no task has reserved."""
    free = int(NodeFacts(node).resources.get("MemoryBytes", 0))
    for task in rollout_status.list_alive(facts.tasks, facts.nodes):
        if task.get("NodeID") == node["ID"]:
            free -= Service(Task(task).spec).get_reserved("MemoryBytes")
    return free


async def _wait_until_down(client: SwarmClient, host: str) -> None:
    waiter = waiting.Waiter(
        f"the managers to notice that {host} is down", _NOTICE_SECONDS
    )
    while True:
        node = _find_node(await client.list_node_objects(), host)
        if node is None or not constraints.is_ready(node):
            return
        await waiter.pause("the node is ready")


async def _move_storage_label(client: SwarmClient, host: str) -> None:
    def relabel(spec: dict[str, Any], *, is_wanted: bool) -> None:
        spec["Labels"] = homes.set_storage_label(spec.get("Labels") or {}, is_wanted)

    nodes = await client.list_node_objects()
    for node in nodes:
        is_wanted = node is _find_node(nodes, host)
        if (homes.STORAGE_LABEL in NodeFacts(node).labels) != is_wanted:
            alter = functools.partial(relabel, is_wanted=is_wanted)
            await client.change(f"/nodes/{node['ID']}", alter)

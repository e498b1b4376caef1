"""Refuses changes that would take a service away from its data.

Volumes and folders stay on the disk of their node, so a service that moves loses them.

A global service does not count. It has a task on every node, and what it writes there
is about that node: positions in logs, metrics, the state of an agent. If that kept a
node, no host could be replaced.
"""

import dataclasses
import posixpath
import re
import shlex
from collections.abc import Callable, Mapping, Sequence

from azure_swarm.boot import host_names
from azure_swarm.engine_api import ApiObject, constraints, disk
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence, judgement
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

Specs = Mapping[str, ApiObject]
"""The role and labels of nodes by host (Engine API: NodeSpec)."""


@dataclasses.dataclass(frozen=True)
class Move:
    """A service that can start where its data is missing.

    `data` is the name of a volume or the path of a folder, on the node `home`. The
    service can start on the node `place`, which is empty if no node suits it. It `must`
    move if its node leaves or no longer suits it.
    """

    service: str
    data: str
    home: str
    place: str
    must: bool

    def __str__(self) -> str:
        data = constraints.describe_data(self.data)
        text = f"Service '{self.service}' has {data} on node '{self.home}'"
        hint = ""
        if self.data.startswith("/"):
            # Unlike a folder, a volume is on the disk that outlives hosts.
            volume = re.sub(r"[^\w.-]", "-", posixpath.basename(self.data))
            hint = f" (a volume '{volume}' would move along)"
        if not self.place:
            return f"{text}, where it cannot run after this change{hint}"

        verb = "but can only" if self.must else "and can also"
        kind = data.partition(" ")[0]
        place = f"such as '{self.place}', where the {kind} is empty"
        return f"{text}, {verb} start on others after this change, {place}{hint}"


@dataclasses.dataclass(frozen=True)
class SwarmMove(Move):
    """A service that starts in a new swarm, while its data is in the old one."""

    home: str = ""
    place: str = ""
    must: bool = True

    def __str__(self) -> str:
        data = constraints.describe_data(self.data)
        kind = data.partition(" ")[0]
        return (
            f"Service '{self.service}' has {data} in another swarm than the one that "
            f"it starts in after this change, where the {kind} is empty"
        )


@dataclasses.dataclass(frozen=True)
class EarlyMove(Move):
    """A service that must leave a volume before `AttachedDisk` has copied it."""

    def __str__(self) -> str:
        return (
            f"{super().__str__()} (it would move along after an 'up' in which that "
            "node answers and stays as it is)"
        )


@dataclasses.dataclass(frozen=True)
class DiskLoss(Move):
    """A service that no longer follows the disk with its volume."""

    reason: str = ""

    def __str__(self) -> str:
        return (
            f"Service '{self.service}' has volume '{self.data}' on the disk for "
            f"volumes, but after this change {self.reason}, "
            f"so it can start where the volume is empty, such as on '{self.place}'"
        )


async def check_placement(
    client: SwarmClient,
    context: kit.Context,
    service: ApiObject | None,
    spec: ApiObject,
) -> None:
    """Raise a `ResourceError` if a new placement would take a service from its data."""
    placement = spec["TaskTemplate"].get("Placement")
    if service is None or not service["Spec"]:
        return
    if not constraints.list_local_volumes(service["Spec"]):
        return
    if kit.contains_unknown(placement):
        return

    live, tasks, nodes = await convergence.read_service(client, service["ID"])
    kept = disk.list_volumes(spec)
    moving = kept if disk.follows(spec) else []
    moves: list[Move] = []
    for move in list_moves(live, placement, tasks, nodes, nodes, moving):
        is_on_disk = disk.follows(live["Spec"]) and move.data in kept
        if is_on_disk and move.place:
            loss = DiskLoss(
                move.service,
                move.data,
                move.home,
                move.place,
                must=True,
                reason=disk.explain_absence(spec),
            )
            moves.append(loss)
        else:
            moves.append(move)
    refuse_losses(moves, client.options.allow_data_loss, context.warn)


async def check_disk_host(
    client: SwarmClient,
    context: kit.Context,
    services: Sequence[ApiObject],
    host: str,
) -> None:
    """Raise a `ResourceError` if following the disk would leave a folder behind."""
    placement = {"Constraints": [f"node.hostname=={host}"]}
    moves = []
    for service in services:
        live, tasks, nodes = await convergence.read_service(client, service["ID"])
        moving = disk.list_volumes(live["Spec"])
        moves += list_moves(live, placement, tasks, nodes, nodes, moving)
    refuse_losses(moves, client.options.allow_data_loss, context.warn)


def list_node_moves(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    before: Specs,
    after: Specs,
    moving: Sequence[str],
) -> list[Move]:
    """List the data that a service may leave behind when the program's hosts change."""
    # Count the program's silent nodes as ready: they may be restarting, and they still
    # have their data.
    ready = [read_hostname(node) for node in nodes if constraints.is_ready(node)]
    expected = []
    for node in nodes:
        name = read_hostname(node)
        if name not in ready and host_names.matches_any(name, before):
            node = {**node, "Status": {**node["Status"], "State": "ready"}}
        expected.append(node)

    planned = _plan_nodes(expected, before, after)
    placement = service["Spec"]["TaskTemplate"].get("Placement")
    moves = list_moves(service, placement, tasks, expected, planned)

    # Nodes change before the disk comes. A task that moves then begins with an empty
    # volume, which would be copied.
    unsuited = [
        read_hostname(node) for node in planned if not judgement.suits(service, node)
    ]
    others = []
    early = []
    for move in moves:
        if move.data not in moving:
            others.append(move)
        elif move.must and (move.home in unsuited or move.home not in ready):
            early.append(EarlyMove(**dataclasses.asdict(move)))
    return others if disk.follows(service["Spec"]) else [*others, *early]


def _plan_nodes(
    nodes: Sequence[ApiObject],
    before: Specs,
    after: Specs,
) -> list[ApiObject]:
    """Return the nodes that the swarm has after a change of the program's hosts.

    Nodes that others added stay.
    """
    living = [node for node in nodes if constraints.is_ready(node)]
    successors = {host_names.strip_generation(host) for host in after}
    planned: list[ApiObject] = []
    joined: set[str] = set()
    for node in living:
        name = read_hostname(node)
        host = next((host for host in after if host_names.matches(name, host)), None)
        if host is not None:
            joined.add(host)
            spec = dict(node["Spec"])
            # Labels that somebody set by hand stay until the program changes the node.
            if before.get(host) != after[host]:
                spec.update(after[host])
            labels = spec.get("Labels") or {}
            spec["Labels"] = disk.keep_label(node["Spec"].get("Labels"), labels)
            planned.append({**node, "Spec": spec})
        elif host_names.matches_any(name, before):
            continue  # The program removes it.
        elif host_names.strip_generation(name) not in successors:
            planned.append(node)

    for host, wanted in after.items():
        if living and host not in joined:
            # New hosts have the platform of the others.
            model = living[0]
            description = {**model["Description"], "Hostname": host}
            planned.append(
                {**model, "ID": host, "Spec": wanted, "Description": description}
            )
    return planned


def list_moves(
    service: ApiObject,
    placement: ApiObject | None,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    planned: Sequence[ApiObject],
    moving: Sequence[str] = (),
) -> list[Move]:
    """List the data that a service may leave, given a placement and `planned` nodes.

    The volumes that are `moving` are on the disk, or `AttachedDisk` puts them there
    before the service starts.
    """
    if any(mode.startswith("Global") for mode in service["Spec"]["Mode"]):
        return []

    suitable = [
        node
        for node in nodes
        if constraints.is_ready(node) and judgement.suits(service, node)
    ]
    pinned = len(suitable) == 1
    own_tasks = [task for task in tasks if task["ServiceID"] == service["ID"]]
    used = {task.get("NodeID") for task in judgement.list_alive(own_tasks, nodes)}
    homes = [node for node in nodes if node["ID"] in used]
    # A service that suits several nodes may move at any time, so only its tasks tell
    # where its data is.
    if not homes and pinned:
        homes = suitable

    changed = {"Spec": {"TaskTemplate": {"Placement": placement}}}
    places = {
        node["ID"]: read_hostname(node)
        for node in planned
        if judgement.suits(changed, node)
    }
    left = [node for node in homes if node["ID"] not in places]
    if not (left or pinned):
        return []
    home = (left or homes)[0]
    others = [place for node_id, place in places.items() if node_id != home["ID"]]
    if not (left or others):
        return []

    name = service["Spec"]["Name"]
    place = others[0] if others else ""
    return [
        Move(name, data, read_hostname(home), place, must=bool(left))
        for data in constraints.list_local_volumes(service["Spec"])
        if data not in moving
    ]


def refuse_losses(
    moves: Sequence[Move],
    allowed: Sequence[str],
    warn: Callable[[str], None],
) -> None:
    """Raise a `ResourceError` if services must leave data whose loss is not allowed.

    Warn of all other moves.
    """
    names = {posixpath.normpath(name) for name in allowed}
    refused = {
        move.data: move for move in moves if move.must and move.data not in names
    }
    for move in moves:
        if move.data not in refused:
            warn(f"{move}.")

    lines = []
    for index, (data, move) in enumerate(refused.items(), start=len(allowed)):
        setting = f"'allowDataLoss[{index}]' {shlex.quote(data)}"
        lines.append(
            f'{move}; to accept that, run "pulumi config set --path {setting}", '
            "and remove the setting afterwards."
        )
    if lines:
        raise kit.ResourceError("\n".join(lines))

"""Data that a change would take from its service: volumes and folders stay on the disk of their node.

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

    It `must` if its node leaves or no longer suits it.

    `data` is the name of a volume or the path of a folder.
    """

    service: str
    data: str
    home: str
    place: str
    must: bool

    def __str__(self) -> str:
        text = (
            f"Service '{self.service}' has {constraints.describe_data(self.data)} on "
            f"node '{self.home}'"
        )
        # Such a volume is on the disk that outlives hosts.
        volume = re.sub(r"[^\w.-]", "-", posixpath.basename(self.data))
        safe = (
            f" (a volume '{volume}' would move along)"
            if self.data.startswith("/")
            else ""
        )
        if not self.place:
            return f"{text}, where it cannot run after this change{safe}"
        verb = "but can only" if self.must else "and can also"
        kind = constraints.describe_data(self.data).partition(" ")[0]
        place = f"such as '{self.place}', where the {kind} is empty"
        return f"{text}, {verb} start on others after this change, {place}{safe}"


@dataclasses.dataclass(frozen=True)
class SwarmMove(Move):
    """A service that starts in a new swarm although it is in another one, whose nodes have its data."""

    home: str = ""
    place: str = ""
    must: bool = True

    def __str__(self) -> str:
        data = constraints.describe_data(self.data)
        return (
            f"Service '{self.service}' has {data} in another swarm than the one that "
            "it starts in after this change, "
            f"where the {data.partition(' ')[0]} is empty"
        )


@dataclasses.dataclass(frozen=True)
class EarlyMove(Move):
    """A service that must leave a volume behind before `AttachedDisk` has copied that."""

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
            "volumes, but after this change "
            f"{self.reason}, so it can start where the volume is empty, such as on '{self.place}'"
        )


async def check_placement(
    client: SwarmClient,
    context: kit.Context,
    service: ApiObject | None,
    spec: ApiObject,
) -> None:
    """Raise a `ResourceError` if the constraints in a new spec would take a service from its volumes."""
    placement = spec["TaskTemplate"].get("Placement")
    if (
        service is None
        or not service["Spec"]
        or not constraints.list_local_volumes(service["Spec"])
    ):
        return
    if kit.contains_unknown(placement):
        return
    live, tasks, nodes = await convergence.read_service(client, service["ID"])
    kept = disk.list_volumes(spec)
    moves = list[Move]()
    for move in list_moves(
        live, placement, tasks, nodes, nodes, kept if disk.follows(spec) else []
    ):
        if disk.follows(live["Spec"]) and move.data in kept and move.place:
            reason = disk.explain_absence(spec)
            moves.append(
                DiskLoss(
                    move.service,
                    move.data,
                    move.home,
                    move.place,
                    must=True,
                    reason=reason,
                )
            )
        else:
            moves.append(move)
    refuse_losses(moves, client.options.allow_data_loss, context.warn)


async def check_disk_host(
    client: SwarmClient, context: kit.Context, services: Sequence[ApiObject], host: str
) -> None:
    """Raise a `ResourceError` if services that follow the disk to a host would leave a folder behind."""
    placement = {"Constraints": [f"node.hostname=={host}"]}
    moves = []
    for service in services:
        live, tasks, nodes = await convergence.read_service(client, service["ID"])
        moves += list_moves(
            live, placement, tasks, nodes, nodes, disk.list_volumes(live["Spec"])
        )
    refuse_losses(moves, client.options.allow_data_loss, context.warn)


def list_node_moves(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    before: Specs,
    after: Specs,
    moving: Sequence[str],
) -> list[Move]:
    """List the data that a service leaves behind, or may, after a change of the program's hosts."""
    expected = _expect_silent(nodes, before)
    planned = _plan_nodes(expected, before, after)
    moves = list_moves(
        service,
        service["Spec"]["TaskTemplate"].get("Placement"),
        tasks,
        expected,
        planned,
    )
    # Nodes change before the disk comes. A task that moves then begins with an empty
    # volume, which would be copied.
    unsuited = [
        read_hostname(node) for node in planned if not judgement.suits(service, node)
    ]
    ready = [read_hostname(node) for node in nodes if constraints.is_ready(node)]
    early = [
        EarlyMove(**dataclasses.asdict(move))
        for move in moves
        if move.data in moving
        and move.must
        and (move.home in unsuited or move.home not in ready)
    ]
    others = [move for move in moves if move.data not in moving]
    return others if disk.follows(service["Spec"]) else [*others, *early]


def _expect_silent(nodes: Sequence[ApiObject], hosts: Specs) -> list[ApiObject]:
    """Return the nodes as if the silent ones of these hosts were ready: they may be restarting, and have their data."""
    ready = [read_hostname(node) for node in nodes if constraints.is_ready(node)]

    def may_return(node: ApiObject) -> bool:
        name = read_hostname(node)
        return name not in ready and host_names.matches_any(name, hosts)

    return [
        {**node, "Status": {**node["Status"], "State": "ready"}}
        if may_return(node)
        else node
        for node in nodes
    ]


def _plan_nodes(
    nodes: Sequence[ApiObject], before: Specs, after: Specs
) -> list[ApiObject]:
    """Return the nodes that the swarm has after a change of the program's hosts.

    Nodes that others added stay.
    """
    living = [node for node in nodes if constraints.is_ready(node)]
    successors = {host_names.strip_generation(host) for host in after}
    planned = list[ApiObject]()
    joined = set[str]()
    for node in living:
        name = read_hostname(node)
        host = next((host for host in after if host_names.matches(name, host)), None)
        if host is not None:
            joined.add(host)
            # Labels that someone set by hand stay until the program changes those of the node.
            changed = after[host] if before.get(host) != after[host] else {}
            labels = disk.keep_label(
                node["Spec"].get("Labels"),
                {**node["Spec"], **changed}.get("Labels") or {},
            )
            planned.append(
                {**node, "Spec": {**node["Spec"], **changed, "Labels": labels}}
            )
        elif (
            not host_names.matches_any(name, before)
            and host_names.strip_generation(name) not in successors
        ):
            planned.append(node)
    # New hosts have the platform of the others.
    return planned + [
        {
            **living[0],
            "ID": host,
            "Spec": spec,
            "Description": {**living[0]["Description"], "Hostname": host},
        }
        for host, spec in after.items()
        if living and host not in joined
    ]


def list_moves(
    service: ApiObject,
    placement: ApiObject | None,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    planned: Sequence[ApiObject],
    moving: Sequence[str] = (),
) -> list[Move]:
    """List the data that a service leaves behind, or may, if it gets this placement and the swarm these nodes.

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
    # A service that suits several nodes may move at any time, so only its tasks tell
    # where its data is.
    homes = _list_used(service, tasks, nodes) or (suitable if pinned else [])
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
    return [
        Move(
            service["Spec"]["Name"],
            data,
            read_hostname(home),
            next(iter(others), ""),
            must=bool(left),
        )
        for data in constraints.list_local_volumes(service["Spec"])
        if data not in moving
    ]


def _list_used(
    service: ApiObject, tasks: Sequence[ApiObject], nodes: Sequence[ApiObject]
) -> list[ApiObject]:
    """List the nodes on which tasks of a service run."""
    alive = judgement.list_alive(
        [task for task in tasks if task["ServiceID"] == service["ID"]], nodes
    )
    used = {task.get("NodeID") for task in alive}
    return [node for node in nodes if node["ID"] in used]


def refuse_losses(
    moves: Sequence[Move], allowed: Sequence[str], warn: Callable[[str], None]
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
    if refused:
        settings = [
            f"'allowDataLoss[{len(allowed) + index}]' {shlex.quote(data)}"
            for index, data in enumerate(refused)
        ]
        raise kit.ResourceError(
            "\n".join(
                f'{move}; to accept that, run "pulumi config set --path {setting}", '
                "and remove the setting afterwards."
                for move, setting in zip(refused.values(), settings, strict=True)
            )
        )

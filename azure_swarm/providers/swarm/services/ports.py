"""Published ports that move from one service to another in one `up`.

Swarm gives a published port to one service only, and a port of a node to one task. But
Pulumi creates first and deletes last: the old service still has the port while its
successor starts. So the successor first runs without the port, and then takes it. If it
never gets that far, the old service has lost nothing.
"""

import dataclasses
import functools
from collections.abc import Container, Iterable, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, constraints, names
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence, judgement
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)

Port = tuple[str, int]
"""The protocol and the published port."""

_TAKEN = "host-mode port already in use"


@dataclasses.dataclass(frozen=True)
class Move:
    """A port that a service takes from its present holder."""

    port: Port
    holder: ApiObject
    of_nodes: bool
    """True if the nodes themselves publish the port, each for one task."""

    def describe(self, name: str) -> str:
        """Return a sentence for the preview."""
        gap = (
            "one node after the other"
            if self.of_nodes
            else "and does not answer for some seconds"
        )
        return (
            f"Port {self.port[1]} moves from service '{self.holder['Spec']['Name']}' "
            f"to '{name}', {gap}."
        )


def read_ports(spec: Any) -> dict[Port, bool]:
    """Return the published ports of a ServiceSpec, each with whether nodes themselves publish it."""
    endpoint = spec.get("EndpointSpec") if isinstance(spec, Mapping) else None
    ports = endpoint.get("Ports") if isinstance(endpoint, Mapping) else None
    return {
        _get_key(port): port.get("PublishMode") == "host"
        for port in (ports if isinstance(ports, list) else [])
        if isinstance(port, Mapping) and port.get("PublishedPort")
    }


def is_entry(spec: ApiObject) -> bool:
    """True for a global service that publishes ports."""
    return "Global" in (spec.get("Mode") or {}) and bool(read_ports(spec))


def find_moves(
    name: str,
    spec: ApiObject,
    services: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    wanted: Mapping[str, Iterable[Port]],
) -> list[Move]:
    """List the ports that a service takes from others.

    `wanted` has the ports of the program's services by name.

    Raise a `ResourceError` if a port belongs to a service of somebody else.
    """
    live = next(
        (service["Spec"] for service in services if service["Spec"]["Name"] == name),
        None,
    )
    gained = {
        port: of_nodes
        for port, of_nodes in read_ports(spec).items()
        if port not in read_ports(live)
    }
    moves = []
    for holder in services:
        held = read_ports(holder["Spec"])
        for port in sorted(
            gained.keys() & held.keys() - set(wanted.get(holder["Spec"]["Name"], ()))
        ):
            of_nodes = gained[port] and held[port]
            is_ours = _belong_together(spec, holder["Spec"])
            if of_nodes and not (
                is_ours and _share_nodes({"Spec": spec}, holder, nodes)
            ):
                # Their tasks run side by side, on different nodes.
                continue
            if not is_ours:
                raise kit.ResourceError(
                    f"Service '{name}' publishes port {port[1]}, "
                    f"which service '{holder['Spec']['Name']}' of another "
                    "program has; remove that service or choose another port."
                )
            moves.append(Move(port, holder, of_nodes))
    return moves


def _share_nodes(
    first: ApiObject, second: ApiObject, nodes: Sequence[ApiObject]
) -> bool:
    return not set(judgement.list_eligible(first, nodes)).isdisjoint(
        judgement.list_eligible(second, nodes)
    )


def _belong_together(first: ApiObject, second: ApiObject) -> bool:
    """True if two services are of one application or of one program."""
    labels = first.get("Labels") or {}, second.get("Labels") or {}
    keys = (names.STACK_LABEL, names.PROGRAM_LABEL)
    return any(
        key in labels[0] and labels[0][key] == labels[1].get(key) for key in keys
    )


def remove_ports(spec: ApiObject, ports: Container[Port]) -> dict[str, Any]:
    """Return a ServiceSpec without some of its published ports."""
    endpoint = spec.get("EndpointSpec") or {}
    kept = [port for port in endpoint.get("Ports") or [] if _get_key(port) not in ports]
    return {**spec, "EndpointSpec": {**endpoint, "Ports": kept}}


def _get_key(port: ApiObject) -> Port:
    return port.get("Protocol", "tcp"), port.get("PublishedPort", 0)


async def release(client: SwarmClient, moves: Iterable[Move]) -> None:
    """Take ports from their holders, except those of nodes, which follow one by one (`free_node`)."""
    for move in moves:
        if not move.of_nodes:
            path = f"/services/{move.holder['ID']}"
            alter = functools.partial(_drop_port, port=move.port)
            await ignore_missing(client.change(path, alter))


def _drop_port(spec: dict[str, Any], port: Port) -> None:
    spec.update(remove_ports(spec, [port]))


async def free_node(
    client: SwarmClient, moves: Iterable[Move], tasks: Sequence[ApiObject]
) -> None:
    """Keep the holder of a node's port off the node where a task of the new service waits for it.

    So the update of the new service sets the pace: the other nodes still answer.
    """
    waiting = [
        task
        for task in tasks
        if _TAKEN in str(task["Status"].get("Err")) and judgement.finds_no_node([task])
    ]
    for holder in (
        {move.holder["ID"] for move in moves if move.of_nodes} if waiting else ()
    ):
        tasks = await convergence.list_tasks(client, {"service": [holder]})
        running = [task for task in tasks if task["Status"]["State"] == "running"]
        # A task that is stopping frees its port soon.
        if running and all(task["DesiredState"] == "running" for task in running):
            node = waiting[0].get("NodeID") or running[0]["NodeID"]
            await client.change(
                f"/services/{holder}",
                functools.partial(constraints.exclude_node, node_id=node),
            )


def find_losses(
    wanted: Any, live: ApiObject, nodes: Sequence[ApiObject]
) -> dict[str, kit.Change]:
    """Return what a service has lost to one that was to replace it, by property path, in case that was taken back."""
    active = {node["ID"] for node in nodes if constraints.takes_tasks(node)}
    losses = {}
    if read_ports(wanted).keys() - read_ports(live).keys():
        losses["spec.EndpointSpec.Ports"] = kit.Change(kit.ChangeKind.UPDATE)
    if active & {*constraints.list_excluded_nodes(live)} - {
        *constraints.list_excluded_nodes(wanted)
    }:
        losses["spec.TaskTemplate.Placement.Constraints"] = kit.Change(
            kit.ChangeKind.UPDATE
        )
    return losses

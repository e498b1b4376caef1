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

from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    constraints,
    judgement,
    names,
)
from azure_swarm.engine_api.views import Port, get_port
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import changes, convergence
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)

_TAKEN = "host-mode port already in use"


@dataclasses.dataclass(frozen=True)
class Move:
    """A port that a service takes from its present holder."""

    port: Port
    holder: ApiObject
    of_nodes: bool
    """True if the nodes themselves publish the port, each for one task."""
    begun: bool = False
    """True if the service has the port already, on the nodes that an interrupted run freed."""

    def describe(self, name: str) -> str:
        """Return a sentence for the preview."""
        _, number = self.port
        holder = self.holder["Spec"]["Name"]
        move = f"Port {number} moves from service '{holder}' to '{name}'"
        if self.of_nodes:
            return f"{move}, one node after the other."
        return f"{move}, and does not answer for some seconds."


def is_entry(service: Service) -> bool:
    """True for a global service that publishes ports."""
    return service.is_daemon and bool(service.published)


def find_moves(
    name: str,
    spec: ApiObject,
    services: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    wanted: Mapping[str, Iterable[Port]],
) -> list[Move]:
    """List the ports that a service takes from others.

    `wanted` has the ports of the program's services by name.

    Raises a `ResourceError` if a port belongs to a service of somebody else.
    """
    specs = (service["Spec"] for service in services)
    live = next((other for other in specs if other["Name"] == name), None)
    own = Service(spec)
    published = own.published
    gained = published.keys() - Service(live).published.keys()

    moves = []
    for holder in services:
        holder_name = holder["Spec"]["Name"]
        if holder_name == name:
            continue
        held = Service(holder["Spec"]).published
        given_up = held.keys() - set(wanted.get(holder_name, ()))
        for port in sorted(published.keys() & given_up):
            # A port changes hands only inside one application, or one program.
            others = Service(holder).labels
            keys = own.labels.keys() & {names.STACK_LABEL, names.PROGRAM_LABEL}
            is_ours = any(own.labels[key] == others.get(key) for key in keys)

            of_nodes = published[port] and held[port]
            begun = port not in gained
            # Only a global service needs every node, whoever else has the port.
            if begun and not (of_nodes and is_entry(own)):
                continue
            if of_nodes:
                # Two services can have the same port on different nodes.
                if not is_ours:
                    continue
                own_nodes = judgement.list_eligible(spec, nodes)
                holder_nodes = judgement.list_eligible(holder, nodes)
                if set(own_nodes).isdisjoint(holder_nodes):
                    continue
            elif not is_ours:
                raise kit.ResourceError(
                    f"Service '{name}' publishes port {port[1]}, "
                    f"which service '{holder_name}' of another program has; "
                    "remove that service or choose another port."
                )
            moves.append(Move(port, holder, of_nodes, begun))
    return moves


def remove_ports(spec: ApiObject, ports: Container[Port]) -> dict[str, Any]:
    """Return a ServiceSpec without some of its published ports."""
    endpoint = spec.get("EndpointSpec") or {}
    kept = [port for port in Service(spec).ports if get_port(port) not in ports]
    return {**spec, "EndpointSpec": {**endpoint, "Ports": kept}}


async def release(client: SwarmClient, moves: Iterable[Move]) -> None:
    """Take ports from their holders; `free_node` moves those of nodes, one by one."""
    for move in moves:
        if not move.of_nodes:
            path = f"/services/{move.holder['ID']}"
            alter = functools.partial(_drop_port, port=move.port)
            await ignore_missing(client.change(path, alter))


def _drop_port(spec: dict[str, Any], port: Port) -> None:
    if port in Service(spec).published:
        changes.overwrite(spec, remove_ports(spec, [port]))


async def free_node(
    client: SwarmClient,
    moves: Iterable[Move],
    tasks: Sequence[ApiObject],
) -> None:
    """Keep the holder of a port off the node where the new service waits for it.

    So the update of the new service sets the pace: the other nodes still answer.
    """
    pending = judgement.list_in(tasks, "pending")
    waiting = [task for task in pending if _TAKEN in Task(task).error]
    if not waiting:
        return

    ports_by_holder: dict[str, set[Port]] = {}
    for move in moves:
        if move.of_nodes:
            ports_by_holder.setdefault(move.holder["ID"], set()).add(move.port)
    for holder_id, ports in ports_by_holder.items():
        node_id = waiting[0].get("NodeID")
        await ignore_missing(_bar_holder(client, holder_id, ports, node_id))


async def _bar_holder(
    client: SwarmClient,
    holder_id: str,
    ports: set[Port],
    node_id: str | None,
) -> None:
    """Keep a service off a node, or else any of its nodes, while it wants the ports."""
    holder, tasks, _ = await convergence.read_service(client, holder_id)
    if ports.isdisjoint(Service(holder["Spec"]).published):
        # Its own update gives them up.
        return
    running = judgement.list_in(tasks, "running")
    # A task that is stopping frees its port soon.
    if running and all(task["DesiredState"] == "running" for task in running):
        node_id = node_id or running[0]["NodeID"]
        exclude = functools.partial(constraints.exclude_node, node_id=node_id)
        await client.change(f"/services/{holder_id}", exclude)


def find_losses(
    wanted: Any,
    live: ApiObject,
    nodes: Sequence[ApiObject],
) -> dict[str, kit.Change]:
    """Return the changes that give a service back the ports and nodes that it lost.

    It lost them to a service that was to replace it, before that edit was taken back.
    """
    active = {node["ID"] for node in nodes if constraints.takes_tasks(node)}
    lost_ports = Service(wanted).published.keys() - Service(live).published.keys()
    lost_nodes = active & set(constraints.list_excluded_nodes(live))
    lost_nodes -= set(constraints.list_excluded_nodes(wanted))

    update = kit.Change(kit.ChangeKind.UPDATE)
    losses = {}
    if lost_ports:
        losses["spec.EndpointSpec.Ports"] = update
    if lost_nodes:
        losses["spec.TaskTemplate.Placement.Constraints"] = update
    return losses

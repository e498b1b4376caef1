"""Transfers published ports from one service to another within a single `up`.

Swarm assigns a published port to only one service, and a host-mode port to one task per node.
Pulumi creates before it deletes, so the old service still holds the port while the new service
starts. The new service therefore starts without the port and takes it over afterwards. If it fails
to start, the old service is unaffected.
"""

import contextlib
import dataclasses
import functools
from collections.abc import Container, Iterable, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    constraints,
    names,
    rollout_status,
)
from azure_swarm.engine_api.views import Port, get_port
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import changes, convergence
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)

_TAKEN = "host-mode port already in use"
_RELEASE_SECONDS = 300
_PROXY_PORTS = (("tcp", 80), ("tcp", 443))


@dataclasses.dataclass(frozen=True)
class Move:
    """The transfer of a published port from the service that currently holds it."""

    port: Port
    holder: ApiObject
    both_in_host_mode: bool
    """Whether both services publish the port in host mode, for one task per node."""
    begun: bool = False
    """Whether the new service already holds the port on nodes that an interrupted run freed."""
    to_host_mode: bool = False
    """Whether the new service publishes the port in host mode."""

    def describe(self, name: str) -> str:
        """Describe the transfer of the port to the service `name`, for display in a preview."""
        _, number = self.port
        holder = self.holder["Spec"]["Name"]
        move = f"Port {number} moves from service '{holder}' to '{name}'"
        if self.both_in_host_mode:
            return f"{move}, one node at a time."
        if self.to_host_mode:
            return f"{move}, and is down while the tasks of both services restart."
        return f"{move}, with a few seconds of downtime."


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
    """List the published ports that a service must take over from other services.

    `wanted` maps the names of the program's services to their desired ports. Raises `ResourceError`
    if a conflicting port belongs to a service of another program.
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
            # A port is transferred only within one application or one program.
            others = Service(holder).labels
            keys = own.labels.keys() & {names.STACK_LABEL, names.PROGRAM_LABEL}
            is_ours = any(own.labels[key] == others.get(key) for key in keys)

            both_in_host_mode = published[port] and held[port]
            begun = port not in gained
            # Resume a transfer only for a global service, which needs the port on every node.
            if begun and not (both_in_host_mode and is_entry(own)):
                continue
            if both_in_host_mode:
                # Two services can have the same port on different nodes.
                if not is_ours:
                    continue
                own_nodes = rollout_status.list_eligible(spec, nodes)
                holder_nodes = rollout_status.list_eligible(holder, nodes)
                if set(own_nodes).isdisjoint(holder_nodes):
                    continue
            elif not is_ours:
                raise kit.ResourceError(
                    f"Service '{name}' publishes port {port[1]}, "
                    f"which service '{holder_name}' of another program already uses. "
                    "Remove that service or choose another port."
                )
            moves.append(Move(port, holder, both_in_host_mode, begun, published[port]))
    return moves


def remove_ports(spec: ApiObject, ports: Container[Port]) -> dict[str, Any]:
    """Return a copy of a ServiceSpec without the given published ports."""
    endpoint = spec.get("EndpointSpec") or {}
    kept = [port for port in Service(spec).ports if get_port(port) not in ports]
    return {**spec, "EndpointSpec": {**endpoint, "Ports": kept}}


def keep_for_proxies(spec: ApiObject, live: ApiObject | None) -> dict[str, Any]:
    """Return a routed service's spec with the ingress ports that the proxies will take over.

    The proxies start only after all routed services have been updated, which may fail. Until
    then, the service still serves these ports.
    """
    service = Service(spec)
    endpoint = spec.get("EndpointSpec") or {}
    kept = [
        port
        for port in Service(live).ports
        if get_port(port) in _PROXY_PORTS and port.get("PublishMode") != "host"
    ]
    # Swarm refuses an ingress port for a service without a virtual IP address.
    if not kept or not service.backend_ports or endpoint.get("Mode") == "dnsrr":
        return dict(spec)

    labels = dict(service.labels)
    # The proxies may take a port only from a service with this label.
    if program := Service(live).labels.get(names.PROGRAM_LABEL):
        labels[names.PROGRAM_LABEL] = program
    endpoint = {**endpoint, "Ports": [*service.ports, *kept]}
    return {**spec, "Labels": labels, "EndpointSpec": endpoint}


async def release(client: SwarmClient, moves: Iterable[Move]) -> None:
    """Unpublish the transferred ports from the services that currently hold them.

    Host-mode ports are skipped, because `free_node` transfers them one node at a time.
    """
    blockers = set()
    for move in moves:
        if move.both_in_host_mode:
            continue
        alter = functools.partial(_drop_port, port=move.port)
        await ignore_missing(client.change(f"/services/{move.holder['ID']}", alter))
        # Every node listens on an ingress port until the last task that has it has ended, and
        # a task with that port in host mode would fail to start.
        if move.to_host_mode:
            blockers.add(move.holder["ID"])
    for holder_id in sorted(blockers):
        await ignore_missing(_wait_for_outdated_tasks(client, holder_id))


async def _wait_for_outdated_tasks(client: SwarmClient, service_id: str) -> None:
    """Wait until the tasks of a service's earlier specs have ended, unless its update stalls."""

    async def probe(_waiter: waiting.Waiter) -> bool | None:
        service, tasks, nodes = await convergence.poll_service(client, service_id)
        alive = rollout_status.list_alive(tasks, nodes)
        return all(rollout_status.runs_wanted(service, task) for task in alive) or None

    with contextlib.suppress(waiting.DeadlineReached):
        await waiting.wait_for("the port to be free", probe, seconds=_RELEASE_SECONDS)


def _drop_port(spec: dict[str, Any], port: Port) -> None:
    if port in Service(spec).published:
        changes.overwrite(spec, remove_ports(spec, [port]))
    if not Service(spec).ports:
        # The program gives this label only to services with ports.
        spec.get("Labels", {}).pop(names.PROGRAM_LABEL, None)


async def free_node(
    client: SwarmClient,
    moves: Iterable[Move],
    tasks: Sequence[ApiObject],
) -> None:
    """Evict the old service from a node where the new service is waiting for a host-mode port.

    The transfer thus follows the new service's rolling update, while the other nodes keep serving.
    """
    pending = rollout_status.list_in(tasks, "pending")
    blocked = [task for task in pending if _TAKEN in Task(task).error]
    if not blocked:
        return

    ports_by_holder: dict[str, set[Port]] = {}
    for move in moves:
        if move.both_in_host_mode:
            ports_by_holder.setdefault(move.holder["ID"], set()).add(move.port)
    for holder_id, ports in ports_by_holder.items():
        node_id = blocked[0].get("NodeID")
        await ignore_missing(_bar_holder(client, holder_id, ports, node_id))


async def _bar_holder(
    client: SwarmClient,
    holder_id: str,
    ports: set[Port],
    node_id: str | None,
) -> None:
    """Exclude a service from one node if the service still publishes any of `ports`.

    If `node_id` is None, choose any node on which the service is running.
    """
    holder, tasks, _ = await convergence.read_service(client, holder_id)
    if ports.isdisjoint(Service(holder["Spec"]).published):
        # The holder's own update releases the ports.
        return
    running = rollout_status.list_in(tasks, "running")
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
    """Return the changes that restore the ports and nodes that a service lost in a transfer.

    This applies when a replacement service took them over and that edit was then reverted.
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

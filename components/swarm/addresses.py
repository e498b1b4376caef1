"""Checks whether tasks, services and nodes fit the subnets of their networks, before anything is created.

Pure.

On each network, swarm gives an address to every task, to every service in vip mode, and
to every node that runs such a task; on the network `ingress`, to every node. Tasks that
get no address wait for one without an error (swarmkit, manager/allocator/network.go).
"""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import placement

_INGRESS = "net:ingress"
# The first address of a subnet, the gateway and the broadcast address.
_RESERVED = 3


@dataclasses.dataclass(frozen=True)
class _Network:
    """A network, and how many addresses it needs."""

    name: str
    prefix: int
    """The prefix length of the subnet."""
    tasks: int
    services: int
    nodes: int
    successors: int
    """The tasks and nodes that start before old ones stop."""

    @property
    def needed(self) -> int:
        return self.tasks + self.services + self.nodes

    @property
    def available(self) -> int:
        return (1 << 32 - self.prefix) - _RESERVED


def refuse_full_networks(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    subnet_size: int,
) -> None:
    """Raise a `ComponentError` that lists every network whose subnet is too small.

    `subnet_size` is the prefix length where the files give no subnet.
    """
    refusals = [
        f"Network '{network.name}' must have {network.needed} addresses "
        f"({network.tasks} for tasks, "
        f"{network.services} for services, {network.nodes} for nodes); its subnet, "
        f"a /{network.prefix}, has "
        f"{network.available}."
        for network in _list_networks(models, hosts, subnet_size)
        if network.needed > network.available
    ]
    if refusals:
        raise inputs.ComponentError("\n".join(refusals))


def list_warnings(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    subnet_size: int,
) -> list[str]:
    """List the networks without room for new tasks and nodes beside the old ones."""
    return [
        f"Network '{network.name}' has {network.available} addresses, "
        f"but needs {network.needed + network.successors} "
        "while new tasks and hosts start beside the old ones; "
        "give it a larger subnet, or updates may hang."
        for network in _list_networks(models, hosts, subnet_size)
        if network.needed + network.successors > network.available
    ]


def _list_networks(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    subnet_size: int,
) -> Iterator[_Network]:
    """List the networks that services join. The subnet of one that no file declares is unknown."""
    prefixes = {_INGRESS: subnet_size}
    for model in models.values():
        overlays = [
            spec for spec in model.networks.values() if spec["Driver"] == "overlay"
        ]
        prefixes |= {
            f"net:{spec['Name']}": _read_prefix(spec, subnet_size) for spec in overlays
        }
    planned = placement.plan_tasks(models, hosts)
    for reference, prefix in prefixes.items():
        members = [
            tasks for tasks in planned if reference in _list_references(tasks.spec)
        ]
        if members:
            yield _count_addresses(reference, prefix, members, hosts)


def _count_addresses(
    reference: str,
    prefix: int,
    members: Sequence[placement.PlannedTasks],
    hosts: Sequence[plans.HostPlan],
) -> _Network:
    tasks = sum(member.number for member in members)
    suitable = {host.name for member in members for host in member.hosts}
    nodes = len(hosts) if reference == _INGRESS else min(tasks, len(suitable))
    # A new host joins before the old one leaves, and runs the global services.
    on_new_hosts = sum(member.number for member in members if member.is_global)
    return _Network(
        name=reference.partition(":")[2],
        prefix=prefix,
        tasks=tasks,
        services=sum(
            (member.spec.get("EndpointSpec") or {}).get("Mode") != "dnsrr"
            for member in members
        ),
        nodes=nodes,
        successors=nodes
        + on_new_hosts
        + max(_count_started_first(member) for member in members),
    )


def _read_prefix(spec: Mapping[str, Any], subnet_size: int) -> int:
    pools = (spec.get("IPAM") or {}).get("Config") or []
    ranges = [pool.get("IPRange") or pool.get("Subnet", "") for pool in pools]
    return next(
        (int(text.partition("/")[2]) for text in ranges if "." in text), subnet_size
    )


def _list_references(spec: Mapping[str, Any]) -> list[str]:
    ports = (spec.get("EndpointSpec") or {}).get("Ports") or []
    ingress = (
        [_INGRESS] if any(port.get("PublishMode") != "host" for port in ports) else []
    )
    return [
        *ingress,
        *(network["Target"] for network in spec["TaskTemplate"].get("Networks") or []),
    ]


def _count_started_first(tasks: placement.PlannedTasks) -> int:
    """Return how many new tasks an update starts before it stops old ones."""
    update = tasks.spec.get("UpdateConfig") or {}
    if update.get("Order") != "start-first":
        return 0
    # A parallelism of 0 means all at once.
    return min(update.get("Parallelism", 1) or tasks.number, tasks.number)

"""Checks that each overlay network has enough IP addresses, without side effects.

On each network, swarm assigns an IP address to every task, to every service in vip mode,
and to every node that runs one of the tasks. On the `ingress` network, every node needs an
address. If no address is free, tasks wait without an error (swarmkit,
manager/allocator/network.go).
"""

import collections
import dataclasses
from collections.abc import Iterator, Mapping, Sequence

from azure_swarm import compose
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.services import placement

_INGRESS = "net:ingress"
# The first address of a subnet, the gateway and the broadcast address.
_RESERVED = 3


@dataclasses.dataclass(frozen=True)
class _Network:
    """An overlay network and the number of IP addresses that it needs."""

    name: str
    prefix: int
    """The prefix length of the subnet."""
    tasks: int
    services: int
    nodes: int
    successors: int
    """The extra IP addresses needed while new tasks and nodes run alongside the old ones."""

    @property
    def needed(self) -> int:
        return self.tasks + self.services + self.nodes

    @property
    def available(self) -> int:
        return (1 << (32 - self.prefix)) - _RESERVED


def refuse_full_networks(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    subnet_size: int,
) -> None:
    """Raise a `ComponentError` that lists every network whose subnet is too small.

    `subnet_size` is the prefix length of networks that have no subnet in the compose files.
    """
    refusals = [
        f"Network '{network.name}' must have {network.needed} addresses ({network.tasks} "
        f"for tasks, {network.services} for services, {network.nodes} for nodes). "
        f"Its subnet, a /{network.prefix}, has only {network.available}."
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
    """List warnings about networks with too few IP addresses for a rolling update.

    During an update, new tasks and nodes run alongside the old ones.
    """
    return [
        f"Network '{network.name}' has {network.available} IP addresses, but needs "
        f"{network.needed + network.successors} while new tasks and hosts start beside the "
        "old ones. Give it a larger subnet, or updates may hang."
        for network in _list_networks(models, hosts, subnet_size)
        if network.needed + network.successors > network.available
    ]


def _list_networks(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    subnet_size: int,
) -> Iterator[_Network]:
    """List the overlay networks that services join, with the IP addresses that each needs.

    External networks that no compose file defines are skipped, because their subnets are
    unknown.
    """
    prefixes = {_INGRESS: subnet_size}
    for model in models.values():
        for spec in model.networks.values():
            if spec["Driver"] != "overlay":
                continue
            pools = (spec.get("IPAM") or {}).get("Config") or []
            ranges = [pool.get("IPRange") or pool.get("Subnet", "") for pool in pools]
            sizes = (int(text.partition("/")[2]) for text in ranges if "." in text)
            prefixes[f"net:{spec['Name']}"] = next(sizes, subnet_size)

    members: dict[str, list[placement.PlannedService]] = collections.defaultdict(list)
    for service in placement.plan_services(models, hosts):
        references = {network["Target"] for network in service.networks}
        if service.publish_modes - {"host"}:
            references.add(_INGRESS)
        for reference in references:
            members[reference].append(service)

    for reference, prefix in prefixes.items():
        if reference in members:
            yield _count_addresses(reference, prefix, members[reference], hosts)


def _count_addresses(
    reference: str,
    prefix: int,
    members: Sequence[placement.PlannedService],
    hosts: Sequence[plans.HostPlan],
) -> _Network:
    tasks = 0
    services = 0
    on_new_hosts = 0
    started_first = 0
    suitable = set()
    for member in members:
        tasks += member.number
        suitable |= {host.name for host in member.suitable}
        if member.endpoint_mode != "dnsrr":
            services += 1
        if member.is_on_every_node:
            # A new host joins before the old one leaves, and runs the global services.
            on_new_hosts += member.number
        if member.starts_first:
            # A parallelism of 0 means all at once.
            at_once = member.update.get("Parallelism", 1) or member.number
            started_first = max(started_first, min(at_once, member.number))

    nodes = len(hosts) if reference == _INGRESS else min(tasks, len(suitable))
    return _Network(
        name=reference.partition(":")[2],
        prefix=prefix,
        tasks=tasks,
        services=services,
        nodes=nodes,
        successors=nodes + on_new_hosts + started_first,
    )

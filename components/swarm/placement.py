"""Checks whether planned hosts can run the services of compose files. Pure.

Services that can never run are refused, and risks are warnings. Facts that are unknown
before the deployment (ids and addresses of nodes, unlisted VM sizes) are not checked.
"""

import collections
import dataclasses
import math
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import compose
from azure_swarm.arm import sizes
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.engine_api import automation, constraints, modes

_NANO = 1e9
_MIB = 2**20
_GIB = 2**30
_MOST_NAMES = 8


@dataclasses.dataclass(frozen=True)
class _Service:
    """A service, and what it needs from nodes."""

    stack: str
    key: str
    spec: Mapping[str, Any]
    ports: Sequence[compose.PublishedPort]
    suitable: Sequence[plans.HostPlan] = ()
    """The hosts that can run a task, if they run nothing else."""

    @property
    def title(self) -> str:
        return f"ComposeStack '{self.stack}': service '{self.key}'"

    @property
    def placement(self) -> Mapping[str, Any]:
        return self.spec["TaskTemplate"].get("Placement") or {}

    @property
    def constraints(self) -> list[str]:
        return list(self.placement.get("Constraints") or [])

    @property
    def reservations(self) -> Mapping[str, Any]:
        resources = self.spec["TaskTemplate"].get("Resources") or {}
        return resources.get("Reservations") or {}

    @property
    def is_global(self) -> bool:
        return modes.is_global(self.spec)

    @property
    def host_ports(self) -> list[compose.PublishedPort]:
        return [port for port in self.ports if port.mode == "host"]

    @property
    def replicas(self) -> int:
        """How many tasks must find room at the same time."""
        return modes.count_tasks(self.spec).low

    def get_reserved(self, key: str) -> Any:
        """Return what each task reserves of `NanoCPUs` or `MemoryBytes`."""
        return self.reservations.get(key) or 0

    @property
    def tasks(self) -> int:
        """How many tasks it has on the suitable hosts."""
        return len(self.suitable) if self.is_global else self.replicas


@dataclasses.dataclass(frozen=True)
class PlannedTasks:
    """The tasks of a service, and the hosts that can run them."""

    spec: Mapping[str, Any]
    number: int
    hosts: Sequence[plans.HostPlan]
    is_global: bool


def plan_tasks(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> list[PlannedTasks]:
    """Return the tasks of every service, in the order of the models."""
    return [
        PlannedTasks(service.spec, service.tasks, service.suitable, service.is_global)
        for service in _list_services(models, hosts)
    ]


def refuse_unplaceable(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> None:
    """Raise a `ComponentError` with every service that these hosts can never run."""
    services = _list_services(models, hosts)
    everywhere = [service for service in services if service.is_global]
    refusals = []
    for service in services:
        refusals += _check_service(service, everywhere, hosts)
    if not refusals:
        refusals += _check_total(services, hosts)
    refusals += _check_ports(services)
    if refusals:
        raise inputs.ComponentError("\n".join(refusals))


def list_warnings(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> list[str]:
    """List what may go wrong with the services on these hosts."""
    warnings: list[str] = []
    for service in _list_services(models, hosts):
        suitable = service.suitable
        if service.is_global and not suitable:
            warnings.append(
                f"{service.title} runs nowhere: "
                "no node satisfies its placement constraints."
            )

        order = (service.spec.get("UpdateConfig") or {}).get("Order")
        if order != "start-first" or not suitable:
            continue
        everywhere = service.is_global or service.replicas == len(suitable)
        most = service.placement.get("MaxReplicas")
        if service.host_ports and everywhere:
            port = service.host_ports[0].published
            warnings.append(
                f"{service.title} publishes port {port} on every node, so a start-first "
                "update would wait forever for a free one; use 'order: stop-first'."
            )
        elif (
            most and not service.is_global and service.replicas >= most * len(suitable)
        ):
            warnings.append(
                f"{service.title} has its max_replicas_per_node on every node, so a "
                "start-first update would wait forever for room; raise that limit, "
                "or use 'order: stop-first'."
            )
    return warnings


def can_run(spec: Mapping[str, Any], host: plans.HostPlan) -> bool:
    """True if a host satisfies the placement constraints and reservations of a service."""
    return not _find_obstacle(_Service("", "", spec, ()), host)


def get_reserved(spec: Mapping[str, Any], key: str) -> int:
    """Return what each task of a service reserves of `NanoCPUs` or `MemoryBytes`."""
    return int(_Service("", "", spec, ()).get_reserved(key))


def _list_services(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> list[_Service]:
    services = []
    # Most services need the same of a host, so they share one search.
    by_needs: dict[str, list[plans.HostPlan]] = {}
    for stack, model in models.items():
        for key, spec in model.services.items():
            ports = [port for port in model.published if port.service == key]
            service = _Service(stack, key, spec, ports)
            needs = repr((service.placement, service.reservations))
            if needs not in by_needs:
                by_needs[needs] = [host for host in hosts if can_run(spec, host)]
            services.append(dataclasses.replace(service, suitable=by_needs[needs]))
    return services


def _check_service(
    service: _Service,
    global_services: Sequence[_Service],
    hosts: Sequence[plans.HostPlan],
) -> list[str]:
    """Refuse a service if no host is suitable, or there is no room for all its tasks."""
    tasks = service.tasks
    others = [other for other in global_services if other is not service]
    room: float = 0
    takes = {}
    for host in service.suitable:
        if room >= tasks:
            break
        count, limit = _find_room(service, host, others)
        takes[host] = f"takes {count:g} ({limit})"
        room += min(count, 1) if service.is_global else count
    if room >= tasks:
        return []

    reasons = {host: _find_obstacle(service, host) for host in hosts} | takes
    if service.suitable:
        share = f"{room:g} of {_count(tasks, 'task')}"
        return [f"{service.title} has room for {share}: {_group(reasons)}."]
    nodes = _count(len(hosts), "node")
    refusal = f"{service.title} fits on none of {nodes}: {_group(reasons)}."
    if _needs_missing_label(service, hosts):
        refusal += " Remove the constraint, or give a host the label in hostLabels."
    return [refusal]


def _find_room(
    service: _Service,
    host: plans.HostPlan,
    global_services: Sequence[_Service],
) -> tuple[float, str]:
    """Return how many tasks a host takes beside global services, and what limits them."""
    limits: list[tuple[float, str]] = [(math.inf, "")]
    if most := service.placement.get("MaxReplicas"):
        limits.append((int(most), "max_replicas_per_node"))
    if service.host_ports:
        limits.append((1, f"port {service.host_ports[0].published} of the host"))
    if capacity := sizes.find_capacity(host.size):
        beside = [other for other in global_services if can_run(other.spec, host)]
        for key, total, word in (
            ("NanoCPUs", capacity.cpus * _NANO, "processors"),
            ("MemoryBytes", capacity.memory, "memory"),
        ):
            free = max(total - sum(other.get_reserved(key) for other in beside), 0)
            reserved = service.get_reserved(key)
            limits.append((free // reserved if reserved else math.inf, word))
    return min(limits)


def _needs_missing_label(service: _Service, hosts: Sequence[plans.HostPlan]) -> bool:
    """True if no host satisfies one of the service's constraints on node labels."""
    for text in service.constraints:
        constraint = constraints.parse(text)
        if constraint is None or not constraint.key.startswith("node.labels."):
            continue
        if not any(host.satisfies(constraint) for host in hosts):
            return True
    return False


def _check_total(
    services: Sequence[_Service],
    hosts: Sequence[plans.HostPlan],
) -> list[str]:
    """Refuse reservations that exceed what all hosts have together."""
    hosts = [host for host in hosts if not host.drained]
    cpus = 0.0
    memory = 0.0
    for host in hosts:
        capacity = sizes.find_capacity(host.size)
        if capacity is None:
            return []
        cpus += capacity.cpus * _NANO
        memory += capacity.memory

    reserved_cpus = 0
    reserved_memory = 0
    for service in services:
        # Scheduled jobs can take turns.
        if automation.awaits_schedule(service.spec):
            continue
        reserved_cpus += service.get_reserved("NanoCPUs") * service.tasks
        reserved_memory += service.get_reserved("MemoryBytes") * service.tasks

    lacks = []
    if reserved_cpus > cpus:
        lacks.append((_show_cpus(reserved_cpus), _show_cpus(cpus)))
    if reserved_memory > memory:
        lacks.append((_show_memory(reserved_memory), _show_memory(memory)))
    nodes = _count(len(hosts), "node")
    return [
        f"The services reserve {reserved}, but {nodes} can offer only {total}."
        for reserved, total in lacks
    ]


def _check_ports(services: Sequence[_Service]) -> list[str]:
    """Refuse a port that two services publish, unless each can have it on other hosts.

    Only UDP ports can get here: the program has already refused a TCP port with two
    services, because of the load balancer.
    """
    users: dict[tuple[int, str], list[_Service]] = {}
    in_mesh = set()
    for service in services:
        for port in service.ports:
            users.setdefault((port.published, port.protocol), []).append(service)
            if port.mode != "host":
                in_mesh.add((port.published, port.protocol))

    refusals = []
    for number, protocol in sorted(users):
        sharing = users[number, protocol]
        if all(service is sharing[0] for service in sharing):
            continue
        tasks = 0
        places = set()
        for service in sharing:
            tasks += service.tasks
            places |= {host.name for host in service.suitable}
        if (number, protocol) in in_mesh or tasks > len(places):
            names = [repr(f"{service.stack}_{service.key}") for service in sharing]
            refusals.append(
                f"Port {number}/{protocol} must be published by one service; "
                f"got {' and '.join(names)}."
            )
    return refusals


def _find_obstacle(service: _Service, host: plans.HostPlan) -> str:
    """Return why even an empty host runs no task of the service, or an empty string."""
    if host.drained:
        return "is drained"

    platforms = service.placement.get("Platforms") or []
    systems = [platform.get("OS") for platform in platforms]
    allowed = {str(system or "linux").lower() for system in systems}
    if allowed and "linux" not in allowed:
        return f"operating system is not '{systems[0]}'"

    for text in service.constraints:
        constraint = constraints.parse(text)
        if constraint is not None and not host.satisfies(constraint):
            return constraint.lack

    if generic := service.reservations.get("GenericResources"):
        kinds = [spec.get("Kind", "") for spec in generic[0].values()]
        return f"offers no '{' '.join(kinds)}'"

    capacity = sizes.find_capacity(host.size)
    if capacity is None:
        return ""
    cpus = service.get_reserved("NanoCPUs")
    if cpus > capacity.cpus * _NANO:
        offered = _show_cpus(capacity.cpus * _NANO)
        return f"{host.size} has {offered}, {cpus / _NANO:g} reserved"
    memory = service.get_reserved("MemoryBytes")
    if memory > capacity.memory:
        offered = _show_memory(capacity.memory)
        return f"{host.size} has {offered}, {_show_memory(memory, '')} reserved"
    return ""


def _group(reasons: Mapping[plans.HostPlan, str]) -> str:
    """List the reasons, each with all hosts that share it."""
    groups: dict[str, list[str]] = collections.defaultdict(list)
    for host, reason in reasons.items():
        groups[reason].append(host.name)

    parts = []
    for reason, names in groups.items():
        shown = ", ".join(names[:_MOST_NAMES])
        if len(names) > _MOST_NAMES:
            shown += f" and {len(names) - _MOST_NAMES} more"
        parts.append(f"{shown}: {reason}")
    return "; ".join(parts)


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def _show_cpus(nano_cpus: float) -> str:
    return f"{nano_cpus / _NANO:g} processors"


def _show_memory(amount: float, what: str = " of memory") -> str:
    if amount >= _GIB:
        return f"{round(amount / _GIB, 1):g} GiB{what}"
    return f"{round(amount / _MIB, 1):g} MiB{what}"

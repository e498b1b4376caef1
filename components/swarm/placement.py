"""Checks whether planned hosts can run the services of compose files, before anything is created.

Pure.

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
from azure_swarm.boot import host_names
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.engine_api import constraints, disk

_UNKNOWN = ("node.id", "node.ip", "node.platform.arch")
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
        return (self.spec["TaskTemplate"].get("Resources") or {}).get(
            "Reservations"
        ) or {}

    @property
    def is_global(self) -> bool:
        return bool({"Global", "GlobalJob"} & set(self.spec.get("Mode") or {}))

    @property
    def host_ports(self) -> list[compose.PublishedPort]:
        return [port for port in self.ports if port.mode == "host"]

    @property
    def replicas(self) -> int:
        mode = self.spec.get("Mode") or {}
        replicas = (mode.get("Replicated") or {}).get("Replicas")
        concurrent = (mode.get("ReplicatedJob") or {}).get("MaxConcurrent")
        return next(
            (int(count) for count in (replicas, concurrent) if count is not None), 1
        )

    def count_tasks(self, hosts: int) -> int:
        """Return the number of tasks if this many hosts can run them."""
        return hosts if self.is_global else self.replicas


@dataclasses.dataclass(frozen=True)
class PlannedTasks:
    """The tasks of a service, and the hosts that can run them."""

    spec: Mapping[str, Any]
    number: int
    hosts: Sequence[plans.HostPlan]
    is_global: bool


def plan_tasks(
    models: Mapping[str, compose.StackSpec], hosts: Sequence[plans.HostPlan]
) -> list[PlannedTasks]:
    """Return the tasks of every service."""
    planned = []
    for service in _list_services(models):
        suitable = [host for host in hosts if not _find_obstacle(service, host)]
        number = service.count_tasks(len(suitable))
        planned.append(
            PlannedTasks(service.spec, number, suitable, is_global=service.is_global)
        )
    return planned


def refuse_unplaceable(
    models: Mapping[str, compose.StackSpec], hosts: Sequence[plans.HostPlan]
) -> None:
    """Raise a `ComponentError` that lists every service that these hosts can never run."""
    services = _list_services(models)
    refusals = [
        sentence
        for service in services
        for sentence in _check_service(service, services, hosts)
    ]
    refusals += _check_total(services, hosts) if not refusals else []
    refusals += _check_ports(services, hosts)
    if refusals:
        raise inputs.ComponentError("\n".join(refusals))


def list_warnings(
    models: Mapping[str, compose.StackSpec], hosts: Sequence[plans.HostPlan]
) -> list[str]:
    """List what may go wrong with the services on these hosts."""
    warnings: list[str] = []
    for service in _list_services(models):
        suitable = [host for host in hosts if not _find_obstacle(service, host)]
        if service.is_global and not suitable:
            warnings.append(
                f"{service.title} runs nowhere: no node satisfies its placement constraints."
            )
        warnings += [
            *_warn_of_volumes(service, suitable),
            *_warn_of_order(service, suitable),
        ]
    return warnings


def can_run(spec: Mapping[str, Any], host: plans.HostPlan) -> bool:
    """True if a host satisfies the placement constraints and reservations of a service."""
    return not _find_obstacle(_Service("", "", spec, ()), host)


def get_reserved(spec: Mapping[str, Any], key: str) -> int:
    """Return what each task of a service reserves of `NanoCPUs` or `MemoryBytes`."""
    return int(_Service("", "", spec, ()).reservations.get(key) or 0)


def _list_services(models: Mapping[str, compose.StackSpec]) -> list[_Service]:
    return [
        _Service(
            stack, key, spec, [port for port in model.published if port.service == key]
        )
        for stack, model in models.items()
        for key, spec in model.services.items()
    ]


def _check_service(
    service: _Service, services: Sequence[_Service], hosts: Sequence[plans.HostPlan]
) -> list[str]:
    """List why a service cannot run: no host is suitable, or there is no room for all of its tasks."""
    obstacles = {host: _find_obstacle(service, host) for host in hosts}
    if all(obstacles.values()):
        nowhere = (
            f"{service.title} fits on none of {_count(len(hosts), 'node')}: "
            f"{_group(obstacles)}."
        )
        return [] if service.is_global or service.replicas == 0 else [nowhere]
    others = [other for other in services if other.is_global and other is not service]
    rooms = {
        host: _find_room(service, others, host)
        for host, obstacle in obstacles.items()
        if not obstacle
    }
    room = sum(
        min(count, 1) if service.is_global else count for count, _ in rooms.values()
    )
    tasks = service.count_tasks(len(rooms))
    if room >= tasks:
        return []
    reasons = {
        host: obstacle or "takes {:g} ({})".format(*rooms[host])
        for host, obstacle in obstacles.items()
    }
    return [
        f"{service.title} has room for {room:g} of {_count(tasks, 'task')}: {_group(reasons)}."
    ]


def _find_room(
    service: _Service, global_services: Sequence[_Service], host: plans.HostPlan
) -> tuple[float, str]:
    """Return how many tasks a host can run beside the global services, and what limits the number."""
    limits: list[tuple[float, str]] = [(math.inf, "")]
    if service.placement.get("MaxReplicas"):
        limits.append((int(service.placement["MaxReplicas"]), "max_replicas_per_node"))
    if service.host_ports:
        limits.append((1, f"port {service.host_ports[0].published} of the host"))
    capacity = sizes.find_capacity(host.size)
    if capacity is not None:
        others = [other for other in global_services if not _find_obstacle(other, host)]
        for total, key, word in (
            (capacity.cpus * _NANO, "NanoCPUs", "processors"),
            (capacity.memory, "MemoryBytes", "memory"),
        ):
            free = max(
                total - sum(other.reservations.get(key) or 0 for other in others), 0
            )
            reserved = service.reservations.get(key) or 0
            limits.append((free // reserved if reserved else math.inf, word))
    return min(limits)


def _check_total(
    services: Sequence[_Service], hosts: Sequence[plans.HostPlan]
) -> list[str]:
    """Refuse reservations that exceed what all hosts have together."""
    hosts = [host for host in hosts if not host.drained]
    capacities = [
        capacity
        for host in hosts
        if (capacity := sizes.find_capacity(host.size)) is not None
    ]
    if len(capacities) < len(hosts):
        return []
    tasks = {
        index: service.count_tasks(
            sum(not _find_obstacle(service, host) for host in hosts)
        )
        for index, service in enumerate(services)
    }
    sentences = []
    for key, total, show in (
        ("NanoCPUs", sum(capacity.cpus for capacity in capacities) * _NANO, _show_cpus),
        ("MemoryBytes", sum(capacity.memory for capacity in capacities), _show_memory),
    ):
        reserved = sum(
            (service.reservations.get(key) or 0) * tasks[index]
            for index, service in enumerate(services)
        )
        if reserved > total:
            sentences.append(
                f"The services reserve {show(reserved)}, "
                f"but {_count(len(hosts), 'node')} can offer only {show(total)}."
            )
    return sentences


def _check_ports(
    services: Sequence[_Service], hosts: Sequence[plans.HostPlan]
) -> list[str]:
    """Refuse a port that two services publish, unless both publish it on hosts and there are enough of these.

    Only UDP ports can get here: the program has already refused a TCP port with two
    services, because of the load balancer.
    """
    users: dict[tuple[int, str], list[tuple[_Service, str]]] = collections.defaultdict(
        list
    )
    for service in services:
        for port in service.ports:
            users[port.published, port.protocol].append((service, port.mode))
    return [
        f"Port {port}/{protocol} must be published by one service; "
        f"got {' and '.join(repr(f'{service.stack}_{service.key}') for service, _ in sharing)}."
        for (port, protocol), sharing in sorted(users.items(), key=lambda item: item[0])
        if len({(service.stack, service.key) for service, _ in sharing}) > 1
        and not _can_share(sharing, hosts)
    ]


def _can_share(
    sharing: Sequence[tuple[_Service, str]], hosts: Sequence[plans.HostPlan]
) -> bool:
    if any(mode != "host" for _, mode in sharing):
        return False
    suitable = [
        {host.name for host in hosts if not _find_obstacle(service, host)}
        for service, _ in sharing
    ]
    tasks = sum(
        service.count_tasks(len(names))
        for (service, _), names in zip(sharing, suitable, strict=True)
    )
    return tasks <= len(set().union(*suitable))


def _warn_of_volumes(
    service: _Service, suitable: Sequence[plans.HostPlan]
) -> list[str]:
    """Warn of a volume that is not on the disk for volumes, if the service can run on several nodes."""
    # Only the owner knows on which nodes a folder is.
    names = disk.list_volumes(service.spec)
    if not names or disk.follows(service.spec) or len(suitable) < 2:
        return []
    reason = disk.explain_absence(service.spec)
    return [
        f"{service.title} keeps volume '{names[0]}' on the disk of each host that "
        f"runs it, since {reason}. The data "
        "goes with its host."
    ]


def _warn_of_order(service: _Service, suitable: Sequence[plans.HostPlan]) -> list[str]:
    """Warn of start-first updates if the old tasks occupy the port on every suitable node."""
    order = (service.spec.get("UpdateConfig") or {}).get("Order")
    full = service.is_global or service.replicas == len(suitable)
    if order != "start-first" or not service.host_ports or not suitable or not full:
        return []
    return [
        f"{service.title} publishes port {service.host_ports[0].published} on every "
        "node, so a start-first update "
        "would wait forever for a free one; use 'order: stop-first'."
    ]


def _find_obstacle(service: _Service, host: plans.HostPlan) -> str:
    """Return why an otherwise empty host does not run a task of the service, or an empty string."""
    if host.drained:
        return "is drained"
    systems = [
        platform.get("OS") for platform in service.placement.get("Platforms") or []
    ]
    if systems and "linux" not in [
        str(system or "linux").lower() for system in systems
    ]:
        return f"operating system is not '{systems[0]}'"
    for text in service.constraints:
        constraint = constraints.parse(text)
        if constraint is not None and not _satisfies(host, constraint):
            return constraint.lack
    for generic in service.reservations.get("GenericResources") or []:
        return (
            f"offers no '{' '.join(spec.get('Kind', '') for spec in generic.values())}'"
        )
    capacity = sizes.find_capacity(host.size)
    if capacity is None:
        return ""
    cpus = service.reservations.get("NanoCPUs") or 0
    memory = service.reservations.get("MemoryBytes") or 0
    if cpus > capacity.cpus * _NANO:
        return f"{host.size} has {_show_cpus(capacity.cpus * _NANO)}, {cpus / _NANO:g} reserved"
    if memory > capacity.memory:
        return (
            f"{host.size} has {_show_memory(capacity.memory)}, "
            f"{_show_memory(memory, '')} reserved"
        )
    return ""


def _satisfies(host: plans.HostPlan, constraint: constraints.Constraint) -> bool:
    key = constraint.key
    if key in _UNKNOWN:
        return True
    if key == "node.hostname":
        # The file may name the generation, which the plan's name lacks.
        return (
            not constraint.equal
            or host_names.strip_generation(constraint.value.lower()) == host.name
        )
    if key.startswith("node.labels."):
        return constraints.holds(
            constraint, host.labels.get(key.removeprefix("node.labels."), "")
        )
    # The hosts' engines have no labels.
    facts = {"node.role": host.role, "node.platform.os": "linux"}
    return constraints.holds(
        constraint, "" if key.startswith("engine.labels.") else facts.get(key)
    )


def _group(reasons: Mapping[plans.HostPlan, str]) -> str:
    """List the reasons, each with all hosts that share it."""
    groups: dict[str, list[str]] = collections.defaultdict(list)
    for host, reason in reasons.items():
        groups[reason].append(host.name)
    return "; ".join(f"{_list(names)}: {reason}" for reason, names in groups.items())


def _list(names: Sequence[str]) -> str:
    if len(names) <= _MOST_NAMES:
        return ", ".join(names)
    return f"{', '.join(names[:_MOST_NAMES])} and {len(names) - _MOST_NAMES} more"


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def _show_cpus(nano_cpus: float) -> str:
    return f"{nano_cpus / _NANO:g} processors"


def _show_memory(amount: float, what: str = " of memory") -> str:
    unit, word = (_GIB, "GiB") if amount >= _GIB else (_MIB, "MiB")
    return f"{round(amount / unit, 1):g} {word}{what}"

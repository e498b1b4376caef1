"""Checks whether the planned hosts can run the compose services, without side effects.

A service that can never run causes an error, and a risk causes a warning. Facts that are
unknown before the deployment (node IDs, IP addresses, unlisted VM sizes) are not checked.
"""

import collections
import math
from collections.abc import Mapping, Sequence

from azure_swarm import compose, wording
from azure_swarm.arm import sizes
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.engine_api import ApiObject, Service, automation, constraints
from azure_swarm.sites import socket_proxies

_CPUS = "NanoCPUs"
_MEMORY = "MemoryBytes"
_NANO = 1e9
_MIB = 2**20
_GIB = 2**30
_MOST_NAMES = 8


class PlannedService(Service):
    """A service of a compose file, and the hosts that can run its tasks."""

    def __init__(
        self,
        title: str,
        spec: ApiObject,
        file_ports: Sequence[compose.PublishedPort],
        suitable: Sequence[plans.HostPlan],
    ) -> None:
        super().__init__(spec)
        self.title = title
        self.file_ports = file_ports
        self.host_ports = [port for port in file_ports if port.mode == "host"]
        self.suitable = suitable
        """The hosts that could run a task of this service if they ran nothing else."""
        self.number = len(suitable) if self.is_on_every_node else self.tasks.low
        """The number of the service's tasks that must fit on the hosts at the same time."""


def plan_services(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> list[PlannedService]:
    """Return every service with the hosts that can run it, in the order of `models`."""
    services = []
    # Most services have the same requirements, so cache the suitable hosts.
    by_needs: dict[str, list[plans.HostPlan]] = {}
    for stack, model in models.items():
        ports = collections.defaultdict(list)
        for port in model.published:
            ports[port.service].append(port)
        for key, spec in model.services.items():
            needs = repr((Service(spec).placement, Service(spec).reservations))
            if needs not in by_needs:
                by_needs[needs] = [host for host in hosts if can_run(spec, host)]
            title = f"ComposeStack '{stack}': service '{key}'"
            services.append(PlannedService(title, spec, ports[key], by_needs[needs]))
    return services


def refuse_unplaceable(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
) -> None:
    """Raise a `ComponentError` with every service that these hosts can never run."""
    services = plan_services(models, hosts)
    everywhere = [service for service in services if service.is_on_every_node]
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
    """List warnings about services that match no host, hang in updates, or see only one host."""
    services = plan_services(models, hosts)
    warnings = _check_proxies(models, services)
    for service in services:
        suitable = service.suitable
        if service.is_on_every_node and not suitable:
            warnings.append(
                f"{service.title} cannot run on any node: "
                "no node satisfies its placement constraints."
            )

        if not service.starts_first or not suitable:
            continue
        most = 0 if service.is_on_every_node else service.most_per_node
        if service.host_ports and service.number == len(suitable):
            port = service.host_ports[0].published
            warnings.append(
                f"{service.title} publishes port {port} on every node, "
                "so a start-first update would wait forever for a free port. "
                "Use 'order: stop-first'."
            )
        elif most and service.number >= most * len(suitable):
            warnings.append(
                f"{service.title} has reached its max_replicas_per_node on every node, "
                "so a start-first update would wait forever for capacity. "
                "Raise that limit, or use 'order: stop-first'."
            )
    return warnings


def can_run(spec: ApiObject, host: plans.HostPlan) -> bool:
    """True if a host satisfies the placement constraints and reservations of a service."""
    return not _find_obstacle(Service(spec), host)


def find_offer(host: plans.HostPlan) -> dict[str, float]:
    """Return a host's CPU and memory capacity, keyed like Docker's resource reservations.

    The result is empty if the VM size is unknown.
    """
    capacity = sizes.find_capacity(host.size)
    return {_CPUS: capacity.cpus * _NANO, _MEMORY: capacity.memory} if capacity else {}


def _check_proxies(
    models: Mapping[str, compose.StackSpec],
    services: Sequence[PlannedService],
) -> list[str]:
    """List warnings about proxies that see one host, if tasks may run on several hosts."""
    replicated = [service for service in services if not service.is_on_every_node]
    if len({host.name for service in replicated for host in service.suitable}) < 2:
        return []
    return [
        f"ComposeStack '{stack}': service '{key}' is a proxy that asks Docker for "
        "containers, so it finds only those on its own host, "
        f"and requests for the others fail. Turn on {wording.spell('the setting sites')}, "
        "which routes to all hosts by Traefik's labels, "
        "or let the proxy address services by name."
        for stack, model in models.items()
        for key, spec in model.services.items()
        if socket_proxies.sees_one_host(model, spec)
    ]


def _check_service(
    service: PlannedService,
    global_services: Sequence[PlannedService],
    hosts: Sequence[plans.HostPlan],
) -> list[str]:
    """Return an error message if no host suits a service or its tasks exceed the capacity."""
    tasks = service.number
    others = [other for other in global_services if other is not service]
    room: float = 0
    takes = {}
    for host in service.suitable:
        if room >= tasks:
            break
        count, limit = _find_room(service, host, others)
        takes[host] = f"takes {count:g} ({limit})"
        room += min(count, 1) if service.is_on_every_node else count
    if room >= tasks:
        return []

    reasons = {host: _find_obstacle(service, host) for host in hosts} | takes
    if service.suitable:
        share = f"{room:g} of {_count(tasks, 'task')}"
        return [f"{service.title} can schedule only {share}: {_group(reasons)}."]
    nodes = _count(len(hosts), "node")
    refusal = f"{service.title} fits on none of {nodes}: {_group(reasons)}."
    if _needs_missing_label(service, hosts):
        labels = wording.spell("hostLabels")
        refusal += f" Remove the constraint, or give a host the label in {labels}."
    return [refusal]


def _find_room(
    service: PlannedService,
    host: plans.HostPlan,
    global_services: Sequence[PlannedService],
) -> tuple[float, str]:
    """Return how many of a service's tasks fit on a host, and the limiting factor.

    The reservations of global services are subtracted from the host's capacity first.
    """
    limits: list[tuple[float, str]] = [(math.inf, "")]
    if service.most_per_node:
        limits.append((service.most_per_node, "max_replicas_per_node"))
    if service.host_ports:
        limits.append((1, f"port {service.host_ports[0].published} of the host"))
    if offer := find_offer(host):
        beside = [other for other in global_services if can_run(other.source, host)]
        for key, word in ((_CPUS, "vCPUs"), (_MEMORY, "memory")):
            free = max(offer[key] - sum(other.get_reserved(key) for other in beside), 0)
            reserved = service.get_reserved(key)
            limits.append((free // reserved if reserved else math.inf, word))
    return min(limits)


def _needs_missing_label(
    service: PlannedService, hosts: Sequence[plans.HostPlan]
) -> bool:
    """True if no host satisfies one of the service's constraints on node labels."""
    for text in service.constraints:
        constraint = constraints.parse(text)
        if constraint is None or not constraint.key.startswith("node.labels."):
            continue
        if not any(host.satisfies(constraint) for host in hosts):
            return True
    return False


def _check_total(
    services: Sequence[PlannedService],
    hosts: Sequence[plans.HostPlan],
) -> list[str]:
    """List errors for CPU or memory reservations that exceed the hosts' combined capacity."""
    hosts = [host for host in hosts if not host.drained]
    offers = [find_offer(host) for host in hosts]
    if not all(offers):
        return []
    # Scheduled jobs are not counted, because they can run one after another.
    running = [each for each in services if not automation.awaits_schedule(each.source)]

    refusals = []
    nodes = _count(len(hosts), "node")
    for key, show in ((_CPUS, _show_cpus), (_MEMORY, _show_memory)):
        total = sum(offer[key] for offer in offers)
        reserved = sum(each.get_reserved(key) * each.number for each in running)
        if reserved > total:
            refusals.append(
                f"The services reserve {show(reserved)}, "
                f"but {nodes} can offer only {show(total)}."
            )
    return refusals


def _check_ports(services: Sequence[PlannedService]) -> list[str]:
    """List errors for ports that several services publish, unless each can use separate hosts.

    Only UDP ports can conflict here. A TCP port shared by two services has already been
    rejected because of the load balancer.
    """
    users: dict[tuple[int, str], list[PlannedService]] = {}
    in_mesh = set()
    for service in services:
        for port in service.file_ports:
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
            tasks += service.number
            places |= {host.name for host in service.suitable}
        if (number, protocol) in in_mesh or tasks > len(places):
            names = [repr(service.name) for service in sharing]
            refusals.append(
                f"Port {number}/{protocol} must be published by one service; "
                f"got {' and '.join(names)}."
            )
    return refusals


def _find_obstacle(service: Service, host: plans.HostPlan) -> str:
    """Return the reason why a host cannot run a service even when idle, or an empty string."""
    if host.drained:
        return "is drained"

    systems = [platform.get("OS") for platform in service.platforms]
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

    offer = find_offer(host)
    cpus = service.get_reserved(_CPUS)
    if offer and cpus > offer[_CPUS]:
        return f"{host.size} has {_show_cpus(offer[_CPUS])}, but a task reserves {cpus / _NANO:g}"
    memory = service.get_reserved(_MEMORY)
    if offer and memory > offer[_MEMORY]:
        offered = _show_memory(offer[_MEMORY])
        return (
            f"{host.size} has {offered}, but a task reserves {_show_memory(memory, '')}"
        )
    return ""


def _group(reasons: Mapping[plans.HostPlan, str]) -> str:
    """Format per-host reasons as one string, grouping the hosts that share a reason."""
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
    return f"{nano_cpus / _NANO:g} vCPUs"


def _show_memory(amount: float, what: str = " of memory") -> str:
    if amount >= _GIB:
        return f"{round(amount / _GIB, 1):g} GiB{what}"
    return f"{round(amount / _MIB, 1):g} MiB{what}"

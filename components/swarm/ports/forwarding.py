"""Plans the load balancer's backend hosts and forwarded ports, without side effects.

The plan includes warnings about published ports that clients cannot reach.
"""

import dataclasses
from collections.abc import Collection, Iterator, Mapping, Sequence

from azure_swarm import compose, wording
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.ports import port_lists
from azure_swarm.components.swarm.services import placement
from azure_swarm.compose.published_ports import name_ports

# Azure's limit on load balancer rules per network interface. Each port needs one rule.
_MOST_RULES = 300


@dataclasses.dataclass(frozen=True)
class Forwarding:
    """The planned backend hosts, forwarded ports and health probes of the load balancer."""

    pool: Sequence[str]
    """The names of the hosts in the load balancer's backend pool."""
    tcp_ports: Sequence[int]
    """The forwarded TCP ports."""
    udp_ports: Mapping[str, Sequence[int]]
    """The forwarded UDP ports, keyed by service name."""
    udp_probes: Mapping[int, int]
    """Maps a UDP port to a TCP port on the same hosts that serves as its health probe."""
    notes: Sequence[str]
    """Messages that explain why hosts receive traffic although their role normally does not."""
    warnings: Sequence[str]
    """Warnings about ports that may be unreachable."""


@dataclasses.dataclass(frozen=True)
class _Publisher:
    """A service that publishes ports."""

    name: str
    ports: Sequence[compose.PublishedPort]
    tasks: int
    hosts: Sequence[str]
    """The names of the hosts that can run the service."""

    def list_ports(self, protocol: str, mode: str = "") -> list[int]:
        """List the service's published ports for a protocol, optionally in one publish mode."""
        ports = [port for port in self.ports if port.protocol == protocol]
        return sorted({port.published for port in ports if mode in ("", port.mode)})

    def find_probe(self, port: compose.PublishedPort) -> int | None:
        """Return a TCP port of this service to use as the health probe for a UDP port.

        The same hosts must serve both ports. The same port number is preferred.
        """
        candidates = self.list_ports("tcp", port.mode)
        if port.published in candidates:
            return port.published
        return min(candidates, default=None)


def make_forwarding(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    public: Collection[port_lists.Port],
) -> Forwarding:
    """Plan the backend pool, ports and probes that the load balancer needs for the `public` ports.

    Raise a `ComponentError` if the number of TCP ports exceeds Azure's limit.
    """
    publishers = []
    for service in placement.plan_services(models, hosts):
        if ports := [port for port in service.file_ports if port.key in public]:
            names = [host.name for host in service.suitable]
            publishers.append(_Publisher(service.name, ports, service.number, names))
    _refuse_too_many(publishers)
    publishers, warnings = _drop_closed_ports(publishers)

    role = plans.find_balanced_role(hosts)
    usual = {host.name for host in hosts if host.role == role}
    pool = set(usual)
    guests = []
    for publisher in publishers:
        has_host_port = any(port.mode == "host" for port in publisher.ports)
        if has_host_port and publisher.tasks and usual.isdisjoint(publisher.hosts):
            pool.update(publisher.hosts)
            guests.append(publisher.name)

    notes = []
    if guests:
        notes.append(
            f"The load balancer also sends traffic to {', '.join(sorted(pool - usual))}, "
            f"because no worker can serve the host-mode ports of {', '.join(guests)}. "
            "These hosts also receive a share of the traffic to all ingress-mode ports."
        )

    tcp_ports = []
    udp_ports = {}
    udp_probes = {}
    for publisher in publishers:
        warnings += _list_unreached(publisher, pool)
        tcp_ports += publisher.list_ports("tcp")
        if numbers := publisher.list_ports("udp"):
            udp_ports[publisher.name] = numbers
        for port in publisher.ports:
            probe = publisher.find_probe(port)
            if port.protocol == "udp" and probe and not _is_shared(port, publishers):
                udp_probes[port.published] = probe
    return Forwarding(
        pool=sorted(pool),
        tcp_ports=sorted(tcp_ports),
        udp_ports=udp_ports,
        udp_probes=udp_probes,
        notes=notes,
        warnings=warnings,
    )


def _refuse_too_many(publishers: Sequence[_Publisher]) -> None:
    counts = {one.name: len(one.list_ports("tcp")) for one in publishers}
    total = sum(counts.values())
    if total > _MOST_RULES:
        widest = max(counts, key=lambda name: counts[name])
        raise inputs.ComponentError(
            f"At most {_MOST_RULES} TCP ports may face the internet, "
            "which is the limit of Azure's load balancer. "
            f"The services publish {total}, of which {counts[widest]} belong to {widest}. "
            f"Publish fewer, or list fewer in {wording.spell('the setting publicPorts')}."
        )


def _drop_closed_ports(
    publishers: Sequence[_Publisher],
) -> tuple[list[_Publisher], list[str]]:
    """Remove the ports that Azure cannot forward, and return the services and warnings."""
    room = _MOST_RULES - sum(len(other.list_ports("tcp")) for other in publishers)
    remaining = []
    warnings = []
    # Services with few UDP ports come first, so that a large range cannot use up their
    # rules.
    for publisher in sorted(publishers, key=lambda other: len(other.list_ports("udp"))):
        tcp = [port for port in publisher.ports if port.protocol == "tcp"]
        udp = [port for port in publisher.ports if port.protocol == "udp"]
        if len(udp) > max(room, 0):
            warnings.append(
                f"Clients cannot reach the {len(udp)} UDP ports of {publisher.name}: "
                f"Azure's load balancer forwards at most {_MOST_RULES} ports in all."
            )
            udp = []
        room -= len(udp)
        remaining.append(dataclasses.replace(publisher, ports=[*tcp, *udp]))
    return remaining, warnings


def _is_shared(port: compose.PublishedPort, publishers: Sequence[_Publisher]) -> bool:
    """True if several services publish a UDP port, so no single service's health probe applies."""
    return sum(port.published in other.list_ports("udp") for other in publishers) > 1


def _list_unreached(publisher: _Publisher, pool: set[str]) -> Iterator[str]:
    """List warnings about why load balancer traffic may not reach a service's tasks."""
    name = publisher.name
    numbers = sorted({port.published for port in publisher.ports})
    if numbers and not publisher.tasks:
        yield f"No host serves {name_ports(numbers)}, since {name} has no task."
        return

    udp = publisher.list_ports("udp", "host")
    tcp = publisher.list_ports("tcp", "host")
    outside = [host for host in publisher.hosts if host not in pool]
    # A host can run only one task that publishes a given port in host mode.
    if (tcp or udp) and publisher.tasks <= len(outside):
        yield (
            f"Clients cannot reach {name_ports(tcp or udp)} of {name} if it runs only on "
            f"{', '.join(outside)}, where the load balancer sends no traffic. "
            "Add the constraint 'node.role == worker' or 'node.role == manager'."
        )

    fills_its_hosts = publisher.tasks >= len(publisher.hosts)
    fills_the_pool = fills_its_hosts and pool.issubset(publisher.hosts)
    if udp and not tcp and not fills_the_pool:
        yield (
            f"Some clients cannot reach UDP {name_ports(udp)} of {name}. "
            "Azure cannot probe UDP, so it also sends traffic to hosts without a task. "
            "Use 'mode: ingress', or publish a TCP port of the service in host mode, too."
        )

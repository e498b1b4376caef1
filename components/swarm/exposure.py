"""Builds preview messages about ports open or closed to the internet, without side effects."""

from collections.abc import Collection, Iterator, Mapping, Sequence

from azure_swarm import compose
from azure_swarm.components.swarm import forwarding, port_lists
from azure_swarm.compose import published_ports
from azure_swarm.engine_api import databases


class Exposure:
    """Compares planned load balancer ports with the compose files, `publicPorts` and the state."""

    def __init__(
        self,
        models: Mapping[str, compose.StackSpec],
        planned: forwarding.Forwarding,
        public_ports: Sequence[str | int],
        before: Collection[port_lists.Port],
    ) -> None:
        """Classify the ports, given in `before` the ports that the load balancer forwards now."""
        self._entries = public_ports
        self._named = port_lists.read_list(public_ports)
        self._before = set(before)
        self._held = {("udp", number) for number in planned.held_udp_ports}
        self._open = {("tcp", number) for number in planned.tcp_ports}
        for numbers in planned.udp_ports.values():
            self._open |= {("udp", number) for number in numbers}

        self._groups: dict[tuple[str, str], list[compose.PublishedPort]] = {}
        """The published ports, by service and protocol."""
        self._databases: dict[port_lists.Port, str] = {}
        for model in models.values():
            for port in model.published:
                spec = model.services[port.service]
                self._groups.setdefault((spec["Name"], port.protocol), []).append(port)
                kind = databases.find_kind(spec, port.published, port.target)
                if kind and port.protocol == "tcp":
                    self._databases[port.key] = kind

        self._new = self._open - self._before - self._named
        # Every suggested `publicPorts` value omits newly opened database ports, so it is
        # safe to follow any of the suggestions.
        self._safe = self._open - (self._new & self._databases.keys())

    def list_warnings(self) -> Iterator[str]:
        """List warnings about ports that open or close, and unused `publicPorts` entries."""
        published = set()
        for (service, protocol), ports in self._groups.items():
            keys = {port.key for port in ports}
            if protocol != "sctp":
                published |= keys
            yield from self._list_opened(service, keys & self._new)
            if closed := keys & (self._before - self._open):
                yield f"This update closes {_name(closed)} of {service} to the internet."
            if held := keys & self._held:
                yield (
                    f"The firewall still blocks internet access to {_name(held)} of "
                    f"{service}, as before the upgrade of azure-swarm. "
                    f"To allow access, {_set(self._safe | held)}. "
                    f"To keep it closed without this warning, {_set(self._safe)}."
                )

        for entry in self._entries:
            named = port_lists.read_entry(entry)
            if named and named.isdisjoint(published):
                yield (
                    f"The entry {entry} of publicPorts has no effect: no service publishes "
                    f"it. The published ports are {port_lists.format_list(published)}."
                )

    def list_notes(self) -> Iterator[str]:
        """List hints on how to connect to TCP ports that only `publicPorts` keeps closed."""
        for (service, protocol), ports in self._groups.items():
            closed = [port for port in ports if port.key not in self._open]
            closed = [port for port in closed if not port.is_local]
            if closed and protocol == "tcp":
                keys = {port.key for port in closed}
                yield (
                    f"publicPorts keeps {_name(keys)} of {service} closed to the internet. "
                    f"To connect, run: {closed[0].make_forward_command(service)}"
                )

    def _list_opened(self, service: str, new: set[port_lists.Port]) -> Iterator[str]:
        """List warnings about a service's newly opened ports that `publicPorts` does not list."""
        if risky := new - self._safe:
            kind = self._databases[min(risky)]
            yield (
                f"DANGER: This update opens {_name(risky)} of {service}, which looks like "
                f"{kind}, to the whole internet. Anybody can try passwords there, and other "
                f"services do not need the port. To keep it closed, {_set(self._safe)}."
            )
        if others := new & self._safe:
            yield (
                f"This update opens {_name(others)} of {service} to the whole internet. "
                f"If that is not intended, {_set(self._safe - others)}."
            )


def _name(ports: Collection[port_lists.Port]) -> str:
    """Format ports of one protocol for a message, such as `UDP port 53`."""
    protocol, _ = min(ports)
    numbers = sorted(number for _, number in ports)
    return f"{protocol.upper()} {published_ports.name_ports(numbers)}"


def _set(ports: Collection[port_lists.Port]) -> str:
    return f"set 'publicPorts: {port_lists.format_list(ports)}'"

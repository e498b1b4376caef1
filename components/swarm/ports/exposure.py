"""Builds the messages and refusals about ports that are open or closed to the internet."""

import json
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from azure_swarm import compose, sites, wording
from azure_swarm.components import inputs, last_update, options
from azure_swarm.components.swarm.ports import forwarding, port_lists
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.compose import published_ports
from azure_swarm.engine_api import Service, databases, routing


def refuse_closed_site_ports(
    services: Iterable[str], before: Collection[port_lists.Port]
) -> None:
    """Raise a `ComponentError` if opening the ports of `sites` would expose a private service.

    The ports open when the update begins, but the proxies take them over last. `before` has the
    ports that the load balancer forwards, and `services` are looked up in the previous state.
    """
    closed = port_lists.read_list(port_lists.OF_SITES) - set(before)
    for name in sorted(set(services) - {routing.PROXY}):
        for spec in last_update.list_specs(name):
            for _, number in sorted(closed.intersection(Service(spec).published)):
                raise inputs.ComponentError(
                    f"Service '{name}' publishes port {number}, which is closed to the internet. "
                    f"Turning on {wording.spell('sites')} would open that port before the "
                    "proxies protect it. First remove the port from the service, and deploy "
                    "that change alone."
                )


def refuse_public_authority(
    routes: sites.Routes,
    site_options: built_in.SiteOptions,
    network: options.NetworkOptions,
) -> None:
    """Raise an `InputError` if Let's Encrypt could not reach the sites to certify them.

    A CDN in front of a public load balancer forwards the CA's requests.
    """
    has_cdn = site_options.trusted_proxies and not network.private_load_balancer
    is_public = ".letsencrypt.org/" in site_options.acme_directory
    if routes.names and is_public and network.client_networks and not has_cdn:
        expected = (
            f"that of a CA in {wording.spell('clientNetworks')}, since the CA must reach "
            f"{routes.names[0]} on port 80 (or serve the sites over HTTP only, behind a "
            "gateway that has the certificates)"
        )
        field = wording.spell("acmeDirectory")
        conflict = inputs.Conflict(field, expected, site_options.acme_directory)
        raise inputs.InputError("Sites", [conflict])


class Exposure:
    """Compares planned load balancer ports with the compose files, `publicPorts` and the state."""

    def __init__(
        self,
        models: Mapping[str, compose.StackSpec],
        planned: forwarding.Forwarding,
        public_ports: Sequence[str | int],
        before: Collection[port_lists.Port],
        kept: Iterable[Service] = (),
    ) -> None:
        """Classify the ports, given in `before` the ports that the load balancer forwards now.

        `kept` has deployed services that `models` does not describe.
        """
        self._is_restricted = planned.is_restricted
        self._clients = "the client networks" if self._is_restricted else "the internet"
        self._entries = public_ports
        self._named = port_lists.read_list(public_ports)
        self._before = set(before)
        self._held = {("udp", number) for number in planned.held_udp_ports}
        self._open = {("tcp", number) for number in planned.tcp_ports}
        for numbers in planned.udp_ports.values():
            self._open |= {("udp", number) for number in numbers}

        self._groups: dict[tuple[str, str], list[compose.PublishedPort]] = {}
        """The published ports, by service and protocol."""
        self._databases: dict[tuple[str, str], set[port_lists.Port]] = {}
        """The open database ports that `publicPorts` does not list, by service and product."""
        for model in models.values():
            for port in model.published:
                service = Service(model.services[port.service])
                self._groups.setdefault((service.name, port.protocol), []).append(port)
                self._add_if_database(service, port.key, port.target)
        for service in kept:
            for entry in service.ports:
                key = (entry.get("Protocol", "tcp"), int(entry.get("PublishedPort", 0)))
                self._add_if_database(service, key, int(entry["TargetPort"]))

        # Every suggested `publicPorts` value omits the unlisted database ports, so it is
        # safe to follow any of the suggestions.
        self._safe = self._open.difference(*self._databases.values())

    @property
    def closing(self) -> set[port_lists.Port]:
        """The ports that the load balancer stops forwarding."""
        return self._before - self._open

    def list_dangers(self) -> Iterator[str]:
        """List warnings about public database ports that `publicPorts` does not list."""
        for (service, kind), ports in self._databases.items():
            subject = f"{_name(ports)} of {service}, which looks like {kind}"
            if ports <= self._before:
                danger = f"The whole internet reaches {subject}"
                goal = "close it"
            else:
                danger = f"This update opens {subject}, to the whole internet"
                goal = "keep it closed"
            yield (
                f"DANGER: {danger}. Anybody can try passwords there, and other services do "
                f"not need the port. To {goal}, {_set(self._safe)}. "
                "If it must be public, add it to that list."
            )

    def list_warnings(self) -> Iterator[str]:
        """List the dangers, the ports that open or close, and unused `publicPorts` entries."""
        yield from self.list_dangers()
        new = self._safe - self._before - self._named
        everybody = self._clients if self._is_restricted else "the whole internet"
        published = set()
        for (service, protocol), ports in self._groups.items():
            keys = {port.key for port in ports}
            if protocol != "sctp":
                published |= keys
            if opened := keys & new:
                yield (
                    f"This update opens {_name(opened)} of {service} to {everybody}. "
                    f"If that is not intended, {_set(self._safe - opened)}."
                )
            if closed := keys & self.closing:
                yield f"This update closes {_name(closed)} of {service} to {self._clients}."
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
                    f"The entry {entry} of {wording.spell('publicPorts')} has no effect: "
                    "no service publishes it. "
                    f"The published ports are {port_lists.format_list(published)}."
                )

    def list_notes(self) -> Iterator[str]:
        """List hints on how to connect to TCP ports that only `publicPorts` keeps closed."""
        for (service, protocol), ports in self._groups.items():
            closed = [port for port in ports if port.key not in self._open]
            closed = [port for port in closed if not port.is_local]
            if closed and protocol == "tcp":
                keys = {port.key for port in closed}
                yield (
                    f"{wording.spell('publicPorts')} keeps {_name(keys)} of {service} "
                    f"closed to {self._clients}. "
                    f"To connect, run: {closed[0].make_forward_command(service)}"
                )

    def _add_if_database(
        self, service: Service, port: port_lists.Port, target: int
    ) -> None:
        protocol, number = port
        if self._is_restricted:
            return
        if protocol != "tcp" or port not in self._open or port in self._named:
            return
        if kind := databases.find_kind(service.source, number, target):
            self._databases.setdefault((service.name, kind), set()).add(port)


def _name(ports: Collection[port_lists.Port]) -> str:
    """Format ports of one protocol for a message, such as `UDP port 53`."""
    protocol, _ = min(ports)
    numbers = sorted(number for _, number in ports)
    return f"{protocol.upper()} {published_ports.name_ports(numbers)}"


def _set(ports: Collection[port_lists.Port]) -> str:
    entries = port_lists.format_list(ports)
    edit = wording.find_edit("publicPorts", json.loads(entries))
    return edit or f"set 'publicPorts: {entries}'"

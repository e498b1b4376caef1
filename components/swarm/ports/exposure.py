"""Builds the messages and refusals about ports that are open or closed to the internet."""

import json
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence

from azure_swarm import compose, sites, wording
from azure_swarm.components import inputs, last_update, options
from azure_swarm.components.swarm.ports import entry_points, port_lists
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.compose import published_ports
from azure_swarm.engine_api import Service, databases, roles, routing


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
    """Compares the published ports with `publicPorts`, and with the ports that are open now."""

    def __init__(
        self,
        models: Mapping[str, compose.StackSpec],
        entries: Sequence[str | int],
        before: Collection[port_lists.Port],
        *,
        is_restricted: bool,
    ) -> None:
        """Classify the ports, given in `before` the ports that the load balancer forwards now."""
        self._clients = "the client networks" if is_restricted else "the internet"
        self._entries = entries
        self._before = set(before)
        self._models: dict[str, compose.StackSpec] = {}
        """The model that has each service."""
        self._groups: dict[tuple[str, str], list[compose.PublishedPort]] = {}
        """The published ports, by service and protocol."""
        for model in models.values():
            for port in model.published:
                name = model.services[port.service]["Name"]
                self._models[name] = model
                self._groups.setdefault((name, port.protocol), []).append(port)
        published = [port for ports in self._groups.values() for port in ports]
        self._published = {port.key for port in published if port.protocol != "sctp"}
        self.public = port_lists.select_public(entries, published) & self._published
        """The ports that the load balancer should forward."""
        self.closing = self._before - self.public
        """The ports that the load balancer stops forwarding."""

    def refuse_undecided(self) -> None:
        """Without a list, raise a `ComponentError` for a port that the user may want to be public.

        The list in its advice keeps the open ports except those of databases, and adds only
        the evident website of a cluster that has none yet.
        """
        if port_lists.AUTO not in self._entries:
            return
        undecided = []
        advised = set(self.public)
        reasons = []
        closed = self._published - self.public
        for (name, _), ports in self._groups.items():
            unlisted = {
                port.key: port
                for port in ports
                if port.key in closed
                and (not port.is_local or port.key in self._before)
            }
            if not unlisted:
                continue
            undecided.append(f"{_name(unlisted)} of {name}")
            by_reason = self._index_by_objection(name, unlisted.values())
            advised |= by_reason.pop("", set())
            reasons += [
                f"\n  {_name(keys)} of {name}, since {reason}"
                for reason, keys in by_reason.items()
            ]
        if not undecided:
            return
        text = (
            f"Without {wording.spell('the setting publicPorts')}, only TCP ports 80 and 443 can "
            f"be open to {self._clients}, and only without a bind address. The compose files also "
            f"publish {', '.join(undecided)}. List the ports that must be open: {_set(advised)}."
        )
        if reasons:
            text += (
                " That list leaves out these ports. Add one only if it must be public, because "
                f"services reach each other without it:{''.join(reasons)}"
            )
        raise inputs.ComponentError(text)

    def _index_by_objection(
        self, name: str, ports: Iterable[compose.PublishedPort]
    ) -> dict[str, set[port_lists.Port]]:
        """Group a service's ports by the reason to keep them closed, which may be empty."""
        model = self._models[name]
        chosen = self._choose_new(model)
        specs = last_update.list_specs(name)
        deployed = {key for spec in specs for key in Service(spec).published}
        by_reason: dict[str, set[port_lists.Port]] = {}
        for port in ports:
            spec = model.services[port.service]
            kind = databases.find_kind(spec, port.published, port.target)
            if kind and port.protocol == "tcp":
                reason = f"it looks like {kind}"
            elif port.key in self._before:
                reason = ""
            elif port.key in deployed:
                reason = "it is closed now"
            elif port.has_address:
                reason = f"the file binds it to {port.host_ip}"
            elif port in chosen:
                reason = ""
            else:
                reason = entry_points.explain(model, port, {}) or entry_points.UNCERTAIN
            by_reason.setdefault(reason, set()).add(port.key)
        return by_reason

    def _choose_new(self, model: compose.StackSpec) -> list[compose.PublishedPort]:
        """Return an application's evident website, unless the real one may be elsewhere."""
        has_local_site = any(
            port.is_local and roles.may_serve_web(model.services[port.service])
            for port in model.published
        )
        if has_local_site or self.public & port_lists.read_list(port_lists.OF_SITES):
            return []
        return entry_points.choose(model, {}, confirm=lambda _: False)

    def list_warnings(self) -> Iterator[str]:
        """List the ports that close or that Azure cannot forward, and unused entries."""
        for (service, protocol), ports in self._groups.items():
            keys = {port.key for port in ports}
            if closed := keys & self.closing:
                yield f"This update closes {_name(closed)} of {service} to {self._clients}."
            if protocol == "sctp" and port_lists.AUTO in self._entries:
                yield (
                    f"Clients cannot reach {_name(keys)} of {service}: "
                    "Azure's load balancer forwards only TCP and UDP."
                )

        for entry in self._entries:
            named = port_lists.read_entry(entry)
            if named and named.isdisjoint(self._published):
                yield (
                    f"The entry {entry} of {wording.spell('publicPorts')} has no effect: "
                    "no service publishes it. "
                    f"The published ports are {port_lists.format_list(self._published)}."
                )

    def list_notes(self) -> Iterator[str]:
        """List hints on how to connect to TCP ports that only `publicPorts` keeps closed."""
        for (service, protocol), ports in self._groups.items():
            closed = [port for port in ports if port.key not in self.public]
            closed = [port for port in closed if not port.is_local]
            if closed and protocol == "tcp":
                keys = {port.key for port in closed}
                yield (
                    f"{wording.spell('publicPorts')} keeps {_name(keys)} of {service} "
                    f"closed to {self._clients}. "
                    f"To connect, run: {closed[0].make_forward_command(service)}"
                )


def _name(ports: Collection[port_lists.Port]) -> str:
    """Format ports of one protocol for a message, such as `UDP port 53`."""
    protocol, _ = min(ports)
    numbers = sorted(number for _, number in ports)
    return f"{protocol.upper()} {published_ports.name_ports(numbers)}"


def _set(ports: Collection[port_lists.Port]) -> str:
    entries = port_lists.format_list(ports)
    edit = wording.find_edit("publicPorts", json.loads(entries))
    return edit or f"set 'publicPorts: {entries}'"

"""The ports that services publish, and what an address in the file means for them."""

import dataclasses
import ipaddress
from collections.abc import Sequence
from typing import Any

from azure_swarm import hints, wording
from azure_swarm.compose import model

_MOST_NUMBERS = 8
_EVERY_ADDRESS = ("", "0.0.0.0", "::")


@dataclasses.dataclass(frozen=True)
class PublishedPort:
    """A port that the swarm publishes; `mode` is `ingress` or `host`."""

    service: str
    published: int
    target: int
    protocol: str
    mode: str
    host_ip: str = ""
    """The address that the file limits it to, which a swarm ignores; empty for none."""

    @property
    def key(self) -> tuple[str, int]:
        """The protocol and the published number."""
        return self.protocol, self.published

    @property
    def has_address(self) -> bool:
        """True if the file limits it to one address."""
        return self.host_ip not in _EVERY_ADDRESS

    @property
    def is_local(self) -> bool:
        """True if the file limits it to a loopback address."""
        try:
            return ipaddress.ip_address(self.host_ip.strip("[]")).is_loopback
        except ValueError:
            # The long form of a port takes any text.
            return self.host_ip == "localhost"

    def make_forward_command(self, service: str) -> str:
        """Return the command that lets it answer on the operator's machine."""
        # Only root may listen on a lower port.
        here = self.published if self.published >= 1024 else self.published + 8000
        ports = str(here) if here == self.target else f"{here}:{self.target}"
        return hints.current().make("forward", SERVICE=service, PORT=ports)


def list_ports(name: str, service: dict[str, Any], key: str) -> list[PublishedPort]:
    """List the ports of a service that have a key, such as `host_ip`.

    `published` is 0 if the swarm chooses the number.
    """
    return [
        PublishedPort(
            service=name,
            published=port.get("published") or 0,
            target=port.get("target", 0),
            protocol=port.get("protocol") or "tcp",
            mode=port.get("mode") or "ingress",
            host_ip=port.get("host_ip") or "",
        )
        for port in service.get("ports", [])
        if port.get(key)
    ]


def warn_of_addresses(project: model.Project, name: str) -> None:
    """Say what becomes of the ports of a service that have an address."""
    path = ("services", name, "ports")
    closed: list[PublishedPort] = []
    others: list[PublishedPort] = []
    for port in list_ports(name, project.services[name], "host_ip"):
        group = closed if port.is_local and port.published else others
        group.append(port)

    if closed:
        reason = (
            f"publishes {_name_ports(closed)} on every IP address of the nodes, "
            "because a swarm cannot bind to a single address. On Azure, "
            "such a port is closed to the internet, unless it is "
            f"in {wording.spell('the setting publicPorts')}"
        )
        if tcp := [port for port in closed if port.protocol == "tcp"]:
            reason += f". To connect, run '{tcp[0].make_forward_command(name)}'"
        project.warn(path, reason, is_harmless=True)
    if others:
        addresses = ", ".join(dict.fromkeys(port.host_ip for port in others))
        reason = (
            f"publishes {_name_ports(others)} on every IP address of the nodes, "
            f"not only on {addresses}, because a swarm cannot bind to a single address"
        )
        is_limited = any(port.has_address and not port.is_local for port in others)
        project.warn(path, reason, is_harmless=not is_limited)


def _name_ports(ports: list[PublishedPort]) -> str:
    return name_ports(sorted({port.published or port.target for port in ports}))


def name_ports(numbers: Sequence[int]) -> str:
    """Return ports for a message, such as `port 53` or `ports 80, 443`."""
    shown = ", ".join(map(str, numbers[:_MOST_NUMBERS]))
    if len(numbers) > _MOST_NUMBERS:
        shown += f" and {len(numbers) - _MOST_NUMBERS} more"
    return f"port {shown}" if len(numbers) == 1 else f"ports {shown}"

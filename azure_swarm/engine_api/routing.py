"""Finds the proxies' routes on the swarm, and the container ports that they lead to.

The routes are the text of a JSON file, which one service hands to all proxies.
"""

import re
from collections.abc import Collection, Mapping

SERVICE = "sites_certificates"
FILE = "/etc/sites/sites.json"
INTERIM = "sites_interim"
"""The name prefix of the configs that replace the file until the next complete update."""
CONFIGS = "TaskTemplate.ContainerSpec.Configs"
"""The path at which the service then differs from Pulumi's state."""
PORTS_LABEL = "azure-swarm.backend-ports"
"""The label with the ports at which routes reach a service, separated by spaces."""

_TARGET = re.compile(r'("(?:url|address)": "\w+://(?:[^/@"]*@)?)([\w.-]+):(\d+)')


def index_ports(routes: str) -> dict[str, list[str]]:
    """Return the ports that routes lead to, by service."""
    ports: dict[str, set[str]] = {}
    for _, service, port in _TARGET.findall(routes):
        ports.setdefault(service, set()).add(port)
    return {service: sorted(ports[service], key=int) for service in ports}


def match_ports(old: Collection[str], new: Collection[str]) -> dict[str, str]:
    """Map each replaced port to its successor. Adding or removing a port replaces nothing."""
    removed = [port for port in old if port not in new]
    added = [port for port in new if port not in old]
    return dict(zip(removed, added, strict=True)) if len(removed) == len(added) else {}


def move_ports(routes: str, ports: Mapping[str, Collection[str]]) -> str:
    """Return routes that lead to the given ports of some services."""
    current = index_ports(routes)

    def move(target: re.Match[str]) -> str:
        start, service, port = target.groups()
        successors = match_ports(current[service], ports.get(service, ()))
        return f"{start}{service}:{successors.get(port, port)}"

    return _TARGET.sub(move, routes)

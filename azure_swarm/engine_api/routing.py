"""Finds the proxies' routes on the swarm, and the container ports that they lead to.

The routes are the text of a JSON file, which one service hands to all proxies.
"""

import functools
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

SERVICE = "sites_certificates"
PROXY = "sites_proxy"
FILE = "/etc/sites/sites.json"
INTERIM = "sites_interim"
"""The name prefix of the configs that replace the file until the next complete update."""
CONFIGS = "TaskTemplate.ContainerSpec.Configs"
"""The path at which the service then differs from Pulumi's state."""
PORTS_LABEL = "azure-swarm.backend-ports"
"""The label with the ports at which routes reach a service, such as `api=9000 web=80`.

Each port has the name of the Traefik service or middleware that uses it.
"""

_TARGET = re.compile(r'("(?:url|address)": "\w+://(?:[^/@"]*@)?)([\w.-]+):?(\d*)')


def list_services(routes: str) -> set[str]:
    """List the hosts that routes, or a part of their text, send requests to."""
    return {service for _, service, _ in _TARGET.findall(routes)}


def index_ports(routes: str) -> dict[str, str]:
    """Return the ports that routes lead to, by service, in the form of the label."""
    ports: dict[str, set[str]] = {}
    for name, entry in _list_entries(json.loads(routes or "{}")):
        for _, service, port in _TARGET.findall(json.dumps(entry)):
            if port:
                ports.setdefault(service, set()).add(f"{name}={port}")
    return {service: " ".join(sorted(ports[service])) for service in ports}


def list_numbers(ports: str) -> set[str]:
    """List the port numbers in a label."""
    return set(re.findall(r"=(\d+)", ports))


def list_names(ports: str) -> set[str]:
    """List the names of Traefik's services in a label such as `web=80`."""
    return set(re.findall(r"(\S+)=", ports))


def match_ports(old: str, new: str) -> dict[str, str]:
    """Map each replaced port of a label, such as `web=80`, to its new number.

    A port whose name is gone is matched only if as many numbers are added as removed.
    """
    removed = sorted(list_numbers(old) - list_numbers(new), key=int)
    added = sorted(list_numbers(new) - list_numbers(old), key=int)
    by_name = dict(re.findall(r"(\S+)=(\d+)", new))
    moved = {}
    for port in sorted({*old.split()} - {*new.split()}):
        name, _, number = port.rpartition("=")
        if name in by_name:
            moved[port] = by_name[name]
        elif number in removed and len(removed) == len(added):
            moved[port] = added[removed.index(number)]
    return moved


def move_ports(routes: str, ports: Mapping[str, str]) -> str:
    """Return routes that lead to the given ports of some services."""
    current = index_ports(routes)

    def move(name: str, target: re.Match[str]) -> str:
        start, service, port = target.groups()
        moved = match_ports(current.get(service, ""), ports.get(service, ""))
        successor = moved.get(f"{name}={port}")
        return f"{start}{service}:{successor}" if successor else target[0]

    file = json.loads(routes)
    for name, entry in _list_entries(file):
        text = _TARGET.sub(functools.partial(move, name), json.dumps(entry))
        entry.update(json.loads(text))
    return json.dumps(file)


def _list_entries(file: Any) -> Iterator[tuple[str, Any]]:
    """List Traefik's services and middlewares, by their names without an interim suffix."""
    for section in ("services", "middlewares"):
        for name, entry in file.get("http", {}).get(section, {}).items():
            yield name.partition("+")[0], entry

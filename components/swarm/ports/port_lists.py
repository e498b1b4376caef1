"""Pure functions that parse and format `publicPorts` lists: [80, "53/udp", "9000-9099"]."""

import json
import re
from collections.abc import Collection, Iterable

lazy from azure_swarm.compose import published_ports

AUTO = "auto"
"""The default of `publicPorts`, which stands for no list: only the ports `OF_SITES` open."""

OF_SITES = (80, 443)
"""The ports that must be open to serve websites and obtain their TLS certificates."""

Port = tuple[str, int]
"""A protocol and a port number."""

_ENTRY = re.compile(r"([0-9]{1,5})(?:-([0-9]{1,5}))?(?:/(tcp|udp))?")
_HIGHEST = 65_535


def check_entry(entry: object) -> str | None:
    """Return None for a port, a port range or `auto`; otherwise describe the expected value."""
    if entry == AUTO or read_entry(entry):
        return None
    return (
        f"a published port from 1 to {_HIGHEST} such as 80 or '53/udp', "
        f"a range such as '40000-40099', or '{AUTO}'"
    )


def check_for_sites(entries: Collection[object]) -> str | None:
    """Return None if the list opens ports 80 and 443; otherwise describe the expected value."""
    if AUTO in entries or read_list(entries) >= read_list(OF_SITES):
        return None
    return "a list with 80 and 443, which sites and their certificates need"


def read_entry(entry: object) -> set[Port]:
    """Return the ports in a `publicPorts` entry, or an empty set if it is not a port or range."""
    match = _ENTRY.fullmatch(str(entry))
    if match is None:
        return set()
    first = int(match[1])
    last = int(match[2] or first)
    if first < 1 or last > _HIGHEST:
        return set()
    return {(match[3] or "tcp", number) for number in range(first, last + 1)}


def read_list(entries: Iterable[object]) -> set[Port]:
    """Return all ports that a `publicPorts` list names, with ranges expanded."""
    return set().union(*map(read_entry, entries))


def select_public(
    entries: Collection[object], published: Iterable[published_ports.PublishedPort]
) -> set[Port]:
    """Return the ports that a `publicPorts` list opens, if a service publishes them."""
    usual = read_list(OF_SITES if AUTO in entries else ())
    unbound = {port.key for port in published if not port.has_address}
    return read_list(entries) | (usual & unbound)


def format_list(ports: Iterable[Port]) -> str:
    """Format ports as a `publicPorts` list that is valid in both YAML and Python."""
    ranges: list[tuple[str, int, int]] = []
    for protocol, number in sorted(set(ports)):
        first = number
        if ranges and ranges[-1][0] == protocol and ranges[-1][2] == number - 1:
            _, first, _ = ranges.pop()
        ranges.append((protocol, first, number))

    entries: list[int | str] = []
    for protocol, first, last in ranges:
        numbers = first if first == last else f"{first}-{last}"
        entries.append(numbers if protocol == "tcp" else f"{numbers}/{protocol}")
    return json.dumps(entries)

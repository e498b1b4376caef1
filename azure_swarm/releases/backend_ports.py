"""Guesses whether older code listens on a new backend port. An image does not show its port."""

import dataclasses
from collections.abc import Mapping

from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import routing
from azure_swarm.releases import versions


@dataclasses.dataclass(frozen=True)
class Listener:
    """A service's backend ports, and the commands, variables and configs that may set them."""

    ports: str
    values: versions.Parts


def find_kept(
    deployed: Listener, requested: Listener, tested: str, secrets: Mapping[str, str]
) -> str:
    """Return the deployed ports if code that was `tested` with them would not follow a change.

    It follows if a value gains the new number, or loses the old one.
    """
    before = _list_numbers(deployed.values, secrets)
    after = _list_numbers(requested.values, secrets)
    added = {number for _, number in after - before}
    removed = {number for _, number in before} - {number for _, number in after}
    moved = routing.match_ports(deployed.ports, requested.ports)
    follows = all(
        moved[one] in added or routing.list_numbers(one) & removed for one in moved
    )
    is_tested = routing.list_numbers(tested) == routing.list_numbers(deployed.ports)
    return deployed.ports if is_tested and not follows else ""


def _list_numbers(
    parts: versions.Parts, secrets: Mapping[str, str]
) -> set[tuple[str, str]]:
    """List the numbers in commands, variables and configs, each after the name of its part."""
    found = set()
    for name, part in parts.items():
        text = secret_texts.replace_placeholders(versions.get_text(part), secrets.get)
        found |= {(name, number) for number in versions.list_numbers(text)}
    return found

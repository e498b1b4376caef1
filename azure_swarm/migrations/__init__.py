"""Reads what earlier releases have stored, so that all other code knows only today's shapes.

There is one module for each storage format. It has the code for the data that no later format
has. The other modules keep a behaviour of 0.6.0 from changing an older stack without consent.
Nothing here imports Pulumi, a component or a command: callers pass in what they have read.
"""

from collections.abc import Mapping
from typing import Any

lazy from azure_swarm.migrations import format_2, format_4


def upgrade_state(stored: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, Any]]:
    """Return the `type` and the `outputs` of each resource by URN, in today's shapes."""
    resources = {
        urn: {"type": entry["type"], "outputs": dict(entry["outputs"] or {})}
        for urn, entry in stored.items()
    }
    by_name = {
        (entry["type"], urn.rpartition("::")[2]): entry["outputs"]
        for urn, entry in resources.items()
    }
    format_2.tolerate_sites(by_name)
    format_4.label_backend_ports(by_name)
    return resources

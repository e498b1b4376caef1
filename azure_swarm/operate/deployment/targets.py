"""Limits a Pulumi run to one application, and to the resources that applications share."""

import dataclasses

from azure_swarm.operate.stack import release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import exclusions, requests


def limit(
    stack: Stack, request: requests.Request
) -> tuple[requests.Request, list[str]]:
    """Return the request for the program, and the options of `pulumi up` or `pulumi preview`."""
    if not request.application:
        return request, []

    entries = state.list_entries(stack.public.whole_export)
    excluded = set(exclusions.select([entry["urn"] for entry in entries], request))
    needed = {
        state.get_name(urn)
        for entry in entries
        if entry["urn"] in excluded
        for urn in entry.get("dependencies") or ()
        if urn not in excluded and f"${release_state.SERVICE}::" in urn
    }
    current = [entry["urn"] for entry in entries if not entry.get("delete")]
    limited = dataclasses.replace(
        request,
        excluded_hash=exclusions.make_hash(current, request),
        needed_services=sorted(needed),
    )
    return limited, [f"--exclude={urn}" for urn in sorted(excluded)]

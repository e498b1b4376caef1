"""Reads from the event log of a `pulumi up` how long the replacement of each worker took. Pure.

The engine's timestamps are whole seconds.
"""

import dataclasses
import json
from collections.abc import Iterable, Mapping
from typing import Any

_READY = "-ready"
_TRAFFIC = "leaving the load balancer"
# The keys of the events at the start and at the end of an operation.
_STARTED = "resourcePreEvent"
_ENDED = "resOutputsEvent"


@dataclasses.dataclass(frozen=True)
class Replacement:
    """Seconds by host.

    `boots` last from the creation of a machine until it is ready, `leaves` from the
    start of a node's removal to its end. `waits` are the part of `leaves` in which the
    node still takes traffic, until its replacement serves.
    """

    boots: Mapping[str, float]
    leaves: Mapping[str, float]
    waits: Mapping[str, float]

    @property
    def slowest_host(self) -> float:
        """The slowest boot plus the slowest leave."""
        return max(self.boots.values()) + max(self.leaves.values())

    def describe(self) -> str:
        """Return the slowest boot, leave and wait as text."""
        boot, leave, wait = (
            max(seconds.values()) for seconds in (self.boots, self.leaves, self.waits)
        )
        return (
            f"boot {boot:g} s, leave {leave:g} s, including {wait:g} s until the "
            "replacements serve"
        )


def read(lines: Iterable[str]) -> Replacement:
    """Read an event log, which has one JSON object per line.

    Raises `ValueError` if no worker was replaced.
    """
    events = [json.loads(line) for line in lines]
    booting = _find(events, "create", "VirtualMachine", _STARTED)
    ready = _find(events, "create", "HostReady", _ENDED)
    leaving = _find(events, "delete", "SwarmNode", _STARTED)
    left = _find(events, "delete", "SwarmNode", _ENDED)
    boots = {host: ready[f"{host}{_READY}"] - start for host, start in booting.items()}
    leaves = {host: left[host] - start for host, start in leaving.items()}
    if not boots or not leaves:
        raise ValueError(
            f"The log must show new and removed hosts; got {sorted(boots)} and {sorted(leaves)}."
        )
    stops = _find_messages(events, _TRAFFIC)
    return Replacement(
        boots, leaves, {host: stops[host] - start for host, start in leaving.items()}
    )


def _find(
    events: Iterable[Mapping[str, Any]], operation: str, kind: str, key: str
) -> dict[str, float]:
    """Return by resource name when operations of one kind started or ended."""
    steps = [
        (event["timestamp"], event[key]["metadata"]) for event in events if key in event
    ]
    return {
        _name(step["urn"]): float(time)
        for time, step in steps
        if step["op"] == operation and step["type"].rpartition(":")[2] == kind
    }


def _find_messages(events: Iterable[Mapping[str, Any]], text: str) -> dict[str, float]:
    """Return by resource name when this message was shown for it."""
    messages = [
        (event["timestamp"], event["diagnosticEvent"])
        for event in events
        if "diagnosticEvent" in event
    ]
    return {
        _name(message["urn"]): float(time)
        for time, message in messages
        if message["message"].strip() == text
    }


def _name(urn: str) -> str:
    return urn.rpartition("::")[2]

"""Finds idle workers, and a service whose restart would move tasks onto them, without I/O.

Swarm does not rebalance running tasks when a worker joins or recovers.
"""

import collections

from azure_swarm.engine_api import Service, homes, rollout_status
from azure_swarm.hints import Hints
from azure_swarm.operate.health.observations import Plain, Swarm


def make_hint(swarm: Swarm | None, commands: Hints) -> str:
    """Suggest a service restart that would use idle workers; empty if no restart would help."""
    if swarm is None:
        return ""

    # A global service is on every node anyway.
    places = {}
    load: collections.Counter[str] = collections.Counter()
    for name, spec in swarm.specs.items():
        if Service(spec).mode == "Replicated":
            places[name] = [task["NodeID"] for task in swarm.list_running(name)]
            load.update(places[name])
    empty = [
        node
        for node in swarm.nodes
        if node["Spec"]["Role"] == "worker" and not load[node["ID"]]
    ]

    movable = {}
    for service in swarm.services:
        name = service["Spec"]["Name"]
        is_crowded = any(load[node_id] > 1 for node_id in places.get(name, ()))
        takers = rollout_status.list_eligible(service, empty)
        if is_crowded and takers and _may_move(service["Spec"]):
            movable[name] = takers
    if not movable:
        return ""

    largest = max(sorted(movable), key=lambda name: len(places[name]))
    hosts = ", ".join(sorted(map(swarm.name_node, movable[largest])))
    command = commands.make("restart", SERVICE=largest)
    return (
        f"No replicated service runs on {hosts}, because swarm does not move running tasks. "
        f"Run '{command}' to rebalance that service."
    )


def _may_move(spec: Plain) -> bool:
    """True if a service's tasks can move to other hosts without rerunning a job or losing data."""
    if Service(spec).restart_condition == "none":
        return False
    return not homes.list_data(spec, homes.Kind.DISK, homes.Kind.HOST)

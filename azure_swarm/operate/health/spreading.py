"""Finds workers that stay empty, and the service whose restart would use them. Pure.

Swarm moves no running task to a worker that is new, or that has come back.
"""

import collections

from azure_swarm.engine_api import Service, homes, judgement
from azure_swarm.hints import Hints
from azure_swarm.operate.health.observations import Plain, Swarm


def make_hint(swarm: Swarm | None, commands: Hints) -> str:
    """Return a sentence about empty workers; empty if no restart would help."""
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
        takers = judgement.list_eligible(service, empty)
        if is_crowded and takers and _may_move(service["Spec"]):
            movable[name] = takers
    if not movable:
        return ""

    largest = max(sorted(movable), key=lambda name: len(places[name]))
    hosts = ", ".join(sorted(map(swarm.name_node, movable[largest])))
    command = commands.make("restart", SERVICE=largest)
    return (
        f"No replicated service runs on {hosts}, since swarm moves no running task: "
        f"'{command}' spreads that service."
    )


def _may_move(spec: Plain) -> bool:
    """True if new tasks on other hosts neither repeat work nor leave data behind."""
    if Service(spec).restart_condition == "none":
        return False
    return not homes.list_data(spec, homes.Kind.DISK, homes.Kind.HOST)

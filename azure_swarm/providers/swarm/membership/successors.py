"""Which nodes must serve before another one leaves, as pure functions.

It also matters since when they serve: the load balancer sends a new host nothing at first.
"""

import dataclasses
import datetime
from collections.abc import Container, Sequence

from azure_swarm.engine_api import ApiObject, Service, constraints, judgement
from azure_swarm.engine_api.nodes import read_hostname

# The clocks of hosts may differ by minutes, but not by an hour.
_LONGEST_DIFFERENCE = 3_600
read_time = datetime.datetime.fromisoformat
"""Reads a time as the engine writes it; of its nanoseconds, the microseconds stay."""


@dataclasses.dataclass(frozen=True)
class Ages:
    """How long nodes have served.

    Their clocks may differ by minutes, so a short age is measured with our own clock.
    """

    first_seen: dict[tuple[str, str], float]
    """When this run first saw a node serve, by its id and the start that it reports."""
    now: float
    managers_now: datetime.datetime

    def measure(self, node_id: str, since: str) -> float:
        """Return for how many seconds a node has served at least."""
        first_seen = self.first_seen.setdefault((node_id, since), self.now)
        observed = self.now - first_seen
        claimed = (self.managers_now - read_time(since)).total_seconds()
        return claimed if claimed > _LONGEST_DIFFERENCE else observed


def list_missing(
    services: Sequence[ApiObject],
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    *,
    leaving: str,
    retired: Container[str] = (),
    ages: Ages,
    ready_seconds: float,
) -> list[str]:
    """List, as "<service> on <node>", what must serve before the node `leaving` may go.

    A service that does not serve there needs no successor. Without a `leaving` node,
    global services must run on all of their nodes; one that has several nodes and runs
    on none is ignored. With published ports, a node must have served for `ready_seconds`,
    since the load balancer sends it nothing before. `retired` nodes get no more requests.
    """
    names = {node["ID"]: read_hostname(node) or node["ID"] for node in nodes}
    staying = [
        node for node in nodes if node["ID"] != leaving and node["ID"] not in retired
    ]

    missing: list[str] = []
    for service in services:
        seconds = ready_seconds if Service(service).publish_modes else 0.0
        successors = _list_successors(service, tasks, staying, leaving)
        for node_id, since in successors.items():
            if not since or ages.measure(node_id, since) < seconds:
                place = names.get(node_id, "another node")
                missing.append(f"{service['Spec']['Name']} on {place}")
    return missing


def _list_successors(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    staying: Sequence[ApiObject],
    leaving: str,
) -> dict[str, str]:
    """Return the ids of the nodes that must serve, with the time since when they do.

    An empty time means that a node does not serve yet. An empty id stands for any node.
    """
    wanted = [
        task
        for task in tasks
        if task["ServiceID"] == service["ID"] and task["DesiredState"] == "running"
    ]
    running = {
        str(task.get("NodeID")): str(task["Status"]["Timestamp"])
        for task in judgement.list_in(wanted, "running")
    }
    eligible = judgement.list_eligible(service, staying)

    if Service(service).is_daemon:
        if leaving and leaving not in running:
            return {}
        if not leaving and not running and len(eligible) != 1:
            return {}
        return {node_id: running.get(node_id, "") for node_id in eligible}

    modes = Service(service).publish_modes
    if not leaving or not running or not modes:
        return {}
    if "host" not in modes:
        # Every node forwards the port, from the moment when it became active.
        return {
            str(node["ID"]): str(node["UpdatedAt"])
            for node in staying
            if constraints.takes_tasks(node)
        }

    # A task that waits for room has no node.
    others = {task.get("NodeID") or leaving for task in wanted} - {leaving}
    if leaving not in running or not others or not eligible:
        return {}
    successors = {
        node_id: running.get(node_id, "") for node_id in eligible if node_id in others
    }
    # If all others are leaving too, one of them must have moved first.
    return successors or {"": ""}

"""Pure functions that determine which nodes must be serving before another node leaves.

How long they have been serving also matters, because the load balancer does not send requests to a
new host immediately.
"""

import dataclasses
import datetime
from collections.abc import Container, Sequence

from azure_swarm.engine_api import ApiObject, Service, constraints, rollout_status
from azure_swarm.engine_api.nodes import read_hostname

# The clocks of hosts may differ by minutes, but not by an hour.
_LONGEST_DIFFERENCE = 3_600
read_time = datetime.datetime.fromisoformat
"""Parses a Docker timestamp, truncating nanoseconds to microseconds."""


@dataclasses.dataclass(frozen=True)
class Ages:
    """Measures how long nodes have been serving.

    Host clocks may differ by minutes, so short durations are measured with the local clock.
    """

    first_seen: dict[tuple[str, str], float]
    """When this run first saw each node serving, keyed by node id and reported start time."""
    now: float
    managers_now: datetime.datetime

    def measure(self, node_id: str, since: str) -> float:
        """Return a lower bound, in seconds, for how long a node has been serving."""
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
    """List each "<service> on <node>" that must still become ready before `leaving` may leave.

    A service that is not served by the leaving node needs no replacement. If `leaving` is empty,
    global services must run on all their eligible nodes, except that a service with several
    eligible nodes and no running task is ignored. For a service with published ports, a node must
    have been serving for `ready_seconds`, because the load balancer does not use it sooner.
    `retired` nodes are skipped, because they no longer receive requests.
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
    """Map the id of each node that must provide a service to the time it started serving.

    An empty time means that the node is not serving yet. An empty id stands for any node.
    """
    wanted = [
        task
        for task in tasks
        if task["ServiceID"] == service["ID"] and task["DesiredState"] == "running"
    ]
    running = {
        str(task.get("NodeID")): str(task["Status"]["Timestamp"])
        for task in rollout_status.list_in(wanted, "running")
    }
    eligible = rollout_status.list_eligible(service, staying)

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

    # A task that is waiting for capacity has no node.
    others = {task.get("NodeID") or leaving for task in wanted} - {leaving}
    if leaving not in running or not others or not eligible:
        return {}
    successors = {
        node_id: running.get(node_id, "") for node_id in eligible if node_id in others
    }
    # If all other tasks are also on leaving nodes, one task must move first.
    return successors or {"": ""}

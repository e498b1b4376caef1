"""Checks whether a drain, or new labels or roles, stop all tasks of a service at once.

Swarm stops a task as soon as its node no longer suits it, regardless of `update_config`.
"""

from collections.abc import Callable

from azure_swarm.boot import host_names
from azure_swarm.engine_api import (
    NodeFacts,
    Service,
    constraints,
    homes,
    rollout_status,
)
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import quorum
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import copies, data_loss

_STORAGE = f"node.labels.{homes.STORAGE_LABEL}"


async def check(
    client: SwarmClient,
    before: data_loss.Specs,
    after: data_loss.Specs,
    warn: Callable[[str], None],
) -> None:
    """Raise a `ResourceError` if such a service could move without downtime, and warn otherwise.

    Services of the storage host are exempt, because they stop for a move of the data disk.
    """
    facts = await copies.read_swarm(client)
    planned = data_loss.plan_nodes(facts.nodes, before, after)
    for service in facts.services:
        spec = Service(service)
        # An interrupted update may have left tasks on hosts that no longer suit them anyway.
        current = copies.list_suitable(spec.source, facts.nodes)
        hosts = facts.answering.intersection(facts.list_running(service), current)
        suitable = copies.list_suitable(spec.source, planned)
        is_removed = client.planned_mounts and spec.name not in client.planned_mounts
        if not hosts or not hosts.isdisjoint(suitable) or spec.is_job or is_removed:
            continue
        rules = filter(None, map(constraints.parse, spec.constraints))
        if any(rule.key == _STORAGE and rule.equal for rule in rules):
            continue
        text = (
            f"The new labels or role of {', '.join(sorted(hosts))} stop all tasks of service "
            f"'{spec.name}' before new tasks start."
        )
        if spec.starts_first or not spec.is_single:
            raise kit.ResourceError(
                f"{text} First deploy the new hosts and labels beside the old ones. Then change "
                "the service's placement constraints, drain its hosts, or remove it. Change the "
                "old labels and roles last."
            )
        warn(text)


async def check_drain(client: SwarmClient, node_id: str) -> None:
    """Raise `Refused` if only hosts that are down could take over a node's tasks or traffic.

    The program has checked the planned hosts, but cannot know whether they run.
    """
    nodes = await client.list_node_objects()
    own = [
        one for one in nodes if one["ID"] == node_id and constraints.takes_tasks(one)
    ]
    others = [one for one in nodes if one["ID"] != node_id]
    down = [
        one
        for one in others
        if NodeFacts(one).state == "down" and one["Spec"]["Availability"] == "active"
        if host_names.matches_any(NodeFacts(one).hostname, client.planned_hosts or ())
    ]
    if not (own and down):
        return

    # The load balancer uses only the workers, if there are any.
    workers = [one for one in nodes if one["Spec"]["Role"] == "worker"]
    is_last_worker = list(filter(constraints.takes_tasks, workers)) == own
    ends_traffic = is_last_worker and any(one in workers for one in down)
    facts = await copies.read_swarm(client)
    host = facts.name_node(node_id)
    for service in facts.services:
        spec = Service(service)
        is_here = host in facts.list_running(service) and not spec.is_job
        is_stranded = is_here and not rollout_status.list_eligible(service, others)
        needs_them = is_stranded and copies.list_suitable(spec.source, down)
        if needs_them or (ends_traffic and spec.published):
            names = ", ".join(sorted(NodeFacts(one).hostname for one in down))
            raise quorum.Refused(
                f"Host '{host}' was not drained, because service '{spec.name}' needs it while "
                f"{names} is down. Recover or replace that host first."
            )

"""Groups findings under their root causes, without I/O.

A finding names the topics that it is `about`, and the topics that it `explains`. A topic is a
string that the functions of this module make, such as "health of shop_web".
"""

import dataclasses
from collections.abc import Collection, Iterable

from azure_swarm.engine_api import Service, constraints, disk, names, rollout_status
from azure_swarm.operate.health.observations import Observation, Swarm
from azure_swarm.operate.messages import Finding, Impact

QUORUM = "quorum"
"""The topic of a swarm in which no manager responds."""
DISK_MOVE = "disk move"
"""The topic of the paused services and node labels that an unfinished disk move leaves."""


def host(name: str) -> str:
    """Return the topic of a host's connection, swarm membership and node."""
    return f"host {name}"


def placement(service: str) -> str:
    """Return the topic of a service's tasks that swarm cannot schedule, or has lost."""
    return f"placement of {service}"


def health(service: str) -> str:
    """Return the topic of a service's failing tasks, ports and sites."""
    return f"health of {service}"


def spec(service: str) -> str:
    """Return the topic of a service's failed update, and of its drift."""
    return f"spec of {service}"


def url(name: str) -> str:
    """Return the topic of a published port's URL. `name` is like `shop_web:80`."""
    return f"URL of {name}"


def group(findings: Iterable[Finding]) -> list[Finding]:
    """Return the root causes among ordered findings, each with its symptoms.

    A finding is a symptom of the first earlier cause that explains one of its topics. That cause
    then also explains whatever the symptom explains. Causes of an outage come before mere risks.
    """
    roots: list[Finding] = []
    for finding in findings:
        for index, root in enumerate(roots):
            if not set(root.explains).isdisjoint(finding.about):
                roots[index] = dataclasses.replace(
                    root,
                    explains=[*root.explains, *finding.explains],
                    symptoms=(*root.symptoms, finding),
                )
                break
        else:
            roots.append(finding)
    return sorted(roots, key=lambda root: -max(get_impact(root), Impact.UPDATE))


def get_impact(root: Finding) -> Impact:
    """Return the worst impact of a finding and its symptoms."""
    return max(finding.impact for finding in (root, *root.symptoms))


def list_host_effects(observation: Observation, hosts: Collection[str]) -> list[str]:
    """List the topics that the failure of these hosts explains."""
    topics = list(map(host, hosts))
    desired = observation.desired
    swarm = observation.swarm
    # Without the swarm's tasks, no other cause of a failing service can be found.
    if swarm is None or set(desired.targets) <= set(hosts):
        topics += map(health, desired.services)
    if swarm is None:
        return topics

    if _has_data_disk(observation, swarm, hosts):
        topics.append(DISK_MOVE)
    node_ids = [
        node["ID"] for node in swarm.nodes if swarm.name_node(node["ID"]) in hosts
    ]
    for name in swarm.specs:
        follows_disk = DISK_MOVE in topics and disk.follows(swarm.specs[name])
        if follows_disk or _misses_nodes(swarm, name, node_ids):
            topics.append(placement(name))
            topics += list_service_effects(swarm, name, node_ids)
    return topics


def _has_data_disk(
    observation: Observation,
    swarm: Swarm,
    hosts: Collection[str],
) -> bool:
    """True if one of these hosts has the data disk, or had it before an unfinished move."""
    holders = [swarm.name_node(node["ID"]) for node in swarm.nodes if disk.is_on(node)]
    return any(name in hosts for name in [observation.storage_host, *holders])


def _misses_nodes(swarm: Swarm, name: str, node_ids: Collection[str]) -> bool:
    """True if a service has fewer tasks than it would have with these nodes."""
    tasks = swarm.list_tasks(name)
    if rollout_status.finds_no_node(rollout_status.list_alive(tasks, swarm.nodes)):
        nodes = [node for node in swarm.nodes if node["ID"] in node_ids]
        absent = [node for node in nodes if not constraints.takes_tasks(node)]
        return any(rollout_status.suits(swarm.specs[name], node) for node in absent)

    # Swarm needs some seconds to notice a lost node, and may never replace its tasks.
    current = swarm.list_running(name) or tasks[:1]
    return any(task.get("NodeID") in node_ids for task in current)


def list_service_effects(
    swarm: Swarm,
    name: str,
    lost_node_ids: Collection[str] = (),
) -> list[str]:
    """List the topics that a service's missing tasks explain.

    If the service has no task left, these include the health of its whole application.
    """
    running = swarm.list_running(name)
    is_serving = any(task["NodeID"] not in lost_node_ids for task in running)
    if is_serving or Service(swarm.specs[name]).is_job:
        return [health(name)]
    return list_application_effects(swarm, name)


def list_application_effects(swarm: Swarm, name: str) -> list[str]:
    """List the health topics of a service and of the services that may depend on it.

    Specs do not record dependencies, so every service of the same application counts.
    """
    application = names.get_stack(swarm.specs[name].get("Labels"))
    return [
        health(other)
        for other, other_spec in swarm.specs.items()
        if other == name
        or (application and names.get_stack(other_spec.get("Labels")) == application)
    ]

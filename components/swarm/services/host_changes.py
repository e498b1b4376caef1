"""Refuses to drain or remove the only hosts that can run a deployed service."""

from collections.abc import Mapping
from typing import Any

from azure_swarm.boot import host_names
from azure_swarm.components import inputs, last_update
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.services import placement
from azure_swarm.engine_api import Service, constraints, disk, homes
from azure_swarm.providers.swarm import sdk

Nodes = Mapping[str, plans.HostPlan]
"""The roles, labels and availability of nodes, by host name."""


def make_plan(node: Mapping[str, Any]) -> plans.HostPlan:
    """Return the inputs or outputs of a `SwarmNode` in the form that placement checks need."""
    return plans.HostPlan(
        host_names.strip_generation(node["host"]),
        node["role"],
        size="",
        labels=node.get("labels") or {},
        drained=node.get("availability") == "drain",
    )


class HostChange:
    """The change from a swarm's nodes in the previous state to its planned nodes."""

    def __init__(self, swarm: str, planned: Nodes) -> None:
        own = {*planned, *last_update.find(sdk.Swarm.token, swarm).get("nodes", ())}
        nodes = last_update.list_states(sdk.SwarmNode.token)
        self._before = {
            one["host"]: make_plan(one) for one in nodes if one.get("host") in own
        }
        self._after = planned

    def check(self, resource: str, spec: Mapping[str, Any]) -> None:
        """Raise a `ComponentError` if a service would be without a host, even for a while."""
        service = Service(spec)
        deployed = Service(last_update.find(sdk.Service.token, resource).get("spec"))
        is_serving = deployed.is_readable and service.tasks.high and not service.is_job
        if self._before == self._after or not is_serving:
            return
        if disk.follows(spec):
            self._check_disk_move(service.name)
            return
        if not _list_suitable(service, self._after):
            # A global service without ports only serves the hosts that it runs on.
            is_needed = service.published or not service.is_daemon
            if is_needed and _list_suitable(service, self._before):
                raise inputs.ComponentError(
                    f"Service '{service.name}' would have no host left to run on. Keep an "
                    "active host that suits its placement constraints, or change them."
                )
            return

        current = _list_suitable(deployed, self._before)
        drained = {host for host, plan in self._after.items() if plan.drained}
        if not current or not current.issubset(drained):
            return
        # A worker is drained after the other nodes have changed, but before the services.
        waits = any(self._after[host].role == "worker" for host in current)
        if not (waits and _list_suitable(deployed, self._after)):
            raise _make_refusal(service.name, current)

    def _check_disk_move(self, service: str) -> None:
        """Refuse to drain a manager with the data disk before the next storage host has joined."""
        for host in _list_storage(self._before) & self._after.keys():
            plan = self._after[host]
            joining = _list_storage(self._after) - self._before.keys()
            if plan.drained and plan.role == "manager" and joining:
                raise _make_refusal(service, {host})


def _make_refusal(service: str, hosts: set[str]) -> inputs.ComponentError:
    return inputs.ComponentError(
        f"Service '{service}' could stop, because {', '.join(sorted(hosts))} would be drained "
        "before another host can run it. Deploy the other changes first, and drain in a "
        "second update."
    )


def _list_storage(nodes: Nodes) -> set[str]:
    return {host for host, plan in nodes.items() if homes.STORAGE_LABEL in plan.labels}


def _list_suitable(service: Service, nodes: Nodes) -> set[str]:
    # A `HostPlan` does not know its full host name, so no name excludes it.
    rules = filter(None, map(constraints.parse, service.constraints))
    excluded = [
        one.value for one in rules if one.key == "node.hostname" and not one.equal
    ]
    suitable = set()
    for host, plan in nodes.items():
        is_excluded = any(host_names.matches(name, host) for name in excluded)
        if placement.can_run(service.source, plan) and not is_excluded:
            suitable.add(host)
    return suitable

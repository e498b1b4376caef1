"""Describes the hosts that a cluster should have, before they are created.

Such a plan can come from settings, a file or an autoscaler.
"""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence

from azure_swarm.boot import host_names
from azure_swarm.components import inputs
from azure_swarm.engine_api import constraints

ROLES = ("manager", "worker")
SIZE = "Standard_B2als_v2"
# Node attributes that are unknown until the host is deployed.
_UNKNOWN = ("node.id", "node.ip", "node.platform.arch")


@dataclasses.dataclass(frozen=True)
class HostPlan(inputs.Options):
    """A planned host."""

    name: str
    """The logical host name without the generation suffix, such as worker-0."""
    role: str = "manager"
    """The swarm role: manager or worker."""
    size: str = SIZE
    """The VM size."""
    labels: Mapping[str, str] = dataclasses.field(default_factory=dict, hash=False)
    """The node's labels."""
    zone: str = ""
    """The availability zone; empty for none."""
    drained: bool = False
    """Whether the host is drained, so that it does not run tasks."""

    def satisfies(self, constraint: constraints.Constraint) -> bool:
        """True if the host will satisfy a placement constraint, or if that is not yet known."""
        key = constraint.key
        if key in _UNKNOWN:
            return True
        if key == "node.hostname":
            # The constraint may include the generation suffix, but the planned name does not.
            name = host_names.strip_generation(constraint.value.lower())
            return not constraint.equal or name == self.name
        if key.startswith("node.labels."):
            label = key.removeprefix("node.labels.")
            return constraints.holds(constraint, self.labels.get(label, ""))
        if key.startswith("engine.labels."):
            # The hosts' engines have no labels.
            return constraints.holds(constraint, "")
        facts = {"node.role": self.role, "node.platform.os": "linux"}
        return constraints.holds(constraint, facts.get(key))


def make_plan(
    managers: int = 1,
    workers: int = 0,
    *,
    size: str = SIZE,
    zones: Sequence[str] = (),
) -> list[HostPlan]:
    """Plan hosts named manager-0, worker-0 and so on, spread round-robin over the zones."""
    hosts = []
    for role, count in zip(ROLES, (managers, workers), strict=True):
        for index in range(count):
            # The zone depends only on the index, so adding a host does not move other hosts.
            zone = zones[index % len(zones)] if zones else ""
            hosts.append(HostPlan(f"{role}-{index}", role, size, zone=zone))
    return hosts


def find_balanced_role(hosts: Sequence[HostPlan]) -> str:
    """Return the role that receives load balancer traffic: worker if any exist, else manager."""
    return "worker" if any(host.role == "worker" for host in hosts) else "manager"


def list_idle_entries(hosts: Sequence[HostPlan]) -> list[str]:
    """List the hosts meant to receive load balancer traffic, but only if all are drained.

    If at least one such host is not drained, the list is empty.
    """
    role = find_balanced_role(hosts)
    entries = [host for host in hosts if host.role == role]
    if not all(host.drained for host in entries):
        return []
    return [host.name for host in entries]


def list_conflicts(
    hosts: Sequence[HostPlan],
    *,
    has_traffic: bool,
) -> Iterator[inputs.Conflict]:
    """Report unknown roles, and a plan that drains every host that receives traffic."""
    for host in hosts:
        if host.role not in ROLES:
            expected = "manager or worker, or the host would not join the swarm"
            field = f"the role of host {host.name!r}"
            yield inputs.Conflict(field, expected, host.role)

    idle = list_idle_entries(hosts)
    if has_traffic and idle:
        expected = (
            f"a plan that leaves at least one of {', '.join(idle)} undrained: "
            "they receive traffic"
        )
        yield inputs.Conflict("hosts", expected, idle)

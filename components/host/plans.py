"""The plan of a cluster's hosts, before any of them exists.

A setting, a file or an autoscaler can make one.
"""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence

from azure_swarm.boot import host_names
from azure_swarm.components import inputs
from azure_swarm.engine_api import constraints

ROLES = ("manager", "worker")
SIZE = "Standard_B2als_v2"
# What only a deployment knows of a node.
_UNKNOWN = ("node.id", "node.ip", "node.platform.arch")


@dataclasses.dataclass(frozen=True)
class HostPlan(inputs.Options):
    """A planned host."""

    name: str
    """The logical name, without the generation."""
    role: str = "manager"
    """manager or worker."""
    size: str = SIZE
    """The VM size."""
    labels: Mapping[str, str] = dataclasses.field(default_factory=dict, hash=False)
    """The node's labels."""
    zone: str = ""
    """The availability zone; empty for none."""
    drained: bool = False
    """True if it runs no tasks."""

    def satisfies(self, constraint: constraints.Constraint) -> bool:
        """True if the host will satisfy a placement constraint, or nobody knows yet."""
        key = constraint.key
        if key in _UNKNOWN:
            return True
        if key == "node.hostname":
            # The file may name the generation, which the plan's name lacks.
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
    """Return manager-0, …, worker-0, …, spread over the zones."""
    hosts = []
    for role, count in zip(ROLES, (managers, workers), strict=True):
        for index in range(count):
            # The zone depends only on the index, so that a new host moves no other.
            zone = zones[index % len(zones)] if zones else ""
            hosts.append(HostPlan(f"{role}-{index}", role, size, zone=zone))
    return hosts


def find_balanced_role(hosts: Sequence[HostPlan]) -> str:
    """Return the role that receives connections: managers only do if there are no workers."""
    return "worker" if any(host.role == "worker" for host in hosts) else "manager"


def list_idle_entries(hosts: Sequence[HostPlan]) -> list[str]:
    """List the hosts that should receive connections, if all of them are drained."""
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
    """List unknown roles, and a drain of all hosts that receive traffic."""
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

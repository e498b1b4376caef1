"""The plan of a cluster's hosts, before any of them exists.

A setting, a file or an autoscaler can make one.
"""

import dataclasses
from collections.abc import Mapping, Sequence

from azure_swarm.components import inputs

ROLES = ("manager", "worker")
SIZE = "Standard_B2als_v2"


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


def make_plan(
    managers: int = 1, workers: int = 0, *, size: str = SIZE, zones: Sequence[str] = ()
) -> list[HostPlan]:
    """Return hosts named manager-0, worker-0 and so on, managers first, spread over the zones."""
    return [
        # The zone depends only on the index, so that a new host does not move the others.
        HostPlan(
            f"{role}-{index}",
            role,
            size,
            zone=zones[index % len(zones)] if zones else "",
        )
        for role, count in zip(ROLES, (managers, workers), strict=True)
        for index in range(count)
    ]


def find_balanced_role(hosts: Sequence[HostPlan]) -> str:
    """Return the role that receives connections: managers only do if there are no workers."""
    return "worker" if any(host.role == "worker" for host in hosts) else "manager"


def list_idle_entries(hosts: Sequence[HostPlan]) -> list[str]:
    """List the hosts that receive connections if all of them are drained: then nobody answers."""
    role = find_balanced_role(hosts)
    entries = [host for host in hosts if host.role == role]
    return (
        [host.name for host in entries] if all(host.drained for host in entries) else []
    )

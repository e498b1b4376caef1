"""Declares the resources that take a last snapshot before a data disk goes.

Pulumi deletes in the reverse order of dependencies. One resource depends only on the disk, so its
snapshot has the last writes of the hosts. The other depends on everything else, so its trial fails
before anything is deleted, even with `--continue-on-error`. The result depends on the previous
state.
"""

from collections.abc import Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm import failures
from azure_swarm.components import last_update
from azure_swarm.components.swarm import swarm_cluster
from azure_swarm.components.swarm.volumes import failover
from azure_swarm.engine_api import disk
from azure_swarm.providers.swarm import sdk


def declare(
    parent: pulumi.ComponentResource,
    managed: pulumi.CustomResource,
    node: sdk.SwarmNode,
    cluster: swarm_cluster.SwarmCluster,
    services: Mapping[str, Sequence[str]],
    others: list[pulumi.Resource],
    *,
    protect: bool,
) -> None:
    """Guard the disk `managed` of a `VolumeDisk`, which is attached to `node`.

    `others` collects the resources that the program declares from the network on. No lock can
    precede the trial, so a protected cluster must `protect` it too.
    """
    name = parent.pulumi_resource_name
    mounted = disk.collect_volumes(services)
    last_name = f"{name}-last-snapshot"
    previous = last_update.find(sdk.SnapshotOnDelete.token, last_name)
    stored = set(previous.get("volumes", ()))
    if not previous and last_update.find_disk_gib(name):
        # Nothing records what this disk has stored, so its name stands for unknown volumes.
        known = disk.list_known_volumes(failover.find_attachment(name))
        stored = mounted.union(known) or {name}

    async def list_volumes() -> list[str]:
        # Without its host, no service can write to the disk.
        is_usable = await failures.list_succeeded([node])
        return sorted(stored | mounted if is_usable else stored)

    volumes: pulumi.Output[list[str]] = pulumi.Output.from_input(list_volumes())
    args: sdk.SnapshotOnDeleteArgs = {
        "disk_id": managed.id,
        "volumes": volumes,
        "expendable": volumes.apply(set(cluster.allow_data_loss).issuperset),
    }
    sdk.SnapshotOnDelete(last_name, args, pulumi.ResourceOptions(parent=parent))
    after: Any = pulumi.Output.from_input(_list_preceding(node, cluster, others))
    opts = pulumi.ResourceOptions(parent=parent, depends_on=after, protect=protect)
    trial_args: sdk.SnapshotOnDeleteArgs = {**args, "trial": True}
    trial = sdk.SnapshotOnDelete(f"{name}-trial-snapshot", trial_args, opts)
    # Otherwise the trial and a service that depends on the disk would wait for each other.
    parent._childResources.remove(trial)
    others.remove(trial)


def omit_guards(resources: Sequence[pulumi.Resource]) -> list[pulumi.Resource]:
    """Return the resources that others may wait for. A trial waits for those others itself."""
    return [one for one in resources if not isinstance(one, sdk.SnapshotOnDelete)]


async def _list_preceding(
    node: sdk.SwarmNode,
    cluster: swarm_cluster.SwarmCluster,
    others: Sequence[pulumi.Resource],
) -> Sequence[pulumi.Resource]:
    # By the time the host has joined, the program has declared everything.
    await node.urn.future()
    succeeded = await failures.list_succeeded(others)
    record = await cluster.record.as_dependency.future()
    return [*succeeded, record] if record else succeeded

"""Finds the volumes that are on the hosts' own disks, and have yet to be copied."""

import asyncio
import dataclasses
from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, constraints, disk
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence, judgement
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk


@dataclasses.dataclass(frozen=True)
class LocalVolume:
    """A volume, and the host whose data counts. The `others` have one of that name."""

    name: str
    host: str
    kib: int
    others: Sequence[str]


async def list_volumes(
    client: SwarmClient,
    services: Sequence[ApiObject],
    storage_host: str,
) -> list[LocalVolume]:
    """List the volumes that are new to the disk, each with the host that has its data.

    That is the host of the service's last task. Raises a `ResourceError` if it does not
    answer: the service would start without its data.
    """
    nodes = await client.request("GET", "/nodes")
    hosts = {node["ID"]: read_hostname(node) for node in nodes}
    ready = [read_hostname(node) for node in nodes if constraints.is_ready(node)]

    found: dict[str, LocalVolume] = {}
    for service in services:
        tasks = await convergence.list_tasks(client, {"service": [service["ID"]]})
        placed = [task for task in tasks if task.get("NodeID")]
        placed.sort(key=lambda task: str(task["CreatedAt"]), reverse=True)
        if placed and disk.follows({"TaskTemplate": placed[0]["Spec"]}):
            continue

        used = [hosts[task["NodeID"]] for task in placed if task["NodeID"] in hosts]
        names = disk.list_volumes(service["Spec"])
        if used and used[0] not in ready:
            for name in names:
                if name not in client.options.allow_data_loss:
                    raise kit.ResourceError(
                        f"Volume '{name}' cannot be copied to the disk for volumes, "
                        f"since its host '{used[0]}' does not answer; "
                        "bring the host back, or name the volume in allowDataLoss."
                    )

        answers = await asyncio.gather(
            *(HostDisk(client, host).list_local(names) for host in ready)
        )
        sizes = dict(zip(ready, answers, strict=True))
        by_preference = dict.fromkeys([*used, storage_host, *ready])
        candidates = [host for host in by_preference if host in ready]
        for name in names:
            owners = [host for host in candidates if name in sizes[host]]
            # What a server has written counts for more than what a job has prepared.
            if name in found and judgement.runs_once(service, tasks):
                continue
            if owners:
                owner, *others = owners
                found[name] = LocalVolume(name, owner, sizes[owner][name], others)
    return list(found.values())

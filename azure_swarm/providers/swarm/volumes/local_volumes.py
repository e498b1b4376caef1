"""Finds the data that services have on their hosts' own disks, before it is copied to the disk for volumes."""

import asyncio
import dataclasses
from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, constraints, disk
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk


@dataclasses.dataclass(frozen=True)
class LocalVolume:
    """A volume on the host whose data counts. The `others` have a volume of that name, too."""

    name: str
    host: str
    kib: int
    others: Sequence[str]


async def list_volumes(
    client: SwarmClient, services: Sequence[ApiObject], storage_host: str
) -> list[LocalVolume]:
    """List the volumes of services that are new to the disk, each on the host of the service's last task.

    Raise a `ResourceError` if that host does not answer: the service would start without its data.
    """
    nodes = await client.request("GET", "/nodes")
    hosts = {node["ID"]: read_hostname(node) for node in nodes}
    ready = [read_hostname(node) for node in nodes if constraints.is_ready(node)]
    found = dict[str, LocalVolume]()
    for service in services:
        tasks = await _list_placed(client, service)
        if tasks and disk.follows({"TaskTemplate": tasks[0]["Spec"]}):
            continue
        used = [hosts[task["NodeID"]] for task in tasks if task["NodeID"] in hosts]
        names = disk.list_volumes(service["Spec"])
        if used and used[0] not in ready:
            _refuse_silent(names, used[0], client.options.allow_data_loss)
        answers = await asyncio.gather(
            *(HostDisk(client, host).list_local(names) for host in ready)
        )
        sizes = dict(zip(ready, answers, strict=True))
        preferred = [
            host
            for host in dict.fromkeys([*used, storage_host, *ready])
            if host in ready
        ]
        for name in names:
            if owners := [host for host in preferred if name in sizes[host]]:
                found[name] = LocalVolume(
                    name, owners[0], sizes[owners[0]][name], owners[1:]
                )
    return list(found.values())


async def _list_placed(client: SwarmClient, service: ApiObject) -> list[ApiObject]:
    """List the tasks of a service that got a node, the latest first."""
    tasks = await convergence.list_tasks(client, {"service": [service["ID"]]})
    placed = [task for task in tasks if task.get("NodeID")]
    return sorted(placed, key=lambda task: str(task["CreatedAt"]), reverse=True)


def _refuse_silent(volumes: Sequence[str], host: str, allowed: Sequence[str]) -> None:
    for volume in volumes:
        if volume not in allowed:
            raise kit.ResourceError(
                f"Volume '{volume}' cannot be copied to the disk for volumes, "
                f"since its host '{host}' does not answer; "
                "bring the host back, or name the volume in allowDataLoss."
            )

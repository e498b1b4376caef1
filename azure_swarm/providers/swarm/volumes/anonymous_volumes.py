"""Finds the anonymous volumes of running tasks, and refuses changes that would lose their files.

Swarm deletes such a volume with its task. A service's spec does not show a `VOLUME` of its
image, so this module inspects the containers.
"""

import asyncio
import contextlib
import dataclasses
import posixpath
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from azure_swarm.engine_api import ApiObject, Service, homes, mounts
from azure_swarm.providers.swarm.transport.hosts import Hosts, HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import copies, data_loss
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk

_SERVICE_LABEL = "com.docker.swarm.service.name"


@dataclasses.dataclass(frozen=True)
class Volume:
    """An anonymous volume of a running task."""

    service: str
    host: str
    container: str
    name: str
    path: str

    def is_replaced(self, wanted: Mapping[str, ApiObject]) -> bool:
        """True if the service's new spec has a named volume or bind mount at this volume's path.

        `mount_changes` checks such a replacement for data loss.
        """
        return mounts.has_source(wanted.get(self.service, {}), self.path)

    def describe_loss(self, event: str) -> data_loss.Loss:
        """Describe the loss of this volume in an event such as "this update"."""
        return data_loss.Loss(
            mounts.make_volume_name(self.service, self.path),
            f"Service '{self.service}' has an anonymous volume at {self.path}. To keep its "
            "files, mount a named volume at exactly that path: 'up' copies them. If they "
            f"are disposable, {homes.advise_ephemeral(self.path)}. Otherwise, {event} "
            "discards the files",
        )


async def list_on_host(hosts: Hosts, host: str) -> list[Volume]:
    """List the anonymous volumes of the tasks that run on a host."""
    engine = await hosts.engine(host)
    return list(_read(host, await engine.request("GET", "/containers/json") or ()))


def _read(host: str, containers: Iterable[ApiObject]) -> Iterator[Volume]:
    for container in containers:
        service = (container.get("Labels") or {}).get(_SERVICE_LABEL)
        for mount in container.get("Mounts") or ():
            if service and mounts.is_anonymous(mount.get("Name") or ""):
                path = posixpath.normpath(mount["Destination"])
                yield Volume(service, host, container["Id"], mount["Name"], path)


async def list_guarded(
    client: SwarmClient,
    facts: copies.Facts,
    services: Iterable[ApiObject],
) -> list[Volume]:
    """List the anonymous volumes that may hold the data of long-running single-task services.

    Unreachable hosts are skipped, because swarm replaces their tasks anyway.
    """
    specs = {}
    hosts = set()
    for service in services:
        view = Service(service)
        has_one_task = view.is_single or data_loss.is_tied_global(service, facts.nodes)
        if has_one_task and not view.is_job:
            specs[view.name] = view.source
            hosts.update(facts.list_running(service))
    found: list[Volume] = []

    async def ask(host: str) -> None:
        with contextlib.suppress(HostUnreachable):
            found.extend(await list_on_host(client.hosts, host))

    def is_guarded(volume: Volume) -> bool:
        if volume.service not in specs or homes.is_cache(volume.path):
            return False
        live = specs[volume.service]
        planned = client.planned_mounts.get(volume.service, {})
        if any(homes.is_ephemeral(spec, volume.path) for spec in (live, planned)):
            return False
        return volume.name not in homes.list_volumes(live)

    await asyncio.gather(*map(ask, sorted(hosts - facts.silent)))
    return sorted(filter(is_guarded, found), key=dataclasses.astuple)


async def refuse_loss(
    client: SwarmClient,
    volumes: Iterable[Volume],
    event: str,
    warn: Callable[[str], None],
) -> None:
    """Refuse an operation that would delete anonymous volumes to which tasks have written.

    `event` names the operation in the message. A volume in `allowDataLoss` causes only a
    warning.
    """
    losses = [
        volume.describe_loss(event)
        for volume in volumes
        if await HostDisk(client, volume.host).is_written(volume.container, volume.name)
    ]
    data_loss.refuse(losses, client.options.allow_data_loss, warn)


def mount_by_name(spec: ApiObject, volumes: Iterable[Volume]) -> dict[str, Any]:
    """Return a copy of a spec that mounts its anonymous volumes like host-local named volumes."""
    named = [
        {"Type": "volume", "Source": volume.name, "Target": volume.path}
        for volume in volumes
        if volume.service == spec["Name"]
    ]
    return (
        mounts.replace(spec, [*Service(spec).mounts, *named]) if named else dict(spec)
    )

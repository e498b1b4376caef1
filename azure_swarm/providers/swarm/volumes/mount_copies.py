"""Copies a container path's files to its new volume, and switches the services to that volume."""

import functools
from collections.abc import Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, Service, disk, mounts
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import data_loss, mount_changes
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk


async def perform(
    client: SwarmClient,
    context: kit.Context,
    host: str,
    transfer: mount_changes.Transfer,
    services: Sequence[ApiObject],
) -> None:
    """Copy a mount's files to its new volume on the data disk, while its services are paused.

    The paused services get the new mount immediately, so that a rollback cannot return them to
    the old files.
    """
    source = transfer.old.data
    volume = transfer.new.data
    root = f"{disk.FOLDER}/{source}" if transfer.host == data_loss.DISK else source
    if transfer.sources and not transfer.is_copied:
        context.progress(f"copying files to volume {volume}")
        await HostDisk(client, host).import_files(root, transfer.old.subpath, volume)
    if transfer.has_files:
        context.warn(_describe_result(client, transfer, root))

    for service in services:
        spec = service["Spec"]
        if spec["Name"] in transfer.services and disk.is_paused(spec):
            switch = functools.partial(_switch, transfer)
            await client.change(f"/services/{service['ID']}", switch)


def _describe_result(
    client: SwarmClient, transfer: mount_changes.Transfer, root: str
) -> str:
    path = f"{root}/{transfer.old.subpath}".rstrip("/")
    originals = f"are kept in '{path}' on {transfer.host}"
    if transfer.host in client.leaving:
        originals = f"are deleted with {transfer.host} at the end of this update"
    elif transfer.old.subpath:
        originals += ", a folder that must stay as the mount point"
    return (
        f"Volume '{transfer.new.data}' now has the files of {transfer.changes[0].path}. "
        f"The originals {originals}. Earlier backups do not have the files in this volume, "
        "so run 'backup' after this update."
    )


def _switch(transfer: mount_changes.Transfer, spec: dict[str, Any]) -> None:
    """Edit a service spec to mount the new volume only at the paths whose files were copied."""
    volume = transfer.new.data
    kept = [mount for mount in Service(spec).mounts if mount.get("Source") != volume]
    own = [change for change in transfer.changes if change.service == spec["Name"]]
    spec.update(mounts.replace(spec, [*kept, *(change.new.mount for change in own)]))

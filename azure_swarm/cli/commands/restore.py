"""Restore a volume from a backup.

The volume's current data is kept on the data disk under another name.

Examples:
    azure-swarm restore shop_data
"""

import contextlib
from collections.abc import AsyncIterator, Sequence
from typing import Any

from azure_swarm import hints, operate
from azure_swarm.cli.commands import Command, Option, Subject
from azure_swarm.engine_api import ApiObject, disk
from azure_swarm.operate import terminal
from azure_swarm.operate.azure import backups
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import disk_services, snapshots
from azure_swarm.providers.swarm.volumes.host_disk import COPY_LUN, HostDisk
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk

COMMAND = Command(
    Subject.DATA,
    options=[
        Option("--volume", "the volume, such as shop_data", is_positional=True),
        Option(
            "--from", "the backup to restore; default: the newest", parameter="source"
        ),
    ],
    announces_stack=True,
)


def run(stack: Stack, volume: str, source: str) -> int:
    """Copy a volume from a backup, and restart its services with the restored data."""
    place = backups.require_disk(stack)
    users = [name for name, volumes in place["services"].items() if volume in volumes]
    if not users:
        known = ", ".join(sorted(disk.collect_volumes(place["services"])))
        raise operate.OptionError("VOLUME", f"one of {known}", volume)

    async def restore(hosts: Hosts) -> int:
        async with stack.cloud.open_manager() as azure:
            found = await backups.list_all(azure, snapshots.get_group(place["diskId"]))
            backup = _choose(found, source)

            machine_id = await ManagedDisk(azure, place["diskId"]).find_machine()
            if machine_id.lower() != place["machineId"].lower():
                up = stack.hints.make("up")
                raise operate.ToolError(
                    f"The disk with the volumes is not on {place['host']}: "
                    f"run '{up}' first."
                )

            terminal.show(
                f"{volume} gets the data of {backup.name}. "
                f"{', '.join(users)} will stop for a moment."
            )
            if not stack.cloud.confirm("Go on?"):
                return 1

            client = SwarmClient(hosts, stack.swarm.managers)
            host = HostDisk(client, place["host"])
            services = await _list_services(client, users)
            # While any container still mounts the volume, Docker gives new containers
            # the old files.
            containers = await host.list_users([volume])
            disk_services.refuse_strangers(containers, services, place["host"])

            await host.begin_restore()
            await fetch(azure, host, place, volume, backup)
            kept = await _swap(client, host, volume, users)
            remark = f" What it had is in {disk.FOLDER}/{kept}." if kept else ""
            print(f"Restored {volume}.{remark}")
            return 0

    return stack.connect(restore)


def _choose(found: Sequence[snapshots.Snapshot], source: str) -> snapshots.Snapshot:
    """Return the snapshot named `source`, or the newest snapshot if no name is given."""
    if not found:
        raise operate.ToolError("There is no backup to restore.")
    chosen = next((backup for backup in found if source in ("", backup.name)), None)
    if chosen is None:
        names = ", ".join(backup.name for backup in found)
        raise operate.OptionError("FROM", f"one of the backups ({names})", source)

    taken = [backup.name for backup in found if not backup.is_of_update]
    if not source and chosen.is_of_update and taken:
        terminal.log(
            f"An update has taken {chosen.name}, perhaps after the damage; "
            f"{hints.current().option('FROM', taken[0])} is the newest backup."
        )
    return chosen


async def fetch(
    azure: resource_manager.ResourceManager,
    host: HostDisk,
    place: dict[str, Any],
    volume: str,
    backup: snapshots.Snapshot,
) -> None:
    """Copy a volume from a backup onto the data disk, next to the current volume."""
    async with attach(azure, host, place, backup):
        terminal.log(f"copying {volume}")
        await host.fetch(volume)


@contextlib.asynccontextmanager
async def attach(
    azure: resource_manager.ResourceManager,
    host: HostDisk,
    place: dict[str, Any],
    backup: snapshots.Snapshot,
) -> AsyncIterator[None]:
    """Attach a backup to the storage host as a temporary managed disk."""
    # A fixed name lets each run find a disk left behind by an interrupted run.
    copy = ManagedDisk(azure, f"{place['diskId']}-restore")

    async def discard() -> None:
        if not await copy.exists():
            return
        await host.wait_until_idle()
        if machine_id := await copy.find_machine():
            await copy.detach(machine_id)
        await copy.delete()

    await discard()
    try:
        terminal.log("copying the backup to a disk")
        await copy.create_from(backup.id, ManagedDisk(azure, place["diskId"]))
        await copy.attach(place["machineId"], COPY_LUN)
        yield
    finally:
        await discard()


async def _list_services(client: SwarmClient, names: Sequence[str]) -> list[ApiObject]:
    services = await client.request("GET", "/services")
    return [service for service in services if service["Spec"]["Name"] in names]


async def _swap(
    client: SwarmClient,
    host: HostDisk,
    volume: str,
    users: Sequence[str],
) -> str:
    """Stop the services that use a volume, swap in the restored copy, and start them again.

    Return the name under which the old volume is kept.
    """
    context = kit.Context("restore", "", 0, terminal.log, terminal.log, terminal.log)
    services = await _list_services(client, users)
    try:
        await disk_services.stop(client, context, services)
        return await host.swap(volume)
    finally:
        await disk_services.start(client, context, services)

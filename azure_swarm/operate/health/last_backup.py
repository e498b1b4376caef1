"""Looks up the data disk's most recent backup, for `status` and `doctor`."""

import datetime
from collections.abc import Mapping

from azure_swarm import operate
from azure_swarm.engine_api import disk
from azure_swarm.operate import clouds, terminal
from azure_swarm.operate.azure import backups
from azure_swarm.operate.health.observations import LastBackup
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.volumes import snapshots
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk


def find(desired: state.DesiredSwarm, cloud: clouds.Cloud) -> LastBackup | None:
    """Return the most recent backup that would survive the deletion of the environment.

    Return None if the stack has no data disk.
    """
    if desired.disk is None:
        return None
    disk_id = desired.disk["diskId"]

    async def ask_azure() -> LastBackup:
        azure = cloud.make_manager()
        group_ids = backups.list_groups(disk_id)
        listed = await snapshots.list_snapshots(azure, disk_id, *group_ids)
        found = [backup for backup in listed if not backup.is_of_update]
        idle = datetime.timedelta()
        if desired.backups:
            times = [backup.created for backup in found if backup.is_scheduled]
            idle = min(map(_measure_age, [desired.backups["since"], *times]))
        if found:
            age = _measure_age(found[0].created)
            return LastBackup(found[0].name, age, idle=idle)

        # Without a backup, the data has been at risk since the disk was created.
        managed_disk = await ManagedDisk(azure, disk_id).read()
        age = _measure_age(managed_disk["properties"]["timeCreated"])
        return LastBackup("", age, idle=idle)

    try:
        return operate.run(ask_azure())
    except kit.ResourceError as error:
        return LastBackup(error=str(error))


def list_newer_volumes(backup: LastBackup, added_at: Mapping[str, str]) -> list[str]:
    """List the volumes that were added to the data disk after a backup."""
    if not backup.name:
        return []
    return [name for name, time in added_at.items() if _measure_age(time) < backup.age]


def warn_of_newer_volumes(stack: Stack, backup: LastBackup | None) -> None:
    """Name the mounted volumes whose current files the most recent backup does not have."""
    place = stack.swarm.disk
    if backup is None or place is None:
        return
    newer = list_newer_volumes(backup, state.read_volume_times(stack.export))
    if missing := sorted(
        set(newer).intersection(disk.collect_volumes(place["services"]))
    ):
        terminal.log(
            "These volumes are not backed up, because they were added or renamed after the "
            f"newest backup: {', '.join(missing)}. Run '{stack.hints.make('backup')}'."
        )


def _measure_age(time: str) -> datetime.timedelta:
    return datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(time)

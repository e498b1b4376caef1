"""The newest backup, for `status` and `doctor`."""

import datetime

from azure_swarm import operate
from azure_swarm.operate import clouds
from azure_swarm.operate.health.observations import LastBackup
from azure_swarm.operate.stack import state
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.volumes import snapshots
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk


def find(desired: state.DesiredSwarm, cloud: clouds.Cloud) -> LastBackup | None:
    """Return the newest backup that would outlive the environment.

    Return None if there is no disk.
    """
    if desired.disk is None:
        return None
    disk_id = desired.disk["diskId"]

    async def ask_azure() -> LastBackup:
        async with cloud.open_manager() as azure:
            group_id = snapshots.make_backup_group(snapshots.get_group(disk_id))
            found = await snapshots.list_snapshots(azure, group_id)
            if found:
                return LastBackup(found[0].name, _measure_age(found[0].created))

            # Without a backup, the data has been at risk since the disk was created.
            disk = await ManagedDisk(azure, disk_id).read()
            return LastBackup("", _measure_age(disk["properties"]["timeCreated"]))

    try:
        return operate.run(ask_azure())
    except kit.ResourceError as error:
        return LastBackup(error=str(error))


def _measure_age(time: str) -> datetime.timedelta:
    return datetime.datetime.now(datetime.UTC) - datetime.datetime.fromisoformat(time)

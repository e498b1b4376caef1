"""Takes the snapshot that outlives a data disk, and says where it is."""

import contextlib
import json
import pathlib
from collections.abc import Sequence

lazy import yaml

from azure_swarm import arm, wording
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import managed_disk, snapshots
from azure_swarm.releases import requests

_PRICES = pathlib.Path(arm.__file__).with_name("prices.yaml")


async def keep(
    azure: resource_manager.ResourceManager, disk_id: str, volumes: Sequence[str]
) -> str:
    """Take the snapshot, and return the message about it; empty if the disk is gone already.

    Raise a `ResourceError` if Azure refuses. This needs no host.
    """
    snapshot = await _take(azure, disk_id, volumes, "last")
    if snapshot is None:
        return ""
    prices = yaml.load(_PRICES.read_bytes(), yaml.CSafeLoader)
    return (
        f"Snapshot {snapshot.name} in resource group {_name_group(disk_id)} keeps the data "
        f"disk's volumes: {', '.join(volumes)}. It costs about "
        f"{prices['perMonth']['snapshot']:.2f} {prices['currency']} a month for each GiB of data.\n"
        f"To start a new data disk from it, set {wording.spell('storageSource')} to {snapshot.id}\n"
        "If your program declares a VolumeDisk, set its input source instead.\n"
        "Restored databases keep their old passwords, so deploy them with the same secrets "
        "(docs/backups.md#after-the-environment-is-gone).\n"
        f"To delete it, run: az snapshot delete --ids {snapshot.id}"
    )


async def try_out(
    azure: resource_manager.ResourceManager, disk_id: str, volumes: Sequence[str]
) -> None:
    """Raise the error that `keep` would raise. Only a real snapshot tests policies and quotas."""
    if snapshot := await _take(azure, disk_id, volumes, "trial"):
        # A remaining snapshot is an ordinary backup, which `backups` lists.
        with contextlib.suppress(kit.ResourceError):
            await managed_disk.ManagedDisk(azure, snapshot.id).delete()


async def _take(
    azure: resource_manager.ResourceManager,
    disk_id: str,
    volumes: Sequence[str],
    prefix: str,
) -> snapshots.Snapshot | None:
    if await managed_disk.ManagedDisk(azure, disk_id).is_deleted():
        return None
    try:
        return await snapshots.back_up(azure, disk_id, prefix, keep=None)
    except kit.ResourceError as error:
        # Only `down` can read the setting. Pulumi does not run the program to destroy a stack.
        is_read = requests.read().allow_data_loss is not None
        raise kit.ResourceError(
            f"The data disk stays, because its last snapshot could not be taken. {error}\n"
            "To keep a copy, get the right to create snapshots in the resource group "
            f"{_name_group(disk_id)}, which an owner may have to create first. To delete the "
            f"volumes without a copy, set {wording.spell('allowDataLoss')} to "
            f"{json.dumps(volumes)}{'' if is_read else ', and deploy the cluster with that'}. "
            "Then repeat the deletion."
        ) from error


def _name_group(disk_id: str) -> str:
    return snapshots.make_backup_group(disk_id).rpartition("/")[2]

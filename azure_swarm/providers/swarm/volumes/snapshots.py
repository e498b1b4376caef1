"""Takes, lists and prunes snapshots of the data disk.

Backups outlive the environment, because no Pulumi stack manages their resource groups. One
group holds those of `backup` and of a deleted disk, and another holds scheduled backups. The
snapshots that `up` takes are in the disk's own resource group, and are deleted with it.

If the stack does not own the disk's group, all three kinds are in that group, and our names end
in the disk's suffix. A snapshot belongs to the disk that Azure reports as its source.
"""

import asyncio
import contextlib
import dataclasses
import datetime
import fnmatch
import re
from collections.abc import AsyncIterator

from azure_swarm.arm import shares
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import managed_disk

_BEFORE_UP = "before-up"
_KEPT_BEFORE_UP = 5
_GROUPS_VERSION = "2024-03-01"
_BACKUPS = "-backups"
_SCHEDULED = "-scheduled"
_LONGEST_GROUP = 90


@dataclasses.dataclass(frozen=True)
class Snapshot:
    """A disk snapshot's name, Azure id and creation time in ISO 8601."""

    name: str
    id: str
    created: str

    @property
    def is_of_update(self) -> bool:
        """True if `up` took this snapshot automatically before an update."""
        return self.name.startswith(f"{_BEFORE_UP}-")

    @property
    def is_scheduled(self) -> bool:
        """True if Azure took this snapshot as a scheduled backup."""
        # Azure may change the letter case of an id.
        is_in_own_group = f"{_SCHEDULED}/providers/" in self.id.lower()
        return is_in_own_group or self.name.startswith("AzureBackup_")


def make_snapshot(item: kit.Plain) -> Snapshot:
    """Return the snapshot that a response from Azure describes."""
    return Snapshot(item["name"], item["id"], item["properties"]["timeCreated"])


def get_group(disk_id: str) -> str:
    """Return the id of a disk's resource group."""
    return disk_id.partition("/providers/")[0]


def make_disk_pattern(group_id: str, suffix: str) -> str:
    """Return an id that stands for a cluster's data disk of any name, for listing snapshots."""
    return f"{group_id}/providers/Microsoft.Compute/disks/*{suffix}"


def make_backup_group(disk_id: str) -> str:
    """Return the id of the resource group with a disk's manual backups."""
    return _choose_group(disk_id, _BACKUPS)


def make_schedule_group(disk_id: str) -> str:
    """Return the id of the resource group with a disk's scheduled backups."""
    return _choose_group(disk_id, _SCHEDULED)


def _choose_group(disk_id: str, suffix: str) -> str:
    if shares.find_suffix(disk_id):
        return get_group(disk_id)
    folder, _, name = get_group(disk_id).rpartition("/")
    # Keep the end of a long name: that is where its hash is.
    return f"{folder}/{(name + suffix)[-_LONGEST_GROUP:]}"


async def list_snapshots(
    azure: resource_manager.ResourceManager,
    disk_id: str,
    *group_ids: str,
) -> list[Snapshot]:
    """List the snapshots of a disk in resource groups, the newest first.

    The disk need not exist, and an earlier disk with the same id counts as the same disk.
    """
    found = []
    for group_id in set(group_ids):
        items = await azure.list_all(_make_path(group_id), version=managed_disk.VERSION)
        for item in items:
            source = item["properties"]["creationData"].get("sourceResourceId") or ""
            if fnmatch.fnmatchcase(source.lower(), disk_id.lower()):
                found.append(make_snapshot(item))
    return sorted(
        found,
        key=lambda snapshot: datetime.datetime.fromisoformat(snapshot.created),
        reverse=True,
    )


async def back_up(
    azure: resource_manager.ResourceManager,
    disk_id: str,
    stack: str,
    keep: int | None,
) -> Snapshot:
    """Back up the disk, and prune the stack's manual backups to the newest `keep` if it is set."""
    group_id = make_backup_group(disk_id)
    await create_group(azure, group_id, disk_id)
    snapshot = await _take(azure, disk_id, group_id, stack)
    if keep is not None:
        await _prune(azure, disk_id, snapshot, stack, keep)
    return snapshot


async def has_group(azure: resource_manager.ResourceManager, group_id: str) -> bool:
    """True if a resource group exists."""
    request = azure.send("GET", group_id, version=_GROUPS_VERSION)
    return await resource_manager.ignore_gone(request) is not None


async def create_group(
    azure: resource_manager.ResourceManager,
    group_id: str,
    disk_id: str,
) -> None:
    """Create a resource group with the region and tags of a disk, unless it exists."""
    if not await has_group(azure, group_id):
        # Never overwrite an existing group: it may have another region and its own tags.
        found = await managed_disk.ManagedDisk(azure, disk_id).read()
        body = managed_disk.get_place(found)
        await azure.send("PUT", group_id, body, version=_GROUPS_VERSION)


async def _take(
    azure: resource_manager.ResourceManager,
    disk_id: str,
    group_id: str,
    prefix: str,
) -> Snapshot:
    name = f"{prefix}-{datetime.datetime.now(datetime.UTC):%Y%m%d-%H%M%S}"
    name += shares.find_suffix(disk_id)
    snapshot_id = f"{_make_path(group_id)}/{name}"
    taken = await managed_disk.ManagedDisk(azure, disk_id).take_snapshot(snapshot_id)
    return Snapshot(name, snapshot_id, taken["properties"]["timeCreated"])


async def _prune(
    azure: resource_manager.ResourceManager,
    disk_id: str,
    newest: Snapshot,
    prefix: str,
    keep: int,
) -> None:
    """Prune a disk's snapshots with this prefix to the newest `keep`, including a new snapshot.

    Only names that end in a timestamp are pruned, so manually named snapshots are kept.
    """
    pattern = rf"{re.escape(prefix)}-\d{{8}}-\d+{shares.find_suffix(disk_id)}"
    older = [
        other
        for other in await list_snapshots(azure, disk_id, get_group(newest.id))
        if other.name != newest.name and re.fullmatch(pattern, other.name)
    ]
    for snapshot in older[keep - 1 :]:
        await managed_disk.ManagedDisk(azure, snapshot.id).delete()


def _make_path(group_id: str) -> str:
    return f"{group_id}/providers/Microsoft.Compute/snapshots"


class Precaution:
    """Takes one safety snapshot of a data disk per run, before tasks stop or start."""

    def __init__(
        self, azure: resource_manager.ResourceManager, *, is_strict: bool = False
    ) -> None:
        self.is_strict = is_strict
        """Whether a migration needs the snapshot. It never does in a rollback or a failover."""
        self.errors: dict[str, str] = {}
        """Why there is no snapshot, by the disk's ID."""
        self._azure = azure
        self._lock = asyncio.Lock()
        self._tried: set[str] = set()

    async def take(self, context: kit.Context, disk_id: str) -> None:
        """Take a safety snapshot as `cover` does, and wait until old snapshots are deleted."""
        if snapshot := await self._take_once(context, disk_id):
            await self._delete_old(context, disk_id, snapshot)

    @contextlib.asynccontextmanager
    async def cover(self, context: kit.Context, disk_id: str) -> AsyncIterator[None]:
        """Take a safety snapshot, unless this run has already tried.

        Old snapshots are deleted while the `with` block runs, so that it need not wait for Azure.
        A failure causes only a warning and an entry in `errors`, because the update may be a fix
        for production.
        """
        snapshot = await self._take_once(context, disk_id)
        if snapshot is None:
            yield
            return
        deleting = asyncio.ensure_future(self._delete_old(context, disk_id, snapshot))
        try:
            yield
            # After Ctrl-C, the result of the completed block must still reach the state.
            with contextlib.suppress(asyncio.CancelledError):
                await deleting
        finally:
            # The next snapshot prunes the rest.
            deleting.cancel()

    async def _take_once(self, context: kit.Context, disk_id: str) -> Snapshot | None:
        async with self._lock:
            if disk_id in self._tried:
                return None
            self._tried.add(disk_id)
            context.progress("taking a snapshot of the volumes")
            try:
                snapshot = await _take(
                    self._azure, disk_id, get_group(disk_id), _BEFORE_UP
                )
            except kit.ResourceError as error:
                self.errors[disk_id] = str(error)
                context.warn(f"No snapshot of the volumes could be taken. {error}")
                return None
        context.info(
            f"Snapshot {snapshot.name} contains the volumes as they were before this update."
        )
        return snapshot

    async def _delete_old(
        self, context: kit.Context, disk_id: str, newest: Snapshot
    ) -> None:
        try:
            await _prune(self._azure, disk_id, newest, _BEFORE_UP, _KEPT_BEFORE_UP)
        except kit.ResourceError as error:
            context.warn(
                f"The snapshots of earlier updates could not be deleted. {error}"
            )

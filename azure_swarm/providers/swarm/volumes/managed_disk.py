"""Attaches, detaches and copies a managed disk through the Azure API.

azure-native cannot attach a disk separately, because it treats a VM and its disks as one
resource. We avoid Azure's `attachDetachDataDisks` operation, because it needs a permission
that the operator's role may not have.
"""

import asyncio
import contextlib

from azure_swarm import hints, wording
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager, waiting

VERSION = "2024-03-02"
"""The version of Azure's API for disks and snapshots."""
MACHINES_VERSION = "2024-11-01"
"""The version of Azure's API for VMs."""
_SECONDS = 600
# How long Azure may take to stop a VM and detach the disk before we force-detach it.
_SEIZE_SECONDS = 300


class UnconfirmedStop(kit.ResourceError):
    """Azure has not confirmed that a VM has stopped, so the VM may still write to its disks."""


class ManagedDisk:
    """A client for one Azure managed disk or snapshot, identified by its resource id."""

    def __init__(self, azure: resource_manager.ResourceManager, disk_id: str) -> None:
        self._azure = azure
        self._id = disk_id

    async def read(self) -> kit.Plain:
        """Return Azure's description of the disk or snapshot."""
        return await self._azure.send("GET", self._id, version=VERSION)

    async def find_machine(self) -> str:
        """Return the id of the VM that the disk is attached to; empty if it is unattached."""
        return str((await self.read()).get("managedBy") or "")

    async def is_attached(self, machine_id: str) -> bool:
        """True if the disk is attached to this VM, and the VM's last update succeeded.

        After a failed attachment, Azure lists the disk although the host has no device for
        it.
        """
        machine = await self._read_machine(machine_id)
        own = self._find_entry(machine)
        is_listed = bool(own) and not own.get("toBeDetached")
        return is_listed and machine["properties"]["provisioningState"] == "Succeeded"

    async def explain_zone(self, zone: str) -> str:
        """Return why the disk cannot attach to a VM in this availability zone; empty if it can.

        `zone` is empty for a VM without an availability zone.
        """
        found = await self.read()
        own = "".join(found.get("zones") or [])
        if found["sku"]["name"].endswith("_ZRS") or own == zone:
            return ""
        disk, host = (
            f"in zone {name}" if name else "in no zone" for name in (own, zone)
        )
        return f"the disk is {disk}, and the host {host}"

    async def take_snapshot(self, snapshot_id: str) -> kit.Plain:
        """Create an incremental snapshot of the disk, and return Azure's description of it."""
        found = await self.read()
        body = _make_copy(self._id, incremental=True) | get_place(found)
        await self._azure.send("PUT", snapshot_id, body, version=VERSION)
        return await self._await_end(snapshot_id, VERSION)

    async def create_from(self, snapshot_id: str, model: ManagedDisk) -> None:
        """Create this disk from a snapshot, with the region, tags, SKU and zone of disk `model`.

        It can therefore be attached to any VM that `model` can be attached to.
        """
        found = await model.read()
        place = get_place(found) | {"sku": {"name": found["sku"]["name"]}}
        if found.get("zones"):
            place["zones"] = found["zones"]
        body = _make_copy(snapshot_id) | place
        await self._azure.send("PUT", self._id, body, version=VERSION)
        await self._await_end(self._id, VERSION)

    async def exists(self) -> bool:
        """True if the disk or snapshot exists on Azure."""
        return await resource_manager.ignore_gone(self.read()) is not None

    async def is_deleted(self) -> bool:
        """True only if Azure can be asked, and confirms that the disk does not exist."""
        with contextlib.suppress(kit.ResourceError):
            return not await self.exists()
        return False

    async def delete(self) -> None:
        """Delete the disk or snapshot if it exists."""
        request = self._azure.send("DELETE", self._id, version=VERSION)
        await resource_manager.ignore_gone(request)

    async def attach(self, machine_id: str, lun: int = 0) -> None:
        """Attach the disk to a VM, even if an earlier attachment or detachment failed.

        The disk is kept when the VM is deleted.
        """
        machine = await self._read_settled(machine_id, MACHINES_VERSION)
        if self._find_entry(machine).get("toBeDetached"):
            # Azure refuses to attach a disk whose detachment has failed.
            await self.detach(machine_id)
        await self._set_disks(machine_id, machine, added=[self._make_entry(lun)])
        await self._await_end(machine_id, MACHINES_VERSION)

    async def detach(self, machine_id: str) -> None:
        """Detach the disk from a VM, which must no longer be using it."""
        machine = await self._read_settled(machine_id, MACHINES_VERSION)
        await self._set_disks(machine_id, machine, added=[])
        await self._await_end(machine_id, MACHINES_VERSION)

    async def fence(self, machine_id: str) -> None:
        """Deallocate a VM, or raise `UnconfirmedStop` if Azure does not confirm that in time."""
        name = machine_id.rpartition("/")[2]
        problem = f"Azure has not confirmed that {name} has stopped."
        try:
            async with asyncio.timeout(_SEIZE_SECONDS):
                await self.stop(machine_id)
        except kit.ResourceError as error:
            raise UnconfirmedStop(f"{problem} {error}") from error
        except TimeoutError as error:
            reason = f"The request did not end within {_SEIZE_SECONDS} s."
            raise UnconfirmedStop(f"{problem} {reason}") from error

    async def seize(self, machine_id: str) -> None:
        """Stop an unreachable VM and detach the disk, by force if that fails or times out.

        During a zone outage, only a forced detach works. It affects the disk like a power
        failure.
        """
        try:
            async with asyncio.timeout(_SEIZE_SECONDS):
                await self.stop(machine_id)
                await self.detach(machine_id)
        except kit.ResourceError, TimeoutError:
            if (await self.find_machine()).lower() != machine_id.lower():
                return
            machine = await self._read_machine(machine_id)
            own = self._find_entry(machine) or self._make_entry(0)
            forced = own | {"toBeDetached": True, "detachOption": "ForceDetach"}
            await self._set_disks(machine_id, machine, added=[forced])

    def _make_entry(self, lun: int) -> kit.Plain:
        return {
            "lun": lun,
            "createOption": "Attach",
            "caching": "None",
            "deleteOption": "Detach",
            "managedDisk": {"id": self._id},
        }

    def _find_entry(self, machine: kit.Plain) -> kit.Plain:
        """Return this disk's entry in a VM's list of data disks; empty if it is not listed."""
        for entry in _list_entries(machine):
            if entry["managedDisk"]["id"].lower() == self._id.lower():
                return entry
        return {}

    async def _read_machine(self, machine_id: str) -> kit.Plain:
        return await self._azure.send("GET", machine_id, version=MACHINES_VERSION)

    async def _set_disks(
        self,
        machine_id: str,
        machine: kit.Plain,
        added: list[kit.Plain],
    ) -> None:
        """Replace this disk's entry in a VM's data disks with `added`, keeping all other disks."""
        own = self._find_entry(machine)
        others = [entry for entry in _list_entries(machine) if entry != own]
        body = {"properties": {"storageProfile": {"dataDisks": [*others, *added]}}}
        await self._azure.send("PATCH", machine_id, body, version=MACHINES_VERSION)

    async def _await_end(self, resource_id: str, version: str) -> kit.Plain:
        """Wait until Azure has provisioned a resource and return it, or raise if that failed."""
        found = await self._read_settled(resource_id, version)
        if found["properties"]["provisioningState"] != "Succeeded":
            raise kit.ResourceError(f"Azure could not change {resource_id}.")
        return found

    async def _read_settled(self, resource_id: str, version: str) -> kit.Plain:
        """Wait until an Azure resource has no operation in progress, and return the resource.

        A killed run may have left an operation running.
        """
        waiter = waiting.Waiter(f"Azure to change {resource_id}", _SECONDS)
        while True:
            found = await self._azure.send("GET", resource_id, version=version)
            state = found["properties"]["provisioningState"]
            if state in ("Succeeded", "Failed", "Canceled"):
                return found
            await asyncio.sleep(resource_manager.POLL_SECONDS)
            await waiter.pause(state)

    async def stop(self, machine_id: str) -> None:
        """Deallocate an unresponsive VM, so that it can no longer write to the disk."""
        path = f"{machine_id}/deallocate"
        await self._azure.send("POST", path, version=MACHINES_VERSION)


async def require_data_disk(
    azure: resource_manager.ResourceManager, disk_id: str
) -> None:
    """Raise a `ResourceError` with the recovery steps if the data disk has been deleted."""
    if await ManagedDisk(azure, disk_id).is_deleted():
        commands = hints.current()
        raise kit.ResourceError(
            "The data disk has been deleted. To recreate it from a backup, check out the "
            f"deployed commit, run '{commands.make('refresh', FORCE=True)}', set the "
            f"{wording.spell('storageSource')} that '{commands.make('backups')}' prints, "
            f"and run '{commands.make('up')}'. Without a backup, list the disk's volumes in "
            f"{wording.spell('allowDataLoss')} instead, to start with an empty disk."
        )


async def check_data_disk(
    azure: resource_manager.ResourceManager, arguments: kit.Plain
) -> kit.Plain:
    """Implement the function `checkDataDisk`, which returns a `refusal` for a deleted `diskId`."""
    try:
        await require_data_disk(azure, arguments["diskId"])
    except kit.ResourceError as error:
        return {"refusal": str(error)}
    return {}


def get_place(disk: kit.Plain) -> kit.Plain:
    """Return a disk's region and tags, which all resources created from the disk inherit."""
    return {"location": disk["location"], "tags": disk.get("tags") or {}}


def _list_entries(machine: kit.Plain) -> list[kit.Plain]:
    return machine["properties"]["storageProfile"].get("dataDisks") or []


def _make_copy(source_id: str, **more: object) -> kit.Plain:
    """Return the request body for a disk or snapshot copy, with export and download disabled."""
    closed = {"networkAccessPolicy": "DenyAll", "publicNetworkAccess": "Disabled"}
    return {
        "properties": {
            "creationData": {"createOption": "Copy", "sourceResourceId": source_id},
            **closed,
            **more,
        }
    }

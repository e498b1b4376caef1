"""Attaches, detaches and copies a managed disk, by requests to Azure.

azure-native cannot attach one: to it, a machine and its disks are one resource.

Azure also has the request `attachDetachDataDisks`. It needs a right that the roles of
older releases lack.
"""

import asyncio

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager, waiting

VERSION = "2024-03-02"
"""The version of Azure's API for disks and snapshots."""
_MACHINES_VERSION = "2024-11-01"
_SECONDS = 600
# How long Azure may take to stop a machine and detach the disk, before force is used.
_SEIZE_SECONDS = 300


class ManagedDisk:
    """A disk or a snapshot, by its id on Azure."""

    def __init__(self, azure: resource_manager.ResourceManager, disk_id: str) -> None:
        self._azure = azure
        self._id = disk_id

    async def read(self) -> kit.Plain:
        """Return what Azure says of it."""
        return await self._azure.send("GET", self._id, version=VERSION)

    async def find_machine(self) -> str:
        """Return the id of the machine that has the disk; empty if none has it."""
        return str((await self.read()).get("managedBy") or "")

    async def is_attached(self, machine_id: str) -> bool:
        """True if a machine has the disk, and its last update has succeeded.

        After a failed attachment, Azure lists the disk although the host has no device.
        """
        machine = await self._read_machine(machine_id)
        own = self._find_entry(machine)
        is_listed = bool(own) and not own.get("toBeDetached")
        return is_listed and machine["properties"]["provisioningState"] == "Succeeded"

    async def explain_zone(self, zone: str) -> str:
        """Return why a machine in a zone cannot have the disk; empty if it can.

        `zone` is empty for a machine in no zone.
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
        """Create an incremental snapshot, and return what Azure says of it."""
        found = await self.read()
        body = _make_copy(self._id, incremental=True) | get_place(found)
        await self._azure.send("PUT", snapshot_id, body, version=VERSION)
        return await self._await_end(snapshot_id, VERSION)

    async def create_from(self, snapshot_id: str, model: "ManagedDisk") -> None:
        """Create the disk from a snapshot, with the model's place, type and zone.

        So any machine that can have the model can have this disk.
        """
        found = await model.read()
        place = get_place(found) | {"sku": {"name": found["sku"]["name"]}}
        if found.get("zones"):
            place["zones"] = found["zones"]
        body = _make_copy(snapshot_id) | place
        await self._azure.send("PUT", self._id, body, version=VERSION)
        await self._await_end(self._id, VERSION)

    async def exists(self) -> bool:
        """True if Azure has it."""
        return await resource_manager.ignore_gone(self.read()) is not None

    async def delete(self) -> None:
        """Delete it, if it is there."""
        request = self._azure.send("DELETE", self._id, version=VERSION)
        await resource_manager.ignore_gone(request)

    async def attach(self, machine_id: str, lun: int = 0) -> None:
        """Attach the disk, also after a failure. It stays when the machine is deleted."""
        machine = await self._read_settled(machine_id, _MACHINES_VERSION)
        if self._find_entry(machine).get("toBeDetached"):
            # Azure refuses a disk whose detachment has failed.
            await self.detach(machine_id)
        await self._set_disks(machine_id, machine, added=[self._make_entry(lun)])
        await self._await_end(machine_id, _MACHINES_VERSION)

    async def detach(self, machine_id: str) -> None:
        """Detach the disk, which nothing may use any more."""
        machine = await self._read_settled(machine_id, _MACHINES_VERSION)
        await self._set_disks(machine_id, machine, added=[])
        await self._await_end(machine_id, _MACHINES_VERSION)

    async def seize(self, machine_id: str) -> None:
        """Take the disk from a machine that does not answer.

        In a zone that is down, only force does that. To the disk it is a loss of power.
        """
        try:
            async with asyncio.timeout(_SEIZE_SECONDS):
                await self.stop(machine_id)
                await self.detach(machine_id)
        except (kit.ResourceError, TimeoutError):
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
        """Return the disk's entry in a machine's list; empty if it has none."""
        for entry in _list_entries(machine):
            if entry["managedDisk"]["id"].lower() == self._id.lower():
                return entry
        return {}

    async def _read_machine(self, machine_id: str) -> kit.Plain:
        return await self._azure.send("GET", machine_id, version=_MACHINES_VERSION)

    async def _set_disks(
        self,
        machine_id: str,
        machine: kit.Plain,
        added: list[kit.Plain],
    ) -> None:
        """Give a machine its other disks and the `added` ones."""
        own = self._find_entry(machine)
        others = [entry for entry in _list_entries(machine) if entry != own]
        body = {"properties": {"storageProfile": {"dataDisks": [*others, *added]}}}
        await self._azure.send("PATCH", machine_id, body, version=_MACHINES_VERSION)

    async def _await_end(self, resource_id: str, version: str) -> kit.Plain:
        """Wait until Azure has made a change, and return the resource."""
        found = await self._read_settled(resource_id, version)
        if found["properties"]["provisioningState"] != "Succeeded":
            raise kit.ResourceError(f"Azure could not change {resource_id}.")
        return found

    async def _read_settled(self, resource_id: str, version: str) -> kit.Plain:
        """Return a resource once no change is under way, such as one of a killed run."""
        waiter = waiting.Waiter(f"Azure to change {resource_id}", _SECONDS)
        while True:
            found = await self._azure.send("GET", resource_id, version=version)
            state = found["properties"]["provisioningState"]
            if state in ("Succeeded", "Failed", "Canceled"):
                return found
            await asyncio.sleep(resource_manager.POLL_SECONDS)
            await waiter.pause(state)

    async def stop(self, machine_id: str) -> None:
        """Stop a machine that hangs, so that it writes no more."""
        path = f"{machine_id}/deallocate"
        await self._azure.send("POST", path, version=_MACHINES_VERSION)


def get_place(disk: kit.Plain) -> kit.Plain:
    """Return a disk's region and tags, which everything made from it gets."""
    return {"location": disk["location"], "tags": disk.get("tags") or {}}


def _list_entries(machine: kit.Plain) -> list[kit.Plain]:
    return machine["properties"]["storageProfile"].get("dataDisks") or []


def _make_copy(source_id: str, **more: object) -> kit.Plain:
    """Return the request for a copy that nobody can download."""
    closed = {"networkAccessPolicy": "DenyAll", "publicNetworkAccess": "Disabled"}
    return {
        "properties": {
            "creationData": {"createOption": "Copy", "sourceResourceId": source_id},
            **closed,
            **more,
        }
    }

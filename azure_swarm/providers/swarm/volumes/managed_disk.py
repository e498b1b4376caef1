"""Attaches, detaches and copies a managed disk, by requests to Azure.

azure-native cannot attach one: to it, a machine and its disks are one resource.

Azure also has the request `attachDetachDataDisks`. It needs a right that the roles of
older releases lack.
"""

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager, waiting

VERSION = "2024-03-02"
"""The version of Azure's API for disks and snapshots."""
_MACHINES_VERSION = "2024-11-01"
_SECONDS = 600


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
        body = _make_copy(self._id, incremental=True) | {"location": found["location"]}
        await self._azure.send("PUT", snapshot_id, body, version=VERSION)
        return await self._await_end(snapshot_id, VERSION)

    async def create_from(self, snapshot_id: str, model: "ManagedDisk") -> None:
        """Create the disk from a snapshot, with the model's location, type and zone.

        So any machine that can have the model can have this disk.
        """
        found = await model.read()
        place = {"location": found["location"], "sku": {"name": found["sku"]["name"]}}
        if found.get("zones"):
            place["zones"] = found["zones"]
        body = _make_copy(snapshot_id) | place
        await self._azure.send("PUT", self._id, body, version=VERSION)
        await self._await_end(self._id, VERSION)

    async def exists(self) -> bool:
        """True if Azure has it."""
        try:
            await self.read()
        except resource_manager.RequestRefused as error:
            if not error.is_gone:
                raise
            return False
        return True

    async def delete(self) -> None:
        """Delete it, if it is there."""
        try:
            await self._azure.send("DELETE", self._id, version=VERSION)
        except resource_manager.RequestRefused as error:
            if not error.is_gone:
                raise

    async def attach(self, machine_id: str, lun: int = 0) -> None:
        """Attach the disk. It stays when the machine is deleted."""
        disk = {
            "lun": lun,
            "createOption": "Attach",
            "caching": "None",
            "deleteOption": "Detach",
            "managedDisk": {"id": self._id},
        }
        await self._set_disks(machine_id, added=[disk])

    async def detach(self, machine_id: str) -> None:
        """Detach the disk, which nothing may use any more."""
        await self._set_disks(machine_id, added=[])

    async def _set_disks(self, machine_id: str, added: list[kit.Plain]) -> None:
        """Give a machine its other disks and the `added` ones, and wait for Azure."""
        machine = await self._azure.send("GET", machine_id, version=_MACHINES_VERSION)
        present = machine["properties"]["storageProfile"].get("dataDisks") or []
        others = [
            disk
            for disk in present
            if disk["managedDisk"]["id"].lower() != self._id.lower()
        ]
        body = {"properties": {"storageProfile": {"dataDisks": [*others, *added]}}}
        await self._azure.send("PATCH", machine_id, body, version=_MACHINES_VERSION)
        await self._await_end(machine_id, _MACHINES_VERSION)

    async def _await_end(self, resource_id: str, version: str) -> kit.Plain:
        """Wait until Azure has made a change, and return the resource."""

        async def probe(waiter: waiting.Waiter) -> kit.Plain | None:
            found = await self._azure.send("GET", resource_id, version=version)
            waiter.last_seen = found["properties"]["provisioningState"]
            if waiter.last_seen == "Failed":
                raise kit.ResourceError(f"Azure could not change {resource_id}.")
            return found if waiter.last_seen == "Succeeded" else None

        return await waiting.wait_for(
            f"Azure to change {resource_id}",
            probe,
            seconds=_SECONDS,
        )

    async def stop(self, machine_id: str) -> None:
        """Stop a machine that hangs, so that it writes no more."""
        path = f"{machine_id}/deallocate"
        await self._azure.send("POST", path, version=_MACHINES_VERSION)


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

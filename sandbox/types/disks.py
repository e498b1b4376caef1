"""Managed disks, which machines mount, and snapshots of them: files of the sandbox."""

import dataclasses
import datetime

from azure_swarm.providers import kit
from sandbox import arm, topology
from sandbox.store import Record


class _Copied(arm.ArmType):
    """A disk or a snapshot, which may be a copy of another one."""

    outputs = {
        **arm.ArmType.outputs,
        "managedBy": arm.string("The machine that has it."),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        if old is None and inputs["creationData"]["createOption"] == "Copy":
            source = self.require(inputs["creationData"]["sourceResourceId"])
            if inputs.get("diskSizeGB", source.facts["gib"]) < source.facts["gib"]:
                text = (
                    f"The size {inputs['diskSizeGB']} GB is less than that of the "
                    f"source, {source.facts['gib']} GB."
                )
                raise arm.ArmError(400, "BadRequest", text)

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        """Return the name of the file, when it was created, and the size: without one, that of the source."""
        now = datetime.datetime.now(datetime.UTC)
        source = inputs["creationData"].get("sourceResourceId")
        file = f"{self._home.prefix}-{self._home.short_name(record.id)}"
        size = inputs.get("diskSizeGB") or (
            self.require(source).facts["gib"] if source else 0
        )
        return {"file": file, "created": now.isoformat(), **record.facts, "gib": size}

    def describe(self, record: Record) -> kit.Plain:
        return {"timeCreated": record.facts["created"]}

    async def provision(
        self, record: Record, inputs: kit.Plain, old: Record | None
    ) -> None:
        """Copy the source, if there is one."""
        if old is None and inputs["creationData"]["createOption"] == "Copy":
            source = self.require(inputs["creationData"]["sourceResourceId"])
            machine = self._store.find(source.facts.get("machine", ""))
            await self._driver.copy_disk(source, record, machine)

    async def deprovision(self, record: Record) -> None:
        """Remove the file."""
        await self._driver.remove(record)


class Snapshot(_Copied):
    """A snapshot of a disk. Only requests of our own create one."""

    token = topology.SNAPSHOT
    path = arm.GROUP_PATH + "/providers/Microsoft.Compute/snapshots/{snapshotName}"
    inputs = {
        **arm.tracked_resource("snapshotName"),
        "creationData": kit.Property(
            "object", "createOption and sourceResourceId.", required=True
        ),
        "incremental": kit.Property("boolean", "Without effect here."),
        "networkAccessPolicy": arm.string("Without effect here."),
        "publicNetworkAccess": arm.string("Without effect here."),
    }


class Disk(_Copied):
    """A disk for data.

    Machines get it by requests of their own, which azure-native does not send.
    """

    token = topology.DISK
    path = arm.GROUP_PATH + "/providers/Microsoft.Compute/disks/{diskName}"
    inputs = {
        **arm.tracked_resource("diskName"),
        "sku": kit.Property("object", "name, such as StandardSSD_LRS."),
        "zones": kit.Property(
            "array", "The zone of its machines; none for a zone-redundant disk."
        ),
        "creationData": kit.Property(
            "object", "createOption, and sourceResourceId of a copy.", required=True
        ),
        "diskSizeGB": kit.Property("integer", "The size."),
        "networkAccessPolicy": arm.string("Without effect here."),
        "publicNetworkAccess": arm.string("Without effect here."),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        super().validate(record, inputs, old)
        if old is None:
            return
        if inputs["diskSizeGB"] < old.inputs["diskSizeGB"]:
            text = "Disk size can only be increased."
            raise arm.ArmError(400, "ResizeDiskError", text)
        path = arm.find_change(old.inputs, inputs, ("sku", "zones", "creationData"))
        if path is not None:
            raise arm.ArmError(
                409,
                "PropertyChangeNotAllowed",
                f"Changing property '{path}' is not allowed.",
            )

    def find_machine(self, record: Record) -> str:
        """Return the id of the machine that has a disk; empty if that is gone, or none has it."""
        machine = self._store.find(record.facts.get("machine", ""))
        return machine.id if machine is not None else ""

    def describe(self, record: Record) -> kit.Plain:
        """Return the machine that has the disk."""
        machine = self.find_machine(record)
        return {
            **super().describe(record),
            **({"managedBy": machine} if machine else {}),
        }

    def refuse_delete(self, record: Record) -> None:
        """Raise an `ArmError` while a machine has the disk."""
        if machine := self.find_machine(record):
            text = f"Disk {record.name} is attached to VM {machine}."
            raise arm.ArmError(409, "OperationNotAllowed", text)

    async def change_machine(self, machine_id: str, wanted: list[kit.Plain]) -> None:
        """Give a machine these disks for data, and no others."""
        lun_by_disk = {
            self.require(disk["managedDisk"]["id"]).id: disk["lun"] for disk in wanted
        }
        for disk in self._store.list_of(self.token):
            owner = self.find_machine(disk)
            is_wanted = disk.id in lun_by_disk
            if is_wanted and not (disk.inputs.get("sku") or {}).get(
                "name", ""
            ).endswith("_ZRS"):
                self._refuse_other_zone(disk, machine_id)
            if is_wanted and owner.lower() not in ("", machine_id.lower()):
                text = (
                    f"Disk '{disk.id}' cannot be attached as the disk is already owned "
                    f"by VM '{owner}'."
                )
                raise arm.ArmError(409, "ConflictingUserInput", text)
            if is_wanted or owner.lower() == machine_id.lower():
                place = (
                    {"machine": machine_id, "lun": lun_by_disk[disk.id]}
                    if is_wanted
                    else {"machine": ""}
                )
                self._store.put(
                    dataclasses.replace(disk, facts={**disk.facts, **place})
                )
        await self._driver.reconcile()

    def _refuse_other_zone(self, disk: Record, machine_id: str) -> None:
        zones = [
            record.inputs.get("zones") or []
            for record in (disk, self.require(machine_id))
        ]
        if zones[0] != zones[1]:
            text = (
                f"Disk '{disk.name}' in zones {zones[0]} cannot be attached to a VM in "
                f"zones {zones[1]}."
            )
            raise arm.ArmError(400, "BadRequest", text)

    async def stop_machine(self, machine_id: str) -> None:
        """Deallocate a machine."""
        await self._driver.stop_machines([self.require(machine_id).id])

    def list_of_machine(self, machine_id: str) -> list[kit.Plain]:
        """List the disks for data that a machine has."""
        return [
            {
                "lun": disk.facts["lun"],
                "createOption": "Attach",
                "managedDisk": {"id": disk.id},
            }
            for disk in self._store.list_of(self.token)
            if self.find_machine(disk).lower() == machine_id.lower()
        ]

"""Managed disks and their snapshots. Both are files of the sandbox."""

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
            minimum = source.facts["gib"]
            size = inputs.get("diskSizeGB", minimum)
            if size < minimum:
                raise arm.ArmError(
                    400,
                    "BadRequest",
                    f"The size {size} GB is less than that of the "
                    f"source, {minimum} GB.",
                )

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        """Return the file's name, the time of creation, and the size.

        A copy without a size of its own has the size of its source.
        """
        now = datetime.datetime.now(datetime.UTC)
        source = inputs["creationData"].get("sourceResourceId")
        file = f"{self._home.prefix}-{self._home.short_name(record.id)}"
        size = inputs.get("diskSizeGB") or 0
        if not size and source:
            size = self.require(source).facts["gib"]
        return {"file": file, "created": now.isoformat(), **record.facts, "gib": size}

    def describe(self, record: Record) -> kit.Plain:
        return {"timeCreated": record.facts["created"]}

    async def provision(
        self,
        record: Record,
        inputs: kit.Plain,
        old: Record | None,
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
            "object",
            "createOption and sourceResourceId.",
            required=True,
        ),
        "incremental": kit.Property("boolean", "Without effect here."),
        "networkAccessPolicy": arm.string("Without effect here."),
        "publicNetworkAccess": arm.string("Without effect here."),
    }


class Disk(_Copied):
    """A disk for data.

    Separate requests attach it to a machine; azure-native does not send those.
    """

    token = topology.DISK
    path = arm.GROUP_PATH + "/providers/Microsoft.Compute/disks/{diskName}"
    inputs = {
        **arm.tracked_resource("diskName"),
        "sku": kit.Property("object", "name, such as StandardSSD_LRS."),
        "zones": kit.Property(
            "array",
            "The zone of its machines; none for a zone-redundant disk.",
        ),
        "creationData": kit.Property(
            "object",
            "createOption, and sourceResourceId of a copy.",
            required=True,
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
            raise arm.ArmError(
                400,
                "ResizeDiskError",
                "Disk size can only be increased.",
            )
        path = arm.find_change(old.inputs, inputs, ("sku", "zones", "creationData"))
        if path is not None:
            raise arm.change_not_allowed(path)

    def find_machine(self, record: Record) -> str:
        """Return the id of the existing machine that has a disk, or an empty string."""
        machine = self._store.find(record.facts.get("machine", ""))
        return machine.id if machine is not None else ""

    def describe(self, record: Record) -> kit.Plain:
        """Return the machine that has the disk."""
        description = super().describe(record)
        if machine := self.find_machine(record):
            description["managedBy"] = machine
        return description

    def refuse_delete(self, record: Record) -> None:
        """Raise an `ArmError` while a machine has the disk."""
        if machine := self.find_machine(record):
            raise arm.ArmError(
                409,
                "OperationNotAllowed",
                f"Disk {record.name} is attached to VM {machine}.",
            )

    async def change_machine(self, machine_id: str, wanted: list[kit.Plain]) -> None:
        """Give a machine these disks for data, and no others."""
        lun_by_disk = {}
        for attachment in wanted:
            disk = self.require(attachment["managedDisk"]["id"])
            lun_by_disk[disk.id] = attachment["lun"]

        for disk in self._store.list_of(self.token):
            owner = self.find_machine(disk)
            is_attached_here = owner.lower() == machine_id.lower()
            if disk.id not in lun_by_disk:
                if is_attached_here:
                    facts = {**disk.facts, "machine": ""}
                    self._store.put(dataclasses.replace(disk, facts=facts))
                continue

            sku = disk.inputs.get("sku") or {}
            is_zone_redundant = sku.get("name", "").endswith("_ZRS")
            if not is_zone_redundant:
                disk_zones = disk.inputs.get("zones") or []
                machine_zones = self.require(machine_id).inputs.get("zones") or []
                if disk_zones != machine_zones:
                    raise arm.ArmError(
                        400,
                        "BadRequest",
                        f"Disk '{disk.name}' in zones {disk_zones} cannot be attached "
                        f"to a VM in zones {machine_zones}.",
                    )
            if owner and not is_attached_here:
                raise arm.ArmError(
                    409,
                    "ConflictingUserInput",
                    f"Disk '{disk.id}' cannot be attached as the disk is already owned "
                    f"by VM '{owner}'.",
                )

            facts = {**disk.facts, "machine": machine_id, "lun": lun_by_disk[disk.id]}
            self._store.put(dataclasses.replace(disk, facts=facts))

        await self._driver.reconcile()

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

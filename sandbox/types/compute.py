"""Virtual machines, which are containers that boot systemd and run their user-data, and availability sets."""

import binascii
import dataclasses
import re

from azure_swarm.providers import kit
from sandbox import arm, machines, topology
from sandbox.store import Record

_SIZE = re.compile(r"Standard_(?:[BDEF]\d+[a-z]*|[BDEF]\d+-\d+[a-z]*)(_v\d)?")
# Those of these families that have no Trusted Launch, as in azure_swarm/arm/sizes.py.
_UNTRUSTED = re.compile(r"Standard_[DE]\d+(_v[23]|p[a-z]*_v5)?")
_FAMILY = re.compile(r"Standard_([BDEF])\d+([a-z]*)_?(v\d|)")
_UNACCELERATED = re.compile(r"Standard_(A\d.*|B\d[a-z]*)")
# azure-native previews a change of these as an update; Azure refuses it with
# PropertyChangeNotAllowed.
_FIXED = (
    "osProfile.adminUsername",
    "osProfile.computerName",
    "osProfile.linuxConfiguration",
    "storageProfile.imageReference",
    "storageProfile.osDisk.createOption",
    "zones",
    "availabilitySet",
    "securityProfile.securityType",
)


class AvailabilitySet(arm.ArmType):
    """An availability set, without effect: all machines of a sandbox are on this one."""

    token = "azure-native:compute:AvailabilitySet"
    path = (
        arm.GROUP_PATH
        + "/providers/Microsoft.Compute/availabilitySets/{availabilitySetName}"
    )
    inputs = {
        **arm.tracked_resource("availabilitySetName"),
        "platformFaultDomainCount": kit.Property("integer", "Racks.", required=True),
        "platformUpdateDomainCount": kit.Property(
            "integer", "Groups that Azure restarts in turn.", required=True
        ),
        "sku": kit.Property("object", "name: Aligned.", required=True),
        "virtualMachines": kit.Property(
            "array", "The machines in the set; Azure maintains it."
        ),
    }
    covered_values = {"sku": {"name": "Aligned"}}
    in_use = (
        409,
        "OperationNotAllowed",
        "Availability Set '{name}' cannot be deleted while it has virtual machines: {user}.",
    )

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        for key, maximum in (
            ("platformFaultDomainCount", 3),
            ("platformUpdateDomainCount", 20),
        ):
            if not 1 <= inputs[key] <= maximum:
                text = f"The value {inputs[key]} of {key} must be from 1 to {maximum}."
                raise arm.ArmError(400, "InvalidParameter", text)
            if old is not None and old.inputs[key] != inputs[key]:
                raise arm.ArmError(
                    409,
                    "PropertyChangeNotAllowed",
                    f"Changing property '{key}' is not allowed.",
                )

    def describe(self, record: Record) -> kit.Plain:
        """Return the machines in the set."""
        users = [
            {"id": user.id}
            for user in self.users_of(record.id)
            if user.token == topology.MACHINE
        ]
        return {"virtualMachines": users} if users else {}


class VirtualMachine(arm.ArmType):
    """A Linux machine with one interface."""

    token = topology.MACHINE
    path = arm.GROUP_PATH + "/providers/Microsoft.Compute/virtualMachines/{vmName}"
    in_docker = True
    # It contains the host's private key.
    secret = "osProfile.customData"
    inputs = {
        **arm.tracked_resource("vmName"),
        "zones": kit.Property("array", "One availability zone."),
        "availabilitySet": kit.Property("object", "id; without effect here."),
        "hardwareProfile": kit.Property("object", "vmSize.", required=True),
        "networkProfile": kit.Property("object", "networkInterfaces.", required=True),
        "osProfile": kit.Property(
            "object", "Names, keys and custom data.", required=True
        ),
        "storageProfile": kit.Property("object", "Image and OS disk.", required=True),
        "securityProfile": kit.Property("object", "Without effect here."),
        "identity": kit.Property(
            "object", "userAssignedIdentities: who its programs can act as."
        ),
        "diagnosticsProfile": kit.Property("object", "Without effect here."),
    }
    outputs = {
        **arm.ArmType.outputs,
        "identity": kit.Property("object", "userAssignedIdentities by id."),
    }

    def check(self, inputs: kit.Plain, old_inputs: kit.Plain) -> kit.CheckResult:
        checked = super().check(inputs, old_inputs)
        image = arm.look_up(inputs, "storageProfile.imageReference")
        reason = machines.expected_image(image) if isinstance(image, dict) else None
        failures = (
            (kit.CheckFailure("storageProfile.imageReference", reason),)
            if reason
            else ()
        )
        return kit.CheckResult(checked.inputs, (*checked.failures, *failures))

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        size = inputs["hardwareProfile"].get("vmSize") or ""
        if not _SIZE.fullmatch(size):
            raise arm.ArmError(
                400,
                "InvalidParameter",
                f"The value {size} provided for the VM size is not valid.",
            )
        set_id = arm.id_of(inputs.get("availabilitySet"))
        if set_id:
            self.require(set_id)
        if set_id and inputs.get("zones"):
            text = "The property 'availabilitySet' cannot be used together with property 'zones'."
            raise arm.ArmError(400, "InvalidParameter", text)
        user_data = machines.decode_user_data(inputs)
        interface = self._require_interface(record, inputs)
        if interface.inputs.get(
            "enableAcceleratedNetworking"
        ) and _UNACCELERATED.fullmatch(size):
            text = (
                f"Virtual machine {record.id} has size {size}, "
                "which is not compatible with enabling accelerated "
                "networking on network interface(s) on the VM."
            )
            raise arm.ArmError(
                400, "VMSizeIsNotPermittedToEnableAcceleratedNetworking", text
            )
        for user in self.users_of(interface.id):
            if user.id != record.id:
                text = f"Network Interface {interface.id} is used by existing resource {user.id}."
                raise arm.ArmError(400, "NicInUse", text)
        if old is None:
            _refuse_untrusted(inputs)
            self._refuse_unavailable(inputs)
            return
        path = arm.find_change(old.inputs, inputs, _FIXED)
        # The record has a checksum in place of the user-data.
        if path is None and old.facts.get("userData") != _digest(user_data):
            path = self.secret
        if path is not None:
            raise arm.ArmError(
                409,
                "PropertyChangeNotAllowed",
                f"Changing property '{path}' is not allowed.",
            )

    def _require_interface(self, record: Record, inputs: kit.Plain) -> Record:
        references = inputs["networkProfile"].get("networkInterfaces") or []
        if len(references) != 1:
            count = len(references)
            raise kit.ResourceError(
                f"The sandbox covers one interface per machine; '{record.name}' has {count}."
            )
        return self.require(arm.id_of(references[0]))

    def _refuse_unavailable(self, inputs: kit.Plain) -> None:
        """Raise Azure's refusal if SANDBOX_UNAVAILABLE_SIZES has the size, `size@zone` for this zone, or its family."""
        size = inputs["hardwareProfile"]["vmSize"]
        family = find_family(size)
        if family in self._home.unavailable_sizes:
            # As in https://github.com/Azure/karpenter-provider-azure/issues/192.
            text = (
                "Operation could not be completed as it results in exceeding "
                f"approved {family} Cores quota. "
                "Additional details - Deployment Model: Resource Manager, Location: "
                f"{inputs['location']}, "
                "Current Limit: 0, Current Usage: 0, Additional Required: 2, "
                "(Minimum) New Limit Required: 2."
            )
            raise arm.ArmError(409, "OperationNotAllowed", text)
        if {size, *(f"{size}@{zone}" for zone in inputs.get("zones") or [])} & set(
            self._home.unavailable_sizes
        ):
            text = (
                "The requested VM size for resource 'Following SKUs have failed for "
                f"Capacity Restrictions: {size}' is "
                f"currently not available in location '{inputs['location']}'. "
                "Please try another size or deploy to a "
                "different location or different zone. "
                "See https://aka.ms/azureskunotavailable for details."
            )
            raise arm.ArmError(409, "SkuNotAvailable", text)

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        """Return the checksum of the user-data, which is a secret itself, and the id of the interface."""
        interface = self._require_interface(record, inputs)
        return {
            "userData": _digest(machines.decode_user_data(inputs)),
            "interface": interface.id,
        }

    def describe(self, record: Record) -> kit.Plain:
        """Return the identities by id, as azure-native does, which sends a list."""
        identity = record.inputs.get("identity") or {}
        ids = identity.get("userAssignedIdentities") or []
        return (
            {
                "identity": {
                    **identity,
                    "userAssignedIdentities": {id_: {} for id_ in ids},
                }
            }
            if ids
            else {}
        )

    async def provision(
        self, record: Record, inputs: kit.Plain, old: Record | None
    ) -> None:
        """Boot a new machine. Updates of a running one have no effect here."""
        if old is not None:
            return
        for disk in self._store.list_of(topology.DISK):
            # A machine of this name was deleted with the disk attached.
            if disk.facts.get("machine", "").lower() == record.id.lower():
                self._store.put(
                    dataclasses.replace(disk, facts={**disk.facts, "machine": ""})
                )
        await self._driver.create_machine(
            record, inputs, self.require(record.facts["interface"])
        )


def find_family(size: str) -> str:
    """Return the quota that a size counts against, such as standardDASv5Family.

    In version 6, Azure has other names.
    """
    match = _FAMILY.fullmatch(size)
    if match is None:
        return ""
    letter, features, version = match.groups()
    if letter == "B":
        # Sizes with less memory, with the letters l and t, share the quota of the others.
        return f"standardB{re.sub('[lt]', '', features)}{version}Family"
    return f"standard{letter}{features.upper()}{version}Family"


def _refuse_untrusted(inputs: kit.Plain) -> None:
    """Raise Azure's refusal of Trusted Launch: https://github.com/Azure/azure-cli/issues/28005."""
    size = inputs["hardwareProfile"]["vmSize"]
    profile = inputs.get("securityProfile") or {}
    if profile.get("securityType") == "TrustedLaunch" and _UNTRUSTED.fullmatch(size):
        text = (
            f"The VM size '{size}' is not supported for creation of VMs and Virtual "
            "Machine Scale Set with "
            "'TrustedLaunch' security type. For more information, "
            "see https://aka.ms/TrustedLaunch-FAQ"
        )
        raise arm.ArmError(400, "BadRequest", text)


def _digest(user_data: bytes) -> str:
    return str(binascii.crc32(user_data))

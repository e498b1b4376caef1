"""The resources that every host consists of: a VM, its SSH identity and its network interface.

A VM is immutable. Properties that Azure cannot change, such as user-data, image, zone and
subnet, are hashed into a name suffix called the generation. A replacement therefore has a new
name, and is created alongside the old VM. Only its tags and its managed identity change in place,
through `MachineSettings`.
"""

import base64
import dataclasses
import re
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import pulumi
import pulumi_azure_native.compute as compute
import pulumi_azure_native.network as azure_network

from azure_swarm import boot, custom_data, failures, ssh, wording
from azure_swarm.arm import images, quotas, sizes
from azure_swarm.components import inputs, last_update, options, validators
from azure_swarm.components.azure import names, resources
from azure_swarm.components.host import capacity, subnet_range
from azure_swarm.providers.swarm import sdk

_OS_DISK = {
    "create_option": "FromImage",
    "caching": "ReadWrite",
    # The default, Detach, leaves an orphan disk for every replaced host (pulumi-azure-native#787).
    "delete_option": "Delete",
}
_LINUX = {"disable_password_authentication": True, "provision_vm_agent": True}
_POOLS = "ipConfigurations[0].loadBalancerBackendAddressPools"
# How many names a specification can give to its successive VMs.
_NAMES = 100
# The outputs of a VM that `Machine.compare` reads.
_COMPARED = (
    "availability_set",
    "hardware_profile",
    "security_profile",
    "storage_profile",
    "zones",
)


@dataclasses.dataclass(frozen=True, kw_only=True)
class Machine:
    """The specification of a VM to create."""

    name: str
    """The logical host name without the generation suffix, such as worker-0."""
    size: str
    image: images.Image
    disk_gib: int
    host_options: options.HostOptions
    user_data: Mapping[str, Any]
    """The part of the user-data that all machines of its kind share."""
    zone: str = ""
    availability_set: str = ""
    boot_config: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The hashes of the user's cloud-config sections that apply only when a host is created."""
    has_same_settings: bool = False
    """Whether the settings behind this specification are those of the last full update."""

    @property
    def accelerated_networking(self) -> bool:
        """True if both the VM size and the image support accelerated networking."""
        size_has_it = sizes.has_accelerated_networking(self.size)
        return size_has_it and self.image.has_network_drivers

    def make_host_name(self, place: resources.Place) -> str:
        """Return the host's full name, reusing the deployed name if no replacement is needed.

        Otherwise the name ends in a new generation: a hash of every property that Azure can
        change only on a stopped VM, or not at all. These properties are plain values rather
        than outputs, because the name must be known in a preview.
        """
        facts = {
            "location": place.location,
            # Stacks that share a resource group and a subnet still need different names.
            "subnet": names.make_local_name(place.subnet, place.group),
            "size": self.size,
            "zone": self.zone,
            "availabilitySet": self.availability_set,
            "acceleratedNetworking": self.accelerated_networking,
            "user": ssh.ADMIN_USER,
            "linux": _LINUX,
            "storage": self.make_storage_profile(),
            "security": self.make_security_profile(),
            "plan": self.image.plan,
            "userData": self.user_data,
        }
        first = boot.add_generation(self.name, facts)
        # A VM that has drifted, or that the user replaces, still has the first name.
        others = [{"first": first, "number": number} for number in range(1, _NAMES)]
        own = [first, *(boot.add_generation(self.name, other) for other in others)]

        hosts = list(last_update.list_hosts(self.name))
        for host in hosts:
            if host.name in own:
                # The name proves that the host booted with this specification.
                is_current = not self._list_machine_differences(host, is_own=True)
            else:
                is_current = host.has_record and not self.list_differences(host)
            if is_current:
                return host.name
        taken = {*(host.name for host in hosts), *self.host_options.replace_hosts}
        return next(name for name in own if name not in taken)

    def list_differences(self, host: last_update.Host) -> list[str]:
        """List the differences from this specification that require replacing a deployed host.

        The region and subnet are not compared, because they cannot change. Nor are the host's
        files, which are updated in place.
        """
        differences = self._list_machine_differences(host)
        if not host.has_record:
            return differences
        if host.docker_version != self.host_options.docker_version:
            differences.append("another version of Docker")
        for part in sorted({*host.boot_config, *self.boot_config}):
            if host.boot_config.get(part) != self.boot_config.get(part):
                differences.append(
                    f"a change of {part} in {wording.spell('hostConfig')}"
                )
        return [*differences, *boot.BOOT_REASONS[host.boot_version :]]

    def _list_machine_differences(
        self,
        host: last_update.Host,
        *,
        is_own: bool = False,
    ) -> list[str]:
        """List the reasons to replace a VM that do not depend on how it booted.

        What a transform or Azure Policy overrode is no reason, because the next VM would differ
        too. Without a record, every difference counts as such, unless the settings have changed.
        """
        found = self.compare(host.machine)
        overrides = last_update.find_overrides(host.name)
        if overrides is None:
            overrides = found if is_own or self.has_same_settings else {}
        differences = [fact for fact in found if found[fact] != overrides.get(fact)]
        if host.name in self.host_options.replace_hosts:
            differences.append(f"its name is in {wording.spell('replaceHosts')}")
        return differences

    def compare(self, machine: Mapping[str, Any]) -> dict[str, str]:
        """Return the actual and the planned value of each property in which a VM differs."""
        planned = self.host_options
        disk = machine["storageProfile"]["osDisk"]
        # Azure does not report the disk size or disk type of a stopped VM.
        disk_gib = int(disk.get("diskSizeGB") or self.disk_gib)
        disk_type = (
            disk["managedDisk"].get("storageAccountType") or planned.host_disk_type
        )
        reference = machine["storageProfile"]["imageReference"]
        image = {key: reference.get(key) for key in self.image.reference}
        zones = machine.get("zones") or [""]
        set_id = (machine.get("availabilitySet") or {}).get("id", "")
        security = machine.get("securityProfile") or {}
        encrypted = bool(security.get("encryptionAtHost"))

        facts = {
            "another size": (machine["hardwareProfile"]["vmSize"], self.size),
            "another zone": (zones[0], self.zone),
            "another availability set": (set_id.split("/")[-1], self.availability_set),
            "another image": (image, self.image.reference),
            "another OS disk size": (disk_gib, self.disk_gib),
            "another OS disk type": (disk_type, planned.host_disk_type),
            f"a change of {wording.spell('encryptionAtHost')}": (
                encrypted,
                planned.encryption_at_host,
            ),
        }
        # Compare case-insensitively, because Azure returns some ids in uppercase.
        return {
            fact: f"{actual} instead of {plan}".lower()
            for fact, (actual, plan) in facts.items()
            if str(actual).lower() != str(plan).lower()
        }

    def make_storage_profile(self) -> dict[str, Any]:
        """Return Azure's storage profile: the image and the OS disk."""
        disk = {
            "disk_size_gb": self.disk_gib,
            "managed_disk": {"storage_account_type": self.host_options.host_disk_type},
        }
        return {
            "image_reference": dict(self.image.reference),
            "os_disk": {**_OS_DISK, **disk},
        }

    def make_security_profile(self) -> dict[str, Any] | None:
        """Return Azure's security profile: trusted launch and encryption at host.

        None if both are off.
        """
        profile: dict[str, Any] = {}
        if self.image.trusted_launch:
            uefi = {"secure_boot_enabled": True, "v_tpm_enabled": True}
            profile |= {"security_type": "TrustedLaunch", "uefi_settings": uefi}
        if self.host_options.encryption_at_host:
            profile["encryption_at_host"] = True
        return profile or None


def create_machine(
    parent: pulumi.Resource,
    place: resources.Place,
    machine: Machine,
    make_user_data: Callable[[boot.HostKeys], str],
    *,
    public_address_id: pulumi.Input[str] | None = None,
    backend_pool_ids: Sequence[pulumi.Input[str]] | None = (),
    availability_set_id: pulumi.Input[str] | None = None,
    identity_id: pulumi.Input[str] | None = None,
    protect: bool = False,
    compress_user_data: bool = False,
) -> tuple[azure_network.NetworkInterface, compute.VirtualMachine, sdk.MachineSettings]:
    """Create a host's SSH identity, its network interface, its VM and the VM's settings.

    A protected VM cannot be deleted, and so cannot be replaced either. If `backend_pool_ids` is
    None, an existing interface stays in its current load balancer pools.
    """
    host_name = machine.make_host_name(place)
    identity_args: sdk.HostIdentityArgs = {
        "name": host_name,
        "principals": [host_name],
        "ca_private_key": place.authority.ca_private_key,
    }
    child = pulumi.ResourceOptions(parent=parent)
    identity = sdk.HostIdentity(f"{host_name}-identity", identity_args, child)

    # Azure changes accelerated networking only on a stopped VM.
    ignored = ["enableAcceleratedNetworking"]
    if backend_pool_ids is None:
        ignored.append(_POOLS)
    pools = [_refer_to(pool_id) for pool_id in backend_pool_ids or ()]
    interface = azure_network.NetworkInterface(
        f"{host_name}-nic",
        resource_group_name=place.group_name,
        location=place.location,
        network_interface_name=f"{host_name}-nic",
        ip_configurations=[
            {
                "name": "primary",
                "subnet": _refer_to(place.subnet_id),
                "private_ip_allocation_method": "Dynamic",
                "public_ip_address": _refer_to(public_address_id),
                # Set membership here rather than in the pool's own address list, which
                # azure-native returns empty (pulumi-azure-native#3601).
                "load_balancer_backend_address_pools": pools or None,
            }
        ],
        network_security_group=_refer_to(place.interface_group_id),
        enable_ip_forwarding=False,
        enable_accelerated_networking=machine.accelerated_networking,
        opts=resources.make_options(parent, ignore_changes=ignored),
    )

    interface_id = subnet_range.check(host_name, interface, place.assumed_range)

    host_keys = pulumi.Output.all(
        name=host_name,
        private=identity.private_key,
        public=identity.public_key,
        certificate=identity.certificate,
        operator=place.authority.operator_public_key,
    )
    user_data: pulumi.Output[str] = host_keys.apply(
        lambda keys: encode_user_data(host_name, make_user_data(boot.HostKeys(**keys)))
    )
    if compress_user_data:
        user_data = user_data.apply(_compress)
    secret_data: pulumi.Output[str] = pulumi.Output.secret(user_data)
    key = {
        "path": f"/home/{ssh.ADMIN_USER}/.ssh/authorized_keys",
        "key_data": place.authority.operator_public_key,
    }
    acts_as = None
    # Pulumi's SDK fails on this input if an existing VM has no such output.
    if identity_id and not last_update.has_machine(host_name):
        acts_as = {"type": "UserAssigned", "user_assigned_identities": [identity_id]}
    transformed = _watch_inputs(parent)
    virtual_machine = compute.VirtualMachine(
        host_name,
        resource_group_name=place.group_name,
        location=place.location,
        vm_name=host_name,
        zones=[machine.zone] if machine.zone else None,
        availability_set=_refer_to(availability_set_id),
        hardware_profile={"vm_size": machine.size},
        network_profile={"network_interfaces": [{"id": interface_id, "primary": True}]},
        os_profile={
            "computer_name": host_name,
            "admin_username": ssh.ADMIN_USER,
            "custom_data": secret_data,
            "linux_configuration": {**_LINUX, "ssh": {"public_keys": [key]}},
        },
        storage_profile=machine.make_storage_profile(),
        security_profile=machine.make_security_profile(),
        plan=machine.image.plan,
        identity=acts_as,
        diagnostics_profile={"boot_diagnostics": {"enabled": True}},
        # Every update would send the size, and so restart all VMs that somebody has resized, at
        # once and undrained. A host's files and SSH keys are updated over SSH.
        opts=resources.make_options(parent, protect=protect, ignore_changes=["*"]),
    )
    settings_args: sdk.MachineSettingsArgs = {
        "machine_id": failures.or_empty(virtual_machine.id),
        "tags": transformed.get("tags"),
        "identity_ids": [identity_id] if identity_id else [],
        "overrides": _record_overrides(machine, host_name, virtual_machine),
    }
    kept = pulumi.ResourceOptions(parent=parent, retain_on_delete=True)
    settings = sdk.MachineSettings(f"{host_name}-settings", settings_args, kept)

    trusted = machine.image.trusted_launch
    plan = quotas.Machine(machine.name, machine.size, machine.zone, trusted)
    capacity.note_plan(virtual_machine, plan)

    for host in last_update.list_hosts(machine.name):
        if host.name != host_name:
            reasons = ", ".join(machine.list_differences(host)) or "other user-data"
            pulumi.log.info(f"Replaces '{host.name}': {reasons}.", virtual_machine)
    return interface, virtual_machine, settings


def _record_overrides(
    machine: Machine,
    host_name: str,
    created: compute.VirtualMachine,
) -> pulumi.Input[Mapping[str, str]]:
    """Return how a VM differed from its specification when it was first seen.

    Only the VM's outputs show the effect of `transforms`, which run in Pulumi's engine.
    """
    recorded = last_update.find_overrides(host_name)
    if recorded is not None:
        return recorded
    outputs = pulumi.Output.all(**{name: getattr(created, name) for name in _COMPARED})
    return outputs.apply(lambda found: machine.compare(_spell_as_azure(found)))


def _spell_as_azure(value: Any) -> Any:
    """Convert the SDK's keys, such as disk_size_gb, to those of the state: diskSizeGB."""
    if not isinstance(value, Mapping):
        return value
    return {
        re.sub("_(gb|.)", lambda match: match[1].upper(), key): _spell_as_azure(item)
        for key, item in value.items()
    }


def _watch_inputs(parent: pulumi.Resource) -> dict[str, Any]:
    """Return a dictionary that receives the inputs of a child after all its transformations."""
    received: dict[str, Any] = {}
    parent._transformations = [
        *parent._transformations,
        lambda args: received.update(args.props),
    ]
    return received


def encode_user_data(host_name: str, text: str) -> str:
    """Validate user-data and return it in base64.

    Raise a `ComponentError` if it is too large or contains a secret other than the host key.
    The error does not quote the user-data.
    """
    expected = validators.user_data(text)
    if expected is not None:
        raise inputs.ComponentError(
            f"Machine '{host_name}': user_data must be {expected}."
        )
    return base64.b64encode(text.encode()).decode()


def _compress(encoded: str) -> str:
    """Compress base64 user-data, which Pulumi logs and saves many times in each update."""
    compressed = custom_data.compress(base64.b64decode(encoded))
    return base64.b64encode(compressed).decode()


def _refer_to(resource_id: pulumi.Input[str] | None) -> dict[str, Any] | None:
    """Return a reference to another resource in Azure's form, or None without an id."""
    return None if resource_id is None else {"id": resource_id}

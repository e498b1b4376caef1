"""A virtual machine with its SSH identity and network interface, as jump hosts and container hosts have it.

A machine is immutable. What Azure refuses to change, such as user-data, image, zone and
subnet, is hashed into the generation at the end of its name, so a change creates a new
machine beside the old one.
"""

import base64
import dataclasses
from collections.abc import Callable, Mapping, Sequence
from typing import Any

import pulumi
import pulumi_azure_native.compute as compute
import pulumi_azure_native.network as azure_network

from azure_swarm import boot, ssh
from azure_swarm.arm import images, sizes
from azure_swarm.components import inputs, options, validators
from azure_swarm.components.azure import resources
from azure_swarm.components.host import present
from azure_swarm.providers.swarm import sdk

_OS_DISK = {
    "create_option": "FromImage",
    "caching": "ReadWrite",
    # The default, Detach, leaves an orphan disk for every replaced host (pulumi-azure-native#787).
    "delete_option": "Delete",
}
_LINUX = {"disable_password_authentication": True, "provision_vm_agent": True}


@dataclasses.dataclass(frozen=True, kw_only=True)
class Machine:
    """A machine to be created."""

    name: str
    """The logical name, without the generation."""
    size: str
    image: images.Image
    disk_gib: int
    host_options: options.HostOptions
    user_data: Mapping[str, Any]
    """The part of the user-data that all machines of its kind share."""
    zone: str = ""
    availability_set: str = ""

    @property
    def accelerated_networking(self) -> bool:
        """True if size and image have accelerated networking."""
        return (
            sizes.has_accelerated_networking(self.size)
            and self.image.has_network_drivers
        )

    def make_host_name(self, place: resources.Place) -> str:
        """Return the name with its generation: that of the present host if it is as planned.

        A new generation is a hash of every value that Azure can change only on a
        stopped machine, or not at all. None of them is an output, since a preview must
        know the name.
        """
        new_name = self._make_new_name(place)
        hosts = present.list_hosts(self.name)
        as_planned = [
            host.name
            for host in hosts
            if host.name == new_name or not self.list_differences(host)
        ]
        return next(iter(as_planned), new_name)

    def list_differences(self, host: present.Host) -> list[str]:
        """List why a host must be replaced.

        Region and subnet are fixed, and its files change in place.
        """
        machine = host.machine
        planned = self.host_options
        disk = machine["storageProfile"]["osDisk"]
        image = machine["storageProfile"]["imageReference"]
        facts = {
            "another size": (machine["hardwareProfile"]["vmSize"], self.size),
            "another zone": ((machine.get("zones") or [""])[0], self.zone),
            "another availability set": (_find_set(machine), self.availability_set),
            "another image": (
                {key: image.get(key) for key in self.image.reference},
                self.image.reference,
            ),
            # Azure says neither of a stopped machine.
            "a disk of another size": (
                int(disk.get("diskSizeGB") or self.disk_gib),
                self.disk_gib,
            ),
            "a disk of another type": (
                disk["managedDisk"].get("storageAccountType") or planned.host_disk_type,
                planned.host_disk_type,
            ),
            "other encryption": (
                bool((machine.get("securityProfile") or {}).get("encryptionAtHost")),
                planned.encryption_at_host,
            ),
            "another version of Docker": (host.docker_version, planned.docker_version),
        }
        # Azure returns some ids in capitals.
        differences = [
            fact
            for fact, (actual, plan) in facts.items()
            if str(actual).lower() != str(plan).lower()
        ]
        return [*differences, *boot.BOOT_REASONS[host.boot_version :]]

    def _make_new_name(self, place: resources.Place) -> str:
        facts = {
            "location": place.location,
            "subnet": place.subnet,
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
        return boot.add_generation(self.name, facts)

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
        uefi = {"secure_boot_enabled": True, "v_tpm_enabled": True}
        trusted = (
            {"security_type": "TrustedLaunch", "uefi_settings": uefi}
            if self.image.trusted_launch
            else {}
        )
        return {
            **trusted,
            **(
                {"encryption_at_host": True}
                if self.host_options.encryption_at_host
                else {}
            ),
        } or None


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
) -> tuple[azure_network.NetworkInterface, compute.VirtualMachine]:
    """Create identity, interface and VM.

    A protected VM is never deleted, and so never replaced either.
    """
    host_name = machine.make_host_name(place)
    identity = _create_identity(parent, place, host_name)
    interface = _create_interface(
        parent, place, machine, public_address_id, backend_pool_ids
    )
    user_data: pulumi.Output[str] = pulumi.Output.all(
        name=host_name,
        private=identity.private_key,
        public=identity.public_key,
        certificate=identity.certificate,
        operator=place.authority.operator_public_key,
    ).apply(
        lambda keys: encode_user_data(host_name, make_user_data(boot.HostKeys(**keys)))
    )
    custom_data: pulumi.Output[str] = pulumi.Output.secret(user_data)
    key = {
        "path": f"/home/{ssh.ADMIN_USER}/.ssh/authorized_keys",
        "key_data": place.authority.operator_public_key,
    }
    virtual_machine = compute.VirtualMachine(
        host_name,
        resource_group_name=place.group_name,
        location=place.location,
        vm_name=host_name,
        zones=[machine.zone] if machine.zone else None,
        availability_set={"id": availability_set_id}
        if availability_set_id is not None
        else None,
        hardware_profile={"vm_size": machine.size},
        network_profile={"network_interfaces": [{"id": interface.id, "primary": True}]},
        os_profile={
            "computer_name": host_name,
            "admin_username": ssh.ADMIN_USER,
            "custom_data": custom_data,
            "linux_configuration": {**_LINUX, "ssh": {"public_keys": [key]}},
        },
        storage_profile=machine.make_storage_profile(),
        security_profile=machine.make_security_profile(),
        plan=machine.image.plan,
        identity={"type": "UserAssigned", "user_assigned_identities": [identity_id]}
        if identity_id
        else None,
        diagnostics_profile={"boot_diagnostics": {"enabled": True}},
        # What hosts boot with is newer than this one. It gets the rest in place.
        opts=resources.make_options(
            parent, protect=protect, ignore_changes=["osProfile.customData"]
        ),
    )
    _explain(machine, virtual_machine, host_name)
    return interface, virtual_machine


def _explain(machine: Machine, created: pulumi.Resource, host_name: str) -> None:
    """Say why a machine replaces the present one."""
    for host in present.list_hosts(machine.name):
        if host.name != host_name:
            pulumi.log.info(
                f"Replaces '{host.name}': {', '.join(machine.list_differences(host))}.",
                created,
            )


def encode_user_data(host_name: str, text: str) -> str:
    """Return user-data in base64.

    Raise a `ComponentError`, which does not quote it, if Azure must not get it.
    """
    expected = validators.user_data(text)
    if expected is not None:
        raise inputs.ComponentError(
            f"Machine '{host_name}': user_data must be {expected}."
        )
    return base64.b64encode(text.encode()).decode()


def _find_set(machine: Mapping[str, Any]) -> str:
    """Return the name of a machine's availability set; empty for none."""
    found: str = (machine.get("availabilitySet") or {}).get("id", "")
    return found.rpartition("/")[2]


def _create_identity(
    parent: pulumi.Resource, place: resources.Place, host_name: str
) -> sdk.HostIdentity:
    args: sdk.HostIdentityArgs = {
        "name": host_name,
        "principals": [host_name],
        "ca_private_key": place.authority.ca_private_key,
    }
    return sdk.HostIdentity(
        f"{host_name}-identity", args, pulumi.ResourceOptions(parent=parent)
    )


def _create_interface(
    parent: pulumi.Resource,
    place: resources.Place,
    machine: Machine,
    public_address_id: pulumi.Input[str] | None,
    backend_pool_ids: Sequence[pulumi.Input[str]] | None,
) -> azure_network.NetworkInterface:
    """Create the interface.

    Without `backend_pool_ids`, one that exists already stays in its pools.
    """
    opts = resources.make_options(parent)
    name = f"{machine.make_host_name(place)}-nic"
    if backend_pool_ids is None:
        opts.ignore_changes = ["ipConfigurations[0].loadBalancerBackendAddressPools"]
    return azure_network.NetworkInterface(
        name,
        resource_group_name=place.group_name,
        location=place.location,
        network_interface_name=name,
        ip_configurations=[
            {
                "name": "primary",
                "subnet": {"id": place.subnet_id},
                "private_ip_allocation_method": "Dynamic",
                "public_ip_address": {"id": public_address_id}
                if public_address_id is not None
                else None,
                # Not in the pool's own list of addresses, which azure-native returns
                # empty (pulumi-azure-native#3601).
                "load_balancer_backend_address_pools": [
                    {"id": pool_id} for pool_id in backend_pool_ids or ()
                ]
                or None,
            }
        ],
        network_security_group={"id": place.interface_group_id}
        if place.interface_group_id is not None
        else None,
        enable_ip_forwarding=False,
        enable_accelerated_networking=machine.accelerated_networking,
        opts=opts,
    )

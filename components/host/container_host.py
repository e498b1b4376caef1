"""A VM that runs Docker Engine, and an availability set for such VMs."""

import dataclasses
import os
from collections.abc import Mapping, Sequence
from typing import Annotated, NotRequired, Protocol, TypedDict, runtime_checkable

import pulumi
import pulumi_azure_native.compute as compute

from azure_swarm import boot, ssh, wording
from azure_swarm.arm import images
from azure_swarm.boot import host_config, upkeep
from azure_swarm.components import inputs, last_update, options, validators
from azure_swarm.components.azure import names, resources
from azure_swarm.components.host import engine, machine, plans
from azure_swarm.providers.swarm import sdk

# Not every region has three fault domains.
_FAULT_DOMAINS = 2
_UPDATE_DOMAINS = 5
# The sandbox sets this environment variable, because its hosts have the local machine's
# architecture regardless of their VM size.
_PLATFORM = "AZURE_SWARM_PLATFORM"


class AvailabilitySetArgs(TypedDict):
    """Arguments of an `AvailabilitySet`."""

    network: resources.Network
    """The cluster network of the hosts in the availability set."""
    fault_domains: NotRequired[Annotated[int, validators.between(1, 3)]]
    """The number of fault domains (racks), from 1 to 3; default 2.

    Some regions have only 2. A change replaces the availability set and its hosts.
    """


class AvailabilitySet(pulumi.ComponentResource):
    """An Azure availability set, for regions without availability zones.

    It spreads hosts over fault domains, which have separate power supplies and network
    switches.
    """

    set_name: str
    """The availability set's name on Azure."""
    id: pulumi.Output[str]
    """The availability set's id on Azure."""

    def __init__(
        self,
        name: str,
        args: AvailabilitySetArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        with inputs.Checks(f"AvailabilitySet '{name}'") as checks:
            checks.check(AvailabilitySetArgs, args)
            checks.require("name", name, validators.host_name()(name))
        fault_domains = args.get("fault_domains", _FAULT_DOMAINS)
        facts = {"faultDomains": fault_domains}
        super().__init__("azure-swarm:components:AvailabilitySet", name, facts, opts)

        place = args["network"].place
        # Azure cannot change the fault domain count of a set with members, so the count is part
        # of the name.
        self.set_name = names.make_local_name(f"{name}-{fault_domains}", place.group)
        availability_set = compute.AvailabilitySet(
            self.set_name,
            resource_group_name=place.group_name,
            location=place.location,
            availability_set_name=self.set_name,
            platform_fault_domain_count=fault_domains,
            platform_update_domain_count=_UPDATE_DOMAINS,
            # Managed disks require the Aligned SKU.
            sku={"name": "Aligned"},
            opts=resources.make_options(self),
        )
        self.id = availability_set.id
        self.register_outputs({"setId": self.id})


@runtime_checkable
class LoadBalancer(Protocol):
    """The attributes of an `Ingress` that a host uses."""

    pool_id: pulumi.Output[str]
    """The id of the load balancer's backend pool."""


class ContainerHostArgs(TypedDict):
    """Arguments of a `ContainerHost`.

    Changing the size, zone or availability set replaces the host, as do some host options.
    """

    network: resources.Network
    """The cluster network that the host joins."""
    size: NotRequired[Annotated[str, validators.size]]
    """The VM size; default Standard_B2als_v2."""
    host_options: NotRequired[options.HostOptions]
    """The VM image, OS disk, Docker version and upgrade options."""
    identity_id: NotRequired[pulumi.Input[str] | None]
    """The id of a managed identity that programs on the host can act as.

    The default is `host_identity` of the host options.
    """
    zone: NotRequired[Annotated[str, validators.zone]]
    """The availability zone; default none."""
    availability_set: NotRequired[AvailabilitySet]
    """The availability set that the host joins; default none.

    Azure accepts a zone or an availability set, but not both.
    """
    ingress: NotRequired[LoadBalancer]
    """The load balancer that sends connections to the host; default none."""
    standby: NotRequired[bool]
    """Whether to keep the host out of the load balancer's backend pool; default no.

    A host that is already in the pool stays there until it is replaced, because the hosts that
    take over its traffic may not have booted yet.
    """
    protect: NotRequired[bool]
    """Whether the VM and the volumes on its OS disk are protected from deletion; default no."""
    automation: NotRequired[bool]
    """Whether the host takes part in starting scheduled jobs and in autoscaling; default no.

    For autoscaling, the network's `inside_ports` must include 9181.
    """
    compress_user_data: NotRequired[bool]
    """Whether a new VM gets its cloud-config in gzip format, for faster updates; default no."""
    has_same_settings: NotRequired[inputs.Internal[bool]]
    """Whether `Cluster` knows that the VM's settings are unchanged; default no.

    A VM without a record of what a transform or Azure Policy overrode is then not replaced.
    """


class ContainerHost(pulumi.ComponentResource):
    """An immutable VM that runs Docker Engine.

    Its name ends in its generation, a hash of the properties that cannot change in place.
    """

    host_name: str
    """The host's name with its generation suffix, such as manager-0-3fa9c1.

    It is known in previews, and serves as the DNS name, the computer name and the principal of
    the SSH host certificate.
    """
    zone: str
    """The availability zone; empty for none."""
    docker_version: str
    """The version that Docker's engine must have; empty for any."""
    host_options: options.HostOptions
    """The VM image, OS disk, Docker version and upgrade options."""
    boot_config: Mapping[str, str] | None
    """The hashes of the user's cloud-config sections that apply only when a host is created.

    The host's `HostReady` resource stores them in the state, for later previews to compare.
    """
    platform: str
    """The platform that images must be built for to run on this host, such as linux/amd64."""
    private_ip: pulumi.Output[str]
    """The host's private IP address."""
    access: resources.Access
    """The SSH connection settings for the host."""
    machine: Sequence[pulumi.Resource]
    """The virtual machine, followed by the resource that sets its tags and identity."""
    deleted_with: pulumi.Resource | None
    """The resource group, whose deletion deletes the host."""
    resource_id: pulumi.Output[str]
    """The machine's id on Azure."""
    size: str
    """The VM size."""
    ingress: LoadBalancer | None
    """The load balancer that the host's swarm node waits for when it joins and leaves."""

    def __init__(
        self,
        name: str,
        args: ContainerHostArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"ContainerHost '{name}'", ContainerHostArgs, args)
        size = args.get("size", plans.SIZE)
        host_options = args.get("host_options", options.HostOptions())
        with inputs.Checks(f"ContainerHost '{name}'") as checks:
            checks.check(ContainerHostArgs, args)
            checks.require("name", name, validators.host_name()(name))
            checks.require("size", size, host_options.check_size(size))
            if "availability_set" in args and args.get("zone"):
                expected = "absent if there is a zone"
                checks.require("availability_set", args["availability_set"], expected)
            checks.refuse(engine.list_conflicts(host_options.docker_version, [name]))
        _refuse_new_network(name, args["network"])

        image = images.get_image(host_options.host_image)
        software = boot.Software(
            host_options.docker_version,
            host_options.installs_upgrades,
            host_options.metadata_for_containers,
            host_options.monitoring,
            automation=args.get("automation", False),
            config=host_options.cloud_config,
        )
        facts = {"size": size, "image": image.text, "zone": args.get("zone", "")}
        super().__init__("azure-swarm:components:ContainerHost", name, facts, opts)
        engine.warn(software.docker_version, self)

        place = args["network"].place
        availability_set = args.get("availability_set")
        pool_ids: list[pulumi.Output[str]] | None = []
        if "ingress" in args:
            pool_ids = None if args.get("standby") else [args["ingress"].pool_id]
        # The default is not part of the generation, so that it can never replace a host.
        chosen = dataclasses.replace(
            software, unattended_upgrades=bool(host_options.unattended_upgrades)
        )
        user_data = boot.container_host_facts(ssh.ADMIN_USER, chosen, image.user_data)
        spec = machine.Machine(
            name=name,
            size=size,
            image=image,
            disk_gib=host_options.host_disk_gib,
            host_options=host_options,
            user_data=user_data,
            zone=args.get("zone", ""),
            availability_set=availability_set.set_name if availability_set else "",
            boot_config=software.config.hash_boot_parts(),
            has_same_settings=args.get("has_same_settings", False),
        )
        compress = args.get("compress_user_data", False)
        interface, virtual_machine, settings = machine.create_machine(
            self,
            place,
            spec,
            lambda keys: boot.make_container_host(
                keys,
                ssh.ADMIN_USER,
                software,
                image.user_data,
            ),
            backend_pool_ids=pool_ids,
            availability_set_id=availability_set.id if availability_set else None,
            identity_id=args.get("identity_id") or self._get_identity(host_options),
            protect=args.get("protect", False),
            # Only cloud-init is known to accept gzip, and Flatcar uses Ignition.
            compress_user_data=compress and not image.is_flatcar,
        )

        self.host_name = spec.make_host_name(place)
        # Set this after super().__init__(), which overwrites an attribute for each key in
        # `facts`, including `zone`.
        self.zone = spec.zone
        self.size = size
        self.ingress = args.get("ingress")
        self.docker_version = host_options.docker_version
        self.host_options = host_options
        self.boot_config = spec.boot_config or None
        self.platform = os.environ.get(_PLATFORM, "")
        if not self.platform:
            self.platform = images.find_platform(size, host_options.host_image)
        self._software = software
        self._is_flatcar = image.is_flatcar
        self._operators = place.operators
        self.private_ip = interface.ip_configurations.apply(
            lambda configurations: str(configurations[0].private_ip_address)
        )
        self.access = args["network"].access
        self.machine = [virtual_machine, settings]
        self.resource_id = virtual_machine.id
        self.deleted_with = place.group
        self.register_outputs(
            {"hostName": self.host_name, "privateIp": self.private_ip}
        )

    def _get_identity(self, hosts: options.HostOptions) -> pulumi.Input[str]:
        """Return `host_identity`, and warn if nothing on the host is likely to use it."""
        is_usable = hosts.metadata_for_containers or hosts.host_config
        if hosts.host_identity and not is_usable:
            pulumi.warn(
                f"Containers cannot use {wording.spell('hostIdentity')} until you set "
                f"{wording.spell('metadataForContainers')} to true.",
                self,
            )
        return hosts.host_identity

    def maintain(self, opts: pulumi.ResourceOptions) -> sdk.HostSoftware:
        """Declare the `HostSoftware` resource, which updates the host's files in place.

        `opts` must contain a swarm provider that can reach the host.
        """
        args: sdk.HostSoftwareArgs = {
            "host": self.host_name,
            "version": upkeep.hash_script(self._software, flatcar=self._is_flatcar),
            "boot_version": len(boot.BOOT_REASONS),
            "flatcar": self._is_flatcar,
            "unattended_upgrades": self._software.unattended_upgrades,
            "monitoring": self._software.monitoring,
            "metadata_for_containers": self._software.metadata_for_containers,
        }
        if self._software.automation:
            args["automation"] = True
        our_daemon = self._software.make_host_files()[host_config.DAEMON]
        update = self._software.config.make_update(our_daemon)
        if update != host_config.NO_UPDATE:
            args["config"] = update
        kept = pulumi.ResourceOptions(retain_on_delete=True)
        opts = pulumi.ResourceOptions.merge(opts, kept)
        return sdk.HostSoftware(f"{self.host_name}-software", args, opts)

    def admit_operators(self, host_name: str, opts: pulumi.ResourceOptions) -> None:
        """Authorize the operators' SSH keys on `host_name`, which is this host or its jump host.

        `opts` must contain a swarm provider that can reach that host.
        """
        if self._operators is None:
            return
        args: sdk.HostOperatorsArgs = {"host": host_name, "operators": self._operators}
        kept = pulumi.ResourceOptions(retain_on_delete=True)
        opts = pulumi.ResourceOptions.merge(opts, kept)
        sdk.HostOperators(f"{host_name}-operators", args, opts)


def _refuse_new_network(name: str, network: resources.Network) -> None:
    """Raise a `ComponentError` if a deployed host would join a new network in an existing group.

    The update would move the VM to a new load balancer, and then fail to log in to it.
    """
    is_deployed = any(last_update.list_hosts(name))
    is_shared = names.is_shared(network.place.group)
    if is_deployed and is_shared and resources.is_new_network(network):
        raise inputs.ComponentError(
            f"ContainerHost '{name}' is deployed in another network, because a renamed "
            "network is a new network. Keep the old name."
        )

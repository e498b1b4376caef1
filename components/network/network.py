"""The network of a cluster: its resource group, a new or existing subnet, and SSH access."""

import dataclasses
import ipaddress
from collections.abc import Sequence
from typing import Annotated, NotRequired, TypedDict

import pulumi
import pulumi_azure_native.network as azure_network

from azure_swarm import ssh, transformations, wording
from azure_swarm.components import (
    inputs,
    last_update,
    options,
    upgrade_consent,
    validators,
)
from azure_swarm.components.azure import names, resources
from azure_swarm.components.network import (
    bastion,
    fixed,
    group,
    jump_host,
    public_address,
    region,
    security_rules,
)
from azure_swarm.providers.swarm import sdk

_LONGEST_NAME = validators.LONGEST_HOST_NAME - len("-jump")
_SUBNET_OUTPUT = "output"
_DOCKER_BRIDGES = ("172.17.0.0/16", "172.18.0.0/16")


class ClusterNetworkArgs(TypedDict):
    """Arguments of a `ClusterNetwork`."""

    access_options: options.AccessOptions
    """How operators reach the hosts, and from where."""
    network_options: NotRequired[options.NetworkOptions]
    """The Azure region and the IP address ranges."""
    host_options: NotRequired[options.HostOptions]
    """The host options. Their disk type, encryption and upgrades apply to the jump host too."""
    open_ports: NotRequired[Sequence[Annotated[int, validators.published_port]]]
    """TCP ports that clients may reach through the load balancer; default none."""
    open_udp_ports: NotRequired[Sequence[Annotated[int, validators.published_port]]]
    """UDP ports that clients may reach through the load balancer; default none."""
    inside_ports: NotRequired[Sequence[Annotated[int, validators.published_port]]]
    """TCP ports to open between hosts, in addition to the swarm's own ports; default none."""
    defaults_version: NotRequired[Annotated[int, upgrade_consent.check_version]]
    """Has no effect on the network. 1 and 2 are refused."""
    refusal: NotRequired[inputs.Internal[inputs.InputError]]
    """A validation error to raise before the network is created or updated; default none.

    If the environment is already deployed with the same invalid inputs, it is only a warning.
    """
    protect: NotRequired[bool]
    """Whether `destroy` is blocked for the resource group and everything in it; default no."""


class ClusterNetwork(pulumi.ComponentResource):
    """The network infrastructure of a cluster.

    It consists of a resource group, a virtual network, a subnet with an NSG and a NAT gateway,
    an SSH certificate authority (CA), and SSH access to the hosts.
    """

    place: resources.Place
    """The resource group, region, subnet and SSH CA that other components use."""
    access: resources.Access
    """How to reach the hosts over SSH."""
    network_options: options.NetworkOptions
    """The Azure region, the IP address ranges and the kind of load balancer."""
    security_group_id: pulumi.Output[str]
    """The id of the hosts' security group on Azure."""
    open_ports: list[int]
    """The TCP ports that clients may reach."""
    open_udp_ports: list[int]
    """The UDP ports that clients may reach."""
    inside_ports: list[int]
    """The TCP ports that are open between hosts, in addition to the swarm's own ports."""
    bastion_id: pulumi.Output[str] | None
    """The id of Azure Bastion; None without it."""

    def __init__(
        self,
        name: str,
        args: ClusterNetworkArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"ClusterNetwork '{name}'", ClusterNetworkArgs, args)
        network = args.get("network_options", options.NetworkOptions())
        access = args["access_options"]
        with inputs.Checks(f"ClusterNetwork '{name}'") as checks:
            checks.check(ClusterNetworkArgs, args)
            checks.require("name", name, validators.host_name(_LONGEST_NAME)(name))
            checks.refuse(options.list_network_conflicts(network, access))
        _check_sources(name, network, access)
        upgrade_consent.refuse_removed(args.get("defaults_version", 0))
        network = region.fill_in(name, network)
        region.warn_of_difference(name, network)
        region.compare_with_provider(name, network, opts)
        _warn_of_routes(name, network, access)
        self.open_ports = sorted(set(args.get("open_ports", ())))
        self.open_udp_ports = sorted(set(args.get("open_udp_ports", ())))
        self.inside_ports = sorted(set(args.get("inside_ports", ())))

        refusal = args.get("refusal")
        wrong = []
        if refusal is not None:
            wrong = [conflict.field for conflict in refusal.conflicts]
            pulumi.warn(str(refusal))
        fixed_facts = fixed.make_facts(network)
        facts = {**fixed_facts, "openPorts": self.open_ports, "wrong": wrong}
        if network.client_networks:
            facts["restricted"] = True
        hooks = fixed.make_options(name, network, refusal)
        opts = pulumi.ResourceOptions.merge(opts, hooks)
        self._declared = transformations.collect_resources(opts.parent)
        # Everything else waits for the network, so nothing changes if an output is invalid.
        super().__init__(
            fixed.NETWORK, name, facts, opts.merge(inputs.wait_for_checks())
        )
        self._name = name
        self.network_options = network

        self._group = group.create(
            name, network, self, protect=args.get("protect", False)
        )
        self._options = resources.make_options(self)

        ssh_subnets = [network.host_subnet]
        space = network.address_space
        if not network.subnet_id and validators.room_for_bastion(space) is None:
            # Allow Bastion's subnet even without Bastion. All access kinds then have the same
            # rules, so switching does not close the old SSH route before the new route works.
            ssh_subnets.append(validators.find_bastion_subnet(space))
        security_group = azure_network.NetworkSecurityGroup(
            f"{name}-nsg",
            resource_group_name=self._group.name,
            location=network.location,
            network_security_group_name=names.make_local_name(
                f"{name}-nsg", self._group
            ),
            security_rules=security_rules.make_host_rules(
                network.host_subnet,
                ssh_subnets,
                access.operator_networks,
                self.open_ports,
                network.data_path_port,
                self.inside_ports,
                self.open_udp_ports,
                network.client_networks,
            ),
            opts=self._options,
        )
        self.security_group_id = resources.wait_for_temporary_rule(
            security_group, security_group.id
        )

        authority = sdk.SshAuthority(
            f"{name}-authority",
            {"comment": f"{pulumi.get_project()}-{pulumi.get_stack()}"},
            pulumi.ResourceOptions(parent=self, ignore_changes=["comment"]),
        )
        self.place = self._create_place(authority)
        # Keep managing the hosts' operator keys after the last operator is removed, so that the
        # last keys are revoked too.
        history: dict[str, object] = {}
        if access.operators or last_update.had_operators(name):
            self.place = dataclasses.replace(self.place, operators=access.operator_keys)
            history["hadOperators"] = True
        if self.place.subnet == _SUBNET_OUTPUT:
            history["subnetKey"] = _SUBNET_OUTPUT
        self.bastion_id = None
        host_options = args.get("host_options", options.HostOptions())
        self.access = self._create_access(access, host_options)
        self.register_outputs(
            {
                "resourceGroupName": self._group.name,
                "jumpHost": self.access.jump_host or "",
                "wrong": wrong,
                "name": name,
                **fixed_facts,
                **history,
            }
        )

    def _create_place(self, authority: sdk.SshAuthority) -> resources.Place:
        """Create the hosts' subnet, unless the settings name an existing one."""
        network = self.network_options
        vnet_name = f"{self._name}-vnet"
        place = resources.Place(
            group=self._group,
            group_name=self._group.name,
            location=network.location,
            authority=authority,
            subnet=self._find_subnet_key() or f"{vnet_name}/{network.host_subnet}",
            subnet_id=pulumi.Output.from_input(network.subnet_id),
            # An existing subnet's owner decides whether it has an NSG, so attach our NSG to the
            # network interfaces instead.
            interface_group_id=self.security_group_id,
            declared=self._declared,
        )
        if network.subnet_id:
            return dataclasses.replace(place, assumed_range=network.host_subnet)

        vnet = azure_network.VirtualNetwork(
            vnet_name,
            resource_group_name=place.group_name,
            location=network.location,
            virtual_network_name=names.make_local_name(vnet_name, place.group),
            # Omit `subnets`: even an empty inline list conflicts with the Subnet resource.
            address_space={"address_prefixes": [network.address_space]},
            opts=self._options,
        )
        self._vnet_name = vnet.name
        outbound_ip = public_address.create(
            f"{self._name}-nat-ip",
            place,
            self._options,
        )
        gateway = azure_network.NatGateway(
            f"{self._name}-nat",
            resource_group_name=place.group_name,
            location=place.location,
            nat_gateway_name=names.make_local_name(f"{self._name}-nat", place.group),
            sku={"name": "Standard"},
            public_ip_addresses=[{"id": outbound_ip.id}],
            idle_timeout_in_minutes=4,
            opts=self._options,
        )
        self._subnet = azure_network.Subnet(
            f"{self._name}-hosts",
            resource_group_name=place.group_name,
            virtual_network_name=vnet.name,
            subnet_name=f"{self._name}-hosts",
            address_prefix=network.host_subnet,
            network_security_group={"id": self.security_group_id},
            nat_gateway={"id": gateway.id},
            # On by default at the API version that azure-native sends.
            default_outbound_access=False,
            opts=self._options,
        )
        return dataclasses.replace(
            place,
            subnet_id=self._subnet.id,
            interface_group_id=None,
            outbound_ip=public_address.keep_known(outbound_ip, self),
        )

    def _find_subnet_key(self) -> str:
        """Return the text that stands for an existing subnet in the hosts' names, if there is one.

        An output is not known in time. A deployed network therefore keeps its text, so that no
        VM is replaced when the same id becomes an output, or a plain string again.
        """
        subnet_id = self.network_options.subnet_id
        previous = last_update.find(fixed.NETWORK, self._name)
        if subnet_id and "subnetKey" in previous:
            return str(previous["subnetKey"])
        if isinstance(subnet_id, pulumi.Output):
            return str(previous.get("subnetId") or _SUBNET_OUTPUT)
        return subnet_id.lower()

    def _create_access(
        self,
        access: options.AccessOptions,
        host_options: options.HostOptions,
    ) -> resources.Access:
        """Create the jump host or Azure Bastion, and return how to reach the hosts."""
        direct: resources.Access = ssh.SshAccess(
            ca_public_key=self.place.authority.ca_public_key,
            operator_private_key=self.place.authority.operator_private_key,
            # Connect by IP address, because the jump host cannot resolve host names on Azure.
            addresses={},
        )
        child = pulumi.ResourceOptions(parent=self)

        if access.kind is options.AccessKind.JUMP:
            jump_args: jump_host.JumpHostArgs = {
                "place": self.place,
                "size": access.jump_size,
                "host_options": host_options,
            }
            jump = jump_host.JumpHost(f"{self._name}-jump", jump_args, child)
            return dataclasses.replace(
                direct,
                jump_host=jump.address,
                jump_name=jump.host_name,
            )

        if access.kind is options.AccessKind.BASTION:
            bastion_args: bastion.BastionArgs = {
                "place": self.place,
                "network_name": self._vnet_name,
                "address_space": self.network_options.address_space,
                "operator_networks": access.operator_networks,
                "host_subnet": self._subnet,
            }
            host = bastion.Bastion(f"{self._name}-bastion", bastion_args, child)
            self.bastion_id = host.resource_id
            return dataclasses.replace(direct, proxy_command=host.proxy_command)

        return dataclasses.replace(direct, proxy_command=access.proxy_command or None)


def _warn_of_routes(
    name: str, network: options.NetworkOptions, access: options.AccessOptions
) -> None:
    """Warn before the first deployment if an existing subnet gets public IP addresses.

    The subnet's effective routes exist only once a VM runs in it, so they cannot be checked.
    """
    if not network.subnet_id or last_update.find(fixed.NETWORK, name):
        return
    remedies = []
    if access.kind is options.AccessKind.JUMP:
        remedies.append(f"{wording.spell('access')} to private")
    if not network.private_load_balancer:
        remedies.append(f"{wording.spell('privateLoadBalancer')} to true")
    if remedies:
        pulumi.warn(
            "This stack gets public IP addresses in an existing subnet. They do not respond "
            "if the subnet's default route leads to a firewall or a VPN gateway, so ask its "
            f"owner before you deploy. With such a route, set {' and '.join(remedies)}."
        )


def _check_sources(
    name: str,
    network: options.NetworkOptions,
    access: options.AccessOptions,
) -> None:
    """Refuse networks that lock operators out, and warn of clients that may get no replies."""
    owner = f"ClusterNetwork '{name}'"
    if isinstance(access.operator_networks, pulumi.Output):
        known = access.operator_networks.apply(
            lambda networks: dataclasses.replace(access, operator_networks=networks)
        )
        inputs.refuse_when_known(owner, known, options.list_lockouts)

    def warn(clients: Sequence[str]) -> None:
        pool = network.swarm_address_pool
        size = network.swarm_subnet_size
        for prefix in clients:
            expected = validators.outside_overlays(prefix, pool, size)
            if expected:
                setting = wording.spell("swarmAddressPool")
                expected += f" (only a new stack can choose another {setting})"
            for bridge in map(ipaddress.IPv4Network, _DOCKER_BRIDGES):
                if not expected and bridge.overlaps(ipaddress.IPv4Network(prefix)):
                    expected = f"outside {bridge}, where Docker's bridge is"
            if expected:
                pulumi.warn(
                    f"{owner}: {wording.spell('clientNetworks')} should be {expected}; "
                    f"got {prefix!r}. Clients in that range may get no replies."
                )

    inputs.apply(network.client_networks, warn)

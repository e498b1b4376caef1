"""Virtual networks, subnets, security groups, NAT gateways and Azure Bastion."""

import dataclasses
import ipaddress
import uuid
from collections.abc import Iterable

from azure_swarm.providers import kit
from azure_swarm.sandbox import addresses, arm, packet_filter, topology
from azure_swarm.sandbox.store import Record


class VirtualNetwork(arm.ArmType):
    """An address space; its subnets are separate resources."""

    token = "azure-native:network:VirtualNetwork"
    path = arm.PROVIDERS + "Microsoft.Network/virtualNetworks/{virtualNetworkName}"
    inputs = {
        **arm.tracked_resource("virtualNetworkName"),
        "addressSpace": arm.mapping("addressPrefixes in CIDR form.", required=True),
        "enableDdosProtection": arm.boolean("Whether Azure absorbs floods."),
        "enableVmProtection": arm.boolean("Without effect, on Azure too."),
        "privateEndpointVNetPolicies": arm.string("Without effect here."),
    }
    covered_values = {"enableDdosProtection": False, "enableVmProtection": False}

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        for prefix in inputs["addressSpace"].get("addressPrefixes") or []:
            try:
                ipaddress.IPv4Network(prefix)
            except ValueError as error:
                raise arm.ArmError(
                    400,
                    "InvalidAddressPrefixFormat",
                    f"The address prefix {prefix} in resource {record.id} is not "
                    f"formatted correctly: {error}.",
                ) from error

    def refuse_delete(self, record: Record) -> None:
        for subnet in self._store.list_of(topology.SUBNET):
            if arm.refers(subnet.id, record.id) and self.users_of(subnet.id):
                raise arm.ArmError(
                    400,
                    "InUseSubnetCannotBeDeleted",
                    f"Subnet {subnet.name} is in use and cannot be deleted.",
                )


class Subnet(arm.ArmType):
    """A bridge network of Docker, with the requested range if that is free here."""

    token = topology.SUBNET
    path = VirtualNetwork.path + "/subnets/{subnetName}"
    in_docker = True
    inputs = {
        "resourceGroupName": arm.GROUP,
        "virtualNetworkName": arm.string("The network's name.", required=True),
        "subnetName": arm.string("The name.", required=True),
        "addressPrefix": arm.string("The range in CIDR form.", required=True),
        "networkSecurityGroup": arm.mapping("The id of a security group."),
        "natGateway": arm.mapping("The id of a NAT gateway."),
        "defaultOutboundAccess": arm.boolean(
            "Whether hosts reach the internet without a NAT gateway.",
            required=True,
        ),
        "privateEndpointNetworkPolicies": arm.string("Without effect here."),
        "privateLinkServiceNetworkPolicies": arm.string("Without effect here."),
    }
    covered_values = {"defaultOutboundAccess": False}
    in_use = (
        400,
        "InUseSubnetCannotBeDeleted",
        "Subnet {name} is in use by {user} and cannot be deleted.",
    )

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        network = self._store.find(record.id.partition("/subnets/")[0])
        if network is None:
            name = f"Microsoft.Network/virtualNetworks/{inputs['virtualNetworkName']}"
            raise arm.ArmError(
                404,
                "ResourceNotFound",
                f"The Resource '{name}' was not found.",
            )
        if not _contains(network, inputs["addressPrefix"]):
            raise arm.ArmError(
                400,
                "NetcfgInvalidSubnet",
                f"Subnet '{record.name}' is not valid "
                f"in virtual network '{network.name}'.",
            )

        for sibling in self._store.list_of(self.token):
            # Docker does not route between bridges, so hosts on two subnets could not
            # connect as they do on Azure.
            if arm.refers(sibling.id, network.id) and sibling.name != record.name:
                raise kit.ResourceError(
                    "The sandbox supports only one subnet per virtual network; "
                    f"'{network.name}' has '{sibling.name}' already."
                )

        for key in ("networkSecurityGroup", "natGateway"):
            if key in inputs:
                self.require(arm.id_of(inputs[key]))
        if old is not None and _is_moved(old, inputs) and self.users_of(record.id):
            raise arm.ArmError(
                400,
                "InUsePrefixCannotBeDeleted",
                f"IP prefix of subnet {record.name} is in use and cannot be changed.",
            )

    async def provision(
        self,
        record: Record,
        inputs: kit.Plain,
        old: Record | None,
    ) -> None:
        """Create the network in the first free range. Replace it if its range changed."""
        if old is not None and _is_moved(old, inputs):
            await self._driver.remove(record)
        if await self._driver.exists(record):
            return

        candidates: Iterable[str]
        if self.users_of(record.id):
            # Interfaces keep their addresses, so their subnet cannot take another range.
            candidates = [str(addresses.range_of(record))]
        else:
            candidates = addresses.list_ranges(inputs["addressPrefix"])

        for address_range in candidates:
            placed = dataclasses.replace(record, facts={"range": address_range})
            # Recorded first, since the run may be killed between the two steps.
            self._store.put(placed)
            if await self._driver.create_subnet(placed):
                return
        raise kit.ResourceError(
            f"Subnet '{record.name}' cannot use {inputs['addressPrefix']}, "
            "and this machine has no other free IP range. "
            "Remove networks that you do not need ('docker network ls'), "
            "or choose another addressSpace."
        )

    async def create(self, context: kit.Context, inputs: kit.Plain) -> kit.CreateResult:
        """Create the subnet, and tell the user if it did not get the requested range."""
        created = await super().create(context, inputs)
        requested = inputs["addressPrefix"]
        actual = str(addresses.range_of(self.require(created.id)))
        if actual != requested:
            context.info(
                f"This machine already uses {requested}, "
                f"so the sandbox gives the subnet {actual} instead."
            )
        return created


def _is_moved(old: Record, inputs: kit.Plain) -> bool:
    return bool(old.inputs["addressPrefix"] != inputs["addressPrefix"])


def _contains(network: Record, prefix: str) -> bool:
    spaces = [
        ipaddress.IPv4Network(space)
        for space in network.inputs["addressSpace"]["addressPrefixes"]
    ]
    try:
        return any(ipaddress.IPv4Network(prefix).subnet_of(space) for space in spaces)
    except ValueError:
        return False


class NetworkSecurityGroup(arm.ArmType):
    """Inline rules, which `packet_filter.py` turns into each machine's filter."""

    token = "azure-native:network:NetworkSecurityGroup"
    path = (
        arm.PROVIDERS
        + "Microsoft.Network/networkSecurityGroups/{networkSecurityGroupName}"
    )
    inputs = {
        **arm.tracked_resource("networkSecurityGroupName"),
        "securityRules": arm.array("The rules."),
    }
    defaults = {"securityRules": []}
    in_use = (
        400,
        "InUseNetworkSecurityGroupCannotBeDeleted",
        "Network security group {id} cannot be deleted because it is in use by {user}.",
    )

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        rules = inputs["securityRules"]
        for rule in rules:
            _validate_rule(record, rule)

        ranks = [(rule["direction"], rule["priority"]) for rule in rules]
        conflicts = [
            priority
            for direction, priority in ranks
            if ranks.count((direction, priority)) > 1
        ]
        if conflicts:
            raise arm.ArmError(
                400,
                "SecurityRuleConflict",
                f"Security rules of {record.name} have the same Priority "
                f"{min(conflicts)} and Direction.",
            )

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        """Return a new etag. Every write changes it, even a write of a single rule."""
        return {"etag": f'W/"{uuid.uuid4()}"'}

    def describe(self, record: Record) -> kit.Plain:
        """Return the rules, each with the etag of the whole group."""
        rules = record.inputs["securityRules"]
        return {"securityRules": [rule | record.facts for rule in rules]}


def _validate_rule(group: Record, rule: packet_filter.Rule) -> None:
    missing = [key for key in packet_filter.REQUIRED if rule.get(key) is None]
    if missing:
        raise arm.ArmError(
            400,
            "SecurityRuleParameterMissing",
            "Required security rule parameters are missing for security rule "
            f"{rule.get('name')}: {missing}.",
        )

    if not 100 <= rule["priority"] <= 4096:
        raise arm.ArmError(
            400,
            "SecurityRuleInvalidPriority",
            "Security rule has invalid Priority. Value provided: "
            f"{rule['priority']} Allowed range 100-4096.",
        )

    # A client may send back the etag that it has read.
    unknown = sorted(set(rule) - packet_filter.COVERED - {"etag"})
    if unknown:
        covered = ", ".join(sorted(packet_filter.COVERED))
        raise kit.ResourceError(
            f"Security rule '{rule['name']}' of '{group.name}' has properties that the "
            f"sandbox does not support: {', '.join(unknown)}. It supports {covered}."
        )
    packet_filter.refuse_uncovered(rule)


class NatGateway(arm.ArmType):
    """A NAT gateway: hosts on a subnet without one do not reach the internet."""

    token = topology.GATEWAY
    path = arm.PROVIDERS + "Microsoft.Network/natGateways/{natGatewayName}"
    inputs = {
        **arm.tracked_resource("natGatewayName"),
        "sku": arm.SKU,
        "publicIpAddresses": arm.array("Ids of public addresses."),
        "idleTimeoutInMinutes": arm.integer("4 to 120."),
        "zones": arm.array("Availability zones."),
    }
    in_use = (
        400,
        "InUseNatGatewayCannotBeDeleted",
        "NAT gateway {id} cannot be deleted because it is in use by subnet {user}.",
    )

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        """Check the public addresses. Azure accepts a gateway without any."""
        for reference in inputs.get("publicIpAddresses") or []:
            address = self.require(arm.id_of(reference))
            if arm.look_up(address.inputs, "sku.name") != "Standard":
                raise arm.ArmError(
                    400,
                    "NatGatewayAndPublicIpSkuMismatch",
                    f"NAT gateway {record.id} needs public addresses of sku Standard; "
                    f"{address.id} is not.",
                )


class BastionHost(arm.ArmType):
    """Azure Bastion, which the sandbox does not have: previews refuse it too."""

    token = "azure-native:network:BastionHost"
    path = arm.PROVIDERS + "Microsoft.Network/bastionHosts/{bastionHostName}"
    inputs = {
        **arm.tracked_resource("bastionHostName"),
        "sku": arm.SKU,
        "enableTunneling": arm.boolean("Whether az opens tunnels."),
        "ipConfigurations": arm.array("Subnet and public address."),
    }

    def check(self, inputs: kit.Plain, old_inputs: kit.Plain) -> kit.CheckResult:
        """Refuse any Bastion host."""
        reason = "the sandbox has no Azure Bastion; set access to jump or private here"
        return kit.CheckResult(inputs, (kit.CheckFailure("bastionHostName", reason),))

"""Network interfaces, and how the internet reaches them: public addresses and load balancers."""

from azure_swarm.providers import kit
from sandbox import addresses, arm, topology
from sandbox.store import Record


class PublicIPAddress(arm.ArmType):
    """A static address of sku Standard: one of the sandbox's own in 127.0.0.0/8, which is local to this machine."""

    token = "azure-native:network:PublicIPAddress"
    path = (
        arm.GROUP_PATH
        + "/providers/Microsoft.Network/publicIPAddresses/{publicIpAddressName}"
    )
    inputs = {
        **arm.tracked_resource("publicIpAddressName"),
        "sku": kit.Property("object", "name: Standard."),
        "publicIPAllocationMethod": arm.string("Static."),
        "publicIPAddressVersion": arm.string("IPv4."),
        # azure-native sends a change as an update, which Azure refuses.
        "zones": kit.Property("array", "Availability zones."),
        "natGateway": kit.Property(
            "object", "The NAT gateway that uses it; Azure maintains it."
        ),
    }
    covered_values = {"publicIPAddressVersion": "IPv4"}
    outputs = {**arm.ArmType.outputs, "ipAddress": arm.string("The address.")}
    in_use = (
        400,
        "PublicIPAddressCannotBeDeleted",
        "Public IP address {id} can not be deleted since it is still allocated to {user}.",
    )

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        if arm.look_up(inputs, "sku.name") != "Standard":
            text = "Basic SKU public addresses are retired; use Standard."
            raise arm.ArmError(400, "IPv4BasicSkuPublicIpCountLimitReached", text)
        if inputs.get("publicIPAllocationMethod") != "Static":
            text = f"Standard sku publicIp {record.id} must have AllocationMethod set to Static."
            raise arm.ArmError(400, "StandardSkuPublicIPAddressesMustBeStatic", text)
        if old is None:
            return
        zones = (sorted(values.get("zones") or []) for values in (old.inputs, inputs))
        current, requested = (", ".join(names) or "NoZone" for names in zones)
        if current != requested:
            text = (
                f"Resource {record.id} has an existing availability zone constraint "
                f"{current} and the request has "
                f"availability zone constraint {requested}, which do not match. "
                "Zones cannot be added/updated/removed "
                "once the resource is created. The resource cannot be updated from "
                "regional to zonal or vice-versa."
            )
            raise arm.ArmError(400, "ResourceAvailabilityZonesCannotBeModified", text)

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        return {
            "address": addresses.take_public(
                self._store, self._home.address_block, record
            )
        }

    def describe(self, record: Record) -> kit.Plain:
        """Return the address, and the NAT gateway that uses it."""
        gateways = [
            {"id": user.id}
            for user in self.users_of(record.id)
            if user.token == topology.GATEWAY
        ]
        return {
            "ipAddress": record.facts["address"],
            **({"natGateway": gateways[0]} if gateways else {}),
        }


class LoadBalancer(arm.ArmType):
    """A load balancer of sku Standard, which `sandbox/balancers.py` turns into haproxy's configuration."""

    token = topology.BALANCER
    path = (
        arm.GROUP_PATH + "/providers/Microsoft.Network/loadBalancers/{loadBalancerName}"
    )
    inputs = {
        **arm.tracked_resource("loadBalancerName"),
        "sku": kit.Property("object", "name: Standard."),
        "frontendIPConfigurations": kit.Property(
            "array", "A public address, or a private one and its subnet."
        ),
        "backendAddressPools": kit.Property(
            "array", "Pools; interfaces name the pools that they are in."
        ),
        "probes": kit.Property("array", "HTTP and TCP probes."),
        "loadBalancingRules": kit.Property("array", "TCP rules."),
    }
    defaults = {
        "frontendIPConfigurations": [],
        "backendAddressPools": [],
        "probes": [],
        "loadBalancingRules": [],
    }
    outputs = {
        **arm.ArmType.outputs,
        "frontendIPConfigurations": kit.Property("array", "With ids."),
        "backendAddressPools": kit.Property("array", "With ids."),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        if arm.look_up(inputs, "sku.name") != "Standard":
            raise arm.ArmError(
                400,
                "BasicSkuLoadBalancerRetired",
                "Basic load balancers are retired; use Standard.",
            )
        for frontend in inputs["frontendIPConfigurations"]:
            self.require(
                arm.id_of(frontend.get("publicIPAddress") or frontend.get("subnet"))
            )
        for pool in inputs["backendAddressPools"]:
            self._refuse_members(record, pool)
        parts = {
            f"{record.id}/{kind}/{part['name']}"
            for kind in self.defaults
            for part in inputs[kind]
        }
        for rule in inputs["loadBalancingRules"]:
            if rule.get("protocol") != "Tcp":
                raise kit.ResourceError(
                    "The sandbox covers TCP rules only; "
                    f"'{rule.get('name')}' has {rule.get('protocol')!r}."
                )
            # The probe is optional.
            for key in (
                "frontendIPConfiguration",
                "backendAddressPool",
                *(["probe"] if rule.get("probe") else []),
            ):
                if arm.id_of(rule.get(key)) not in parts:
                    text = (
                        f"Resource {arm.id_of(rule.get(key))} referenced by resource "
                        f"{record.id} was not found."
                    )
                    raise arm.ArmError(400, "InvalidResourceReference", text)

    def _refuse_members(self, record: Record, pool: kit.Plain) -> None:
        """Raise an `ArmError` if a request lists other members than the interfaces that name the pool."""
        pool_id = f"{record.id}/backendAddressPools/{pool['name']}"
        if (
            pool.get(
                "loadBalancerBackendAddresses", members := self._list_members(pool_id)
            )
            != members
        ):
            text = (
                f"Operation on backend pool {pool_id} not allowed since it "
                "adds/modifies/deletes backend address pool "
                "members that are specified with a network interface IP configuration."
            )
            raise arm.ArmError(
                400, "ModificationOfNICIpConfigBackendPoolNotSupported", text
            )

    def _list_members(self, pool_id: str) -> list[kit.Plain]:
        return [
            {
                "name": f"{user.group}_{user.name}{user.inputs['ipConfigurations'][0]['name']}"
            }
            for user in self.users_of(pool_id)
            if user.token == topology.INTERFACE
        ]

    def describe(self, record: Record) -> kit.Plain:
        """Return frontends and pools with their ids, and the members of each pool."""
        parts = {
            key: [
                {**part, "id": f"{record.id}/{key}/{part['name']}"}
                for part in record.inputs[key]
            ]
            for key in ("frontendIPConfigurations", "backendAddressPools")
        }
        for pool in parts["backendAddressPools"]:
            if members := self._list_members(pool["id"]):
                pool["loadBalancerBackendAddresses"] = members
        return parts


class NetworkInterface(arm.ArmType):
    """An interface with one configuration: a private address and, optionally, a public address and pools."""

    token = topology.INTERFACE
    path = (
        arm.GROUP_PATH
        + "/providers/Microsoft.Network/networkInterfaces/{networkInterfaceName}"
    )
    inputs = {
        **arm.tracked_resource("networkInterfaceName"),
        "ipConfigurations": kit.Property("array", "One configuration.", required=True),
        "networkSecurityGroup": kit.Property(
            "object", "The id of a security group, if the subnet has none."
        ),
        "enableIPForwarding": kit.Property(
            "boolean", "Whether it forwards packets to other hosts."
        ),
        "enableAcceleratedNetworking": kit.Property("boolean", "Without effect here."),
    }
    covered_values = {"enableIPForwarding": False}
    outputs = {
        **arm.ArmType.outputs,
        "ipConfigurations": kit.Property("array", "With the private address."),
    }

    def validate(self, record: Record, inputs: kit.Plain, old: Record | None) -> None:
        count = len(inputs["ipConfigurations"])
        if count != 1:
            text = (
                "The sandbox covers one IP configuration per interface; "
                f"'{record.name}' has {count}."
            )
            raise kit.ResourceError(text)
        configuration = inputs["ipConfigurations"][0]
        subnet = self.require(arm.id_of(configuration.get("subnet")))
        group_id = arm.id_of(inputs.get("networkSecurityGroup"))
        if group_id:
            self.require(group_id)
        # On Azure a packet has to pass both groups; the packet filter of a machine here
        # follows one.
        if group_id and arm.id_of(subnet.inputs.get("networkSecurityGroup")):
            raise kit.ResourceError(
                "The sandbox covers a security group on an interface or on its "
                f"subnet, not on both; '{record.name}' "
                f"has one, and so has '{subnet.name}'."
            )
        public_id = arm.id_of(configuration.get("publicIPAddress"))
        if public_id and any(
            user.id != record.id for user in self.users_of(self.require(public_id).id)
        ):
            text = (
                f"Resource {record.id} is referencing public IP address {public_id} "
                "that is already allocated."
            )
            raise arm.ArmError(400, "PublicIPAddressInUse", text)
        for pool_id in map(
            arm.id_of, configuration.get("loadBalancerBackendAddressPools") or []
        ):
            balancer_id, _, pool = pool_id.partition("/backendAddressPools/")
            pools = self.require(balancer_id).inputs.get("backendAddressPools") or []
            if pool not in [part["name"] for part in pools]:
                text = (
                    f"Resource {pool_id} was not found. "
                    "Please make sure that the referenced resource exists."
                )
                raise arm.ArmError(400, "InvalidResourceReference", text)

    def allocate(self, record: Record, inputs: kit.Plain) -> kit.Plain:
        if "address" in record.facts:
            return {}
        subnet = self.require(arm.id_of(inputs["ipConfigurations"][0]["subnet"]))
        taken = {
            interface.facts.get("address", "")
            for interface in self._store.list_of(self.token)
        }
        return {"address": addresses.take_private(subnet, taken)}

    def describe(self, record: Record) -> kit.Plain:
        configuration = {
            **record.inputs["ipConfigurations"][0],
            "privateIPAddress": record.facts["address"],
        }
        configuration["id"] = f"{record.id}/ipConfigurations/{configuration['name']}"
        return {"ipConfigurations": [configuration]}

    def refuse_delete(self, record: Record) -> None:
        for user in self.users_of(record.id):
            if user.token == topology.MACHINE:
                text = (
                    f"Network Interface {record.id} is used by existing resource "
                    f"{user.id}. In order to delete the "
                    "network interface, it must be dissociated from the resource."
                )
                raise arm.ArmError(400, "NicInUse", text)

"""Derives from all records together each machine's packet filter, the connections to
forward, and the accounts of registries.
"""

from collections.abc import Iterable, Iterator

from sandbox import addresses, arm, balancers, disks, home, packet_filter, registries
from sandbox.store import Record

SUBNET = "azure-native:network:Subnet"
GATEWAY = "azure-native:network:NatGateway"
INTERFACE = "azure-native:network:NetworkInterface"
BALANCER = "azure-native:network:LoadBalancer"
MACHINE = "azure-native:compute:VirtualMachine"
DISK = "azure-native:compute:Disk"
SNAPSHOT = "azure-native:compute:Snapshot"
REGISTRY = "azure-native:containerregistry:Registry"
REGISTRY_TOKEN = "azure-native:containerregistry:Token"
STORAGE = "azure-native:storage:StorageAccount"
# What runs in a container of its own at a public address.
SERVERS = (REGISTRY, STORAGE)
# A server's port at the gateway is this plus the last octet of its address, which no
# other resource has.
_GATEWAY_PORTS = 21_000
# Azure's metadata service, for which a storage account answers here: it is what
# machines need tokens for.
METADATA_PORT = 80
_METADATA_ADDRESS = "169.254.169.254"
_METADATA_GATEWAY_PORTS = 22_000


class Topology:
    """A snapshot of all records."""

    def __init__(self, records: Iterable[Record]) -> None:
        self._records = {record.id.lower(): record for record in records}

    def list_of(self, token: str) -> list[Record]:
        """List the records of a type."""
        return [record for record in self._records.values() if record.token == token]

    def _find(self, reference: object) -> Record | None:
        return self._records.get(arm.id_of(reference).lower())

    def filter_of(self, machine: Record) -> str | None:
        """Return the script of a machine's packet filter, or None if its interface or subnet is missing."""
        interface = self._records.get(machine.facts["interface"].lower())
        subnet = (
            self._find(_configuration_of(interface).get("subnet"))
            if interface is not None
            else None
        )
        if interface is None or subnet is None:
            return None
        has_public_address = bool(_configuration_of(interface).get("publicIPAddress"))
        routes = packet_filter.Routes(
            # A virtual network has one subnet here, so its range is all of `VirtualNetwork`.
            subnet=str(addresses.range_of(subnet)),
            gateway=addresses.gateway_of(subnet),
            outbound=has_public_address
            or self._find(subnet.inputs.get("natGateway")) is not None,
            registries={
                server.facts["address"]: _gateway_port(server)
                for server in self._list_servers()
            },
            translated=self._list_translated(subnet),
        )
        return packet_filter.render_filter(self._rules_of(interface, subnet), routes)

    def script_of(self, machine: Record) -> str | None:
        """Return what a machine runs when it boots, and whenever that changes: its packet filter, and its disks."""
        script = self.filter_of(machine)
        known = self.list_of(DISK)
        if script is None or not known:
            return script
        attached = [
            disk
            for disk in known
            if disk.facts.get("machine", "").lower() == machine.id.lower()
        ]
        return script + disks.render_attachments(
            {
                disk.facts["lun"]: (disk.facts["file"], disk.facts["gib"])
                for disk in attached
            }
        )

    def _list_servers(self) -> list[Record]:
        return [server for token in SERVERS for server in self.list_of(token)]

    def _list_translated(self, subnet: Record) -> dict[tuple[str, int], str]:
        """Return where connections to the metadata service, and to private addresses that differ here, really go."""
        translated = dict[tuple[str, int], str]()
        gateway = addresses.gateway_of(subnet)
        for store in self.list_of(STORAGE):
            port = _gateway_port(store, _METADATA_GATEWAY_PORTS)
            translated[_METADATA_ADDRESS, METADATA_PORT] = f"{gateway}:{port}"
        for _, rule, frontend in self._list_balanced():
            wanted = frontend.get("privateIPAddress")
            if wanted and (address := _place(subnet, wanted)) != wanted:
                translated[wanted, rule["frontendPort"]] = (
                    f"{address}:{rule['frontendPort']}"
                )
        return translated

    def list_private(self) -> list[tuple[Record, str]]:
        """List the private addresses of load balancers, each with its subnet."""
        return [
            (subnet, _place(subnet, frontend["privateIPAddress"]))
            for balancer in self.list_of(BALANCER)
            for frontend in balancer.inputs["frontendIPConfigurations"]
            if (subnet := self._find(frontend.get("subnet"))) is not None
        ]

    def _rules_of(self, interface: Record, subnet: Record) -> list[packet_filter.Rule]:
        """List the rules of the security group, which is on the interface or on its subnet."""
        key = "networkSecurityGroup"
        group = self._find(interface.inputs.get(key)) or self._find(
            subnet.inputs.get(key)
        )
        return [
            {
                **rule,
                "sourceAddressPrefixes": addresses.translate(
                    subnet, packet_filter.sources_of(rule)
                ),
            }
            for rule in (group.inputs["securityRules"] if group is not None else ())
        ]

    def accounts_of(self, registry: Record) -> list[str]:
        """List the accounts of a registry, as its container knows them."""
        return [
            line
            for token in self.list_of(REGISTRY_TOKEN)
            if arm.refers(token.id, registry.id)
            and token.inputs.get("status") != "disabled"
            for line in registries.list_accounts(
                token.facts["passwords"], self._actions_of(token)
            )
        ]

    def _actions_of(self, token: Record) -> list[str]:
        scope_map = self._find({"id": token.inputs.get("scopeMapId")})
        return list(scope_map.inputs["actions"]) if scope_map is not None else []

    def forwards(self) -> list[balancers.Forward]:
        """List the connections that this machine forwards."""
        return [
            *self._forward_to_interfaces(),
            *self._forward_to_pools(),
            *self._forward_to_registries(),
        ]

    def published(self) -> list[tuple[str, int]]:
        """List the public addresses and ports that answer."""
        servers = [
            (server.facts["address"], packet_filter.REGISTRY_PORT)
            for server in self._list_servers()
        ]
        return [
            *(
                (forward.address, forward.port)
                for forward in self.forwards()
                if forward.public
            ),
            *servers,
        ]

    def _forward_to_interfaces(self) -> Iterator[balancers.Forward]:
        for interface in self.list_of(INTERFACE):
            configuration = _configuration_of(interface)
            public = self._find(configuration.get("publicIPAddress"))
            subnet = self._find(configuration.get("subnet"))
            if public is None or subnet is None:
                continue
            address = public.facts["address"]
            for port in packet_filter.open_tcp_ports(self._rules_of(interface, subnet)):
                target = (interface.name, interface.facts["address"])
                yield balancers.Forward(
                    f"address-{address}-{port}", address, port, [target], port
                )

    def _forward_to_pools(self) -> Iterator[balancers.Forward]:
        for balancer, rule, frontend in self._list_balanced():
            public = self._find(frontend.get("publicIPAddress"))
            subnet = self._find(frontend.get("subnet"))
            if public is not None:
                address = public.facts["address"]
                source = home.CLIENT_ADDRESS
            elif subnet is not None:
                # From an address in the subnet, since Azure keeps the client's, which
                # is there, too.
                address = source = _place(subnet, frontend["privateIPAddress"])
            else:
                continue
            port = rule["frontendPort"]
            pool = arm.id_of(rule["backendAddressPool"]).rpartition("/")[2]
            yield balancers.Forward(
                name=f"balancer-{address}-{port}",
                address=address,
                port=port,
                targets=self._members_of(f"{balancer.id}/backendAddressPools/{pool}"),
                target_port=rule["backendPort"],
                probe=_read_probe(_find_part(balancer, "probes", rule["probe"]))
                if rule.get("probe")
                else None,
                idle_minutes=rule.get("idleTimeoutInMinutes", 4),
                public=public is not None,
                source=source,
            )

    def _list_balanced(
        self,
    ) -> Iterator[tuple[Record, packet_filter.Rule, packet_filter.Rule]]:
        """List the rules of load balancers, each with its balancer and its frontend."""
        for balancer in self.list_of(BALANCER):
            for rule in balancer.inputs["loadBalancingRules"]:
                yield (
                    balancer,
                    rule,
                    _find_part(
                        balancer,
                        "frontendIPConfigurations",
                        rule["frontendIPConfiguration"],
                    ),
                )

    def _members_of(self, pool_id: str) -> list[tuple[str, str]]:
        """List names and addresses of the interfaces in a pool."""
        return [
            (interface.name, interface.facts["address"])
            for interface in self.list_of(INTERFACE)
            if any(
                arm.id_of(pool).lower() == pool_id.lower()
                for pool in _configuration_of(interface).get(
                    "loadBalancerBackendAddressPools"
                )
                or ()
            )
        ]

    def _forward_to_registries(self) -> Iterator[balancers.Forward]:
        """List the ports at each subnet's gateway through which hosts reach a registry or a storage account."""
        ends = [
            ("registry", server, _GATEWAY_PORTS, packet_filter.REGISTRY_PORT)
            for server in self._list_servers()
        ]
        ends += [
            ("metadata", store, _METADATA_GATEWAY_PORTS, METADATA_PORT)
            for store in self.list_of(STORAGE)
        ]
        for kind, server, first_port, port in ends:
            address = server.facts["address"]
            gateway_port = _gateway_port(server, first_port)
            for gateway in map(addresses.gateway_of, self.list_of(SUBNET)):
                name = f"{kind}-{address}-{gateway}"
                target = ("it", address)
                target_port = balancers.listen_port(port)
                yield balancers.Forward(
                    name,
                    gateway,
                    gateway_port,
                    [target],
                    target_port,
                    public=False,
                    source="",
                )


def _gateway_port(server: Record, first_port: int = _GATEWAY_PORTS) -> int:
    return first_port + int(server.facts["address"].rpartition(".")[2])


def _place(subnet: Record, address: str) -> str:
    """Return the address that stands for one in the subnet's requested range."""
    return addresses.translate(subnet, [f"{address}/32"])[0].partition("/")[0]


def _configuration_of(interface: Record) -> packet_filter.Rule:
    configuration: packet_filter.Rule = interface.inputs["ipConfigurations"][0]
    return configuration


def _find_part(
    balancer: Record, kind: str, reference: packet_filter.Rule
) -> packet_filter.Rule:
    """Return the part of a load balancer that one of its rules refers to."""
    name = arm.id_of(reference).rpartition("/")[2]
    parts: list[packet_filter.Rule] = balancer.inputs[kind]
    return next(part for part in parts if part["name"] == name)


def _read_probe(probe: packet_filter.Rule) -> balancers.Probe:
    path = probe.get("requestPath", "") if probe["protocol"] == "Http" else ""
    return balancers.Probe(
        probe["port"],
        path,
        probe.get("intervalInSeconds", 15),
        probe.get("probeThreshold", 1),
    )

"""The load balancer in front of the hosts, with a rule and health probe for each public port."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Any, NotRequired, TypedDict

import pulumi
import pulumi_azure_native.network as azure_network

from azure_swarm import boot, wording
from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import names, resources
from azure_swarm.components.network import network, public_address, security_rules

PROBE_SECONDS = 5
# Azure takes a host out of rotation after this many consecutive failed probes, and puts it back
# after as many successful probes: https://learn.microsoft.com/azure/load-balancer/whats-new
# (known issues: probeThreshold).
PROBE_THRESHOLD = 2
# An allowance for Azure's network to act on a probe result. Azure does not document this delay.
_REACTION_SECONDS = 5
# A host's readiness can change up to one interval before the next probe.
NOTICE_SECONDS = PROBE_SECONDS * PROBE_THRESHOLD + _REACTION_SECONDS
"""The seconds that the load balancer may need to start or stop sending connections to a host."""


class IngressArgs(TypedDict):
    """Arguments of an `Ingress`."""

    network: network.ClusterNetwork
    """The cluster network of the backend hosts.

    Its `open_ports` must include all of `ports`. An internal load balancer may also forward
    its `inside_ports`, which only the hosts can reach.
    """
    ports: Sequence[int]
    """The published TCP ports. Each is forwarded to the same port of the hosts."""
    udp_ports: NotRequired[Sequence[int]]
    """The published UDP ports, which must be among the network's `open_udp_ports`; default none."""
    udp_probes: NotRequired[Mapping[int, int]]
    """For each UDP port, the TCP port whose health probe decides which hosts receive traffic.

    By default, a host only needs to be a member of a swarm.
    """
    ready_paths: NotRequired[Mapping[int, Annotated[str, validators.probe_path]]]
    """For each port, the HTTP path that must respond with 2xx for a host to receive connections.

    By default, an open port is enough. A service avoids losing connections by responding with
    503 for some time before it stops. The load balancer is updated before the services, so add
    a path only after its service has it.
    """
    zones: NotRequired[Sequence[Annotated[str, validators.one_of("1", "2", "3")]]]
    """The availability zones of the IP address, which cannot change later; default none.

    They do not apply to a `private_address`.
    """
    private_address: NotRequired[str]
    """An unused IP address in the hosts' subnet, which makes the load balancer internal.

    Clients outside that subnet need the network's `client_networks`. By default, the IP address
    is public, or Azure chooses a private one if the network has `private_load_balancer`.
    """
    idle: NotRequired[inputs.Internal[bool]]
    """Whether the load balancer may exist without ports, to keep its IP address; default no."""
    protect: NotRequired[bool]
    """Whether the IP address is protected from deletion; default no.

    A deleted IP address cannot be recovered.
    """


class Ingress(pulumi.ComponentResource):
    """A Standard load balancer and its IP address, with HTTP probes of `/ready/<port>` on hosts.

    It is created before the hosts, because each host's network interface refers to its backend
    pool.
    """

    address: pulumi.Output[str]
    """The load balancer's frontend IP address."""
    pool_id: pulumi.Output[str]
    """The id of the load balancer's backend pool."""
    balancer_id: pulumi.Output[str]
    """The load balancer's id on Azure."""
    address_id: pulumi.Output[str] | None
    """The Azure resource id of the public IP address, or None for an internal load balancer."""
    ports: list[int]
    """The TCP and UDP ports that the load balancer forwards."""
    drain_seconds: int
    """How long the load balancer may keep sending connections to a host whose probes fail."""
    ready_seconds: int
    """How long the load balancer may take to start sending connections to a ready host."""

    def __init__(
        self,
        name: str,
        args: IngressArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        args = inputs.normalize(f"Ingress '{name}'", IngressArgs, args)
        with inputs.Checks(f"Ingress '{name}'") as checks:
            checks.check(IngressArgs, args)
            checks.require("name", name, validators.host_name()(name))
            _check_ports(checks, args)
        is_private = _is_private(args)
        if not is_private:
            clients = args["network"].network_options.client_networks
            inputs.refuse_when_known(f"Ingress '{name}'", clients, _list_shutouts)
        ports = sorted(set(args["ports"]))
        udp_ports = sorted(set(args.get("udp_ports", ())))
        udp_probes = args.get("udp_probes", {})
        super().__init__("azure-swarm:components:Ingress", name, {"ports": ports}, opts)

        place = args["network"].place
        address: pulumi.Input[str] | None = args.get("private_address")
        frontend: dict[str, Any]
        kept = resources.make_options(self, protect=args.get("protect", False))
        zones = args.get("zones", ())
        if not is_private:
            public = public_address.create(f"{name}-ip", place, kept, zones)
            address = public_address.keep_known(public, self)
            self.address_id = public.id
            frontend = {"name": "public", "public_ip_address": {"id": public.id}}
            balancer_options = resources.make_options(self)
        else:
            self.address_id = None
            frontend = {
                "name": "private",
                "subnet": {"id": place.subnet_id},
                "private_ip_address": address,
                "private_ip_allocation_method": "Static" if address else "Dynamic",
            }
            balancer_options = kept
            if address is None:
                # Only Azure knows which addresses are free in a subnet that others use too. It
                # keeps its choice as long as the frontend exists, and rejects other zones.
                frontend["zones"] = list(zones) or None
                balancer_options.ignore_changes = ["frontendIPConfigurations[0].zones"]

        ready_paths = args.get("ready_paths", {})
        probes = []
        rules = []
        for port in ports:
            probe = _make_probe(f"ready-{port}", "Http", boot.READINESS_PORT)
            probe["request_path"] = f"/ready/{port}{ready_paths.get(port, '')}"
            probes.append(probe)
            rule = _make_rule("Tcp", port, frontend["name"], probe["name"])
            # Idle connections end with a reset, which clients notice.
            rule |= {"enable_tcp_reset": True, "idle_timeout_in_minutes": 4}
            rules.append(rule)

        # Azure has no UDP probes.
        member = _make_probe("member", "Tcp", security_rules.GOSSIP_PORT)
        if udp_probes.keys() != set(udp_ports):
            probes.append(member)
        for port in udp_ports:
            probe_name = member["name"]
            if port in udp_probes:
                probe_name = f"ready-{udp_probes[port]}"
            rules.append(_make_rule("Udp", port, frontend["name"], probe_name))

        balancer = azure_network.LoadBalancer(
            f"{name}-lb",
            resource_group_name=place.group_name,
            location=place.location,
            load_balancer_name=names.make_local_name(f"{name}-lb", place.group),
            sku={"name": "Standard"},
            frontend_ip_configurations=[frontend],
            backend_address_pools=[{"name": "hosts"}],
            probes=probes,
            load_balancing_rules=rules,
            opts=balancer_options,
        )
        if address is None:
            frontends = balancer.frontend_ip_configurations
            chosen = frontends.apply(
                lambda known: known and known[0].private_ip_address
            )
            address = resources.keep_known(f"{name}-ip", balancer, chosen, self)

        self.drain_seconds = NOTICE_SECONDS
        self.ready_seconds = NOTICE_SECONDS
        self.address = resources.make_dependent(address, balancer.id)
        self.balancer_id = balancer.id
        self.ports = sorted({*ports, *udp_ports})
        self.pool_id = pulumi.Output.concat(balancer.id, "/backendAddressPools/hosts")
        self.register_outputs({"address": self.address})


def _is_private(args: IngressArgs) -> bool:
    network_options = args["network"].network_options
    return "private_address" in args or network_options.private_load_balancer


def _list_shutouts(clients: Sequence[str]) -> Iterator[inputs.Conflict]:
    """Report clients that cannot reach a public IP address, or an output that admits everyone."""
    if validators.INTERNET in clients:
        expected = "a plain value instead of an output to admit the whole internet"
        yield inputs.Conflict("client_networks", expected, list(clients))
    elif clients and not validators.list_public_networks(clients):
        expected = (
            "a list with a public network, "
            f"unless {wording.spell('privateLoadBalancer')} is set"
        )
        yield inputs.Conflict(wording.spell("clientNetworks"), expected, list(clients))


def _check_ports(checks: inputs.Checks, args: IngressArgs) -> None:
    """Check that the load balancer's ports are open in the network and its UDP options are valid.

    At least one port is required unless `idle` is set.
    """
    udp_ports = args.get("udp_ports", ())
    if not udp_ports and not args.get("idle"):
        checks.require("ports", args["ports"], validators.not_empty(args["ports"]))

    tcp_kinds = ["inside_ports"] if _is_private(args) else []
    # Without client networks, the open ports admit only the internet.
    if not _is_private(args) or args["network"].network_options.client_networks:
        tcp_kinds.append("open_ports")
    elif udp_ports:
        expected = "absent if there is a private_address without client_networks"
        checks.require("udp_ports", udp_ports, expected)

    for field, ports, kinds in (
        ("ports", args["ports"], tcp_kinds),
        ("udp_ports", udp_ports, ["open_udp_ports"]),
    ):
        open_ports = [port for kind in kinds for port in getattr(args["network"], kind)]
        kind = " and ".join(kinds)
        for port in ports:
            if port not in open_ports:
                checks.require(field, port, f"among the network's {kind} {open_ports}")

    for port, probed in args.get("udp_probes", {}).items():
        if port not in udp_ports or probed not in args["ports"]:
            expected = "a map from udp_ports to ports"
            checks.require("udp_probes", {port: probed}, expected)


def _make_probe(name: str, protocol: str, port: int) -> dict[str, Any]:
    return {
        "name": name,
        "protocol": protocol,
        "port": port,
        "interval_in_seconds": PROBE_SECONDS,
        "number_of_probes": PROBE_THRESHOLD,
        "probe_threshold": PROBE_THRESHOLD,
    }


def _make_rule(protocol: str, port: int, frontend: str, probe: str) -> dict[str, Any]:
    frontend_id = f"$self/frontendIPConfigurations/{frontend}"
    return {
        "name": f"{protocol.lower()}-{port}",
        "protocol": protocol,
        "frontend_port": port,
        "backend_port": port,
        "frontend_ip_configuration": {"id": frontend_id},
        "backend_address_pool": {"id": "$self/backendAddressPools/hosts"},
        "probe": {"id": f"$self/probes/{probe}"},
        # Hosts reach the internet through the NAT gateway.
        "disable_outbound_snat": True,
    }

"""The load balancer in front of the hosts."""

import runpy
from typing import Any

import pytest

from azure_swarm import testing
from azure_swarm.components import inputs
from azure_swarm.components.network import ingress
from tests.unit.components import samples

_LB = "azure-native:network:LoadBalancer"


@pytest.fixture(scope="module")
def edge():
    """Deploy an ingress with two ports."""
    return _deploy_edge()


def _deploy_edge(**args):
    return testing.deploy(lambda: _create_edge([80, 443], {"ports": [80, 443], **args}))


def _create_edge(open_ports, args):
    net = samples.create_network(open_ports=open_ports)
    merged: Any = {"network": net, **args}
    return ingress.Ingress("edge", merged)


def test_every_port_is_forwarded_to_the_same_port_of_the_hosts(edge):
    rules = edge.one(_LB).inputs["loadBalancingRules"]

    assert [
        (rule["name"], rule["frontendPort"], rule["backendPort"]) for rule in rules
    ] == [
        ("tcp-80", 80, 80),
        ("tcp-443", 443, 443),
    ]


def test_every_port_has_its_own_probe(edge):
    probes = edge.one(_LB).inputs["probes"]

    assert [
        (probe["protocol"], probe["port"], probe["requestPath"]) for probe in probes
    ] == [
        ("Http", 9180, "/ready/80"),
        ("Http", 9180, "/ready/443"),
    ]


def test_a_rule_refers_to_its_probe_pool_and_address(edge):
    rule = edge.one(_LB).inputs["loadBalancingRules"][1]

    assert rule["probe"] == {"id": "$self/probes/ready-443"}
    assert rule["backendAddressPool"] == {"id": "$self/backendAddressPools/hosts"}
    assert rule["frontendIPConfiguration"] == {
        "id": "$self/frontendIPConfigurations/public"
    }


def test_idle_connections_are_reset_and_outbound_traffic_uses_nat(edge):
    rule = edge.one(_LB).inputs["loadBalancingRules"][0]

    assert rule["enableTcpReset"] is True
    assert rule["disableOutboundSnat"] is True


def test_a_repeated_port_is_forwarded_once():
    rules = _deploy_edge(ports=[80, 80]).one(_LB).inputs["loadBalancingRules"]

    assert [rule["name"] for rule in rules] == ["tcp-80"]


@pytest.mark.parametrize(
    ("zones", "wire"), [([], None), (["1", "2"], ["1", "2"]), (("3",), ["3"])]
)
def test_the_address_is_in_the_zones(zones, wire):
    address = _deploy_edge(zones=zones).one(
        "azure-native:network:PublicIPAddress", "edge-ip"
    )

    assert address.inputs.get("zones") == wire


def test_the_load_balancer_has_time_to_notice_hosts_that_leave_and_come():
    balancers: list[ingress.Ingress] = []
    deployed = testing.deploy(
        lambda: balancers.append(_create_edge([80], {"ports": [80]}))
    )

    probe = deployed.one(_LB).inputs["probes"][0]
    probed_seconds = probe["intervalInSeconds"] * probe["probeThreshold"]
    assert balancers[0].drain_seconds > probed_seconds
    assert balancers[0].ready_seconds > probed_seconds


def test_a_probe_ends_before_a_slow_service_counts_as_not_ready():
    responder = runpy.run_path("azure_swarm/boot/files/readiness.py")

    assert responder["PATIENCE_SECONDS"] >= ingress.PROBE_SECONDS


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        ({"network": "net"}, "network must be a ClusterNetwork; got 'net'."),
        ({"ports": None}, "ports must be given; got nothing."),
        ({"ports": []}, "ports must be a list with at least one entry; got []."),
        ({"ports": 80}, "ports must be a list; got 80."),
        (
            {"ports": [80, 8080]},
            "ports must be among the network's open_ports [80]; got 8080.",
        ),
        (
            {"udp_ports": [80]},
            "udp_ports must be among the network's open_udp_ports []; got 80.",
        ),
        (
            {"udp_probes": {53: 80}},
            "udp_probes must be a map from udp_ports to ports; got {53: 80}.",
        ),
        ({"zones": ["4"]}, "zones[0] must be one of 1, 2, 3; got '4'."),
        (
            {"hosts": []},
            "every input must be one of idle, network, ports, private_address, "
            "protect, ready_paths, udp_ports, udp_probes, zones; got 'hosts'.",
        ),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    sentence = samples.refusal_on_network(
        ingress.Ingress, "edge", {"ports": [80], **change}
    )

    assert sentence == f"Ingress 'edge': {refusal}"


def test_an_invalid_name_is_refused():
    sentence = samples.refusal_on_network(ingress.Ingress, "E", {"ports": [80]})

    assert sentence == (
        "Ingress 'E': name must be lowercase letters, digits and '-', "
        "starting with a letter, at most 42 characters; got 'E'."
    )


def test_a_service_with_a_readiness_path_is_probed_there():
    probes = _deploy_edge(ready_paths={443: "/-/ready"}).one(_LB).inputs["probes"]

    assert [probe["requestPath"] for probe in probes] == [
        "/ready/80",
        "/ready/443/-/ready",
    ]


def test_an_invalid_readiness_path_is_refused():
    with pytest.raises(inputs.InputError) as caught:
        _deploy_edge(ready_paths={80: "ready"})

    assert str(caught.value) == (
        "Ingress 'edge': ready_paths[80] must be a path that begins with '/', "
        "such as '/ready'; got 'ready'."
    )

"""The outputs that early builds of 0.2.0 have stored, in today's shapes."""

import pytest

from azure_swarm import migrations

PORTS = [
    {"Protocol": "udp", "PublishedPort": 53},
    {"Protocol": "udp", "PublishedPort": 514},
    {"Protocol": "tcp", "PublishedPort": 80},
]


@pytest.mark.parametrize(
    ("network", "held"), [({}, [514]), ({"heldUdpPorts": []}, [])], ids=["old", "new"]
)
def test_a_published_udp_port_that_was_closed_stays_closed(network, held):
    stored = {
        "::net": {"type": "azure-swarm:components:ClusterNetwork", "outputs": network},
        "::edge-lb": {
            "type": "azure-native:network:LoadBalancer",
            "outputs": {"loadBalancingRules": [{"name": "udp-53"}]},
        },
        "::shop_dns": {
            "type": "swarm:index:Service",
            "outputs": {"spec": {"EndpointSpec": {"Ports": PORTS}}},
        },
    }

    upgraded = migrations.upgrade_state(stored)

    assert upgraded["::net"]["outputs"]["heldUdpPorts"] == held

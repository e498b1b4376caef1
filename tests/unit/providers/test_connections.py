"""What the provider makes of its configuration."""

import pytest

from azure_swarm.providers.kit import UNKNOWN
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.transport import ssh_hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClientSource

_FACTS = {
    "user": "u",
    "operatorPrivateKey": "k",
    "caPublicKey": "c",
    "managers": ["m-0"],
    "jumpHost": "1.2.3.4",
}


def test_the_configuration_sets_the_client():
    source = SwarmClientSource()

    plugin.Connections(source).configure(_FACTS)

    assert source.get().known_managers == ["m-0"]


@pytest.mark.parametrize(
    "missing", ["user", "operatorPrivateKey", "caPublicKey", "managers"]
)
def test_an_incomplete_configuration_sets_no_client(missing):
    source = SwarmClientSource()

    plugin.Connections(source).configure(
        {key: value for key, value in _FACTS.items() if key != missing}
    )

    assert source.find() is None


def test_the_hosts_of_a_former_provider_keep_their_addresses():
    source = SwarmClientSource()
    connections = plugin.Connections(source)
    connections.configure({**_FACTS, "addresses": {"m-0": "10.0.0.5"}})

    connections.remember(
        {**_FACTS, "addresses": {"m-0": "10.0.0.9", "old": "10.0.0.4"}}
    )

    hosts = source.get().hosts
    assert isinstance(hosts, ssh_hosts.SshHosts)
    assert hosts._access.addresses == {"m-0": "10.0.0.5", "old": "10.0.0.4"}


def test_an_unknown_configuration_sets_no_client():
    source = SwarmClientSource()

    plugin.Connections(source).configure({**_FACTS, "jumpHost": UNKNOWN})

    assert source.find() is None

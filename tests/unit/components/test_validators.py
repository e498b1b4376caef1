"""The rules for plain values.

A rule returns None for a valid value, and otherwise what it expects.
"""

import pytest

from azure_swarm.components import validators

_NETWORK = "an IPv4 network such as '10.80.0.0/16'"
_PORT = "a port from 1 to 65535 that hosts do not need themselves (22, 2377, 4789, 7946, 9180)"
_PROXY = (
    "a command with %h for the host's name, such as 'ssh -W %h:%p gate.example.org'"
)
_QUOTES = "a command without an open quote or a '\\' at the end"


@pytest.mark.parametrize(
    ("rule", "value"),
    [
        (validators.size, "Standard_B2als_v2"),
        (validators.size, "Standard_E4-2ads_v5"),
        (validators.location, "eastus2"),
        (validators.docker_version, ""),
        (validators.docker_version, "28.5.1"),
        (validators.host_name(), "manager-0"),
        (validators.host_name(), "a" * 42),
        (validators.dns_name, "w-0.example.org"),
        (validators.label, "a.b/c-d_e"),
        (validators.repository, "shop/web"),
        (validators.registry_name, ""),
        (validators.registry_name, "a" * 50),
        (validators.vault_name, "keys-of-ours"),
        (validators.group_name, "legacy"),
        (validators.between(30, 4095), 30),
        (validators.at_least(1), 1),
        (validators.one_of("a", "b"), "b"),
        (validators.day, "2027-11-30"),
        (validators.published_port, 65535),
        (validators.proxy_command, "gate --to %h:%p 'in one word'"),
        (validators.address_space, "10.1.0.0/29"),
        (validators.address_space, "172.16.0.0/12"),
        (validators.operator_network, "10.0.0.0/8"),
        (validators.disjoint, ["203.0.113.0/25", "203.0.113.128/25"]),
        (validators.reachable_from, ["203.0.113.0/24", "20.1.2.3/32"]),
        (validators.room_for_bastion, "10.80.0.0/25"),
    ],
)
def test_a_valid_value_passes(rule, value):
    assert rule(value) is None


@pytest.mark.parametrize(
    ("rule", "value", "expected"),
    [
        (validators.size, "standard_b2s", "an Azure size such as 'Standard_B2als_v2'"),
        (
            validators.size,
            "Standard_B2als_v2 ",
            "an Azure size such as 'Standard_B2als_v2'",
        ),
        (validators.location, "West Europe", "an Azure region such as 'westeurope'"),
        (
            validators.dns_name,
            "a b",
            "a DNS name such as 'worker-0' or 'worker-0.example.org'",
        ),
        (validators.between(30, 4095), 29, "a whole number from 30 to 4095"),
        (validators.at_least(1), 0, "a whole number, 1 or more"),
        (validators.one_of("Basic", "Premium"), "basic", "one of Basic, Premium"),
        (validators.manager_count, 2, "1, 3, 5 or 7"),
        (validators.registry_name, "a-b-c", "5 to 50 letters and digits"),
        (validators.day, "2027-02-30", "a date such as '2027-11-30'"),
        (validators.day, "20271130", "a date such as '2027-11-30'"),
        (validators.distinct, ["1", "1"], "a list without duplicates"),
        (validators.published_port, 22, _PORT),
        (validators.published_port, 65536, _PORT),
        (validators.proxy_command, "gate", _PROXY),
        (validators.proxy_command, "gate '%h", _QUOTES),
        (validators.proxy_command, "gate %h \\", _QUOTES),
        (validators.network, "10.80.0.1/16", _NETWORK),
        (validators.network, "10.80.0.0/255.255.0.0", _NETWORK),
        (validators.network, "fd00::/8", _NETWORK),
        (validators.address_space, "10.80.0.0/30", "a network from /8 to /29"),
        (validators.data_path_port, 7946, "a port from 1024 to 49151 other than 7946"),
        (
            validators.address_space,
            "169.254.7.0/24",
            "outside 169.254.0.0/16, which Azure reserves",
        ),
        (
            validators.address_space,
            "168.63.129.0/24",
            "outside 168.63.129.16/32, which Azure reserves",
        ),
        (
            validators.operator_network,
            "128.0.0.0/7",
            "a network of /8 or smaller, not the whole internet",
        ),
        (validators.operator_network, "*", _NETWORK),
        (
            validators.disjoint,
            ["203.0.113.0/24", "203.0.0.0/16"],
            "a list of networks that do not overlap, unlike 203.0.0.0/16 and 203.0.113.0/24",
        ),
    ],
)
def test_a_rule_returns_what_it_expects(rule, value, expected):
    assert rule(value) == expected


@pytest.mark.parametrize(
    "name", ["", "Manager", "0a", "a-", "-a", "a_b", "a.b", "a" * 43]
)
def test_a_host_name_leaves_room_for_its_generation(name):
    assert (
        validators.host_name()(name)
        == "lowercase letters, digits and '-', starting with a letter, at most 42 characters"
    )


def test_hosts_and_bastion_share_an_address_space():
    assert validators.find_host_subnet("10.80.0.0/16") == "10.80.0.0/17"
    assert validators.find_bastion_subnet("10.80.0.0/16") == "10.80.255.192/26"


def test_the_firewall_of_a_vault_has_public_networks_only():
    networks = [
        "203.0.113.0/24",
        "10.9.0.0/16",
        "172.16.0.0/12",
        "192.168.7.0/24",
        "172.32.0.0/16",
    ]

    assert validators.list_public_networks(networks) == [
        "203.0.113.0/24",
        "172.32.0.0/16",
    ]

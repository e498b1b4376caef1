"""The rules about the network.

A security rule means the same in any spelling that Azure accepts.
"""

import pytest

from azure_swarm import arm
from azure_swarm.policy import network

_SSH_RULE = {
    "name": "in",
    "direction": "Inbound",
    "access": "Allow",
    "protocol": "Tcp",
    "sourceAddressPrefix": "203.0.113.0/24",
    "destinationPortRange": "22",
}
_DENIAL = {
    "name": "closed",
    "priority": 4000,
    "direction": "Inbound",
    "access": "Deny",
    "protocol": "*",
    "sourceAddressPrefix": "*",
    "destinationPortRange": "*",
}
_DENIAL_IN_ANOTHER_SPELLING = {
    **_DENIAL,
    "direction": "INBOUND",
    "access": "deny",
    "sourceAddressPrefix": "Any",
}
_BALANCING = {
    "name": "tcp-80",
    "probe": {"id": "$self/probes/ready-80"},
    "disableOutboundSnat": True,
}
_NO_DENIAL = "End the inbound rules with one that denies everything."
_GUARD = {"networkSecurityGroup": {"id": "/nsg"}}


def _group(**changes):
    return {"securityRules": [{**_SSH_RULE, **changes}, _DENIAL]}


@pytest.mark.parametrize(
    ("rule", "inputs"),
    [
        (network.ssh_from_named_networks, _group()),
        (
            network.ssh_from_named_networks,
            _group(sourceAddressPrefix="Internet", destinationPortRange="80"),
        ),
        (network.no_remote_desktop, _group(sourceAddressPrefix="Internet")),
        (network.no_udp_from_the_internet, _group(sourceAddressPrefix="Internet")),
        (
            network.no_udp_from_the_internet,
            _group(protocol="Udp", sourceAddressPrefix="AzureLoadBalancer"),
        ),
        (network.closed_by_default, _group()),
        (
            network.closed_by_default,
            {"securityRules": [_SSH_RULE, _DENIAL_IN_ANOTHER_SPELLING]},
        ),
        (network.subnet_has_a_security_group, _GUARD),
        (network.no_default_outbound_access, {"defaultOutboundAccess": False}),
        (network.subnets_of_their_own, {"addressSpace": {}}),
        (
            network.standard_addresses,
            {"sku": {"name": "Standard"}, "publicIPAllocationMethod": "Static"},
        ),
        (network.standard_load_balancers, {"sku": {"name": "Standard"}}),
        (network.rules_with_probes, {"loadBalancingRules": [_BALANCING]}),
        (network.no_ip_forwarding, {"enableIPForwarding": False}),
    ],
)
def test_a_network_that_keeps_a_rule_passes(rule, inputs):
    assert list(rule.find(inputs)) == []


@pytest.mark.parametrize(
    ("rule", "inputs", "sentence"),
    [
        (
            network.ssh_from_named_networks,
            _group(
                sourceAddressPrefix=None,
                sourceAddressPrefixes=["0.0.0.0/0"],
                protocol="*",
            ),
            "Allow SSH only from named networks: security rule 'in' allows '0.0.0.0/0'.",
        ),
        (
            network.ssh_from_named_networks,
            _group(
                sourceAddressPrefix="128.0.0.0/1",
                destinationPortRange=None,
                destinationPortRanges=["20-30"],
            ),
            "Allow SSH only from named networks: security rule 'in' allows '128.0.0.0/1'.",
        ),
        (
            network.no_remote_desktop,
            _group(sourceAddressPrefix="*", destinationPortRange="*"),
            "Close port 3389: security rule 'in' allows '*'.",
        ),
        (
            network.no_udp_from_the_internet,
            _group(sourceAddressPrefix="Any", protocol="Udp"),
            "Do not allow UDP from the internet: security rule 'in' allows it from 'Any'.",
        ),
        (
            network.no_udp_from_the_internet,
            _group(sourceAddressPrefix="azurecloud", protocol="UDP"),
            "Do not allow UDP from the internet: security rule 'in' allows it from "
            "'azurecloud'.",
        ),
        (network.closed_by_default, {"securityRules": [_SSH_RULE]}, _NO_DENIAL),
        (network.closed_by_default, {}, _NO_DENIAL),
        (
            network.closed_by_default,
            {
                "securityRules": [
                    _DENIAL,
                    {**_SSH_RULE, "direction": "inbound", "priority": 4001},
                ]
            },
            _NO_DENIAL,
        ),
        (
            network.subnet_has_a_security_group,
            {},
            "Give the subnet a networkSecurityGroup.",
        ),
        (
            network.no_default_outbound_access,
            {},
            "Set defaultOutboundAccess to false, and give the subnet a NAT gateway.",
        ),
        (
            network.subnets_of_their_own,
            {"subnets": []},
            "Leave `subnets` out of the virtual network, and declare each as a Subnet.",
        ),
        (
            network.standard_addresses,
            {"sku": {"name": "Basic"}, "publicIPAllocationMethod": "Static"},
            "Make the public IP address Standard and Static: "
            "Azure retired the others in September 2025.",
        ),
        (
            network.standard_load_balancers,
            {},
            "Make the load balancer Standard: Azure retired Basic in September 2025.",
        ),
        (
            network.rules_with_probes,
            {"loadBalancingRules": [{**_BALANCING, "probe": None}]},
            "Give load balancing rule 'tcp-80' a probe.",
        ),
        (
            network.rules_with_probes,
            {"loadBalancingRules": [{**_BALANCING, "disableOutboundSnat": False}]},
            "Set disableOutboundSnat of load balancing rule 'tcp-80': hosts use the NAT gateway.",
        ),
        (
            network.no_ip_forwarding,
            {"enableIPForwarding": True},
            "Turn enableIPForwarding off: no Docker network needs it.",
        ),
    ],
)
def test_a_network_that_breaks_a_rule_is_reported(rule, inputs, sentence):
    assert list(rule.find(inputs)) == [sentence]


def _find_open_ssh(**changes):
    return list(
        network.ssh_from_named_networks.find(
            _group(**{"sourceAddressPrefix": "Internet", **changes})
        )
    )


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("sourceAddressPrefix", "virtualnetwork"),
        ("sourceAddressPrefix", "GatewayManager"),
        ("sourceAddressPrefix", "azureLoadBalancer"),
        ("sourceAddressPrefix", "198.51.100.7"),
        ("sourceAddressPrefix", "10.0.0.0/8"),
        ("sourceAddressPrefix", "2001:db8::/32"),
        ("sourceAddressPrefix", None),
        ("destinationPortRange", "80, 443"),
        ("destinationPortRange", "23-65535"),
        ("direction", "outbound"),
        ("access", "deny"),
        ("protocol", "UDP"),
    ],
)
def test_a_security_rule_that_admits_no_stranger_passes_in_any_spelling(key, value):
    assert _find_open_ssh(**{key: value}) == []


@pytest.mark.parametrize(
    ("key", "value"),
    [
        ("protocol", "TCP"),
        ("protocol", "tcp"),
        ("protocol", "Any"),
        ("direction", "inbound"),
        ("access", "ALLOW"),
        ("destinationPortRange", "80,22"),
        ("destinationPortRange", " 20 - 30 "),
        ("destinationPortRange", "any"),
        ("destinationPortRange", "ssh"),
        ("destinationPortRange", 22),
    ],
)
def test_open_ssh_is_reported_in_any_spelling(key, value):
    assert _find_open_ssh(**{key: value}) == [
        "Allow SSH only from named networks: security rule 'in' allows 'Internet'."
    ]


@pytest.mark.parametrize(
    "source",
    [
        "internet",
        "INTERNET",
        "any",
        "*",
        "AzureCloud",
        "Storage.WestEurope",
        "::/0",
        "2000::/3",
        "128.0.0.1/1",
    ],
)
def test_every_source_counts_as_public_unless_it_is_known_to_be_internal(source):
    sentence = (
        f"Allow SSH only from named networks: security rule 'in' allows '{source}'."
    )

    assert _find_open_ssh(sourceAddressPrefix=source) == [sentence]
    assert _find_open_ssh(sourceAddressPrefix=f"203.0.113.0/24, {source}") == [sentence]
    assert _find_open_ssh(
        sourceAddressPrefix=None, sourceAddressPrefixes=["203.0.113.0/24", source]
    ) == [sentence]


def _interface(name, **ip):
    return arm.Resource(
        token="azure-native:network:NetworkInterface",
        name=name,
        inputs={"ipConfigurations": [ip]},
    )


def _subnet(name, **inputs):
    return arm.Resource(
        token="azure-native:network:Subnet",
        name=name,
        inputs={"subnetName": name, **inputs},
    )


def test_one_public_interface_passes():
    resources = [
        _interface("jump-nic", publicIPAddress={"id": "/a"}),
        _interface("web-nic"),
    ]

    assert list(network.one_way_in.find(resources)) == []


def test_a_second_public_interface_is_reported():
    resources = [
        _interface(name, publicIPAddress={"id": "/a"})
        for name in ("web-nic", "jump-nic")
    ]

    assert list(network.one_way_in.find(resources)) == [
        "Only the jump host may have a public IP address. "
        "These interfaces have one: jump-nic, web-nic."
    ]


@pytest.mark.parametrize(
    "subnet_id", ["/x/subnets/hosts", "04da6b54-80e4-46f7-96ec-b56ff0331ba9"]
)
def test_an_interface_behind_a_security_group_passes(subnet_id):
    inputs = {**_GUARD, "ipConfigurations": [{"subnet": {"id": "/x/theirs"}}]}
    guarded = arm.Resource(
        token="azure-native:network:NetworkInterface", name="own", inputs=inputs
    )
    resources = [
        _subnet("hosts", **_GUARD),
        _interface("web-nic", subnet={"id": subnet_id}),
        guarded,
    ]

    assert list(network.interfaces_behind_a_security_group.find(resources)) == []


@pytest.mark.parametrize(
    "subnets", [[], [_subnet("hosts")], [_subnet("others", **_GUARD)]]
)
def test_an_interface_without_a_security_group_is_reported(subnets):
    resources = [*subnets, _interface("web-nic", subnet={"id": "/x/subnets/hosts"})]

    assert list(network.interfaces_behind_a_security_group.find(resources)) == [
        "Give interface 'web-nic' a networkSecurityGroup: this stack declares none for its subnet."
    ]


def test_parts_in_their_whole_pass():
    assert list(network.parts_in_their_whole.find([_interface("web-nic")])) == []


def test_a_separate_part_is_reported():
    part = arm.Resource(
        token="azure-native:network:SecurityRule", name="ssh", inputs={}
    )

    assert list(network.parts_in_their_whole.find([part])) == [
        "Write the rule into the security group's securityRules. 'ssh' is a separate resource."
    ]

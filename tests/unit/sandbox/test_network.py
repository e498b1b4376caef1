"""Subnets, security groups and Azure Bastion."""

import pytest

from azure_swarm.providers import kit
from azure_swarm.sandbox import arm
from tests.unit.sandbox.azure import (
    GROUP,
    INTERFACE,
    NETWORK,
    SUBNET,
    SUBNET_ID,
    code_of,
)

GUARDED = {"networkSecurityGroup": {"id": f"{NETWORK}/networkSecurityGroups/nsg"}}


def test_a_subnet_must_be_inside_its_network(network):
    with pytest.raises(arm.ArmError) as caught:
        network.update("Subnet", SUBNET_ID, {**SUBNET, "addressPrefix": "10.90.1.0/24"})

    assert code_of(caught) == "NetcfgInvalidSubnet"


def test_a_network_has_one_subnet(network):
    with pytest.raises(
        kit.ResourceError,
        match="one subnet per virtual network; 'net' has 'hosts' already",
    ):
        network.create(
            "Subnet",
            {**SUBNET, "subnetName": "others", "addressPrefix": "10.80.2.0/29"},
        )


def test_two_rules_with_the_same_priority_conflict(azure):
    rule = {
        "name": "a",
        "direction": "Inbound",
        "access": "Allow",
        "protocol": "Tcp",
        "priority": 100,
    }

    with pytest.raises(arm.ArmError) as caught:
        azure.create(
            "NetworkSecurityGroup",
            {
                **GROUP,
                "networkSecurityGroupName": "nsg",
                "securityRules": [rule, {**rule, "name": "b"}],
            },
        )

    assert code_of(caught) == "SecurityRuleConflict"


def test_an_interface_can_have_the_security_group_if_its_subnet_has_none(network):
    network.create("NetworkSecurityGroup", {**GROUP, "networkSecurityGroupName": "nsg"})
    network.create("NetworkInterface", {**INTERFACE, **GUARDED})

    with pytest.raises(arm.ArmError) as caught:
        network.delete("NetworkSecurityGroup", GUARDED["networkSecurityGroup"]["id"])

    assert code_of(caught) == "InUseNetworkSecurityGroupCannotBeDeleted"


def test_security_groups_on_both_interface_and_subnet_are_not_covered(network):
    network.create("NetworkSecurityGroup", {**GROUP, "networkSecurityGroupName": "nsg"})
    network.update("Subnet", SUBNET_ID, {**SUBNET, **GUARDED})

    with pytest.raises(kit.ResourceError) as caught:
        network.create("NetworkInterface", {**INTERFACE, **GUARDED})

    assert str(caught.value) == (
        "The sandbox supports a security group on an interface or on its subnet, "
        "not on both; 'nic' has one, and so has 'hosts'."
    )


def test_a_preview_refuses_bastion_too(azure):
    (failure,) = (
        azure.types["BastionHost"].check({**GROUP, "bastionHostName": "b"}, {}).failures
    )

    assert failure.reason.startswith("the sandbox has no Azure Bastion")

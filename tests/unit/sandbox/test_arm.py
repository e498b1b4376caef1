"""What all azure-native types share: ids, coverage, references, and an interrupted create."""

import asyncio

import pytest

from azure_swarm.providers import kit
from azure_swarm.sandbox import arm
from azure_swarm.sandbox.driver import Driver
from tests.unit.sandbox.azure import (
    ADDRESS,
    ARM_GROUP,
    GROUP,
    INTERFACE,
    MACHINE,
    NETWORK,
    SUBNET,
    SUBNET_ID,
    Azure,
    code_of,
)


@pytest.mark.parametrize(
    ("name", "resource_id", "azure_type"),
    [
        ("ResourceGroup", ARM_GROUP, "Microsoft.Resources/resourceGroups"),
        (
            "VirtualNetwork",
            f"{NETWORK}/virtualNetworks/net",
            "Microsoft.Network/virtualNetworks",
        ),
        ("Subnet", SUBNET_ID, "Microsoft.Network/virtualNetworks/subnets"),
    ],
)
def test_ids_and_types_are_those_of_azure(network, name, resource_id, azure_type):
    observed = network.read(name, resource_id, {})

    assert observed is not None
    assert observed.state["type"] == azure_type


def test_a_resource_needs_an_existing_group(azure):
    with pytest.raises(arm.ArmError) as caught:
        azure.create("PublicIPAddress", {**ADDRESS, "resourceGroupName": "other"})

    assert str(caught.value) == (
        'Status=404 Code="ResourceGroupNotFound" Message="Resource group \'other\' '
        'could not be found."'
    )


def test_an_existing_resource_is_not_created_again(azure):
    azure.create("PublicIPAddress", ADDRESS)

    with pytest.raises(
        kit.ResourceError, match="cannot create already existing resource"
    ):
        azure.create("PublicIPAddress", ADDRESS)


@pytest.mark.parametrize(
    ("name", "resource_id", "code"),
    [
        (
            "VirtualNetwork",
            f"{NETWORK}/virtualNetworks/net",
            "InUseSubnetCannotBeDeleted",
        ),
        ("Subnet", SUBNET_ID, "InUseSubnetCannotBeDeleted"),
        ("NatGateway", f"{NETWORK}/natGateways/nat", "InUseNatGatewayCannotBeDeleted"),
        (
            "NetworkSecurityGroup",
            f"{NETWORK}/networkSecurityGroups/nsg",
            "InUseNetworkSecurityGroupCannotBeDeleted",
        ),
        (
            "PublicIPAddress",
            f"{NETWORK}/publicIPAddresses/ip",
            "PublicIPAddressCannotBeDeleted",
        ),
        ("NetworkInterface", f"{NETWORK}/networkInterfaces/nic", "NicInUse"),
    ],
)
def test_a_resource_in_use_is_not_deleted(network, name, resource_id, code):
    address = network.create("PublicIPAddress", ADDRESS)
    gateway = network.create(
        "NatGateway",
        {**GROUP, "natGatewayName": "nat", "publicIpAddresses": [{"id": address.id}]},
    )
    group = network.create(
        "NetworkSecurityGroup", {**GROUP, "networkSecurityGroupName": "nsg"}
    )
    references = {
        "natGateway": {"id": gateway.id},
        "networkSecurityGroup": {"id": group.id},
    }
    network.update("Subnet", SUBNET_ID, {**SUBNET, **references})
    network.create("NetworkInterface", INTERFACE)
    network.create("VirtualMachine", MACHINE)

    with pytest.raises(arm.ArmError) as caught:
        network.delete(name, resource_id)

    assert code_of(caught) == code
    assert network.read(name, resource_id, {}) is not None


def test_an_uncovered_property_is_refused_by_name(azure):
    checked = azure.types["PublicIPAddress"].check({**ADDRESS, "ddosSettings": {}}, {})

    assert [failure.path for failure in checked.failures] == ["ddosSettings"]
    assert "got 'ddosSettings'" in checked.failures[0].reason


def test_an_uncovered_value_is_refused_with_the_covered_one(azure):
    checked = azure.types["Subnet"].check({**SUBNET, "defaultOutboundAccess": True}, {})

    assert [failure.reason for failure in checked.failures] == [
        "the sandbox supports defaultOutboundAccess: False only; got True"
    ]


class InterruptedBoot(Driver):
    async def create_machine(self, record, inputs, interface):
        raise asyncio.CancelledError


class InterruptedReconcile(Driver):
    async def reconcile(self):
        raise asyncio.CancelledError


def test_a_machine_that_was_interrupted_at_boot_can_be_created_again(network, tmp_path):
    network.create("NetworkInterface", INTERFACE)
    with pytest.raises(asyncio.CancelledError):
        Azure(tmp_path, InterruptedBoot()).create("VirtualMachine", MACHINE)

    assert network.create("VirtualMachine", MACHINE).id.endswith("/virtualMachines/vm")


def test_a_resource_that_was_interrupted_after_its_creation_stays_in_the_state(
    network, tmp_path
):
    with pytest.raises(kit.InitializationFailed, match="interrupted") as caught:
        Azure(tmp_path, InterruptedReconcile()).create("NetworkInterface", INTERFACE)

    network.update("NetworkInterface", caught.value.resource_id, INTERFACE)

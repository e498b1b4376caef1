"""Public addresses and network interfaces."""

import pytest

from azure_swarm.sandbox import arm
from tests.unit.sandbox.azure import ADDRESS, INTERFACE, code_of

ZONES = ["1", "2", "3"]


def test_the_first_four_addresses_of_a_subnet_are_reserved(network):
    created = network.create("NetworkInterface", INTERFACE)

    assert created.outputs["ipConfigurations"][0]["privateIPAddress"] == "10.80.1.4"


def test_a_full_subnet_refuses_interfaces(network):
    for number in range(3):
        network.create(
            "NetworkInterface", {**INTERFACE, "networkInterfaceName": f"nic-{number}"}
        )

    with pytest.raises(arm.ArmError) as caught:
        network.create("NetworkInterface", INTERFACE)

    assert code_of(caught) == "SubnetIsFull"


def test_public_addresses_are_local_to_this_machine_and_unique(azure):
    first = azure.create("PublicIPAddress", ADDRESS).outputs["ipAddress"]
    second = azure.create(
        "PublicIPAddress", {**ADDRESS, "publicIpAddressName": "ip2"}
    ).outputs["ipAddress"]

    assert first.startswith("127.")
    assert first != second


@pytest.mark.parametrize(
    ("old", "new", "constraint"),
    [
        ([], ZONES, "NoZone and the request has availability zone constraint 1, 2, 3"),
        (ZONES, [], "1, 2, 3 and the request has availability zone constraint NoZone"),
    ],
)
def test_the_zones_of_an_address_are_fixed_at_creation(azure, old, new, constraint):
    created = azure.create("PublicIPAddress", {**ADDRESS, "zones": old})

    with pytest.raises(arm.ArmError) as caught:
        azure.update("PublicIPAddress", created.id, {**ADDRESS, "zones": new})

    assert str(caught.value) == (
        'Status=400 Code="ResourceAvailabilityZonesCannotBeModified" '
        f'Message="Resource {created.id} has an existing '
        f"availability zone constraint {constraint}, which do not match. "
        "Zones cannot be added/updated/removed once "
        "the resource is created. The resource cannot be updated from regional to "
        'zonal or vice-versa."'
    )


def test_other_zones_are_an_update_as_with_azure_native(azure):
    changes = azure.types["PublicIPAddress"].diff({**ADDRESS, "zones": ZONES}, ADDRESS)

    assert [change.replace for change in changes.values()] == [False]

"""Virtual machines and availability sets."""

import base64

import pytest

from azure_swarm.sandbox import arm, home
from tests.unit.sandbox.azure import (
    ARM_GROUP,
    GROUP,
    INTERFACE,
    MACHINE,
    NETWORK,
    Azure,
    code_of,
)

SET = {
    **GROUP,
    "availabilitySetName": "workers",
    "platformFaultDomainCount": 2,
    "platformUpdateDomainCount": 5,
    "sku": {"name": "Aligned"},
}
SET_ID = f"{ARM_GROUP}/providers/Microsoft.Compute/availabilitySets/workers"
INTERFACE_ID = f"{NETWORK}/networkInterfaces/nic"
IN_SET = {**MACHINE, "availabilitySet": {"id": SET_ID}}


@pytest.fixture
def azure(network):
    """A network with an interface for the machine."""
    network.create("NetworkInterface", INTERFACE)
    return network


@pytest.mark.parametrize(
    ("path", "value"),
    [
        ("customData", base64.b64encode(b"#cloud-config\nlocale: false\n").decode()),
        ("computerName", "other"),
        ("adminUsername", "other"),
    ],
)
def test_a_change_that_azure_refuses_is_refused_in_its_words(azure, path, value):
    created = azure.create("VirtualMachine", MACHINE)

    with pytest.raises(arm.ArmError) as caught:
        azure.update(
            "VirtualMachine",
            created.id,
            {**MACHINE, "osProfile": {**MACHINE["osProfile"], path: value}},
        )

    assert str(caught.value) == (
        'Status=409 Code="PropertyChangeNotAllowed" Message="Changing property '
        f"'osProfile.{path}' is not allowed.\""
    )


def test_only_the_state_has_the_user_data(azure, tmp_path):
    created = azure.create("VirtualMachine", MACHINE)

    observed = azure.read("VirtualMachine", created.id, created.outputs, MACHINE)

    assert "customData" not in (tmp_path / "resources.json").read_text()
    assert (tmp_path / "resources.json").stat().st_mode & 0o777 == 0o600
    assert observed is not None
    assert (
        observed.inputs["osProfile"]["customData"] == MACHINE["osProfile"]["customData"]
    )


@pytest.mark.parametrize(
    "reference",
    [
        {"offer": "debian-12"},
        {"offer": "debian-13", "version": "latest"},
        {"offer": "debian-13", "version": "0.2026.1"},
    ],
)
def test_every_version_of_debian_boots(azure, reference):
    profile = {"imageReference": reference}

    assert (
        azure.types["VirtualMachine"]
        .check({**MACHINE, "storageProfile": profile}, {})
        .failures
        == ()
    )


@pytest.mark.parametrize(
    ("reference", "image"),
    [
        ({"offer": "debian-14", "publisher": "Debian"}, "debian-14"),
        (
            {"offer": "flatcar-container-linux-corevm-amd64"},
            "flatcar-container-linux-corevm-amd64",
        ),
        ({"id": "/images/host"}, "/images/host"),
        ({}, "none"),
    ],
)
def test_other_images_are_refused_in_one_sentence(azure, reference, image):
    inputs = {**MACHINE, "storageProfile": {"imageReference": reference}}

    (failure,) = azure.types["VirtualMachine"].check(inputs, {}).failures

    assert (failure.path, failure.reason) == (
        "storageProfile.imageReference",
        f"debian-12 or debian-13 in the sandbox; got '{image}' "
        "(`./azure-swarm record` and `./azure-swarm arm` work with other images, too)",
    )


def test_a_size_without_trusted_launch_is_refused(azure):
    machine = {**MACHINE, "hardwareProfile": {"vmSize": "Standard_D2_v3"}}

    with pytest.raises(
        arm.ArmError, match="'Standard_D2_v3' is not supported for creation of VMs"
    ):
        azure.create(
            "VirtualMachine",
            {**machine, "securityProfile": {"securityType": "TrustedLaunch"}},
        )
    azure.create("VirtualMachine", machine)


def test_a_size_that_is_not_available_is_refused_in_azures_words(azure, tmp_path):
    with pytest.raises(arm.ArmError) as caught:
        Azure(tmp_path, unavailable_sizes="Standard_B2als_v2").create(
            "VirtualMachine", MACHINE
        )

    assert str(caught.value) == (
        'Status=409 Code="SkuNotAvailable" Message="The requested VM size for '
        "resource 'Following SKUs have failed "
        "for Capacity Restrictions: Standard_B2als_v2' is currently not available in "
        "location 'westeurope'. Please try "
        "another size or deploy to a different location or different zone. "
        "See https://aka.ms/azureskunotavailable for "
        'details."'
    )


def test_a_size_can_be_unavailable_in_one_zone_only(azure, tmp_path):
    in_zone = {**MACHINE, "zones": ["2"]}

    with pytest.raises(arm.ArmError, match="SkuNotAvailable"):
        Azure(tmp_path, unavailable_sizes="Standard_B2als_v2@2").create(
            "VirtualMachine", in_zone
        )
    Azure(tmp_path, unavailable_sizes="Standard_B2als_v2@3 Standard_D2as_v5").create(
        "VirtualMachine", in_zone
    )


@pytest.mark.parametrize(
    ("size", "family"),
    [
        ("Standard_B2als_v2", "standardBasv2Family"),
        ("Standard_B2ts_v2", "standardBsv2Family"),
        ("Standard_D2ads_v5", "standardDADSv5Family"),
    ],
)
def test_a_family_can_have_no_quota(azure, tmp_path, size, family):
    machine = {**MACHINE, "hardwareProfile": {"vmSize": size}}

    with pytest.raises(
        arm.ArmError,
        match=f'"OperationNotAllowed" .* exceeding approved {family} Cores quota',
    ):
        Azure(tmp_path, unavailable_sizes=family).create("VirtualMachine", machine)
    Azure(tmp_path, unavailable_sizes="standardDASv5Family").create(
        "VirtualMachine", machine
    )


def test_the_unavailable_sizes_are_read_from_the_environment(tmp_path):
    sandbox = home.find_home(
        {"SANDBOX_UNAVAILABLE_SIZES": "Standard_D4as_v5 Standard_D2as_v5@3"}, tmp_path
    )

    assert sandbox.unavailable_sizes == ("Standard_D4as_v5", "Standard_D2as_v5@3")


def test_a_machine_needs_an_existing_availability_set(azure):
    with pytest.raises(arm.ArmError) as caught:
        azure.create("VirtualMachine", IN_SET)
    assert code_of(caught) == "InvalidResourceReference"

    azure.create("AvailabilitySet", SET)
    assert azure.create("VirtualMachine", IN_SET).outputs["name"] == "vm"


def test_a_machine_has_either_a_zone_or_an_availability_set(azure):
    azure.create("AvailabilitySet", SET)

    with pytest.raises(arm.ArmError) as caught:
        azure.create("VirtualMachine", {**IN_SET, "zones": ["1"]})

    assert code_of(caught) == "InvalidParameter"


def test_a_machine_and_its_availability_set_stay_together(azure):
    azure.create("AvailabilitySet", SET)
    created = azure.create("VirtualMachine", IN_SET)

    with pytest.raises(arm.ArmError) as caught:
        azure.update("VirtualMachine", created.id, MACHINE)
    assert code_of(caught) == "PropertyChangeNotAllowed"

    with pytest.raises(arm.ArmError) as caught:
        azure.delete("AvailabilitySet", SET_ID)
    assert code_of(caught) == "OperationNotAllowed"


@pytest.mark.parametrize(
    ("change", "code"),
    [
        ({"platformFaultDomainCount": 4}, "InvalidParameter"),
        ({"platformUpdateDomainCount": 0}, "InvalidParameter"),
        ({"platformFaultDomainCount": 3}, "PropertyChangeNotAllowed"),
    ],
)
def test_an_availability_set_keeps_its_domain_counts(azure, change, code):
    created = azure.create("AvailabilitySet", SET)

    with pytest.raises(arm.ArmError) as caught:
        azure.update("AvailabilitySet", created.id, {**SET, **change})

    assert code_of(caught) == code


def test_an_old_size_has_no_accelerated_networking(azure):
    azure.update(
        "NetworkInterface",
        INTERFACE_ID,
        {**INTERFACE, "enableAcceleratedNetworking": True},
    )

    with pytest.raises(arm.ArmError) as caught:
        azure.create(
            "VirtualMachine",
            {**MACHINE, "hardwareProfile": {"vmSize": "Standard_B2ms"}},
        )

    assert code_of(caught) == "VMSizeIsNotPermittedToEnableAcceleratedNetworking"
    assert azure.create("VirtualMachine", MACHINE).outputs["name"] == "vm"

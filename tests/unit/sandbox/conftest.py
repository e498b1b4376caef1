"""A resource group, and a network in it, on a driver that creates nothing."""

import pytest

from tests.unit.sandbox.azure import GROUP, SUBNET, Azure


@pytest.fixture
def azure(tmp_path):
    with_group = Azure(tmp_path)
    with_group.create("ResourceGroup", GROUP)
    return with_group


@pytest.fixture
def network(azure):
    space = {"addressPrefixes": ["10.80.0.0/16"]}
    azure.create(
        "VirtualNetwork", {**GROUP, "virtualNetworkName": "net", "addressSpace": space}
    )
    azure.create("Subnet", SUBNET)
    return azure

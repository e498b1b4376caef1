"""The azure-native types on a driver that creates nothing, and inputs as programs give them."""

import base64
import dataclasses
import pathlib
from typing import Any

import pytest

from azure_swarm.providers import kit
from azure_swarm.sandbox import arm, home
from azure_swarm.sandbox.driver import Driver
from azure_swarm.sandbox.store import Store
from azure_swarm.sandbox.types import make_types
from tests.doubles import virtual_time

GROUP = {"resourceGroupName": "rg", "location": "westeurope"}
ARM_GROUP = f"/subscriptions/{home.SUBSCRIPTION}/resourceGroups/rg"
NETWORK = f"{ARM_GROUP}/providers/Microsoft.Network"
SUBNET_ID = f"{NETWORK}/virtualNetworks/net/subnets/hosts"
SUBNET: dict[str, Any] = {
    "resourceGroupName": "rg",
    "virtualNetworkName": "net",
    "subnetName": "hosts",
    "addressPrefix": "10.80.1.0/29",
    "defaultOutboundAccess": False,
}
STANDARD = {"sku": {"name": "Standard"}}
ADDRESS = {
    **GROUP,
    **STANDARD,
    "publicIpAddressName": "ip",
    "publicIPAllocationMethod": "Static",
}
INTERFACE: dict[str, Any] = {
    **GROUP,
    "networkInterfaceName": "nic",
    "ipConfigurations": [{"name": "primary", "subnet": {"id": SUBNET_ID}}],
}
MACHINE: dict[str, Any] = {
    **GROUP,
    "vmName": "vm",
    "hardwareProfile": {"vmSize": "Standard_B2als_v2"},
    "networkProfile": {
        "networkInterfaces": [{"id": f"{NETWORK}/networkInterfaces/nic"}]
    },
    "osProfile": {
        "computerName": "vm",
        "adminUsername": "azureuser",
        "customData": base64.b64encode(b"#cloud-config\n").decode(),
    },
    "storageProfile": {"imageReference": {"offer": "debian-13"}},
}
CONTEXT = kit.Context("it", "urn", 0, lambda _text: None, lambda _text: None)


class Azure:
    """The types by their short names, on one store."""

    def __init__(
        self,
        folder: pathlib.Path,
        driver: Driver | None = None,
        unavailable_sizes: str = "",
    ) -> None:
        place = home.Home(
            folder, "azsw-test", "/nowhere", tuple(unavailable_sizes.split())
        )
        types = make_types(Store(folder / "resources.json"), driver or Driver(), place)
        self.types: dict[str, arm.ArmType] = {
            type(covered).__name__: covered for covered in types
        }

    def create(
        self, name: str, inputs: dict[str, Any], context: kit.Context = CONTEXT
    ) -> kit.CreateResult:
        checked = self.types[name].check(inputs, {})
        assert checked.failures == ()
        return virtual_time.run_in_real_time(
            self.types[name].create(context, checked.inputs)
        )

    def update(
        self, name: str, resource_id: str, inputs: dict[str, Any]
    ) -> dict[str, Any]:
        return virtual_time.run_in_real_time(
            self.types[name].update(
                CONTEXT, resource_id, {}, self.types[name].check(inputs, {}).inputs
            )
        )

    def read(
        self,
        name: str,
        resource_id: str,
        state: dict[str, Any],
        inputs: dict[str, Any] | None = None,
    ) -> kit.ReadResult | None:
        context = dataclasses.replace(CONTEXT, inputs=inputs or {})
        return virtual_time.run_in_real_time(
            self.types[name].read(context, resource_id, state)
        )

    def delete(self, name: str, resource_id: str) -> None:
        virtual_time.run_in_real_time(self.types[name].delete(CONTEXT, resource_id, {}))


def code_of(error: pytest.ExceptionInfo[arm.ArmError]) -> str:
    return error.value.code

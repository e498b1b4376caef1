"""A sandbox for tests: the plugin, called as Pulumi's engine calls it, and inputs as
programs give them.
"""

import base64
import contextlib
import dataclasses
import fcntl
import hashlib
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any
from unittest import mock

import grpc
import pytest
from google.protobuf import json_format
from pulumi.runtime.proto import provider_pb2

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.types import registry_password
from azure_swarm.sandbox import home
from azure_swarm.sandbox.driver import Driver
from azure_swarm.sandbox.images import names
from azure_swarm.sandbox.store import Store
from azure_swarm.sandbox.types import make_types
from tests import certificates
from tests.doubles import plugin_client, virtual_time
from tests.sandbox import docker
from tests.waiting import wait_for

Plain = dict[str, Any]

CHECKOUT = pathlib.Path(__file__).resolve().parents[2]
STANDARD = {"name": "Standard"}
USER = "azureuser"
# Until a boot counts as hung. Beside other tests, it can take more than a minute.
BOOT_SECONDS = 300
_CODE = re.compile(r'Code="(\w+)"')
_GROUP = {"resourceGroupName": "rg"}
_PLACED = {**_GROUP, "location": "westeurope"}


@dataclasses.dataclass
class Resource:
    """A resource in the state."""

    token: str
    id: str
    inputs: Plain
    state: Plain


@dataclasses.dataclass(frozen=True)
class Machine:
    """A machine: its resources, its container and its addresses."""

    name: str
    container: str
    address: str
    public: str
    resource: Resource
    interface: Resource

    def run(self, script: str) -> str:
        """Run a script in the machine and return its output. The script must succeed."""
        return docker.check_output("exec", self.container, "sh", "-euc", script)

    def succeeds(self, script: str) -> bool:
        """True if a script succeeds in the machine."""
        return docker.run("exec", self.container, "sh", "-euc", script).returncode == 0

    def wait_until_booted(self) -> Machine:
        """Wait until cloud-init has finished."""
        finished = "/run/cloud-init/result.json"
        wait_for(
            lambda: self.succeeds(f"test -e {finished}"),
            BOOT_SECONDS,
            f"machine {self.name} is booted",
        )
        return self


class Azure:
    """The types by their short names, and the networks and machines that several tests need."""

    def __init__(self, place: home.Home, client: plugin_client.PluginClient) -> None:
        self.home = place
        self.client = client
        certificates.trust_only_sandbox(place.folder)
        # One of 4096 ranges, so that parallel sandboxes do not conflict.
        # The lower half is the subnet, the upper half is outside the virtual network.
        second, third, *_ = hashlib.sha256(place.prefix.encode()).digest()
        space = f"10.{96 + second % 16}.{third}"
        self.prefix = f"{space}.0/25"
        self.outside_prefix = f"{space}.128/25"
        self._tokens = {
            type(covered).__name__: covered.token
            for covered in make_types(Store(place.folder), Driver(), place)
        }

    @property
    def label(self) -> str:
        """The label of every Docker object in this sandbox."""
        return f"{home.LABEL}={self.home.prefix}"

    @property
    def gateway(self) -> str:
        """The address of this machine on the subnet."""
        return self.prefix.replace(".0/25", ".1")

    def id_of(self, path: str) -> str:
        """Return the ARM id of a resource of the network, compute or registry provider."""
        provider = {
            "virtualMachines": "Compute",
            "registries": "ContainerRegistry",
        }.get(path.split("/")[0], "Network")
        group = f"/subscriptions/{home.SUBSCRIPTION}/resourceGroups/rg"
        return f"{group}/providers/Microsoft.{provider}/{path}"

    def create(self, name: str, inputs: Plain) -> Resource:
        """Check and create a resource, as Pulumi's engine does."""
        token = self._tokens[name]
        checked, failures = self.client.check(token, inputs)
        assert failures == {}
        resource_id, state = self.client.create(token, checked)
        return Resource(token, resource_id, checked, state)

    def diff(self, resource: Resource, **changes: Any) -> Any:
        """Return the DiffResponse for changed inputs."""
        inputs = {**resource.inputs, **changes}
        return self.client.diff(
            resource.token, resource.id, resource.state, inputs, resource.inputs
        )

    def update(self, resource: Resource, **changes: Any) -> None:
        """Update a resource in place."""
        inputs = {**resource.inputs, **changes}
        resource.state = self.client.update(
            resource.token, resource.id, resource.state, inputs
        )
        resource.inputs = inputs

    def read(self, resource: Resource) -> Plain:
        """Return the actual state, or an empty dict if the resource is gone."""
        return self.client.read(
            resource.token, resource.id, resource.state, resource.inputs
        )[1]

    def delete(self, resource: Resource) -> None:
        self.client.delete(resource.token, resource.id, resource.state)

    def invoke(self, token: str, **arguments: Any) -> Plain:
        """Call a function of the provider."""
        request = provider_pb2.InvokeRequest(tok=token)
        json_format.ParseDict(arguments, request.args)
        return dict(
            json_format.MessageToDict(self.client.stub.Invoke(request))["return"]
        )

    def create_group(self) -> Resource:
        """Create the resource group for everything else."""
        return self.create("ResourceGroup", _PLACED)

    def create_security_group(self, *rules: Plain) -> Resource:
        inputs = {
            **_PLACED,
            "networkSecurityGroupName": "nsg",
            "securityRules": list(rules),
        }
        return self.create("NetworkSecurityGroup", inputs)

    def create_network(self) -> Resource:
        space = {"addressPrefixes": [self.prefix]}
        return self.create(
            "VirtualNetwork",
            {**_PLACED, "virtualNetworkName": "net", "addressSpace": space},
        )

    def create_subnet(self, **more: Any) -> Resource:
        """Create the subnet, with the security group."""
        inputs = {
            **_GROUP,
            "virtualNetworkName": "net",
            "subnetName": "hosts",
            "addressPrefix": self.prefix,
            "defaultOutboundAccess": False,
            "networkSecurityGroup": {"id": self.id_of("networkSecurityGroups/nsg")},
            **more,
        }
        return self.create("Subnet", inputs)

    def create_address(self, name: str) -> Resource:
        inputs = {
            **_PLACED,
            "publicIpAddressName": name,
            "sku": STANDARD,
            "publicIPAllocationMethod": "Static",
        }
        return self.create("PublicIPAddress", inputs)

    def create_way_out(self) -> Resource:
        """Create a NAT gateway with a public address."""
        address = self.create_address("way-out")
        inputs = {
            **_PLACED,
            "natGatewayName": "nat",
            "sku": STANDARD,
            "publicIpAddresses": [{"id": address.id}],
        }
        return self.create("NatGateway", inputs)

    def create_interface(
        self, name: str, *, public: Resource | None = None, pools: Sequence[str] = ()
    ) -> Resource:
        """Create an interface on the subnet."""
        configuration: Plain = {
            "name": "primary",
            "subnet": {"id": self.id_of("virtualNetworks/net/subnets/hosts")},
        }
        if public is not None:
            configuration["publicIPAddress"] = {"id": public.id}
        if pools:
            configuration["loadBalancerBackendAddressPools"] = [
                {"id": pool} for pool in pools
            ]
        inputs = {
            **_PLACED,
            "networkInterfaceName": f"{name}-nic",
            "ipConfigurations": [configuration],
        }
        return self.create("NetworkInterface", inputs)

    def machine_inputs(
        self, name: str, user_data: str, key: str = "", offer: str = "debian-13"
    ) -> Plain:
        """Return the inputs of a machine with the interface `<name>-nic`."""
        path = f"/home/{USER}/.ssh/authorized_keys"
        keys = {"ssh": {"publicKeys": [{"path": path, "keyData": key}]}} if key else {}
        return {
            **_PLACED,
            "vmName": name,
            "hardwareProfile": {"vmSize": "Standard_B2als_v2"},
            "networkProfile": {
                "networkInterfaces": [
                    {"id": self.id_of(f"networkInterfaces/{name}-nic")}
                ]
            },
            "osProfile": {
                "computerName": name,
                "adminUsername": USER,
                "customData": base64.b64encode(user_data.encode()).decode(),
                "linuxConfiguration": {"disablePasswordAuthentication": True, **keys},
            },
            "storageProfile": {
                "imageReference": {"offer": offer},
                "osDisk": {"createOption": "FromImage"},
            },
        }

    def create_machine(
        self,
        name: str,
        user_data: str,
        *,
        public: Resource | None = None,
        pools: Sequence[str] = (),
        key: str = "",
        offer: str = "debian-13",
    ) -> Machine:
        """Create an interface and a machine, and return before the machine has booted."""
        interface = self.create_interface(name, public=public, pools=pools)
        machine = self.create(
            "VirtualMachine", self.machine_inputs(name, user_data, key, offer)
        )
        return Machine(
            name=name,
            container=f"{self.home.prefix}-{name}",
            address=interface.state["ipConfigurations"][0]["privateIPAddress"],
            public=public.state["ipAddress"] if public is not None else "",
            resource=machine,
            interface=interface,
        )

    def registry_inputs(self, name: str) -> Plain:
        """Return the inputs of a registry."""
        return {
            **_PLACED,
            "registryName": name,
            "sku": STANDARD,
            "adminUserEnabled": False,
        }

    def create_account(self, registry: Resource, name: str, *actions: str) -> str:
        """Create an account of a registry that may do `actions` in every repository,
        and return its password.
        """
        inside = {**_GROUP, "registryName": registry.inputs["registryName"]}
        allowed = [f"repositories/*/{action}" for action in actions]
        scope_map = self.create(
            "ScopeMap", {**inside, "scopeMapName": f"{name}-scope", "actions": allowed}
        )
        token = self.create(
            "Token", {**inside, "tokenName": name, "scopeMapId": scope_map.id}
        )
        password = registry_password.RegistryPassword()
        context = kit.Context("it", "urn:it", 0, print, print)
        with mock.patch.dict(os.environ, self.home.make_environment(os.environ)):
            created = virtual_time.run_in_real_time(
                password.create(context, {"tokenId": token.id})
            )
        return str(created.outputs["value"])

    def balancer_inputs(
        self, address: Resource, *ports: int, probe: Plain | None = None
    ) -> Plain:
        """Return the inputs of a load balancer that sends ports to the pool `hosts`."""
        return {
            **_PLACED,
            "loadBalancerName": "lb",
            "sku": STANDARD,
            "frontendIPConfigurations": [
                {"name": "front", "publicIPAddress": {"id": address.id}}
            ],
            "backendAddressPools": [{"name": "hosts"}],
            "probes": [probe] if probe else [],
            "loadBalancingRules": [make_balancing_rule(port, probe) for port in ports],
        }

    def list_remains(self) -> list[str]:
        """List this sandbox's objects in Docker and rules in this machine's packet filter."""
        text = docker.run_on_this_machine(names.services_image(), "iptables-save")
        return [
            *docker.list_labelled(self.label),
            *(line for line in text.splitlines() if self.home.chain in line),
        ]


def make_balancing_rule(port: int, probe: Plain | None = None) -> Plain:
    """Return a load-balancing rule that keeps the port."""
    referred = {"probe": {"id": f"$self/probes/{probe['name']}"}} if probe else {}
    return {
        "name": f"port-{port}",
        "protocol": "Tcp",
        "frontendPort": port,
        "backendPort": port,
        "frontendIPConfiguration": {"id": "$self/frontendIPConfigurations/front"},
        "backendAddressPool": {"id": "$self/backendAddressPools/hosts"},
        **referred,
    }


def make_rule(priority: int, source: str, port: int, access: str = "Allow") -> Plain:
    """Return a rule of a security group."""
    return {
        "name": f"rule-{priority}",
        "direction": "Inbound",
        "access": access,
        "protocol": "Tcp",
        "priority": priority,
        "sourceAddressPrefix": source,
        "sourcePortRange": "*",
        "destinationAddressPrefix": "*",
        "destinationPortRange": str(port),
    }


def code_of(caught: pytest.ExceptionInfo[grpc.RpcError]) -> str:
    """Return Azure's code in an error."""
    match = _CODE.search(caught.value.details())
    assert match is not None, caught.value.details()
    return match.group(1)


@contextlib.contextmanager
def run_sandbox(name: str, folder: pathlib.Path) -> Iterator[Azure]:
    """Yield a sandbox with its state in `folder`, and remove all of it afterwards.

    The prefix is the same in every run of this checkout, so the next run removes what a
    killed one left.
    """
    digest = hashlib.sha256(str(CHECKOUT).encode()).hexdigest()[:4]
    named = {"SANDBOX_HOME": str(folder), "SANDBOX_PREFIX": f"test-{digest}-{name}"}
    environment = {**os.environ, **named, "SANDBOX_RECORD_ONLY": "0"}
    with _lock(named["SANDBOX_PREFIX"]):
        sweep(environment)
        try:
            plugin = CHECKOUT / "azure_swarm/sandbox/bin/pulumi-resource-azure-native"
            with plugin_client.run_command([str(plugin), ""], environment) as client:
                client.configure({})
                yield Azure(home.find_home(environment, CHECKOUT), client)
        finally:
            sweep(environment)


@contextlib.contextmanager
def _lock(prefix: str) -> Iterator[None]:
    """Let one run of this checkout's tests at a time use a prefix.

    The lock of a killed run is released.
    """
    with open(pathlib.Path(tempfile.gettempdir()) / f"{prefix}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def sweep(environment: dict[str, str]) -> list[str]:
    """Remove everything that a sandbox has in Docker, and return the printed lines."""
    command = [sys.executable, "-m", "azure_swarm", "sweep"]
    done = subprocess.run(
        command,
        cwd=CHECKOUT,
        env=environment,
        stdout=subprocess.PIPE,
        text=True,
        check=True,
    )
    return done.stdout.splitlines()

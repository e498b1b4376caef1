"""Second updates of a network's region, subnet and load balancer, under plain `pulumi`."""

import re

import pytest

from azure_swarm.arm import catalogue
from tests import variations
from tests.team import checkouts

_UP = "up -s dev --yes --skip-preview"
_PROGRAM = """
import pulumi
from azure_swarm import AccessOptions, Cluster, NetworkOptions
from pulumi_azure_native import network, resources

group = resources.ResourceGroup("hub", resource_group_name="hub", location="westeurope")
hub = network.VirtualNetwork(
    "hub",
    virtual_network_name="hub",
    resource_group_name=group.name,
    location="westeurope",
    address_space={{"address_prefixes": ["{space}"]}},
)
subnet = network.Subnet(
    "hosts",
    subnet_name="hosts",
    resource_group_name=group.name,
    virtual_network_name=hub.name,
    address_prefix="{space}",
    default_outbound_access=False,
)
args = {{
    "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
    "network_options": NetworkOptions({options}),
    "applications": {{"web": "compose.yaml"}},
}}
Cluster("shop", args)
"""
_PLAIN_SUBNET = (
    f"'{catalogue.make_group_id('hub')}"
    "/providers/Microsoft.Network/virtualNetworks/hub/subnets/hosts'"
)
_PARTNER = "client_networks=('198.51.100.0/24',)"
_PRIVATE = "private_load_balancer=True, client_networks=('172.20.0.0/24',)"


class Program:
    """A hub's network, and a cluster with one host and one port."""

    def __init__(self, lab, space="10.80.0.0/16"):
        self.lab = lab
        self.space = space
        self.ada = checkouts.Checkout(lab, "ada")
        self.ada.write("deploy/Pulumi.yaml", "name: shop\nruntime: python\n")
        self.ada.write(
            "deploy/compose.yaml",
            "services: {page: {image: 'nginx:1.27', ports: ['80:80']}}",
        )
        self.ada.pulumi("stack init dev")

    def write(self, options="", *, hub_only=False):
        text = _PROGRAM.format(options=options, space=self.space)
        self.ada.write(
            "deploy/__main__.py", text.partition("args =")[0] if hub_only else text
        )

    def up(self, options=""):
        self.write(options)
        result = self.ada.pulumi(_UP)
        assert result.code == 0, result.text
        return result.text

    def refuse(self, options):
        """Return the message of an update that fails without changing Azure."""
        before = self.read_azure()
        self.write(options)
        result = self.ada.pulumi(_UP)
        assert result.code != 0
        assert self.read_azure() == before
        return result.text

    def configure(self, region):
        self.ada.write(
            "deploy/Pulumi.dev.yaml",
            self._read_settings() + f"config:\n  azure-native:location: {region}\n",
        )

    def _read_settings(self):
        file = self.ada.folder / "deploy/Pulumi.dev.yaml"
        return file.read_text().partition("config:")[0] if file.exists() else ""

    def read_azure(self):
        return self.lab._records.read_text()

    def list_regions(self):
        """List the regions besides that of the hub."""
        return set(re.findall(r'"location": "(\w+)"', self.read_azure())) - {
            "westeurope"
        }


@pytest.mark.parametrize(
    ("first", "second"),
    variations.first([(_PLAIN_SUBNET, "subnet.id"), ("subnet.id", _PLAIN_SUBNET)]),
    ids=["plain first", "output first"],
)
def test_the_same_subnet_in_another_form_changes_nothing(fast_lab, first, second):
    program = Program(fast_lab)
    program.write(hub_only=True)
    assert program.ada.pulumi(_UP).code == 0
    program.up(f"subnet_id={first}")
    before = program.read_azure()

    program.up(f"subnet_id={second}")
    program.up(f"subnet_id={first}")

    assert program.read_azure() == before


def test_the_real_engine_previews_an_output_and_refuses_before_any_change(lab):
    program = Program(lab)
    program.write(f"subnet_id=subnet.id, {_PRIVATE}")
    preview = program.ada.pulumi("preview -s dev")
    assert preview.code == 0, preview.text
    program.up(f"subnet_id=subnet.id, {_PRIVATE}")
    # Without a refusal, each update would change the security group.
    wider = _PRIVATE.replace("/24", "/16")

    moved = program.refuse(f"subnet_id=subnet.id.apply(lambda id_: id_ + '2'), {wider}")
    missing = program.refuse(f"subnet_id=subnet.id.apply(lambda _: None), {wider}")
    public = program.refuse("subnet_id=subnet.id")

    assert "a different subnet requires a new stack" in moved
    assert "subnet_id must be an output with a value; got nothing." in missing
    assert "Traceback" not in missing
    assert "a different kind of load balancer requires a new stack" in public


def test_a_restricted_stack_opens_only_on_request(lab):
    program = Program(lab)
    program.up(_PARTNER)

    text = program.refuse("")
    (advised,) = set(re.findall(r"whole internet, set it to (\[.*?\])", text))
    program.up(f"client_networks={advised}")
    opened = program.read_azure()
    program.up()

    assert '"sourceAddressPrefix": "Internet"' in opened
    assert program.read_azure() == opened


def test_an_output_cannot_stand_for_the_internet(fast_lab):
    program = Program(fast_lab)
    program.up(_PARTNER)

    text = program.refuse("client_networks=pulumi.Output.from_input(['0.0.0.0/0'])")

    assert "must be a plain value instead of an output" in text


def test_another_range_of_an_existing_subnet_is_refused_before_the_first_vm(fast_lab):
    program = Program(fast_lab, "10.21.4.0/24")
    program.write("subnet_id=subnet.id")

    refused = program.ada.pulumi(_UP)

    assert refused.code != 0
    assert "Set address_space to the range of the subnet in subnet_id" in refused.text
    assert "/virtualMachines/" not in program.read_azure()
    right = program.up("subnet_id=subnet.id, address_space='10.21.4.0/24'")
    assert "firewall blocks" not in right
    # A deployed stack is never refused.
    assert "firewall blocks" in program.up("subnet_id=subnet.id")


@pytest.mark.long
def test_the_verdict_says_that_it_probed_through_the_hosts(fast_lab):
    program = Program(fast_lab)
    program.up(_PRIVATE)

    text = program.ada.must("status").text

    assert "Healthy" in text
    assert "The probes went through the hosts" in text


@pytest.mark.long
def test_new_clients_keep_the_private_address_and_an_overlap_is_only_a_warning(
    fast_lab,
):
    program = Program(fast_lab)
    program.up(_PRIVATE)
    before = program.ada.must("url").text

    text = program.up(_PRIVATE.replace("172.20.0.0/24", "10.0.200.0/24"))

    assert "client_networks should be outside 10.0.0.0/16" in text
    assert "10.0.200.0/24" in program.read_azure()
    assert program.ada.must("url").text == before
    assert re.search(r"http://10\.80\.\d+\.\d+", before)


def test_a_new_stack_takes_the_configured_region_and_keeps_it(fast_lab):
    program = Program(fast_lab)
    program.configure("East US 2")
    first = program.up()
    before = program.read_azure()
    program.configure("swedencentral")

    second = program.up()

    assert program.list_regions() == {"eastus2"}
    assert program.read_azure() == before
    assert "azure-native:location" not in first
    assert (
        "instead of swedencentral from azure-native:location, because it is deployed"
        in second
    )


@pytest.mark.long
def test_the_advice_for_a_network_in_another_region_moves_nothing(fast_lab):
    program = Program(fast_lab)
    program.up()
    program.configure("eastus2")

    second = program.up()
    (advised,) = re.findall(r"set the input location to (\S+) in your program", second)
    third = program.up(f"location={advised}")

    assert "uses the region westeurope instead of eastus2" in second
    assert "azure-native:location" not in third
    assert program.list_regions() == set()


@pytest.mark.long
def test_the_program_overrides_the_configured_region(fast_lab):
    program = Program(fast_lab)
    program.configure("eastus2")

    program.up("location='swedencentral'")
    program.up()

    assert program.list_regions() == {"swedencentral"}


@pytest.mark.long
def test_only_the_first_deployment_warns_of_an_existing_subnets_route(fast_lab):
    program = Program(fast_lab)

    first = program.up("subnet_id=subnet.id")
    second = program.up("subnet_id=subnet.id")

    assert "if the subnet's default route leads to a firewall" in first
    assert "default route" not in second


def _use_provider(monkeypatch, options="providers=[provider]"):
    code = (
        "import pulumi_azure_native\n"
        "provider = pulumi_azure_native.Provider('spoke', location='East US 2')\n"
        "outer = pulumi.ComponentResource('my:index:Outer', 'outer', None, "
        "pulumi.ResourceOptions(providers=[provider]))\n"
        f"Cluster('shop', args, pulumi.ResourceOptions({options}))"
    )
    changed = _PROGRAM.replace('Cluster("shop", args)', code)
    monkeypatch.setitem(globals(), "_PROGRAM", changed)


@pytest.mark.long
@pytest.mark.parametrize(
    "options", ["providers=[provider]", "provider=provider", "parent=outer"]
)
def test_a_new_network_does_not_ignore_the_region_of_its_provider(
    fast_lab, monkeypatch, options
):
    _use_provider(monkeypatch, options)
    program = Program(fast_lab)
    program.write(hub_only=True)
    program.ada.pulumi(_UP)

    (advised,) = set(
        re.findall(r"location must be set, .* ('\w+')", program.refuse(""))
    )
    deployed = program.up(f"location={advised}")

    assert program.list_regions() == {"eastus2"}
    assert "from its provider" not in deployed


@pytest.mark.long
def test_a_deployed_network_only_warns_of_its_provider(fast_lab, monkeypatch):
    _use_provider(monkeypatch)
    program = Program(fast_lab)
    program.up("location='westeurope'")

    second = program.up()
    (advised,) = re.findall(r"set the input location to (\S+) in your program", second)

    assert "uses the region westeurope instead of eastus2 from its provider" in second
    assert "from its provider" not in program.up(f"location={advised}")
    assert program.list_regions() == set()

"""The addresses that the sandbox assigns."""

import dataclasses
import fcntl
import tracemalloc

import pytest

from azure_swarm.providers import kit
from azure_swarm.sandbox import addresses, topology
from azure_swarm.sandbox.driver import Driver
from azure_swarm.sandbox.store import Record
from tests.unit.sandbox.azure import ADDRESS, CONTEXT, INTERFACE, SUBNET, Azure


def test_an_address_of_a_large_subnet_is_found_without_listing_all():
    subnet = Record(
        "/subnets/hosts", topology.SUBNET, "rg", {"addressPrefix": "10.0.0.0/8"}
    )

    tracemalloc.start()
    address = addresses.take_private(subnet, {"10.0.0.4"})
    _, peak = tracemalloc.get_traced_memory()
    tracemalloc.stop()

    assert address == "10.0.0.5"
    assert peak < 1_000_000


def test_the_last_address_of_a_subnet_is_reserved():
    subnet = Record(
        "/subnets/hosts", topology.SUBNET, "rg", {"addressPrefix": "10.80.1.0/29"}
    )

    assert addresses.take_private(subnet, {"10.80.1.4", "10.80.1.5"}) == "10.80.1.6"


_ROUTES = """\
Iface Destination Gateway Flags RefCnt Use Metric Mask MTU Window IRTT
eth0 00000000 010200C0 0003 0 0 0 00000000 0 0 0
vpn0 0000000A 00000000 0001 0 0 0 000000FF 0 0 0
br-1 000010AC 00000000 0001 0 0 0 00FFFFFF 0 0 0
"""


@pytest.fixture
def routes(tmp_path, monkeypatch):
    """The machine's routing table."""
    table = tmp_path / "route"
    table.write_text(_ROUTES)
    monkeypatch.setattr(addresses, "ROUTES", table)
    return table


@pytest.mark.parametrize(
    ("route", "first"),
    [
        pytest.param(
            "", "10.80.1.0/24", id="free, though a VPN routes all of 10.0.0.0/8"
        ),
        pytest.param(
            "br-2 0001500A 00000000 0001 0 0 0 00FFFFFF 0 0 0\n",
            "172.16.1.0/24",
            id="taken",
        ),
    ],
)
def test_a_subnet_has_the_requested_range_or_else_an_unrouted_one(route, first, routes):
    routes.write_text(_ROUTES + route)

    assert next(addresses.list_ranges("10.80.1.0/24")) == first


class CrowdedDriver(Driver):
    """Other Docker networks use all ranges but one."""

    def __init__(self, free):
        self.free = free

    async def exists(self, record):
        return False

    async def create_subnet(self, record):
        return str(addresses.range_of(record)) == self.free


@pytest.mark.usefixtures("routes", "network")
def test_hosts_have_addresses_in_the_actual_range_of_their_subnet(tmp_path):
    azure = Azure(tmp_path, CrowdedDriver("172.16.2.8/29"))
    lines: list[str] = []

    azure.create("Subnet", SUBNET, dataclasses.replace(CONTEXT, info=lines.append))
    interface = azure.create("NetworkInterface", INTERFACE)

    assert lines == [
        "This machine already uses 10.80.1.0/29, so the sandbox gives the subnet "
        "172.16.2.8/29 instead."
    ]
    assert interface.outputs["ipConfigurations"][0]["privateIPAddress"] == "172.16.2.12"


def test_a_subnet_with_interfaces_keeps_its_range_when_its_network_is_lost(
    network, tmp_path
):
    network.create("NetworkInterface", INTERFACE)

    with pytest.raises(kit.ResourceError) as caught:
        Azure(tmp_path, CrowdedDriver("172.16.0.16/29")).create("Subnet", SUBNET)

    assert str(caught.value) == (
        "Subnet 'hosts' cannot use 10.80.1.0/29, and this machine has no other free IP "
        "range. Remove networks that you do not need ('docker network ls'), "
        "or choose another addressSpace."
    )


@pytest.mark.parametrize(
    ("function", "name", "inputs"),
    [
        ("take_public", "PublicIPAddress", ADDRESS),
        ("take_private", "NetworkInterface", INTERFACE),
    ],
)
def test_the_store_is_locked_from_finding_an_address_to_recording_it(
    function, name, inputs, network, tmp_path, monkeypatch
):
    errors: list[type[Exception]] = []

    def take(*_arguments):
        with open(tmp_path / "resources.lock", "a", encoding="utf-8") as lock:
            with pytest.raises(BlockingIOError) as caught:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        errors.append(caught.type)
        return "10.80.1.4"

    monkeypatch.setattr(addresses, function, take)
    network.create(name, inputs)

    assert errors == [BlockingIOError]

"""Availability sets, and the hosts in them."""

from typing import Any

import pytest

from azure_swarm import testing
from azure_swarm.components.host import container_host
from tests.unit.components import samples

_SET = "azure-native:compute:AvailabilitySet"
_VM = "azure-native:compute:VirtualMachine"


def _declare(**args):
    net = samples.create_network()
    inputs: Any = {"network": net, **args}
    availability_set = container_host.AvailabilitySet("workers", inputs)
    container_host.ContainerHost(
        "web-0", {"network": net, "availability_set": availability_set}
    )
    container_host.ContainerHost("web-1", {"network": net})


def test_a_set_has_managed_disks_and_two_fault_domains():
    resource = testing.deploy(_declare).one(_SET)

    assert resource.inputs == {
        "resourceGroupName": "azure-swarm-dev-net",
        "location": "westeurope",
        "availabilitySetName": "workers-2",
        "platformFaultDomainCount": 2,
        "platformUpdateDomainCount": 5,
        "sku": {"name": "Aligned"},
    }


def test_only_hosts_with_a_set_are_in_it():
    machines = {
        resource.parent: resource.inputs.get("availabilitySet")
        for resource in testing.deploy(_declare).all(_VM)
    }

    set_id = (
        f"{samples.GROUP_ID}/providers/Microsoft.Compute/availabilitySets/workers-2"
    )
    assert (machines["web-0"], machines["web-1"]) == ({"id": set_id}, None)


def test_a_host_in_a_set_has_another_generation():
    names = {
        resource.parent: resource.name.rpartition("-")[2]
        for resource in testing.deploy(_declare).all(_VM)
    }

    assert names["web-0"] != names["web-1"]


def test_another_number_of_fault_domains_replaces_the_set_and_its_hosts():
    before = testing.deploy(_declare)
    after = testing.deploy(lambda: _declare(fault_domains=3))

    assert [
        resource.inputs["platformFaultDomainCount"]
        for resource in (*before.all(_SET), *after.all(_SET))
    ] == [2, 3]
    assert set(before.names(_SET)) & set(after.names(_SET)) == set()
    assert {
        name.rpartition("-")[0]
        for name in set(before.names(_VM)) - set(after.names(_VM))
    } == {"web-0"}


@pytest.mark.parametrize(
    ("name", "args", "refusal"),
    [
        (
            "Workers",
            {},
            "name must be lowercase letters, digits and '-', starting with a letter, "
            "at most 42 characters",
        ),
        ("workers", {"network": "net"}, "network must be a Network"),
        (
            "workers",
            {"fault_domains": 4},
            "fault_domains must be a whole number from 1 to 3",
        ),
        ("workers", {"zone": "1"}, "every input must be one of fault_domains, network"),
    ],
)
def test_a_wrong_input_is_refused(name, args, refusal):
    sentence = samples.refusal_on_network(container_host.AvailabilitySet, name, args)

    assert sentence.startswith(f"AvailabilitySet '{name}': {refusal}; got ")


def test_a_host_cannot_have_both_a_zone_and_a_set():
    availability_set = samples.make_blank(
        container_host.AvailabilitySet, set_name="workers", id=None
    )
    change = {"zone": "1", "availability_set": availability_set}

    assert samples.refusal_on_network(
        container_host.ContainerHost, "web-0", change
    ) == (
        "ContainerHost 'web-0': availability_set must be absent if there is a zone; "
        "got an AvailabilitySet."
    )


def test_the_name_of_a_set_is_refused():
    change = {"availability_set": "workers"}

    assert samples.refusal_on_network(
        container_host.ContainerHost, "web-0", change
    ) == (
        "ContainerHost 'web-0': availability_set must be an AvailabilitySet; got 'workers'."
    )

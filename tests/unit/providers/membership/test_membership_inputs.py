"""Inputs and previews of Swarm and SwarmNode."""

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.kit import UNKNOWN
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClientSource
from tests.doubles import swarm_provider

_START = {
    "defaultAddressPools": ["10.20.0.0/16"],
    "subnetSize": 22,
    "dataPathPort": 7777,
}


@pytest.mark.parametrize(
    ("kind", "inputs", "failure"),
    [
        (
            "Swarm",
            {"managers": []},
            {"managers": "'managers' must name at least one host; got none"},
        ),
        (
            "SwarmNode",
            {"host": "a", "role": "boss", "availability": "off", "labels": {"x": 1}},
            {
                "role": "'role' must be one of worker, manager; got 'boss'",
                "availability": "'availability' must be one of active, pause, drain; got 'off'",
                "labels.x": "a label must be a string; got 1",
            },
        ),
    ],
)
def test_invalid_inputs_are_refused(kind, inputs, failure):
    assert swarm_provider.failures(kind, inputs) == failure


def test_unknown_inputs_are_accepted():
    assert (
        swarm_provider.failures(
            "SwarmNode", {"host": UNKNOWN, "role": UNKNOWN, "labels": {"a": UNKNOWN}}
        )
        == {}
    )
    assert swarm_provider.predict_create(
        "SwarmNode", {"host": "a", "role": "worker"}
    ) == {
        "nodeId": UNKNOWN,
        "address": UNKNOWN,
    }


def test_a_preview_of_unknown_managers_gives_an_unknown_address_book():
    outputs = swarm_provider.make_type("Swarm").predict_update(
        {"swarmId": "s"}, {"managers": [UNKNOWN]}
    )

    assert outputs == {"swarmId": "s", "addressBook": UNKNOWN, "unlockKey": ""}


def test_a_swarm_starts_with_its_networks_and_its_port():
    provider = swarm_provider.SwarmProvider("manager-0")

    resource = provider.make_swarm(**_START, certificateHours=24)

    assert provider.swarm.start == {
        "DefaultAddrPool": ["10.20.0.0/16"],
        "SubnetSize": 22,
        "DataPathPort": 7777,
    }
    assert provider.swarm.spec["CAConfig"] == {"NodeCertExpiry": 86_400 * 10**9}
    assert provider.read(resource) == resource
    assert (
        provider.update(resource, certificateHours=48).state["certificateHours"] == 48
    )
    assert provider.swarm.spec["CAConfig"] == {"NodeCertExpiry": 2 * 86_400 * 10**9}


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        (
            {"subnetSize": 24},
            "'subnetSize' must stay 22, because it cannot be changed after the swarm is "
            "created; got 24.",
        ),
        (
            {"defaultAddressPools": None},
            "'defaultAddressPools' must stay ['10.20.0.0/16'], "
            "because it cannot be changed after the swarm is created; got ['10.0.0.0/8'].",
        ),
        (
            {"dataPathPort": 4789},
            "'dataPathPort' must stay 7777, because it cannot be changed after the swarm "
            "is created; got 4789.",
        ),
    ],
)
def test_what_a_swarm_started_with_cannot_change(change, refusal):
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.make_swarm(**_START)

    with pytest.raises(kit.ResourceError) as previewed:
        provider.preview_update(resource, **change)
    with pytest.raises(kit.ResourceError) as updated:
        provider.update(resource, **change)

    assert str(previewed.value) == str(updated.value) == refusal
    assert not any(
        change.replace for change in provider.diff(resource, **change).values()
    )


def test_a_swarm_that_started_with_other_values_is_adopted_only_without_them():
    provider = swarm_provider.SwarmProvider("manager-0")
    started = provider.make_swarm(**_START)

    with pytest.raises(kit.ResourceError) as previewed:
        provider.foresee("Swarm", {"managers": ["manager-0"], "subnetSize": 24})
    with pytest.raises(kit.ResourceError) as created:
        provider.make_swarm(subnetSize=24)

    assert str(previewed.value) == str(created.value)
    assert "'subnetSize' must stay 22" in str(created.value)
    assert provider.make_swarm().id == started.id


def test_a_living_member_is_not_removed_in_favour_of_a_host_with_its_name():
    provider = swarm_provider.SwarmProvider("manager-0", "web.eu", "web.us")
    provider.make_swarm()
    provider.join("web.eu")
    # Each machine knows its name without the domain.
    (node,) = (
        node
        for node in provider.swarm.nodes.values()
        if node["Spec"]["Role"] == "worker"
    )
    node["Description"]["Hostname"] = "web"

    with pytest.raises(kit.ResourceError) as refused:
        provider.join("web.us")

    assert str(refused.value) == (
        "Node 'web' at 10.0.0.11 is still running, so it was not removed. "
        "If it is a different machine from host 'web.us', "
        "give one of them a different hostname."
    )
    assert node["ID"] in provider.swarm.nodes


def test_only_another_host_replaces_a_node():
    state = {"host": "a", "role": "worker", "labels": {}, "availability": "active"}

    changes = swarm_provider.diff("SwarmNode", state, {"host": "b", "role": "manager"})

    assert changes["host"].replace is True
    assert changes["role"].replace is False


def test_the_error_without_a_configuration_says_what_to_add():
    with pytest.raises(kit.ResourceError, match="The swarm provider is not configured"):
        SwarmClientSource().get()

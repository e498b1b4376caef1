"""Refreshes and imports of Swarm and SwarmNode on machines in memory."""

import asyncio
import math

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time


def _three():
    return swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0", "worker-1"
    )


def test_a_refresh_finds_settings_changed_by_hand():
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.make_swarm()
    provider.swarm.spec["Orchestration"]["TaskHistoryRetentionLimit"] = 9

    observed = provider.read(resource)

    assert observed is not None
    assert observed.state["taskHistoryLimit"] == 9


def test_a_refresh_drops_a_swarm_that_all_managers_have_left():
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.make_swarm()
    machine = provider.machines.all["manager-0"]
    machine.state = "inactive"
    machine.node_id = ""
    machine.swarm = None

    assert provider.read(resource) is None


@pytest.mark.parametrize("how", ["left", "removed"])
def test_a_refresh_finds_a_node_that_left(how):
    provider = _three()
    resource = provider.join_all()["worker-0"]
    machine = provider.machines.all["worker-0"]
    if how == "left":
        machine.state = "inactive"
        machine.node_id = ""
        machine.swarm = None
    if how == "removed":
        del provider.swarm.nodes[resource.id]

    assert provider.read(resource) is None


@pytest.mark.parametrize("host", ["manager-1", "worker-0"])
def test_a_refresh_right_after_an_election_keeps_living_nodes(host):
    provider = _three()
    nodes = provider.join_all()
    provider.machines.kill("manager-0")

    assert provider.read(nodes[host]) == nodes[host]


def test_after_an_election_no_worker_is_taken_for_dead():
    provider = _three()
    nodes = provider.join_all()
    provider.create(
        "Service",
        {
            "name": "web",
            "spec": {"TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}}},
        },
    )
    provider.machines.kill("manager-0")

    provider.delete(nodes["worker-0"])

    assert provider.machines.all["worker-0"].state == "inactive"


def test_a_refresh_keeps_a_node_that_restarts_and_its_removal_ends_its_membership():
    provider = _three()
    resource = provider.join_all()["worker-0"]
    provider.machines.all["worker-0"].booted_at = virtual_time.get_time() + 120
    provider.machines.all["worker-0"].reaches_managers = False

    with pytest.raises(
        kit.InitializationFailed, match="the host is unreachable, its node not ready"
    ) as kept:
        provider.read(resource)
    provider.machines.kill("worker-0")
    provider.delete(
        swarm_provider.Resource(
            "SwarmNode", kept.value.resource_id, resource.inputs | kept.value.outputs
        )
    )

    assert resource.id not in provider.swarm.nodes


@pytest.mark.parametrize("trouble", ["ssh", "managers", "joining"])
def test_a_refresh_keeps_a_node_that_may_be_alive(trouble):
    provider = _three()
    nodes = provider.join_all()
    resource = nodes["worker-0"]
    machine = provider.machines.all["worker-0"]
    if trouble == "ssh":
        machine.booted_at = math.inf
    if trouble == "managers":
        machine.reaches_managers = False
        provider.swarm.nodes[resource.id]["silence"] = 99
    if trouble == "joining":
        machine.state = "pending"
        machine.node_id = ""
        resource = swarm_provider.Resource("SwarmNode", "worker-0", resource.inputs)

    with pytest.raises(
        kit.InitializationFailed,
        match="Node 'worker-0' may still be alive: Waited 90 s",
    ) as kept:
        provider.read(resource)

    assert kept.value.resource_id == resource.id


def test_a_refresh_finds_a_node_drained_by_hand():
    provider = _three()
    resource = provider.join_all()["worker-0"]
    provider.swarm.nodes[resource.id]["Spec"]["Availability"] = "drain"

    observed = provider.read(resource)

    assert observed is not None
    assert swarm_provider.diff("SwarmNode", observed.state, resource.inputs) == {
        "availability": kit.Change(kit.ChangeKind.UPDATE)
    }


def test_a_node_is_imported_by_its_host():
    provider = _three()
    resource = provider.join_all()["worker-0"]

    observed = provider.read(swarm_provider.Resource("SwarmNode", "worker-0", {}))

    assert observed is not None
    assert observed.id == resource.id
    assert observed.state["host"] == "worker-0"


def test_a_refresh_after_a_refused_replacement_finds_the_swarm_on_its_old_managers():
    provider = swarm_provider.SwarmProvider("manager-0")
    swarm = provider.make_swarm()
    # An `up` has booted the new manager, and was refused before that joined.
    provider.machines.boot("manager-1")
    provider.managers = ["manager-1"]

    async def refresh(type_):
        # Another resource is looking for a manager already.
        search = asyncio.ensure_future(type_._client.get().exists())
        await asyncio.sleep(0)
        observed: kit.ReadResult | None = await type_.read(
            provider.context(), swarm.id, swarm.state
        )
        assert await search
        return observed

    found = provider.run("Swarm", refresh)

    assert found is not None
    assert found.id == swarm.id

"""Swarm and SwarmNode on machines in memory."""

import asyncio

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types.nodes import SwarmNode
from tests.doubles import memory_swarm, swarm_provider, virtual_time
from tests.doubles.provider_process import ProviderProcess

_SPEC = {
    "TaskTemplate": {
        "ContainerSpec": {"Image": "web@sha256:1"},
        "Placement": {"Constraints": ["node.role==worker"]},
    },
    "Mode": {"Replicated": {"Replicas": 2}},
}


def _three():
    return swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0", "worker-1"
    )


def test_a_swarm_starts_on_the_first_manager():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1")

    resource = provider.make_swarm(autolock=True, taskHistoryLimit=2)

    assert resource.state["swarmId"] == provider.swarm.id
    assert provider.names("manager") == ["manager-0"]
    assert provider.swarm.spec["EncryptionConfig"]["AutoLockManagers"] is True
    assert provider.swarm.spec["Orchestration"]["TaskHistoryRetentionLimit"] == 2


def test_a_second_create_adopts_the_swarm():
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1")

    first = provider.make_swarm()
    second = provider.make_swarm()

    assert first.id == second.id
    assert len(provider.machines.swarms) == 1


def test_a_swarm_starts_after_an_interrupted_join():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.machines.all["manager-0"].state = "pending"

    provider.make_swarm()

    assert provider.names("manager") == ["manager-0"]


def test_all_nodes_join_in_their_roles():
    provider = _three()

    nodes = provider.join_all()

    assert provider.names("manager") == ["manager-0", "manager-1", "manager-2"]
    assert provider.names("worker") == ["worker-0", "worker-1"]
    assert (
        nodes["worker-0"].state["address"] == provider.machines.all["worker-0"].address
    )


def test_a_second_create_of_a_node_adopts_it():
    provider = _three()
    resource = provider.join_all()["worker-0"]

    again = provider.join("worker-0")

    assert again.id == resource.id
    assert len(provider.swarm.nodes) == 5


def test_labels_and_role_change_in_place():
    provider = _three()
    resource = provider.join_all()["worker-0"]

    provider.update(resource, labels={"disk": "ssd"}, role="manager")

    assert provider.swarm.nodes[resource.id]["Spec"]["Labels"] == {"disk": "ssd"}
    assert "worker-0" in provider.names("manager")


def test_a_worker_leaves_and_its_entry_is_removed():
    provider = _three()
    resource = provider.join_all()["worker-0"]

    provider.delete(resource)

    assert provider.names("worker") == ["worker-1"]
    assert provider.machines.all["worker-0"].state == "inactive"
    assert resource.id not in provider.swarm.nodes


def test_all_managers_can_leave():
    provider = _three()
    nodes = provider.join_all()

    for host in ("worker-1", "worker-0", "manager-2", "manager-1", "manager-0"):
        provider.delete(nodes[host])

    assert provider.machines.swarms == []
    assert {machine.state for machine in provider.machines.all.values()} == {"inactive"}


def test_the_leader_leaves_and_another_is_elected():
    provider = _three()
    nodes = provider.join_all()

    provider.delete(nodes["manager-0"])

    assert provider.names("manager") == ["manager-1", "manager-2"]


def test_all_managers_are_replaced_without_a_second_swarm():
    provider = _three()
    old = provider.join_all()
    swarm_id = provider.swarm.id
    provider.managers = ["manager-3", "manager-4", "manager-5"]
    for host in provider.managers:
        provider.machines.boot(host)

    for host in provider.managers:
        provider.create(
            "SwarmNode",
            {"host": host, "role": "manager"},
            book=["manager-0", "manager-1", "manager-2"],
        )
    for host in ("manager-2", "manager-1", "manager-0"):
        provider.delete(old[host])

    assert provider.swarm.id == swarm_id
    assert provider.names("manager") == provider.managers


def test_the_address_book_has_old_and_new_managers():
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.make_swarm()
    provider.managers = ["manager-1"]
    provider.machines.boot("manager-1")

    after = provider.update(resource, managers=["manager-1"])

    assert after.state["addressBook"] == ["manager-1", "manager-0"]
    assert provider.diff(resource, managers=["manager-1"]) == {
        "managers[0]": kit.Change(kit.ChangeKind.UPDATE)
    }


def test_the_address_book_has_each_manager_once_by_its_wanted_name():
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.make_swarm()
    machine = provider.machines.all["manager-0"]
    provider.managers = ["manager-0.example.org"]
    provider.machines.all["manager-0.example.org"] = machine

    after = provider.update(resource, managers=provider.managers)

    assert after.state["addressBook"] == ["manager-0.example.org"]


def test_a_diff_of_the_swarm_remembers_the_address_book():
    source = SwarmClientSource()
    client = SwarmClient(swarm_provider.SwarmProvider().machines, ["manager-1"])
    source.set(client)

    swarm_provider.make_type("Swarm", source).diff({"addressBook": ["manager-0"]}, {})

    assert client.known_managers == ["manager-1", "manager-0"]


def test_tokens_rotate_only_on_request():
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.make_swarm()
    before = dict(provider.swarm.tokens)

    provider.update(resource, autolock=True)
    unchanged = dict(provider.swarm.tokens)
    provider.update(resource, tokenRotation="2026-11")

    assert unchanged == before
    assert provider.swarm.tokens["Worker"] != before["Worker"]
    assert provider.swarm.tokens["Manager"] != before["Manager"]


def test_a_conflicting_write_is_repeated():
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.join_all()["manager-0"]
    provider.swarm.objects.conflicts = 1

    provider.update(resource, labels={"a": "b"})

    assert provider.swarm.nodes[resource.id]["Spec"]["Labels"] == {"a": "b"}


@pytest.mark.parametrize("host", ["worker-0", "manager-1"])
def test_a_new_machine_replaces_the_dead_one_of_the_same_name(host):
    provider = _three()
    old = provider.join_all()[host]
    provider.machines.kill(host)
    provider.machines.boot(host)

    resource = provider.join(host)

    assert resource.id != old.id
    assert old.id not in provider.swarm.nodes
    assert len(provider.swarm.nodes) == 5


@pytest.mark.parametrize("host", ["worker-0", "manager-1"])
def test_the_managers_remove_a_dead_machine(host):
    provider = _three()
    resource = provider.join_all()[host]
    provider.machines.kill(host)

    provider.delete(resource)

    assert resource.id not in provider.swarm.nodes


def test_destroy_goes_on_when_the_managers_have_left_and_another_host_is_gone():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    swarm = provider.make_swarm()
    nodes = {host: provider.join(host) for host in ("manager-0", "worker-0")}
    service = provider.create("Service", {"name": "web", "spec": _SPEC})
    manager = provider.machines.all["manager-0"]
    manager.state = "inactive"
    manager.node_id = ""
    manager.swarm = None
    provider.machines.kill("worker-0")

    for resource in (service, nodes["worker-0"], nodes["manager-0"], swarm):
        provider.delete(resource)

    assert provider.warnings == []


def test_a_host_leaves_by_itself_when_no_manager_is_left():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    resource = provider.join_all()["worker-0"]
    provider.machines.kill("manager-0")

    provider.delete(resource)

    assert provider.machines.all["worker-0"].state == "inactive"


def test_a_host_of_another_swarm_is_refused_and_stays_there():
    provider = _three()
    provider.join_all()
    foreign = swarm_provider.SwarmProvider("manager-9", first_id=900)
    foreign.make_swarm()
    provider.machines.all["manager-9"] = foreign.machines.all["manager-9"]

    with pytest.raises(
        kit.ResourceError, match="Host 'manager-9' is a member of another swarm"
    ):
        provider.join("manager-9")

    assert foreign.names("manager") == ["manager-9"]


def test_a_node_that_joins_and_then_fails_stays_in_the_state():
    provider = _three()
    provider.join_all()
    provider.machines.boot("manager-3")
    provider.machines.kill("manager-2")
    # manager-2 is dead but still expected, so no worker becomes a manager. manager-3
    # has already joined as a worker.

    async def add():
        provider.swarm.add(provider.machines.all["manager-3"], "worker", "drain")

    virtual_time.run(add())

    with pytest.raises(
        kit.InitializationFailed, match="Waited 180 s for an elected leader"
    ) as caught:
        provider.join("manager-3")

    assert caught.value.resource_id == provider.machines.all["manager-3"].node_id


def test_managers_join_one_at_a_time():
    provider = _three()
    provider.make_swarm()

    async def join_all():
        source = SwarmClientSource()
        source.set(SwarmClient(provider.machines, provider.managers))
        node = SwarmNode(source)
        inputs = [
            node.check({"host": host, "role": "manager"}, {}).inputs
            for host in provider.managers
        ]
        await asyncio.gather(
            *(node.create(provider.context(), wanted) for wanted in inputs)
        )

    virtual_time.run(join_all())

    joins = [
        index
        for index, line in enumerate(provider.progress)
        if line.startswith("promoting")
    ]
    assert provider.names("manager") == provider.managers
    assert (
        "waiting for a leader and reachable managers"
        in provider.progress[joins[0] : joins[1]]
    )


def test_traffic_stops_before_tasks_move_and_waits_for_the_load_balancer():
    provider = _three()
    provider.join_all()
    provider.create("Service", {"name": "web", "spec": _SPEC})
    resource = provider.update(provider.join("worker-0"), drainSeconds=15)

    provider.progress.clear()
    provider.machines.changes.clear()
    provider.machines.times.clear()
    provider.delete(resource)

    assert provider.progress[:7] == [
        "checking that the tasks can stop",
        "waiting for the other nodes to serve traffic",
        "leaving the load balancer",
        "setting the availability to pause",
        "waiting for in-flight requests",
        "moving the tasks to other hosts",
        "moving web",
    ]
    assert provider.machines.changes[0] == "stop traffic"
    assert provider.machines.times[2] - provider.machines.times[0] > 15


def test_a_drain_moves_tasks_first_and_waits_for_the_load_balancer():
    provider = _three()
    provider.join_all()
    provider.create("Service", {"name": "web", "spec": _SPEC})
    resource = provider.update(provider.join("worker-0"), drainSeconds=15)
    provider.machines.times.clear()

    drained = provider.update(resource, availability="drain")

    assert provider.machines.times[2] - provider.machines.times[0] > 15
    assert provider.machines.all["worker-0"].leaving_since is not None
    assert provider.swarm.nodes[resource.id]["Spec"]["Availability"] == "drain"

    provider.update(drained, availability="active")

    assert provider.machines.all["worker-0"].leaving_since is None
    assert provider.swarm.nodes[resource.id]["Spec"]["Availability"] == "active"


def test_a_leave_does_not_wait_for_traffic_without_services():
    provider = _three()
    provider.join_all()
    resource = provider.update(provider.join("worker-0"), drainSeconds=1000)
    before = len(provider.machines.times)

    provider.delete(resource)

    assert provider.machines.times[-1] - provider.machines.times[before] < 30


def test_a_swarm_whose_component_was_renamed_goes_on():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    nodes = provider.join_all()
    resources = [provider.make_swarm(), nodes["manager-0"], nodes["worker-0"]]

    async def rename():
        # To Pulumi, a new name is a new resource. It creates all new ones before it
        # deletes the old ones, and each provider resource has a process.
        new = ProviderProcess(provider._make_client())
        old = ProviderProcess(provider._make_client())
        for resource in resources:
            assert (await new.create(resource.kind, resource.inputs)).id == resource.id
        for resource in reversed(resources):
            await old.delete(resource)

    virtual_time.run(rename())

    assert provider.names("manager") == ["manager-0"]
    assert provider.names("worker") == ["worker-0"]


@pytest.mark.parametrize("host", ["manager-1", "worker-0"])
def test_an_up_lets_a_host_join_again_that_slept_until_its_certificate_expired(host):
    provider = swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0"
    )
    node = provider.join_all()[host]
    provider.machines.expire(host)
    provider.swarm.nodes[node.id]["silence"] = memory_swarm.NOTICE_STEPS

    drift = provider.find_drift(node)
    joined = provider.update(node)

    assert drift == {"availability": kit.Change(kit.ChangeKind.UPDATE)}
    assert provider.find_drift(joined) == {}
    assert (provider.names("manager"), provider.names("worker")) == (
        ["manager-0", "manager-1", "manager-2"],
        ["worker-0"],
    )

"""Hosts that do not answer, or that the managers do not hear from: they get time, and
can be removed.
"""

import asyncio
import math

import pytest

from azure_swarm.engine_api import constraints
from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time

_SPEC = {
    "TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}},
    "Mode": {"Replicated": {"Replicas": 3}},
}


def _make():
    provider = swarm_provider.SwarmProvider(
        "manager-0", "manager-1", "manager-2", "worker-0", "worker-1"
    )
    return provider, provider.join_all()["worker-1"]


def _cut_off(provider, host):
    """Let the managers miss a host's heartbeats until they list it as down."""
    provider.machines.all[host].reaches_managers = False
    for _ in range(10):
        provider.machines.step()


def test_a_host_that_is_down_gets_other_labels_but_no_other_role():
    provider, node = _make()
    labelled = provider.update(node, labels={"storage": "true"})
    provider.machines.kill("worker-1")
    _cut_off(provider, "worker-1")

    updated = provider.update(labelled, labels=None)

    assert provider.swarm.nodes[node.id]["Spec"]["Labels"] == {}
    assert updated.state["nodeId"] == node.id
    with pytest.raises(kit.ResourceError, match="cannot be reached"):
        provider.update(updated, role="manager", labels={"a": "b"})


def test_a_worker_that_has_just_restarted_stays_the_same_node():
    provider, node = _make()
    worker = provider.machines.all["worker-1"]
    worker.state = "pending"
    _cut_off(provider, "worker-1")

    async def update(type_):
        asyncio.get_running_loop().call_later(
            20, vars(worker).update, {"reaches_managers": True, "state": "active"}
        )
        await type_.update(provider.context(), node.id, node.state, node.inputs)

    provider.run("SwarmNode", update)

    assert worker.node_id == node.id
    assert "POST /swarm/leave" not in provider.machines.changes


def test_a_worker_that_no_longer_finds_its_managers_joins_again():
    provider, node = _make()
    worker = provider.machines.all["worker-1"]
    worker.state = "pending"
    _cut_off(provider, "worker-1")
    start = virtual_time.get_time()
    worker.reaches_managers = False

    async def update(type_):
        asyncio.get_running_loop().call_later(
            70, vars(worker).update, {"reaches_managers": True}
        )
        await type_.update(provider.context(), node.id, node.state, node.inputs)

    provider.run("SwarmNode", update)

    assert worker.node_id not in ("", node.id)
    assert virtual_time.get_time() - start < 120


@pytest.mark.parametrize("host", ["worker-1", "manager-2"])
def test_the_managers_empty_and_remove_a_host_without_ssh(host):
    provider, _ = _make()
    provider.create("Service", {"name": "web", "spec": _SPEC})
    node = provider.join(host)
    provider.machines.all[host].booted_at = math.inf

    provider.delete(node)

    running = [
        task
        for task in provider.swarm.objects.tasks.values()
        if task["Status"]["State"] == "running"
    ]
    assert node.id not in provider.swarm.nodes
    assert len(running) == 3
    assert node.id not in [task["NodeID"] for task in running]
    assert provider.warnings == [
        f"Host '{host}' does not respond over SSH, although the managers still receive its "
        "heartbeats. "
        "If it cannot be repaired or drained, stop its VM, then run the command again."
    ]


def test_a_host_whose_ssh_is_away_for_a_moment_leaves_in_order():
    provider, node = _make()
    provider.machines.all["worker-1"].booted_at = virtual_time.get_time() + 30

    provider.delete(node)

    assert provider.machines.changes[-2:] == [
        "POST /swarm/leave",
        f"DELETE /nodes/{node.id}",
    ]
    assert provider.warnings == []


@pytest.mark.parametrize("host", ["worker-1", "manager-2"])
def test_a_host_that_the_managers_do_not_hear_from_leaves_by_force(host):
    provider, _ = _make()
    node = provider.join(host)
    _cut_off(provider, host)

    provider.delete(node)

    assert provider.machines.all[host].state == "inactive"
    assert node.id not in provider.swarm.nodes


@pytest.mark.parametrize("is_cut_off", [False, True])
def test_a_host_leaves_although_its_swarm_agent_stops_slowly(is_cut_off):
    provider, node = _make()
    provider.machines.all["worker-1"].leave_timeouts = 2
    if is_cut_off:
        _cut_off(provider, "worker-1")

    provider.delete(node)

    assert provider.machines.all["worker-1"].state == "inactive"
    assert node.id not in provider.swarm.nodes


def test_a_host_whose_swarm_agent_hangs_is_removed_after_its_vm_is_stopped():
    provider, node = _make()
    provider.machines.all["worker-1"].leave_timeouts = math.inf
    with pytest.raises(
        kit.ResourceError, match=r"host 'worker-1' .* Stop the host's VM"
    ):
        provider.delete(node)

    provider.machines.kill("worker-1")
    provider.delete(node)

    assert node.id not in provider.swarm.nodes


def test_a_node_that_dies_while_it_is_emptied_leaves_no_constraint():
    provider, node = _make()
    service = provider.create("Service", {"name": "web", "spec": _SPEC})
    constraints.exclude_node(
        provider.swarm.objects.stored["services"][service.id]["Spec"], node.id
    )
    provider.machines.kill("worker-1")

    provider.delete(node)

    assert node.id not in str(provider.swarm.objects.list_specs())


def test_the_successor_of_a_node_that_died_while_it_was_emptied_frees_the_services():
    provider, node = _make()
    service = provider.create("Service", {"name": "web", "spec": _SPEC})
    constraints.exclude_node(
        provider.swarm.objects.stored["services"][service.id]["Spec"], node.id
    )
    provider.machines.kill("worker-1")
    provider.machines.boot("worker-1")

    provider.join("worker-1")

    assert node.id not in str(provider.swarm.objects.list_specs())


def test_a_worker_that_was_removed_while_silent_joins_again_if_it_is_still_wanted():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0-aaaaaa")
    node = provider.join_all()["worker-0-aaaaaa"]
    # Its replacement has failed, so that only the swarm's state has forgotten it.
    successor = {"worker-0-bbbbbb": {"Role": "worker", "Labels": {}}}
    swarm = provider.make_swarm(nodes=successor)
    _cut_off(provider, "worker-0-aaaaaa")
    provider.update(swarm)
    assert provider.names("worker") == []
    provider.machines.all["worker-0-aaaaaa"].reaches_managers = True

    drift = provider.find_drift(node)
    provider.update(node)

    assert list(drift) == ["availability"]
    assert provider.names("worker") == ["worker-0-aaaaaa"]

"""Nodes that are deleted while no manager answers."""

import asyncio

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time

_DRAIN_SECONDS = 15


def _make():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.make_swarm()
    provider.join("manager-0")
    node = provider.join("worker-0", drainSeconds=_DRAIN_SECONDS)
    provider.machines.changes.clear()
    provider.machines.times.clear()
    provider.progress.clear()
    return provider, node


def _forget(machine):
    machine.state = "inactive"
    machine.node_id = ""
    machine.swarm = None


def test_a_node_leaves_at_once_when_every_manager_has_left():
    provider, node = _make()
    _forget(provider.machines.all["manager-0"])

    provider.delete(node)

    assert provider.machines.changes == ["POST /swarm/leave"]
    assert provider.machines.all["worker-0"].state == "inactive"
    assert provider.warnings == []


def test_a_node_leaves_in_order_when_a_manager_comes_back():
    provider, node = _make()
    provider.machines.all["manager-0"].booted_at = virtual_time.get_time() + 20

    provider.delete(node)

    assert node.id not in provider.swarm.nodes
    assert "setting the availability to drain" in provider.progress
    assert provider.progress[0] == "waiting for manager-0 to respond"
    assert provider.warnings == []


def test_a_node_whose_managers_are_gone_stops_its_traffic_before_it_leaves_by_force():
    provider, node = _make()
    provider.machines.kill("manager-0")
    start = virtual_time.get_time()

    provider.delete(node)

    assert provider.machines.changes == ["stop traffic", "POST /swarm/leave"]
    assert provider.machines.times[0] >= start + 30
    assert provider.machines.times[1] - provider.machines.times[0] > _DRAIN_SECONDS
    assert provider.machines.all["worker-0"].state == "inactive"
    assert provider.warnings == [
        "No manager of the swarm responds (manager-0), "
        "so node 'worker-0' leaves by force once its traffic has stopped."
    ]


def test_a_run_waits_only_once_for_silent_managers():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    nodes = provider.join_all()
    provider.machines.kill("manager-0")
    provider.machines.times.clear()
    start = virtual_time.get_time()

    provider.run_all(
        [
            (
                "SwarmNode",
                lambda type_: type_.delete(
                    provider.context(), nodes["worker-0"].id, nodes["worker-0"].state
                ),
            ),
            (
                "SwarmNode",
                lambda type_: type_.delete(
                    provider.context(), nodes["worker-1"].id, nodes["worker-1"].state
                ),
            ),
        ]
    )

    assert provider.machines.times[-1] < start + 40


def test_a_node_leaves_by_force_even_if_its_traffic_goes_on(monkeypatch):
    provider, node = _make()
    provider.machines.kill("manager-0")

    async def fail(host, _command, *, seconds=60):
        await asyncio.sleep(0)
        raise kit.ResourceError(
            f"A command on host '{host}' failed within {seconds:g} s."
        )

    monkeypatch.setattr(provider.machines, "run", fail)

    provider.delete(node)

    assert provider.machines.changes == ["POST /swarm/leave"]
    assert provider.warnings[1] == (
        "Node 'worker-0' is leaving although requests may still arrive: "
        "A command on host 'worker-0' failed within 60 s."
    )


def test_a_node_stays_in_the_state_while_neither_its_host_nor_a_manager_answers():
    provider, node = _make()
    provider.machines.kill("manager-0")
    provider.machines.kill("worker-0")

    with pytest.raises(kit.NoAnswer) as caught:
        provider.delete(node)

    assert str(caught.value) == (
        "Node 'worker-0' may still be alive: neither its host nor a manager responds "
        "(manager-0). If they are permanently lost, refresh with AZURE_SWARM_FORCE=1."
    )


def test_a_worker_does_not_leave_by_force_if_its_managers_answered_before():
    provider, node = _make()

    async def lose_managers(type_):
        await type_.find_drift(provider.context(), node.id, node.state, node.inputs)
        provider.machines.all["manager-0"].booted_at = virtual_time.get_time() + 600
        await type_.delete(provider.context(), node.id, node.state)

    with pytest.raises(
        kit.NoAnswer, match="cannot leave gracefully: no manager responds"
    ):
        provider.run("SwarmNode", lose_managers)

    assert provider.machines.all["worker-0"].state == "active"


@pytest.mark.parametrize("state", ["pending", "active"])
def test_a_manager_never_leaves_by_force_while_others_may_be_alive(state):
    provider = swarm_provider.SwarmProvider("manager-0", "manager-1", "manager-2")
    node = provider.join_all()["manager-2"]
    provider.managers = ["manager-0"]
    provider.machines.kill("manager-0")
    provider.machines.kill("manager-1")
    provider.machines.all["manager-2"].state = state

    with pytest.raises(kit.ResourceError):
        provider.delete(node)

    assert "POST /swarm/leave" not in provider.machines.changes


def test_a_replaced_manager_stays_in_the_state_while_no_host_answers():
    """Otherwise Pulumi would delete its machine, and the swarm would lose a vote."""
    provider = swarm_provider.SwarmProvider("manager-0-aaaaaa")
    old = provider.join_all()["manager-0-aaaaaa"]
    provider.machines.boot("manager-0-bbbbbb")
    provider.managers = ["manager-0-bbbbbb"]

    async def replace(type_):
        new = type_.check({"host": "manager-0-bbbbbb", "role": "manager"}, {})
        await type_.create(provider.context(), new.inputs)
        for machine in provider.machines.all.values():
            machine.booted_at = virtual_time.get_time() + 600
        await type_.delete(provider.context(), old.id, old.state)

    with pytest.raises(kit.NoAnswer):
        provider.run("SwarmNode", replace, book=["manager-0-aaaaaa"])

    assert provider.names("manager") == ["manager-0-aaaaaa", "manager-0-bbbbbb"]

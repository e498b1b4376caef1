"""The steps before and after a restart."""

import dataclasses

import pytest

from azure_swarm.engine_api.nodes import EngineInfo, LocalState, Node, Role
from azure_swarm.providers.swarm.membership import planner, quorum
from azure_swarm.providers.swarm.membership.planner import NodeSpec, Snapshot

_WORKER = Node("w0", "worker-0", Role.WORKER, True, "drain", {})
_MANAGERS = [
    Node(
        f"m{index}",
        f"manager-{index}",
        Role.MANAGER,
        True,
        "active",
        {},
        True,
        index == 0,
        "",
        f"m{index}:2377",
    )
    for index in range(3)
]
_NAMES = [manager.hostname for manager in _MANAGERS]


def see(node_id, state=LocalState.ACTIVE, reachable=True):
    managers = [*_MANAGERS[:2], dataclasses.replace(_MANAGERS[2], reachable=reachable)]
    return Snapshot("ours", [*managers, _WORKER], EngineInfo(state, node_id), _NAMES)


def test_services_with_other_tasks_leave_before_the_drain():
    steps = [str(action) for action in planner.plan_restart("worker-0", see("w0"))]

    assert steps == [
        "await others w0",
        "stop traffic",
        "set availability pause",
        "await last requests",
        "evacuate for now w0",
        "evacuate global services w0",
        "set availability drain",
        "await drained w0",
    ]


def test_a_manager_restarts_only_if_all_others_are_still_there_once_it_is_empty():
    assert str(planner.plan_restart("manager-1", see("m1"))[-1]) == "await managers"


def test_a_manager_serves_again_whatever_has_become_of_the_others():
    wanted = NodeSpec("manager-1", Role.MANAGER, "active", {})

    steps = [str(action) for action in planner.plan_return(wanted, see("m1"))]

    assert steps == [
        "await member",
        "resume traffic",
        "set availability active",
        "release services m1",
        "await serving",
    ]


def test_a_drained_node_gets_no_traffic():
    wanted = NodeSpec("worker-0", Role.WORKER, "drain", {})

    steps = [str(action) for action in planner.plan_return(wanted, see("w0"))]

    assert steps == [
        "await member",
        "keep traffic away",
        "set availability drain",
        "release services w0",
        "await serving",
    ]


def test_a_paused_node_keeps_its_readiness():
    wanted = NodeSpec("worker-0", Role.WORKER, "pause", {})

    steps = [str(action) for action in planner.plan_return(wanted, see("w0"))]

    assert steps == [
        "await member",
        "set availability pause",
        "release services w0",
        "await serving",
    ]


def test_a_manager_does_not_restart_while_another_is_missing():
    with pytest.raises(quorum.Refused) as caught:
        planner.plan_restart("manager-1", see("m1", reachable=False))

    assert str(caught.value) == (
        "Manager 'manager-1' cannot be restarted while manager-2 is missing. "
        "Bring it back first."
    )


def test_a_worker_restarts_while_a_manager_is_missing():
    assert planner.plan_restart("worker-0", see("w0", reachable=False)) != []


@pytest.mark.parametrize(
    "state", [LocalState.PENDING, LocalState.INACTIVE, LocalState.LOCKED]
)
def test_a_host_outside_the_swarm_is_refused(state):
    with pytest.raises(quorum.Refused) as caught:
        planner.plan_restart("worker-0", see("w0", state))

    assert str(caught.value) == (
        "Host 'worker-0' must be a member of the swarm to be restarted gracefully, "
        f"but it is {state.value}."
    )


def test_workers_restart_first_and_the_leader_last():
    assert planner.order_restarts([*_NAMES, "worker-0"], see("w0").nodes) == [
        "worker-0",
        "manager-1",
        "manager-2",
        "manager-0",
    ]


def test_the_leader_is_found_by_a_name_with_a_domain():
    hosts = ["manager-0.example.org", "manager-1.example.org", "worker-0.example.org"]

    assert planner.order_restarts(hosts, see("w0").nodes) == [
        "worker-0.example.org",
        "manager-1.example.org",
        "manager-0.example.org",
    ]


def test_a_manager_left_out_of_the_raft_is_not_missing():
    snapshot = see("m1")
    left_out = Node("m9", "manager-9", Role.MANAGER, False, "active", {})

    assert (
        planner.plan_restart(
            "manager-1",
            dataclasses.replace(snapshot, nodes=[*snapshot.nodes, left_out]),
        )
        != []
    )

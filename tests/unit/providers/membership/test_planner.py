"""The rules of membership.

Each has a YAML file with a given state and the expected actions, refusal or answer.
"""

import pathlib

import pytest
import yaml

from azure_swarm.engine_api.nodes import EngineInfo, LocalState, Node, Role
from azure_swarm.providers.swarm.membership import planner, quorum

_CASES = {
    path.stem: yaml.safe_load(path.read_text(encoding="utf-8"))
    for path in sorted(pathlib.Path(__file__).with_name("planner").glob("*.yaml"))
}


def _list_cases(key, given=""):
    return [
        pytest.param(case, id=name)
        for name, case in _CASES.items()
        if key in case and (not given or given in case["given"])
    ]


def _make_engine(fields):
    if fields is None:
        return None
    state = LocalState(fields["state"])
    return EngineInfo(
        state,
        fields.get("id", ""),
        fields.get("cluster", ""),
        fields.get("managers", []),
    )


def _make_node(fields):
    manager = fields["role"] == "manager"
    return Node(
        node_id=fields["id"],
        hostname=fields["name"],
        role=Role(fields["role"]),
        ready=fields.get("ready", True),
        availability=fields.get("availability", "active"),
        labels=fields.get("labels", {}),
        reachable=manager and fields.get("reachable", True),
        leader=fields.get("leader", False),
        manager_address=fields.get(
            "manager_address", f"{fields['id']}:2377" if manager else ""
        ),
    )


def _make_snapshot(given):
    nodes = [_make_node(node) for node in given["nodes"]]
    return planner.Snapshot(
        "ours", nodes, _make_engine(given["engine"]), given.get("wanted_managers", [])
    )


def _make_spec(wanted):
    availability = wanted.get("availability", "active")
    labels = wanted.get("labels", {})
    return planner.NodeSpec(wanted["host"], Role(wanted["role"]), availability, labels)


def _plan(case):
    snapshot = _make_snapshot(case["given"])
    if "leaves" in case:
        actions = planner.plan_leave(
            case["leaves"]["host"], case["leaves"]["id"], snapshot
        )
    else:
        actions = planner.plan_join(_make_spec(case["wanted"]), snapshot)
    return [str(action) for action in actions]


@pytest.mark.parametrize("case", _list_cases("actions"))
def test_a_plan_has_its_actions_in_order(case):
    assert _plan(case) == case["actions"]


@pytest.mark.parametrize("case", _list_cases("refused", given="nodes"))
def test_a_plan_that_breaks_a_rule_is_refused(case):
    with pytest.raises(quorum.Refused) as caught:
        _plan(case)

    assert str(caught.value) == case["refused"]


@pytest.mark.parametrize("case", _list_cases("settled"))
def test_a_state_that_changes_by_itself_is_waited_for(case):
    assert (
        planner.is_settled(_make_spec(case["wanted"]), _make_snapshot(case["given"]))
        is case["settled"]
    )


@pytest.mark.parametrize("case", _list_cases("quorum"))
def test_the_managers_have_a_quorum_for_the_next_change(case):
    nodes = [_make_node(node) for node in case["given"]["nodes"]]

    assert quorum.has_quorum(nodes) is case["quorum"]


@pytest.mark.parametrize("case", _list_cases("leftovers"))
def test_what_interrupted_runs_leave_is_found(case):
    given = case["given"]
    nodes = [_make_node(node) for node in given["nodes"]]

    leftovers = planner.list_leftovers(
        nodes,
        given["wanted_managers"],
        given.get("former_managers", ()),
        given.get("known_hosts", ()),
    )

    assert [node.node_id for node in leftovers] == case["leftovers"]


@pytest.mark.parametrize("case", _list_cases("may_leave"))
def test_a_worker_leaves_or_waits(case):
    given = case["given"]
    nodes = [_make_node(node) for node in given["nodes"]]
    leaving = set(given["leaving"])
    waiting = set(given["waiting"])

    may_leave = {
        node_id: planner.may_start_leaving(
            node_id, nodes, leaving=leaving, waiting=waiting, limit=case["limit"]
        )
        for node_id in case["may_leave"]
    }

    assert may_leave == case["may_leave"]


@pytest.mark.parametrize("case", _list_cases("starts"))
def test_a_swarm_starts_or_is_adopted(case):
    engines = {
        host: _make_engine(engine) for host, engine in case["given"]["engines"].items()
    }

    assert quorum.must_start_swarm(engines) is case["starts"]


@pytest.mark.parametrize("case", _list_cases("refused", given="engines"))
def test_a_second_swarm_is_refused(case):
    engines = {
        host: _make_engine(engine) for host, engine in case["given"]["engines"].items()
    }

    with pytest.raises(quorum.Refused) as caught:
        quorum.must_start_swarm(engines)

    assert str(caught.value) == case["refused"]


def test_every_case_states_its_rule_in_one_sentence():
    assert [
        name for name, case in _CASES.items() if not case["rule"].endswith(".")
    ] == []

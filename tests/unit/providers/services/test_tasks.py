"""Single tasks: whether they run the wanted template, are alive, and how long they take to stop."""

import pytest

from azure_swarm.engine_api import rollout_status
from tests.doubles.api_objects import make_node

_MINUTE = 60 * 10**9


def _task(state="running", error="", node_id="n1"):
    return {"NodeID": node_id, "Status": {"State": state, "Err": error}}


@pytest.mark.parametrize(
    ("wanted", "has", "same"),
    [
        ({"ForceUpdate": 0}, {}, True),
        ({"ForceUpdate": 1}, {}, False),
        ({"Placement": {"Constraints": ["a==b"]}}, {}, True),
        ({"Runtime": "container"}, {}, True),
        ({"Resources": {"Limits": {}, "Reservations": None}}, {}, True),
        (
            {"Resources": {"Limits": {"Pids": 1}}},
            {"Resources": {"Limits": {"Pids": 2}}},
            False,
        ),
        (
            {"ContainerSpec": {"Env": ["A=1"]}},
            {"ContainerSpec": {"Env": ["A=2"]}},
            False,
        ),
        (
            {"ContainerSpec": {"Args": ["", "x"]}},
            {"ContainerSpec": {"Args": ["x"]}},
            False,
        ),
        ({"ContainerSpec": {"Mounts": []}}, {"ContainerSpec": {}}, True),
        ({}, {"Networks": [{"Target": "n"}]}, False),
    ],
)
def test_a_task_comes_from_the_wanted_template(wanted, has, same):
    service = {"Spec": {"TaskTemplate": wanted}}

    assert rollout_status.runs_wanted(service, {"Spec": has}) is same


@pytest.mark.parametrize(
    ("task", "waits"),
    [
        (_task("pending", error="no suitable node (1 node not available)"), True),
        (_task("pending"), False),
        (_task("running", error="no suitable node"), False),
    ],
)
def test_a_task_without_a_node_is_found(task, waits):
    assert rollout_status.finds_no_node([_task(), task]) is waits


@pytest.mark.parametrize(
    "state", ["complete", "shutdown", "failed", "rejected", "remove", "orphaned"]
)
def test_ended_tasks_are_not_alive(state):
    assert rollout_status.list_alive([_task(state)], [make_node()]) == []


def test_a_task_that_waits_for_a_node_is_alive():
    waiting = _task("pending", node_id="")

    assert rollout_status.list_alive([waiting], []) == [waiting]


def _template(grace=None):
    return {"ContainerSpec": {} if grace is None else {"StopGracePeriod": grace}}


def test_the_longest_grace_period_counts():
    assert (
        rollout_status.find_grace_seconds(
            [{"Spec": _template(_MINUTE)}, {"Spec": _template(5 * _MINUTE)}]
        )
        == 300
    )


@pytest.mark.parametrize(
    ("tasks", "seconds"), [([], 0), ([{"Spec": _template()}], 10), ([{"Spec": {}}], 10)]
)
def test_the_default_grace_period_is_the_engines(tasks, seconds):
    assert rollout_status.find_grace_seconds(tasks) == seconds


@pytest.mark.parametrize(
    ("spec", "seconds"),
    [
        ({"TaskTemplate": _template()}, 10),
        ({"TaskTemplate": _template(_MINUTE)}, 60),
        ({"TaskTemplate": _template(), "UpdateConfig": {"Delay": 2 * _MINUTE}}, 250),
        ({"TaskTemplate": _template(), "UpdateConfig": {}}, 10),
    ],
)
def test_a_step_of_an_update_is_a_grace_period_and_the_delays(spec, seconds):
    assert rollout_status.get_step_seconds({"Spec": spec}) == seconds

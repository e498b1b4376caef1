"""When a service is complete, pending or failed."""

from typing import Any

import pytest

from azure_swarm.engine_api import rollout_status
from azure_swarm.engine_api.rollout_status import Verdict
from tests.doubles.api_objects import make_node, make_restarted, make_service, make_task

_OLD: dict[str, Any] = {"Spec": {"ContainerSpec": {"Image": "web@sha256:1"}}}
_TWO = {"Replicated": {"Replicas": 2}}
_TWICE = {"MaxAttempts": 2}
_NEVER = {"Condition": "none"}
_ON_FAILURE = {"Condition": "on-failure"}


@pytest.mark.parametrize(
    ("service", "tasks", "nodes", "verdict", "text"),
    [
        pytest.param(
            make_service(),
            [make_task()],
            [make_node()],
            Verdict.DONE,
            "1 of 1 tasks are up to date",
            id="done",
        ),
        pytest.param(
            make_service({"Replicated": {"Replicas": 0}}),
            [],
            [make_node()],
            Verdict.DONE,
            "0 of 0 tasks are up to date",
            id="scaled to zero",
        ),
        pytest.param(
            make_service({"Replicated": {}}),
            [],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks are up to date",
            id="one replica by default",
        ),
        pytest.param(
            make_service({"Replicated": None}),
            [make_task()],
            [make_node()],
            Verdict.DONE,
            "1 of 1 tasks are up to date",
            id="one replica with an empty mode",
        ),
        pytest.param(
            make_service(_TWO),
            [make_task()],
            [make_node()],
            Verdict.PENDING,
            "1 of 2 tasks are up to date",
            id="too few tasks",
        ),
        pytest.param(
            make_service(),
            [make_task(), make_task(Slot=2)],
            [make_node()],
            Verdict.PENDING,
            "2 of 1 tasks are up to date",
            id="too many tasks",
        ),
        pytest.param(
            make_service(),
            [make_task(), make_task(**_OLD)],
            [make_node()],
            Verdict.PENDING,
            "1 of 1 tasks are up to date, 1 outdated",
            id="an old task still runs",
        ),
        pytest.param(
            make_service(),
            [make_task(), make_task(DesiredState="shutdown")],
            [make_node()],
            Verdict.PENDING,
            "1 of 1 tasks are up to date, 1 outdated",
            id="a task that should stop still runs",
        ),
        pytest.param(
            make_service(),
            [make_task(), make_task("starting"), make_task("shutdown", **_OLD)],
            [make_node()],
            Verdict.DONE,
            "1 of 1 tasks are up to date",
            id="starting and stopped tasks do not count",
        ),
        pytest.param(
            make_service(),
            [make_task(), make_task(NodeID="n2", **_OLD), make_task(NodeID="n3")],
            [make_node(), make_node("n2", state="down")],
            Verdict.DONE,
            "1 of 1 tasks are up to date",
            id="tasks on dead and removed nodes do not count",
        ),
        pytest.param(
            make_service(UpdateStatus={"State": "updating"}),
            [make_task()],
            [make_node()],
            Verdict.PENDING,
            "1 of 1 tasks are up to date",
            id="an unfinished update is pending",
        ),
        pytest.param(
            make_service(UpdateStatus={"State": "completed"}),
            [make_task()],
            [make_node()],
            Verdict.DONE,
            "1 of 1 tasks are up to date",
            id="a completed update is done",
        ),
        pytest.param(
            make_service(
                UpdateStatus={
                    "State": "paused",
                    "Message": "update paused due to failure",
                }
            ),
            [make_task(error="exit 1")],
            [make_node()],
            Verdict.FAILED,
            "the update is paused: update paused due to failure; tasks report: exit 1",
            id="paused",
        ),
        pytest.param(
            make_service(UpdateStatus={"State": "rollback_started"}),
            [],
            [make_node()],
            Verdict.FAILED,
            "the update is rollback_started: ",
            id="rolling back",
        ),
        pytest.param(
            make_service(UpdateStatus={"State": "rollback_paused"}),
            [],
            [make_node()],
            Verdict.FAILED,
            "the update is rollback_paused: ",
            id="rolling back, paused",
        ),
        pytest.param(
            make_service(UpdateStatus={"State": "rollback_completed"}),
            [make_task(**_OLD)],
            [make_node()],
            Verdict.FAILED,
            "the update is rollback_completed: ",
            id="rolled back",
        ),
        pytest.param(
            make_service(),
            [make_task("failed", error="exit 1", UpdatedAt=str(at)) for at in range(3)],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks are up to date; tasks report: exit 1",
            id="an application that exits is restarted",
        ),
        pytest.param(
            make_service(template={"RestartPolicy": _TWICE}),
            [make_restarted("failed", _TWICE, error="exit 1")] * 2,
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks are up to date; tasks report: exit 1",
            id="an attempt is left",
        ),
        pytest.param(
            make_service(_TWO, template={"RestartPolicy": _TWICE}),
            [
                make_restarted("running", _TWICE, Slot=2),
                *[make_restarted("failed", _TWICE, error="exit 1")] * 3,
            ],
            [make_node()],
            Verdict.FAILED,
            "1 of 2 tasks are up to date; tasks report: exit 1",
            id="no attempt is left for one of two tasks",
        ),
        pytest.param(
            make_service(template={"RestartPolicy": _NEVER}),
            [make_restarted("failed", _NEVER, error="exit 1")],
            [make_node()],
            Verdict.FAILED,
            "0 of 1 tasks are up to date; tasks report: exit 1",
            id="a task that is never restarted fails",
        ),
        pytest.param(
            make_service(template={"RestartPolicy": _NEVER}),
            [make_restarted("complete", _NEVER)],
            [make_node()],
            Verdict.DONE,
            "0 of 1 tasks are up to date, 1 complete",
            id="a task that is never restarted completes",
        ),
        pytest.param(
            make_service(template={"RestartPolicy": _ON_FAILURE}),
            [
                make_restarted("failed", _ON_FAILURE, error="exit 1"),
                make_restarted("complete", _ON_FAILURE),
            ],
            [make_node()],
            Verdict.DONE,
            "0 of 1 tasks are up to date, 1 complete",
            id="a task that is restarted on failure completes",
        ),
        pytest.param(
            make_service(),
            [make_task("complete")],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks are up to date",
            id="a task that is always restarted must not complete",
        ),
        pytest.param(
            make_service(),
            [make_task("rejected", error="No such image", Slot=None)] * 3,
            [make_node()],
            Verdict.FAILED,
            "0 of 1 tasks are up to date; tasks report: No such image",
            id="a node rejects three tasks",
        ),
        pytest.param(
            make_service(),
            [make_task("failed", error="a"), make_task("failed", error="b")],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks are up to date; tasks report: a; b",
            id="two failures are still pending",
        ),
        pytest.param(
            make_service(_TWO),
            [
                make_task("failed", Slot=1),
                make_task("failed", Slot=1),
                make_task("failed", Slot=2),
            ],
            [make_node()],
            Verdict.PENDING,
            "0 of 2 tasks are up to date",
            id="failures of different slots are still pending",
        ),
        pytest.param(
            make_service(_TWO),
            [make_task(Slot=2), *[make_task("failed", error="x")] * 3],
            [make_node()],
            Verdict.PENDING,
            "1 of 2 tasks are up to date; tasks report: x",
            id="failures do not count while another task runs",
        ),
        pytest.param(
            make_service(),
            [make_task("failed", error="x", **_OLD)] * 3,
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks are up to date; tasks report: x",
            id="failures of the old spec do not count",
        ),
        pytest.param(
            make_service(
                template={"Placement": {"Constraints": ["node.labels.disk==ssd"]}}
            ),
            [make_task()],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks are up to date, 1 outdated",
            id="a task runs on a node that no longer satisfies the placement",
        ),
        pytest.param(
            make_service(
                template={"Placement": {"Constraints": ["node.labels.disk==ssd"]}}
            ),
            [make_task()],
            [make_node(Labels={"disk": "ssd"})],
            Verdict.DONE,
            "1 of 1 tasks are up to date",
            id="a task runs on a node that satisfies the placement",
        ),
        pytest.param(
            make_service({"Global": {}}),
            [make_task()],
            [
                make_node(),
                make_node("n2"),
                make_node("n3", state="down"),
                make_node("n4", availability="drain"),
            ],
            Verdict.PENDING,
            "1 of 2 tasks are up to date",
            id="global: one task per active node",
        ),
        pytest.param(
            make_service({"Global": {}}),
            [make_task(), make_task(NodeID="n2", **_OLD)],
            [make_node(), make_node("n2", availability="pause")],
            Verdict.DONE,
            "1 of 1 tasks are up to date",
            id="global: a paused node keeps its outdated task",
        ),
        pytest.param(
            make_service(
                {"Global": {}},
                template={"Placement": {"Constraints": ["node.role==manager"]}},
            ),
            [],
            [make_node()],
            Verdict.DONE,
            "0 of 0 tasks are up to date",
            id="global: only nodes that satisfy the constraints count",
        ),
    ],
)
def test_a_service_is_judged(service, tasks, nodes, verdict, text):
    result = rollout_status.judge(service, tasks, nodes)

    assert (result.verdict, result.text) == (verdict, text)


def test_the_latest_three_distinct_errors_are_quoted():
    tasks = [
        make_task("failed", error=error, UpdatedAt=at, Slot=at)
        for at, error in enumerate("abbcda", start=1)
    ]

    text = rollout_status.judge(make_service(), tasks, [make_node()]).text

    assert text.endswith("; tasks report: a; d; c")


def test_a_task_of_an_earlier_update_does_not_explain_a_rollback():
    earlier = make_task("complete", ID="unhealthy", **_OLD)
    baseline = rollout_status.make_baseline([earlier])
    service = make_service(UpdateStatus={"State": "rollback_started"})
    tasks = [earlier, make_task("rejected", ID="new", error="No such image")]

    assert rollout_status.judge(service, tasks, [make_node()], baseline).failed == {
        "new"
    }

"""When a job is complete, pending or failed."""

import pytest

from azure_swarm.engine_api import rollout_status
from azure_swarm.engine_api.rollout_status import Verdict
from tests.doubles.api_objects import make_node, make_service, make_task


@pytest.mark.parametrize(
    ("service", "tasks", "nodes", "verdict", "text"),
    [
        pytest.param(
            make_service({"ReplicatedJob": {"TotalCompletions": 2}}),
            [make_task("complete"), make_task("running", Slot=2)],
            [make_node()],
            Verdict.PENDING,
            "1 of 2 tasks of the job are complete",
            id="one task is not complete",
        ),
        pytest.param(
            make_service({"ReplicatedJob": {"MaxConcurrent": 2}}),
            [make_task("complete"), make_task("complete", Slot=2)],
            [make_node()],
            Verdict.DONE,
            "2 of 2 tasks of the job are complete",
            id="as many tasks as may run at once",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {"MaxConcurrent": 0, "TotalCompletions": 0}}
            ),
            [],
            [make_node()],
            Verdict.DONE,
            "0 of 0 tasks of the job are complete",
            id="scaled to zero",
        ),
        pytest.param(
            make_service({"ReplicatedJob": None}),
            [make_task("complete")],
            [make_node()],
            Verdict.DONE,
            "1 of 1 tasks of the job are complete",
            id="one task by default",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {}}, JobStatus={"JobIteration": {"Index": 7}}
            ),
            [
                make_task("complete", JobIteration={"Index": 6}, error="old"),
                make_task("running", JobIteration={"Index": 7}),
            ],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks of the job are complete",
            id="an earlier run does not count",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {}}, JobStatus={"JobIteration": {"Index": 7}}
            ),
            [make_task("complete", JobIteration={"Index": 7})],
            [make_node()],
            Verdict.DONE,
            "1 of 1 tasks of the job are complete",
            id="the current run counts",
        ),
        pytest.param(
            make_service({"GlobalJob": {}}),
            [make_task("complete")],
            [make_node(), make_node("n2")],
            Verdict.PENDING,
            "1 of 2 tasks of the job are complete",
            id="global job: one task per node",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {}}, template={"RestartPolicy": {"Condition": "none"}}
            ),
            [make_task("failed", error="exit 1")],
            [make_node()],
            Verdict.FAILED,
            "0 of 1 tasks of the job are complete; tasks report: exit 1",
            id="failed without restarts",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {}}, template={"RestartPolicy": {"Condition": "none"}}
            ),
            [make_task("failed", error="exit 1"), make_task("starting")],
            [make_node()],
            Verdict.FAILED,
            "0 of 1 tasks of the job are complete; tasks report: exit 1",
            id="failed although it is restarted",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {}}, template={"RestartPolicy": {"Condition": "none"}}
            ),
            [],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks of the job are complete",
            id="not started",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {}}, template={"RestartPolicy": {"MaxAttempts": 1}}
            ),
            [make_task("failed", error="x")] * 2,
            [make_node()],
            Verdict.FAILED,
            "0 of 1 tasks of the job are complete; tasks report: x",
            id="no restart is left",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {}}, template={"RestartPolicy": {"MaxAttempts": 1}}
            ),
            [make_task("failed", error="x")],
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks of the job are complete; tasks report: x",
            id="a restart is left",
        ),
        pytest.param(
            make_service({"ReplicatedJob": {}}),
            [make_task("failed", error="x")] * 2,
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks of the job are complete; tasks report: x",
            id="two failures are still pending",
        ),
        pytest.param(
            make_service({"ReplicatedJob": {}}),
            [make_task("failed", error="x")] * 3,
            [make_node()],
            Verdict.PENDING,
            "0 of 1 tasks of the job are complete; tasks report: x",
            id="an application that exits is restarted",
        ),
        pytest.param(
            make_service({"ReplicatedJob": {"TotalCompletions": 2}}),
            [*[make_task("failed", error="x")] * 9, make_task("complete", Slot=2)],
            [make_node()],
            Verdict.PENDING,
            "1 of 2 tasks of the job are complete; tasks report: x",
            id="failures do not count after another slot completes",
        ),
        pytest.param(
            make_service(
                {"ReplicatedJob": {"TotalCompletions": 2}},
                template={"RestartPolicy": {"Condition": "none"}},
            ),
            [make_task("complete"), make_task("running", Slot=2)],
            [make_node()],
            Verdict.PENDING,
            "1 of 2 tasks of the job are complete",
            id="a complete task is no failure",
        ),
    ],
)
def test_a_job_is_judged(service, tasks, nodes, verdict, text):
    result = rollout_status.judge(service, tasks, nodes)

    assert (result.verdict, result.text) == (verdict, text)

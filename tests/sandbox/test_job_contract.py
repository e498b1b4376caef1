"""What suspending and awaiting a job rely on, on a real engine and on the swarm in memory."""

import pytest

from azure_swarm.engine_api import Task, one_off_jobs, rollout_status
from tests.sandbox import contract_swarm
from tests.sandbox.contract_swarm import SECOND, create, list_tasks, update, wait_for

pytestmark = pytest.mark.long


@pytest.fixture(scope="module", params=["memory", "engine"])
def swarm(request):
    with contract_swarm.open_swarm(request.param) as opened:
        yield opened


def _make_spec(mode, count, command, condition):
    policy = {"Condition": condition, "Delay": 2 * SECOND}
    spec = contract_swarm.make_spec("", command=command, RestartPolicy=policy)
    keys = (
        ["Replicas"] if mode == "Replicated" else ["MaxConcurrent", "TotalCompletions"]
    )
    return {
        "TaskTemplate": spec["TaskTemplate"],
        "Mode": {mode: dict.fromkeys(keys, count)},
    }


def _read(swarm, job):
    service = swarm.request("GET", f"/services/{job}")
    return service, list_tasks(swarm, job), swarm.request("GET", "/nodes")


def _list_states(swarm, job, command):
    return [
        Task(task).state
        for task in list_tasks(swarm, job)
        if command in task["Spec"]["ContainerSpec"]["Command"]
    ]


@pytest.mark.parametrize("mode", ["ReplicatedJob", "Replicated"])
@pytest.mark.parametrize(
    ("command", "state", "condition"),
    [
        ("exit 0", "complete", "none"),
        ("exit 1", "failed", "none"),
        ("exit 1", "failed", "on-failure"),
        ("sleep 999", "running", "on-failure"),
    ],
)
def test_a_job_without_replicas_starts_no_task(swarm, mode, command, state, condition):
    name = {"Name": f"{mode}-{state}-{condition}"}
    job = create(swarm, name | _make_spec(mode, 1, command, condition))

    def write(count, command):
        spec = _make_spec(mode, count, command, condition)
        update(swarm, f"/services/{job}", lambda live: live.update(spec))

    wait_for(swarm, lambda: state in _list_states(swarm, job, command))
    is_open = mode == "ReplicatedJob" and state != "complete"
    assert one_off_jobs.is_unfinished(*_read(swarm, job)) == is_open

    write(0, "exit 7")
    wait_for(swarm, lambda: not rollout_status.list_alive(*_read(swarm, job)[1:]))
    # A retry would start within the restart delay.
    swarm.sleep(3)
    assert _list_states(swarm, job, "exit 7") == []
    assert rollout_status.list_alive(*_read(swarm, job)[1:]) == []
    assert (
        rollout_status.judge(*_read(swarm, job)).verdict is rollout_status.Verdict.DONE
    )

    write(1, "exit 00")
    wait_for(swarm, lambda: _list_states(swarm, job, "exit 00") == ["complete"])


def test_a_failed_job_keeps_the_tasks_of_its_earlier_runs(swarm):
    job = create(
        swarm, {"Name": "job"} | _make_spec("ReplicatedJob", 1, "exit 0", "none")
    )
    wait_for(swarm, lambda: _list_states(swarm, job, "exit 0") == ["complete"])

    failing = _make_spec("ReplicatedJob", 1, "exit 1", "none")
    update(swarm, f"/services/{job}", lambda live: live.update(failing))
    wait_for(swarm, lambda: "failed" in _list_states(swarm, job, "exit 1"))

    success = one_off_jobs.get_last_success(list_tasks(swarm, job))
    assert success.container["Command"][-1] == "exit 0"

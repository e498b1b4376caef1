"""The swarm, not the state, decides whether a job has finished and which image runs."""

import copy

import pytest

from azure_swarm.operate.releases import surveys
from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.api_objects import make_restarted, make_service, make_task

_JOB = {"ReplicatedJob": {"MaxConcurrent": 1, "TotalCompletions": 1}}
_SUSPENDED_JOB = {"ReplicatedJob": {"MaxConcurrent": 0, "TotalCompletions": 0}}
_ONE = {"Replicated": {"Replicas": 1}}
_ZERO = {"Replicated": {"Replicas": 0}}
_IMAGE = "spec.TaskTemplate.ContainerSpec.Image"


@pytest.fixture
def provider():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    return provider


def _spec(version, command="exit 0", mode=_JOB, condition="none"):
    container = {"Image": f"web@sha256:{version}", "Command": ["sh", "-c", command]}
    template = {"ContainerSpec": container, "RestartPolicy": {"Condition": condition}}
    return {"TaskTemplate": template, "Mode": mode}


def _create(provider, spec):
    return provider.create("Service", {"name": "it", "spec": spec})


def _write(provider, service, spec):
    """Change the swarm but not the state, as a killed update does."""

    async def write():
        client = provider._make_client()
        path = f"/services/{service.id}"
        await client.change(path, lambda live: live.update(copy.deepcopy(spec)))
        for _ in range(3):
            await client.request("GET", "/tasks")

    virtual_time.run(write())


def _list_drift(provider, service):
    async def check_and_diff(type_):
        type_.check(service.inputs, {})
        return await type_.find_drift(
            provider.context(), service.id, service.state, service.inputs
        )

    return list(provider.run("Service", check_and_diff))


def _list_states(provider):
    return [task["Status"]["State"] for task in provider.swarm.objects.tasks.values()]


@pytest.mark.parametrize(
    ("command", "condition"),
    [("sleep 999", "none"), ("exit 1", "none"), ("exit 1", "on-failure")],
)
def test_an_unfinished_job_is_found_although_the_state_has_its_spec(
    provider, command, condition
):
    job = _create(provider, _spec(1))
    job.state["spec"] = _spec(2, command, condition=condition)
    _write(provider, job, job.state["spec"])

    assert _list_drift(provider, job) == ["spec.JobStatus"]
    # A refresh, which checks no inputs, reports a problem instead of a manual change.
    assert provider.find_drift(job) == {}
    with pytest.raises(kit.InitializationFailed, match="0 of 1 tasks"):
        provider.read(job)


def test_a_failed_manual_run_of_a_completed_job_causes_no_update(provider):
    job = _create(provider, _spec(1))
    provider.swarm.objects.faults.update(dict.fromkeys(provider.swarm.nodes, "broken"))

    _write(provider, job, {})

    assert _list_states(provider) == ["complete", "failed"]
    assert _list_drift(provider, job) == []


def test_a_job_without_task_history_is_neither_rerun_nor_awaited(provider, monkeypatch):
    job = _create(provider, _spec(1))
    objects = provider.swarm.objects
    before = copy.deepcopy(objects.stored["services"])
    objects.tasks.clear()
    # Docker refills a job's slots only after an event, and the double at every step.
    monkeypatch.setattr(objects.orchestrator, "step", lambda: None)

    assert _list_drift(provider, job) == []
    assert provider.read(job) == job
    provider.update(job, registryAuth={"username": "u", "password": "new"})

    assert objects.stored["services"] == before


def test_the_image_of_a_killed_update_is_reverted(provider):
    web = _create(provider, _spec(1, "", _ONE, "any"))
    _write(provider, web, _spec(2, "", _ONE, "any"))

    assert _list_drift(provider, web) == [_IMAGE]
    web = provider.update(web)

    assert web.state["image"] == "web@sha256:1"
    assert _list_drift(provider, web) == []


@pytest.mark.parametrize(("label", "drift"), [("db:1", []), ("db:2", [_IMAGE])])
def test_a_tag_is_reverted_unless_it_was_set_by_hand(provider, label, drift):
    def make_spec(image, label):
        template = {"ContainerSpec": {"Image": image}}
        return {"Labels": {"com.docker.stack.image": label}, "TaskTemplate": template}

    database = _create(provider, make_spec("db:1", "db:1"))

    _write(provider, database, make_spec("db:2", label))

    assert _list_drift(provider, database) == drift


@pytest.mark.parametrize(("mode", "suspended"), [(_JOB, _SUSPENDED_JOB), (_ONE, _ZERO)])
@pytest.mark.parametrize("condition", ["none", "on-failure"])
@pytest.mark.parametrize("command", ["exit 0", "exit 1"])
def test_a_suspended_job_starts_no_task_until_it_is_resumed(
    provider, mode, suspended, condition, command
):
    held = _spec(1, mode=suspended, condition=condition)
    tasks = provider.swarm.objects.tasks
    job = _create(provider, held)
    assert not tasks
    job = provider.update(job, spec=_spec(1, mode=mode, condition=condition))
    _write(provider, job, _spec(2, command, mode, condition))
    earlier = set(tasks)

    job = provider.update(job, spec=held)

    assert provider.read(job) == job
    assert _list_drift(provider, job) == []
    assert set(tasks) <= earlier
    provider.update(job, spec=_spec(3, mode=mode, condition=condition))
    (new,) = set(tasks) - earlier
    assert tasks[new]["Status"]["State"] == "complete"


@pytest.mark.parametrize(
    ("earlier", "current", "is_job"),
    [
        pytest.param(["shutdown"], ["complete"], False, id="worker that exits"),
        pytest.param([], ["failed"], False, id="worker that crashes"),
        pytest.param(["complete"], ["complete"], True, id="job"),
        pytest.param(["failed", "shutdown"], ["complete"], True, id="fixed job"),
        pytest.param([], [], True, id="no history"),
    ],
)
def test_the_tasks_tell_a_job_from_a_worker(earlier, current, is_job):
    policy = {"Condition": "on-failure"}
    service = make_service(template={"RestartPolicy": policy})
    tasks = [make_task(state) for state in earlier]
    tasks += [make_restarted(state, policy) for state in current]

    survey = surveys.Survey(services={"it": service}, tasks={"it": tasks})

    assert ("it" in survey.list_one_off()) == is_job

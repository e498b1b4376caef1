"""A job that the managers start: its runs are no business of `up`."""

import pytest

from tests.doubles import swarm_provider, virtual_time

_LABELS = {
    "com.docker.stack.namespace": "shop",
    "swarm.cronjob.enable": "true",
    "swarm.cronjob.schedule": "0 3 * * *",
}
_ACCOUNT = {"username": "u", "password": "old", "serveraddress": "localhost"}


def _spec(command="exit 0", image="job@sha256:1"):
    return {
        "Labels": _LABELS,
        "TaskTemplate": {
            "ContainerSpec": {"Image": image, "Command": [command]},
            "RestartPolicy": {"Condition": "none"},
            "Placement": {"Constraints": ["node.role==worker"]},
        },
        "Mode": {"ReplicatedJob": {"MaxConcurrent": 0, "TotalCompletions": 0}},
    }


@pytest.fixture
def provider():
    return swarm_provider.SwarmProvider("manager-0", "worker-0")


@pytest.fixture(autouse=True)
def worker(provider):
    return provider.join_all()["worker-0"]


def _create(provider, spec, **inputs):
    return provider.create("Service", {"name": "shop_job", "spec": spec, **inputs})


def _list_states(provider):
    async def look():
        for _ in range(5):
            provider.swarm.objects.orchestrator.step()

    virtual_time.run(look())
    return [task["Status"]["State"] for task in provider.swarm.objects.tasks.values()]


def _start(provider, job):
    """Do what a manager does."""
    objects = provider.swarm.objects
    path = f"/services/{job.id}"
    live = objects.answer("GET", path, {}, None, None)
    live["Spec"]["Mode"]["ReplicatedJob"] = {"MaxConcurrent": 1, "TotalCompletions": 1}
    version = {"version": str(live["Version"]["Index"])}
    objects.answer("POST", f"{path}/update", version, live["Spec"], None)
    return _list_states(provider)


@pytest.mark.parametrize(
    ("command", "fault", "state"),
    [
        ("exit 0", "", "complete"),
        ("exit 1", "", "failed"),
        ("sleep 9999", "", "running"),
        ("exit 0", "full", "pending"),
    ],
)
def test_a_run_is_no_drift_and_no_failure(provider, worker, command, fault, state):
    job = _create(provider, _spec(command))
    provider.swarm.objects.faults[worker.id] = fault
    assert _start(provider, job) == [state]

    refreshed = provider.read(job)
    adopted = _create(provider, _spec(command))

    assert refreshed.state["spec"] == _spec(command)
    assert provider.find_drift(job) == {}
    assert (adopted.id, _list_states(provider)) == (job.id, [state])


def test_a_change_after_a_run_starts_none(provider):
    job = _create(provider, _spec())
    _start(provider, job)

    provider.update(job, spec=_spec(image="job@sha256:2"))

    assert (_list_states(provider), provider.warnings) == (["complete"], [])


def test_a_change_ends_a_run_and_the_preview_says_so(provider):
    job = _create(provider, _spec("sleep 9999"))
    _start(provider, job)

    provider.preview_update(job, spec=_spec("sleep 1"))
    (warning,) = provider.warnings
    provider.update(job, spec=_spec("sleep 1"))

    assert warning.startswith(
        "Job 'shop_job' is running, and changing the job aborts this run"
    )
    assert _list_states(provider) == ["shutdown"]


def test_later_runs_get_a_new_password_of_the_registry(provider):
    job = _create(provider, _spec(), registryAuth=_ACCOUNT)
    _start(provider, job)

    provider.update(job, registryAuth=_ACCOUNT | {"password": "new"})

    assert provider.swarm.objects.accounts[job.id]["password"] == "new"
    assert _list_states(provider) == ["complete"]


def test_a_long_run_does_not_keep_its_host(provider, worker):
    _start(provider, _create(provider, _spec("sleep 9999")))

    provider.delete(worker)

    assert worker.id not in provider.swarm.nodes
    assert provider.warnings == [
        "Job 'shop_job' is still running on 'worker-0'. "
        "The job is aborted if the host leaves or restarts."
    ]


def test_a_preview_warns_of_swarm_cronjob_and_of_the_new_mode(provider):
    scheduler = {"ContainerSpec": {"Image": "localhost/swarm-cronjob@sha256:1"}}
    provider.create("Service", {"name": "cron", "spec": {"TaskTemplate": scheduler}})
    _create(provider, _spec() | {"Mode": {"Replicated": {"Replicas": 0}}})

    provider.foresee("Service", {"name": "shop_job", "spec": _spec()})

    rival, mode = provider.warnings
    assert "Remove service 'cron'" in rival
    assert "deleted and created again" in mode

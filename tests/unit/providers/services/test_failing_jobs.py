"""The failing tasks of a job start each other, so `up` ends their run."""

import pytest

from azure_swarm.engine_api import automation
from azure_swarm.providers import kit
from tests.doubles import swarm_provider, virtual_time

_TWO = {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 2}}
_MODES = [_TWO, {"GlobalJob": {}}]
_ONCE = {"Condition": "none"}
_THRICE = {"Condition": "on-failure", "MaxAttempts": 2}


@pytest.fixture
def provider():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    return provider


def fail_job(provider, mode, policy):
    """Deploy a job whose tasks fail on every node, and return it."""
    template = {"ContainerSpec": {"Image": "job@sha256:1"}, "RestartPolicy": policy}
    inputs = {"name": "shop_job", "spec": {"TaskTemplate": template, "Mode": mode}}
    provider.swarm.objects.faults.update(dict.fromkeys(provider.swarm.nodes, "broken"))

    with pytest.raises(kit.InitializationFailed, match="non-zero exit") as caught:
        provider.create("Service", inputs)
    state = inputs | caught.value.outputs
    return swarm_provider.Resource("Service", caught.value.resource_id, state)


def list_states(provider):
    """List the states of the tasks, some time from now."""

    async def go_on():
        for _ in range(10):
            provider.machines.step()

    virtual_time.run(go_on())
    return [task["Status"]["State"] for task in provider.swarm.objects.tasks.values()]


@pytest.mark.parametrize("mode", _MODES)
@pytest.mark.parametrize("policy", [_ONCE, _THRICE])
def test_the_run_ends_counts_as_failed_and_is_made_up_for(provider, mode, policy):
    job = fail_job(provider, mode, policy)

    assert list_states(provider) == list_states(provider)
    with pytest.raises(kit.InitializationFailed, match="was stopped"):
        provider.read(job)

    provider.swarm.objects.faults.clear()
    job = provider.update(job)
    assert list_states(provider).count("complete") == 2
    assert provider.read(job) == job


@pytest.mark.parametrize("policy", [_ONCE, _THRICE])
def test_a_single_task_is_ended_too_because_a_new_leader_would_repeat_it(
    provider, policy
):
    job = fail_job(provider, {"ReplicatedJob": {}}, policy)

    assert automation.is_ended(
        provider.swarm.objects.stored["services"][job.id]["Spec"]
    )
    provider.swarm.objects.faults.clear()
    provider.update(job)
    assert list_states(provider).count("complete") == 1


def test_an_orphaned_task_of_an_earlier_run_does_not_keep_the_run_open(provider):
    job = fail_job(provider, {"ReplicatedJob": {}}, _ONCE)
    objects = provider.swarm.objects
    (task,) = objects.tasks.values()
    task["Status"]["State"] = "orphaned"

    with pytest.raises(kit.InitializationFailed, match="non-zero exit"):
        provider.update(job)

    assert "orphaned" in list_states(provider)
    assert automation.is_ended(objects.stored["services"][job.id]["Spec"])


def test_a_job_that_retries_forever_is_left_alone(provider):
    job = fail_job(provider, _TWO, {"Condition": "on-failure"})

    assert "PreviousSpec" not in provider.swarm.objects.stored["services"][job.id]

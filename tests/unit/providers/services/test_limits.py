"""A limit is for a standstill; what cannot succeed fails early."""

import asyncio

import pytest

from azure_swarm.providers import kit
from tests import variations
from tests.doubles import memory_tasks, swarm_provider, virtual_time

pytestmark = pytest.mark.slow

_MINUTE = 60 * 10**9
_JOB = {"ReplicatedJob": {"TotalCompletions": 1}}


def _spec(image="web@sha256:1", replicas=2, container=None, policy=None, **more):
    template = {"ContainerSpec": {"Image": image, **(container or {})}}
    if policy:
        template["RestartPolicy"] = policy
    mode = {"Replicated": {"Replicas": replicas}}
    return {"TaskTemplate": template, "Mode": mode, **more}


@pytest.fixture
def provider():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    return provider


def _create(provider, spec, **options):
    return provider.create("Service", {"name": "shop_web", "spec": spec}, **options)


def _list_images(provider, state="running"):
    return [
        task["Spec"]["ContainerSpec"]["Image"]
        for task in provider.swarm.objects.tasks.values()
        if task["Status"]["State"] == state
    ]


def _fail_nodes(provider, fault, seconds):
    faults = memory_tasks.TransientFault(fault, seconds, *provider.swarm.nodes)
    provider.swarm.objects.faults = faults


def _end_tasks_after(monkeypatch, seconds, status):
    def start(task, _fault):
        asyncio.get_running_loop().call_later(seconds, task.update, {"Status": status})
        return {"State": "running"}

    monkeypatch.setattr(memory_tasks, "_start", start)


def _fail(action, *arguments, **options):
    """Return the error of an action, and the seconds until it came."""
    start = virtual_time.get_time()
    with pytest.raises(kit.InitializationFailed) as caught:
        action(*arguments, **options)
    return str(caught.value), virtual_time.get_time() - start


def test_a_job_may_take_as_long_as_it_runs(provider, monkeypatch):
    _end_tasks_after(monkeypatch, 900, {"State": "complete"})

    _create(provider, _spec(Mode=_JOB))

    assert _list_images(provider, "complete") == ["web@sha256:1"]


def test_a_custom_timeout_limits_the_whole_wait(provider, monkeypatch):
    _end_tasks_after(monkeypatch, 900, {"State": "complete"})

    error, seconds = _fail(_create, provider, _spec(Mode=_JOB), timeout=60)

    assert "did not converge. Waited 60 s" in error
    assert seconds < 65


@pytest.mark.parametrize(
    ("replicas", "config"),
    variations.first(
        [
            (12, {"Delay": _MINUTE}),
            (2, {"Delay": 11 * _MINUTE}),
            (1, {"Monitor": 11 * _MINUTE}),
        ]
    ),
)
def test_an_update_may_take_as_long_as_its_settings_say(provider, replicas, config):
    web = _create(provider, _spec(replicas=replicas))
    start = virtual_time.get_time()

    provider.update(web, spec=_spec("web@sha256:2", replicas, UpdateConfig=config))

    assert _list_images(provider) == ["web@sha256:2"] * replicas
    assert virtual_time.get_time() - start > 600


def test_a_start_may_take_as_long_as_the_health_check_allows(provider):
    check = {"Healthcheck": {"Test": ["CMD", "true"], "StartPeriod": 15 * _MINUTE}}
    _fail_nodes(provider, "slow", 800)

    _create(provider, _spec(container=check))

    assert len(_list_images(provider)) == 2


def test_a_slow_start_may_follow_an_early_crash(provider):
    start = virtual_time.get_time()

    class Faults(dict):
        def get(self, node, default=None):
            age = virtual_time.get_time() - start
            return "broken" if age < 2 else "slow" if age < 180 else default

    provider.swarm.objects.faults = Faults()

    _create(provider, _spec())

    assert len(_list_images(provider)) == 2


def test_a_restart_may_come_as_late_as_its_policy_says(provider):
    _fail_nodes(provider, "broken", 2)

    _create(provider, _spec(policy={"Delay": 3 * _MINUTE}))

    assert len(_list_images(provider)) == 2


def test_tasks_may_take_as_long_to_stop_as_they_are_allowed(provider):
    web = _create(provider, _spec(container={"StopGracePeriod": 15 * _MINUTE}))
    provider.swarm.objects.stopping_seconds = 800

    provider.delete(web)

    assert _list_images(provider) == []


@pytest.mark.parametrize("mode", [{"Replicated": {"Replicas": 1}}, _JOB])
def test_a_registry_may_refuse_a_new_service_for_a_minute(provider, mode):
    _fail_nodes(provider, "offline", 60)

    _create(provider, _spec(Mode=mode))

    assert len(_list_images(provider, "rejected")) > 3


@pytest.mark.usefixtures("only_swarm_pulls")
def test_an_update_goes_on_when_the_registry_answers_again(provider):
    web = _create(provider, _spec(replicas=3))
    _fail_nodes(provider, "offline", 60)

    provider.update(web, spec=_spec("web@sha256:2", 3))

    assert _list_images(provider) == ["web@sha256:2"] * 3


@pytest.mark.parametrize(
    ("answer", "fewest", "most"),
    [("manifest unknown", 0, 5), ("unauthorized", 120, 130)],
)
@pytest.mark.usefixtures("only_swarm_pulls")
def test_an_update_without_its_image_fails_and_keeps_the_other_tasks(
    provider, answer, fewest, most
):
    web = _create(provider, _spec(replicas=3))
    for machine in provider.machines.all.values():
        machine.journal = f'msg="pulling image failed" error="{answer}"'

    error, seconds = _fail(provider.update, web, spec=_spec("missing@sha256:2", 3))

    assert error.endswith(f"could not pull it: {answer}.")
    assert fewest <= seconds < most
    assert _list_images(provider) == ["web@sha256:1"] * 2


@pytest.mark.usefixtures("only_swarm_pulls")
def test_the_next_run_goes_on_once_the_registry_has_the_image(provider):
    web = _create(provider, _spec(replicas=3))
    for machine in provider.machines.all.values():
        machine.journal = 'msg="pulling image failed" error="manifest unknown"'
    _fail_nodes(provider, "offline", 600)
    _fail(provider.update, web, spec=_spec("web@sha256:2", 3))
    provider.swarm.objects.faults = {}

    provider.update(web, spec=_spec("web@sha256:2", 3))

    assert _list_images(provider) == ["web@sha256:2"] * 3


@pytest.mark.parametrize(
    ("status", "words"),
    [
        ({"State": "failed", "Err": "exit 1"}, "tasks report: exit 1."),
        ({"State": "complete"}, """set 'restart: "no"' or"""),
    ],
)
def test_tasks_that_run_for_a_moment_fail_after_two_minutes(
    provider, monkeypatch, status, words
):
    _end_tasks_after(monkeypatch, 2, status)
    provider.swarm.objects.logs["web@sha256:1"] = b"the last words"

    error, seconds = _fail(_create, provider, _spec(replicas=1))

    assert words in error
    assert error.endswith("the last words")
    assert 120 <= seconds < 140


def test_one_task_that_keeps_ending_fails_although_the_others_run(provider):
    provider.swarm.objects.faults = {next(iter(provider.swarm.nodes)): "broken"}

    error, seconds = _fail(_create, provider, _spec(Mode={"Global": {}}))

    assert "tasks have been exiting repeatedly for 120 s" in error
    assert seconds < 140

"""Service on a swarm in memory."""

import asyncio
import contextlib

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.kit import UNKNOWN
from tests.doubles import swarm_provider


def _spec(image="web@sha256:1", replicas=2, **template):
    return {
        "Labels": {"com.docker.stack.namespace": "shop"},
        "TaskTemplate": {
            "ContainerSpec": {"Image": image, "Env": ["A=1", "B=2"]},
            **template,
        },
        "Mode": {"Replicated": {"Replicas": replicas}},
    }


def _shop():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    provider.join_all()
    return provider


def _create(provider, spec, **inputs):
    return provider.create("Service", {"name": "shop_web", "spec": spec, **inputs})


def _running(provider):
    return [
        task
        for task in provider.swarm.objects.tasks.values()
        if task["Status"]["State"] == "running"
    ]


def _stored(provider, service):
    return provider.swarm.objects.stored["services"][service.id]


def test_a_service_is_complete_when_every_task_runs():
    provider = _shop()

    service = _create(provider, _spec())

    assert service.state["serviceId"] == service.id
    assert len(_running(provider)) == 2
    assert provider.progress[-1] == "2 of 2 tasks are up to date"


def test_a_second_create_adopts_the_service_of_the_stack():
    provider = _shop()
    first = _create(provider, _spec())

    second = _create(provider, _spec(image="web@sha256:2"))

    assert second.id == first.id
    assert {task["Spec"]["ContainerSpec"]["Image"] for task in _running(provider)} == {
        "web@sha256:2"
    }


@pytest.mark.parametrize(
    ("label", "whose"),
    [
        ({"com.docker.stack.namespace": "other"}, "belongs to stack 'other'"),
        ({}, "was made by hand"),
    ],
)
def test_a_foreign_service_is_refused(label, whose):
    provider = _shop()
    _create(provider, {**_spec(), "Labels": label})

    with pytest.raises(kit.ResourceError) as caught:
        _create(provider, _spec())

    assert str(caught.value) == (
        f"Service 'shop_web' exists already and {whose}. Remove it or choose another name."
    )


def test_an_update_waits_until_every_task_runs_the_new_image():
    provider = _shop()
    service = _create(provider, _spec())

    provider.update(service, spec=_spec(image="web@sha256:2", replicas=3))

    assert [task["Spec"]["ContainerSpec"]["Image"] for task in _running(provider)] == [
        "web@sha256:2"
    ] * 3


def test_an_update_keeps_the_count_of_forced_updates():
    provider = _shop()
    service = _create(provider, _spec())
    _stored(provider, service)["Spec"]["TaskTemplate"]["ForceUpdate"] = 3

    provider.update(service, spec=_spec())

    assert _stored(provider, service)["Spec"]["TaskTemplate"]["ForceUpdate"] == 3


def test_a_conflicting_update_is_repeated():
    provider = _shop()
    service = _create(provider, _spec())
    provider.swarm.objects.conflicts = 2

    provider.update(service, spec=_spec(replicas=1))

    assert len(_running(provider)) == 1


def test_a_failed_service_says_why_and_stays_in_the_state():
    provider = _shop()

    with pytest.raises(kit.InitializationFailed) as caught:
        _create(provider, _spec(image="broken@sha256:1"))

    assert str(caught.value) == (
        "Service 'shop_web' failed: tasks have been exiting repeatedly for 120 s; "
        "tasks report: task: non-zero exit (1)."
    )
    assert caught.value.outputs == {
        "serviceId": caught.value.resource_id,
        "image": "broken@sha256:1",
    }


def test_a_service_that_finds_no_node_fails_after_its_deadline():
    provider = _shop()

    with pytest.raises(kit.InitializationFailed) as caught:
        _create(
            provider,
            _spec(Placement={"Constraints": ["node.labels.disk==ssd"]}),
            timeoutSeconds=20,
        )

    assert str(caught.value).startswith(
        "Service 'shop_web' did not converge. It made no progress for 30 s; last seen: "
        "0 of 2 tasks are up to date; tasks report: no suitable node"
    )


def test_a_failed_update_is_followed_by_one_that_works():
    provider = _shop()
    service = _create(provider, _spec())
    with pytest.raises(kit.InitializationFailed):
        provider.update(service, spec=_spec(image="broken@sha256:2"))

    provider.update(service, spec=_spec(image="web@sha256:3"))

    assert {task["Spec"]["ContainerSpec"]["Image"] for task in _running(provider)} == {
        "web@sha256:3"
    }


def test_an_update_completes_without_a_dead_worker():
    provider = _shop()
    service = _create(provider, _spec(replicas=3))
    provider.machines.kill("worker-0")

    provider.update(service, spec=_spec(image="web@sha256:2", replicas=3))

    living = [
        task for task in _running(provider) if provider.swarm.machine_of(task["NodeID"])
    ]
    assert [task["Spec"]["ContainerSpec"]["Image"] for task in living] == [
        "web@sha256:2"
    ] * 3


@pytest.mark.parametrize(
    ("mode", "tasks"),
    [
        ({"Global": {}}, 3),
        ({"ReplicatedJob": {"TotalCompletions": 4}}, 4),
        ({"GlobalJob": {}}, 3),
    ],
)
def test_a_create_waits_in_every_mode(mode, tasks):
    provider = _shop()

    _create(provider, {**_spec(), "Mode": mode})

    ended = [
        task
        for task in provider.swarm.objects.tasks.values()
        if task["Status"]["State"] in ("running", "complete")
    ]
    assert len(ended) == tasks


def test_a_failed_job_says_why():
    provider = _shop()
    spec = {
        **_spec(image="broken@sha256:1", RestartPolicy={"Condition": "none"}),
        "Mode": {"ReplicatedJob": {}},
    }

    with pytest.raises(kit.InitializationFailed) as caught:
        _create(provider, spec)

    assert str(caught.value) == (
        "Service 'shop_web' failed: 0 of 1 tasks of the job are complete; tasks report: "
        "task: non-zero exit (1)."
    )


def test_a_global_service_keeps_its_task_on_a_paused_node():
    provider = _shop()
    service = _create(provider, {**_spec(), "Mode": {"Global": {}}})
    provider.join("worker-0", availability="pause")

    provider.update(service, timeoutSeconds=30)

    assert len(_running(provider)) == 3


def test_delete_waits_until_the_tasks_have_ended():
    provider = _shop()
    service = _create(provider, _spec())

    provider.delete(service)
    provider.delete(service)

    assert _running(provider) == []


def test_delete_does_not_wait_for_tasks_of_a_dead_worker():
    provider = _shop()
    service = _create(provider, {**_spec(), "Mode": {"Global": {}}})
    provider.machines.kill("worker-0")

    provider.delete(service)

    assert [task["NodeID"] for task in _running(provider)] != []


def test_a_refresh_without_changes_finds_no_drift():
    provider = _shop()
    service = _create(provider, _spec())

    observed = provider.read(service)

    assert observed == service


def test_a_refresh_finds_a_service_scaled_by_hand():
    provider = _shop()
    service = _create(provider, _spec())
    _stored(provider, service)["Spec"]["Mode"]["Replicated"]["Replicas"] = 5

    observed = provider.read(service)

    assert observed is not None
    assert swarm_provider.diff("Service", observed.state, service.inputs) == {
        "spec.Mode.Replicated.Replicas": kit.Change(kit.ChangeKind.UPDATE)
    }


def test_a_refresh_reports_a_failed_service():
    provider = _shop()
    with pytest.raises(kit.InitializationFailed) as created:
        _create(provider, _spec(image="broken@sha256:1"))
    state = {
        "name": "shop_web",
        "spec": _spec(image="broken@sha256:1"),
        **created.value.outputs,
    }

    with pytest.raises(kit.InitializationFailed) as caught:
        provider.read(
            swarm_provider.Resource("Service", created.value.resource_id, state)
        )

    assert str(caught.value).startswith(
        "Service 'shop_web' has not converged: 0 of 2 tasks are up to date"
    )
    assert caught.value.inputs == {key: state[key] for key in ("name", "spec")}


def test_a_refresh_reports_a_service_without_a_node():
    provider = _shop()
    service = _create(
        provider, _spec(Placement={"Constraints": ["node.hostname==worker-0"]})
    )
    provider.delete(provider.join("worker-0"))

    with pytest.raises(kit.InitializationFailed, match="no suitable node"):
        provider.read(service)


def test_a_refresh_reports_an_update_that_has_not_ended():
    provider = _shop()
    service = _create(provider, _spec())
    _interrupt(
        provider,
        1,
        False,
        lambda: provider.update(service, spec=_spec(image="web@sha256:2")),
    )

    with pytest.raises(
        kit.InitializationFailed,
        match="has not converged: 1 of 2 tasks are up to date",
    ):
        provider.read(service)


def test_a_refresh_finds_a_deleted_service():
    provider = _shop()
    service = _create(provider, _spec())
    del provider.swarm.objects.stored["services"][service.id]

    assert provider.read(service) is None


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("at", [1, 2])
def test_an_interrupted_create_is_finished_by_the_next(at, before):
    provider = _shop()
    _interrupt(provider, at, before, lambda: _create(provider, _spec()))

    service = _create(provider, _spec())

    assert list(provider.swarm.objects.stored["services"]) == [service.id]
    assert len(_running(provider)) == 2


def _interrupt(provider, at, before, action):
    provider.machines.interrupt_at = len(provider.machines.changes) + at
    provider.machines.interrupt_before = before
    with contextlib.suppress(asyncio.CancelledError):
        action()
    provider.machines.interrupt_at = None


def test_a_diff_names_the_path_of_one_edit():
    service = swarm_provider.Resource(
        "Service", "s", {"name": "shop_web", "spec": _spec(), "timeoutSeconds": 600}
    )
    edited = _spec()
    edited["TaskTemplate"]["ContainerSpec"]["Env"] = ["B=3", "A=1"]

    assert swarm_provider.diff(
        "Service", service.state, {"name": "shop_web", "spec": edited}
    ) == {"spec.TaskTemplate.ContainerSpec.Env[0]": kit.Change(kit.ChangeKind.UPDATE)}


def test_another_kind_of_mode_replaces_and_deletes_first():
    provider = _shop()
    service = _create(provider, _spec())

    changes = provider.diff(service, spec={**_spec(), "Mode": {"Global": {}}})

    assert changes["spec.Mode"].replace is True
    assert (
        swarm_provider.make_type("Service").deletes_first(service.state, service.inputs)
        is True
    )
    assert (
        swarm_provider.make_type("Service").deletes_first(
            service.state, {**service.inputs, "name": "b"}
        )
        is False
    )


@pytest.mark.parametrize("spec", [UNKNOWN, {**_spec(), "Mode": UNKNOWN}])
def test_an_unknown_mode_replaces_nothing(spec):
    state = {"name": "shop_web", "spec": _spec(), "timeoutSeconds": 600}

    changes = swarm_provider.diff("Service", state, {"name": "shop_web", "spec": spec})

    assert [change.replace for change in changes.values()] == [False] * len(changes)
    assert changes != {}


def test_a_new_account_changes_in_place():
    state = {
        "name": "a",
        "spec": _spec(),
        "registryAuth": {"password": "1"},
        "timeoutSeconds": 600,
    }

    changes = swarm_provider.diff(
        "Service",
        state,
        {"name": "a", "spec": _spec(), "registryAuth": {"password": "2"}},
    )

    assert changes == {"registryAuth.password": kit.Change(kit.ChangeKind.UPDATE)}


def test_another_name_replaces():
    state = {"name": "a", "spec": _spec(), "timeoutSeconds": 600}

    assert (
        swarm_provider.diff("Service", state, {"name": "b", "spec": _spec()})[
            "name"
        ].replace
        is True
    )


def test_a_spec_without_tasks_or_with_a_name_is_refused():
    assert swarm_provider.failures("Service", {"name": "a", "spec": {"Name": "b"}}) == {
        "spec.TaskTemplate": "'TaskTemplate' is required",
        "spec.Name": "'Name' conflicts with the input 'name'; remove it from 'spec'",
    }


@pytest.mark.parametrize("name", ["shop_my.web", "n" * 64])
def test_an_invalid_name_is_refused(name):
    assert swarm_provider.failures("Service", {"name": name, "spec": _spec()}) == {
        "name": "'name' must have at most 63 characters "
        "(letters, digits, '-' and '_', a letter or digit first and last); "
        f"got '{name}'"
    }


def test_tasks_move_before_the_node_is_drained():
    provider = _shop()
    _create(provider, _spec(replicas=6))
    node = provider.join("worker-0")

    provider.progress.clear()
    provider.delete(node)

    assert provider.progress.index("moving shop_web") < provider.progress.index(
        "setting the availability to drain"
    )
    assert (
        len([task for task in _running(provider) if task["DesiredState"] == "running"])
        == 6
    )


def test_a_service_that_cannot_move_keeps_its_placement():
    provider = _shop()
    service = _create(
        provider, _spec(Placement={"Constraints": ["node.hostname==worker-0"]})
    )
    node = provider.join("worker-0")

    provider.delete(node)

    assert provider.names("worker") == ["worker-1"]
    assert _stored(provider, service)["Spec"]["TaskTemplate"]["Placement"] == {
        "Constraints": ["node.hostname==worker-0"]
    }


def test_a_service_that_cannot_move_runs_until_the_drain():
    provider = _shop()
    _create(provider, _spec(Placement={"Constraints": ["node.hostname==worker-0"]}))
    node = provider.join("worker-0")

    provider.progress.clear()
    provider.delete(node)

    assert "moving shop_web" not in provider.progress
    assert (
        "shop_web cannot run on another node, so it keeps running until the drain"
        in provider.progress
    )

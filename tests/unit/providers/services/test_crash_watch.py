"""With `watchSeconds`, a task that crashes after swarm's monitor period fails the update."""

import pytest

from azure_swarm.providers import kit
from tests import variations
from tests.doubles import swarm_provider, virtual_time

_CRASHES = "sleep 8; exit 1"
_HOUR = 3600 * 10**9


def _spec(command="work", replicas=1, restart=(), **update):
    container = {"Image": "worker@sha256:1", "Command": ["sh", "-c", command]}
    return {
        "TaskTemplate": {"ContainerSpec": container, "RestartPolicy": dict(restart)},
        "Mode": {"Replicated": {"Replicas": replicas}},
        "UpdateConfig": {"Parallelism": 1, **update},
    }


@pytest.fixture
def provider():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    provider.restore_failed_updates = True
    return provider


def _create(provider, spec):
    inputs = {"name": "shop_worker", "spec": spec, "watchSeconds": 20}
    return provider.create("Service", inputs)


def _time_update(provider, service, spec, **inputs):
    start = virtual_time.get_time()
    provider.update(service, spec=spec, **inputs)
    return virtual_time.get_time() - start


@pytest.mark.parametrize("replicas", [1, 4])
def test_the_watch_ends_20_seconds_after_the_last_start(provider, replicas):
    service = _create(provider, _spec(replicas=replicas))

    unwatched = _time_update(provider, service, _spec("a", replicas), watchSeconds=0)
    watched = _time_update(provider, service, _spec("b", replicas))

    # Swarm's own monitor period of 5 s is a part of the watch.
    assert 13 < watched - unwatched <= 15


@pytest.mark.parametrize("replicas", variations.first([1, 4]))
@pytest.mark.parametrize("seconds", [8, 18])
def test_a_crash_fails_the_update_and_is_restored_without_a_watch(
    provider, seconds, replicas
):
    service = _create(provider, _spec(replicas=replicas))
    rollout = _time_update(provider, service, _spec("a", replicas), watchSeconds=0)
    service = provider.update(service)
    start = virtual_time.get_time()

    with pytest.raises(kit.InitializationFailed) as caught:
        provider.update(service, spec=_spec(f"sleep {seconds}; exit 1", replicas))

    assert virtual_time.get_time() - start < seconds + 2 * rollout
    assert str(caught.value).splitlines() == [
        "Service 'shop_worker' failed: a new task crashed within 20 s of its start; "
        "tasks report: task: non-zero exit (1).",
        "Service 'shop_worker' was restored to its previous version. It now runs "
        f"{replicas} task{'s' * (replicas > 1)} of worker@sha256:1.",
    ]


@pytest.mark.parametrize(
    "options",
    [
        pytest.param({}, id="restarted"),
        pytest.param({"replicas": 2}, id="two replicas"),
        pytest.param({"restart": {"Delay": _HOUR}}, id="periodic"),
        pytest.param({"restart": {"Condition": "on-failure"}}, id="one-off"),
        pytest.param({"FailureAction": "rollback"}, id="swarm's rollback"),
    ],
)
def test_an_exit_with_0_ends_the_watch(provider, options):
    service = _create(provider, _spec(**options))

    seconds = _time_update(provider, service, _spec("sleep 12; exit 0", **options))

    assert 12 <= seconds < 20


@pytest.mark.parametrize(
    ("spec", "most"),
    [
        pytest.param({**_spec(), "Labels": {"a": "b"}}, 1, id="label"),
        pytest.param(_spec(replicas=2), 8, id="more replicas"),
    ],
)
def test_a_version_that_already_runs_is_not_watched(provider, spec, most):
    service = _create(provider, _spec())

    assert _time_update(provider, service, spec) < most


def test_a_new_watch_is_no_change():
    inputs = {"name": "shop_worker", "spec": _spec()}
    service = swarm_provider.make_type("Service")

    assert service.diff(inputs, inputs | {"watchSeconds": 20}) == {}


def test_a_new_service_may_crash_for_two_minutes(provider):
    with pytest.raises(kit.InitializationFailed, match="repeatedly for 120 s"):
        _create(provider, _spec(_CRASHES))


@pytest.mark.parametrize(
    "update",
    variations.first([{"FailureAction": "continue"}, {"MaxFailureRatio": 0.5}]),
)
def test_an_update_that_allows_failures_may_crash_for_two_minutes(provider, update):
    service = _create(provider, _spec(**update))

    with pytest.raises(kit.InitializationFailed, match="repeatedly for 120 s"):
        provider.update(service, spec=_spec(_CRASHES, **update))

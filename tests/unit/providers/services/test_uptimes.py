"""When the tasks of a new or changed service have stayed up."""

import pytest

from tests.doubles import memory_tasks, swarm_provider, virtual_time


def _spec(**template):
    container = {"Image": "web@sha256:1", **template.pop("ContainerSpec", {})}
    return {
        "TaskTemplate": {"ContainerSpec": container, **template},
        "Mode": {"Replicated": {"Replicas": 2}},
    }


def _make_shop():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    return provider


def _create(provider, spec):
    return provider.create("Service", {"name": "shop_web", "spec": spec})


def _running(provider):
    tasks = provider.swarm.objects.tasks.values()
    return {task["ID"] for task in tasks if task["Status"]["State"] == "running"}


@pytest.mark.parametrize(
    ("options", "check", "seconds"),
    [
        pytest.param({}, {}, 5, id="default"),
        pytest.param(
            {"UpdateConfig": {"Monitor": 30 * 10**9}}, {}, 30, id="monitor period"
        ),
        pytest.param(
            {}, {"Healthcheck": {"Test": ["CMD", "true"]}}, 0, id="health check"
        ),
        pytest.param({}, {"Healthcheck": {"Test": ["NONE"]}}, 5, id="no health check"),
    ],
)
def test_new_tasks_must_stay_up(options, check, seconds):
    provider = _make_shop()
    start = virtual_time.get_time()

    _create(provider, {**_spec(ContainerSpec=check), **options})

    assert seconds <= virtual_time.get_time() - start < seconds + 4


def _time_create(monitor):
    provider = _make_shop()
    start = virtual_time.get_time()
    _create(provider, {**_spec(), "UpdateConfig": {"Monitor": int(monitor * 1e9)}})
    return virtual_time.get_time() - start


def test_a_service_is_complete_as_soon_as_the_monitor_period_is_over():
    assert _time_create(5.5) - _time_create(5) == pytest.approx(0.5, abs=0.05)


def test_tasks_that_have_been_up_are_complete_at_once():
    provider = _make_shop()
    service = _create(provider, _spec())
    start = virtual_time.get_time()

    provider.update(service, spec={**_spec(), "Labels": {"a": "b"}})

    assert virtual_time.get_time() - start < 1


def test_an_application_may_exit_until_its_database_answers():
    provider = _make_shop()
    provider.swarm.objects.faults = memory_tasks.TransientFault(
        "broken", 60, *provider.swarm.nodes
    )

    _create(provider, _spec())

    assert len(_running(provider)) == 2
    assert (
        "0 of 2 tasks are up to date; tasks report: task: non-zero exit (1)"
        in provider.progress
    )


def test_a_changed_port_is_complete_when_every_task_has_it():
    provider = _make_shop()
    ports = [
        {"Protocol": "tcp", "TargetPort": 80, "PublishedPort": port}
        for port in (80, 81)
    ]
    service = _create(provider, {**_spec(), "EndpointSpec": {"Ports": ports[:1]}})
    before = _running(provider)

    provider.update(service, spec={**_spec(), "EndpointSpec": {"Ports": ports[1:]}})

    assert before & _running(provider) == set()


def test_a_one_shot_service_is_complete_when_it_has_run():
    provider = _make_shop()
    container = {"Command": ["sh", "-c", "exit 0"]}

    _create(
        provider, _spec(ContainerSpec=container, RestartPolicy={"Condition": "none"})
    )

    assert [
        task["Status"]["State"] for task in provider.swarm.objects.tasks.values()
    ] == ["complete"] * 2

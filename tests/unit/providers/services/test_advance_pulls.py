"""Hosts pull before a rollout, and no serving task stops for an image that cannot be pulled."""

import asyncio

import pytest

from azure_swarm.engine_api import Service, Task, constraints
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.volumes import snapshots
from tests.doubles import memory_tasks, swarm_provider, virtual_time

_OLD = "registry.example/web@sha256:1"
_NEW = "registry.example/web@sha256:2"
_HOSTS = ["manager-0", "worker-0", "worker-1"]
_LOGIN = {"username": "u", "password": "p", "serveraddress": "registry.example"}


def _spec(image, replicas=3, order="stop-first", **placement):
    return {
        "TaskTemplate": {"ContainerSpec": {"Image": image}, "Placement": placement},
        "Mode": {"Replicated": {"Replicas": replicas}},
        "UpdateConfig": {"Order": order},
    }


def _start(*hosts):
    provider = swarm_provider.SwarmProvider(*hosts)
    provider.join_all()
    return provider


@pytest.fixture
def provider():
    return _start(*_HOSTS)


def _create(provider, spec, name="web"):
    inputs = {"name": name, "spec": spec, "registryAuth": _LOGIN}
    return provider.create("Service", inputs)


def _list_pulling(provider):
    """List each host once for each pull that it was asked for."""
    machines = provider.machines.all.values()
    return [machine.name for machine in machines for _ in machine.pulled]


def _index_running(provider):
    tasks = provider.swarm.objects.tasks.values()
    return {
        task["ID"]: Service(Task(task).spec).image
        for task in tasks
        if Task(task).keeps_running
    }


def _slow_down(provider, seconds):
    for machine in provider.machines.all.values():
        machine.pull_seconds = seconds


def _cut_registry(provider, *hosts, seconds=10_000):
    nodes = [provider.machines.all[host].node_id for host in hosts]
    faults = memory_tasks.TransientFault("offline", seconds, *nodes)
    provider.swarm.objects.faults = faults


def _time_write(provider, service, **changes):
    """Update a service, and return the seconds until swarm got its new spec."""
    start = virtual_time.get_time()
    provider.machines.times.clear()
    provider.update(service, **changes)
    return provider.machines.times[0] - start


def _refuse(provider, service, spec):
    """Return the error of an update that must change nothing, and its duration."""
    before = _index_running(provider)
    provider.machines.changes.clear()
    start = virtual_time.get_time()
    with pytest.raises(kit.ResourceError) as caught:
        provider.update(service, spec=spec)
    assert (_index_running(provider), provider.machines.changes) == (before, [])
    return str(caught.value), virtual_time.get_time() - start


@pytest.mark.parametrize("order", ["start-first", "stop-first"])
def test_hosts_pull_together_and_with_credentials_before_the_rollout(provider, order):
    web = _create(provider, _spec(_OLD))
    _slow_down(provider, 20)

    seconds = _time_write(provider, web, spec=_spec(_NEW, order=order))

    assert seconds == pytest.approx(20)
    pulled = [machine.pulled for machine in provider.machines.all.values()]
    assert pulled == [[(_NEW, _LOGIN)]] * 3


def test_hosts_pull_during_the_snapshot(provider, monkeypatch):
    async def take(*_arguments):
        await asyncio.sleep(15)

    monkeypatch.setattr(snapshots.Precaution, "_take_once", take)
    web = _create(provider, _spec(_OLD))
    _slow_down(provider, 20)

    seconds = _time_write(provider, web, spec=_spec(_NEW), snapshotDiskId="disk")

    assert seconds == pytest.approx(20)


@pytest.mark.parametrize(
    ("order", "expected"), [("stop-first", 400), ("start-first", 60)]
)
def test_only_an_update_that_stops_first_waits_for_a_long_pull(
    provider, order, expected
):
    web = _create(provider, _spec(_OLD))
    provider.machines.all["worker-1"].pull_seconds = 400

    seconds = _time_write(provider, web, spec=_spec(_NEW, order=order))

    assert seconds == pytest.approx(expected)


def test_a_pull_that_never_ends_stops_no_task(provider):
    web = _create(provider, _spec(_OLD))
    provider.machines.all["worker-1"].pull_seconds = 10_000

    error, _ = _refuse(provider, web, _spec(_NEW))

    assert "'worker-1' could not pull it: the pull took longer than 6" in error


def test_a_host_that_cannot_pull_stops_no_task_and_tries_for_two_minutes(provider):
    web = _create(provider, _spec(_OLD))
    _cut_registry(provider, "worker-1")

    error, seconds = _refuse(provider, web, _spec(_NEW))

    assert error == (
        f"Service 'web' was not updated to {_NEW}, and its tasks keep running. "
        "Host 'worker-1' could not pull it: dial tcp: connect: connection refused."
    )
    assert 120 <= seconds < 130


def test_an_image_that_does_not_exist_is_refused_at_once(provider):
    web = _create(provider, _spec(_OLD))

    error, seconds = _refuse(provider, web, _spec("missing@sha256:2"))

    assert error.endswith("manifest unknown.")
    assert seconds < 1


def test_the_update_continues_when_the_registry_returns(provider):
    web = _create(provider, _spec(_OLD))
    _cut_registry(provider, *_HOSTS, seconds=100)

    assert 100 <= _time_write(provider, web, spec=_spec(_NEW)) <= 105


def test_a_repeated_update_stops_no_further_task(provider):
    web = _create(provider, _spec(_OLD))
    _cut_registry(provider, *_HOSTS)
    with pytest.raises(kit.InitializationFailed):
        provider.update(web, spec=_spec(_NEW, order="start-first"))

    error, _ = _refuse(provider, web, _spec(_NEW))

    assert "could not pull it" in error


def test_an_idle_host_that_would_get_the_task_must_have_the_image(provider):
    web = _create(provider, _spec(_OLD, 1))
    _cut_registry(provider, "worker-1")

    error, _ = _refuse(provider, web, _spec(_NEW, 1))

    assert "Host 'worker-1' could not pull it" in error


def test_a_busier_host_that_cannot_pull_is_only_reported(provider):
    web = _create(provider, _spec(_OLD, 1))
    _create(provider, _spec(_OLD, 1, Constraints=["node.hostname==worker-1"]), "other")
    _cut_registry(provider, "worker-1")

    assert _time_write(provider, web, spec=_spec(_NEW, 1)) == 0
    assert provider.infos[-1] == (
        "Host 'worker-1' did not pull the image of service 'web' in advance: dial tcp: "
        "connect: connection refused. Swarm pulls it when a task starts there."
    )


@pytest.mark.parametrize("replicas", [1, 3])
def test_a_registry_outage_does_not_block_the_previous_image(provider, replicas):
    web = _create(provider, _spec(_OLD, replicas))
    web = provider.update(web, spec=_spec(_NEW, replicas))
    _cut_registry(provider, *_HOSTS)

    assert _time_write(provider, web, spec=_spec(_OLD, replicas)) == 0
    assert list(_index_running(provider).values()) == [_OLD] * replicas


def test_a_restart_with_a_pinned_tag_needs_no_pull(provider):
    provider.resolve_image = swarm_provider.ResolveImage.CHANGED
    provider.swarm.objects.digests["web:1"] = "sha256:1"
    web = _create(provider, _spec("web:1"))
    spec = _spec("web:1")
    spec["TaskTemplate"]["ContainerSpec"]["Env"] = ["A=b"]

    provider.update(web, spec=spec)

    assert _list_pulling(provider) == []


def test_a_host_without_ssh_delays_a_start_first_update_by_three_seconds(provider):
    web = _create(provider, _spec(_OLD))
    provider.machines.all["worker-1"].drops_ssh = True
    spec = _spec(_NEW, order="start-first")

    assert _time_write(provider, web, spec=spec) == pytest.approx(3)
    assert list(_index_running(provider).values()) == [_NEW] * 3


def test_a_host_without_ssh_blocks_no_stop_first_update(provider):
    web = _create(provider, _spec(_OLD))
    provider.machines.all["worker-1"].drops_ssh = True

    provider.update(web, spec=_spec(_NEW))

    assert list(_index_running(provider).values()) == [_NEW] * 3


def test_a_host_with_a_slow_login_keeps_its_task_if_it_cannot_pull(
    provider, monkeypatch
):
    web = _create(provider, _spec(_OLD))
    _cut_registry(provider, "worker-1")
    open_engine = provider.machines.engine

    async def log_in_slowly(host):
        await asyncio.sleep(10 if host == "worker-1" else 0)
        return await open_engine(host)

    monkeypatch.setattr(provider.machines, "engine", log_in_slowly)

    error, _ = _refuse(provider, web, _spec(_NEW))

    assert "Host 'worker-1' could not pull it" in error


def _drain(provider, _spec):
    node_id = provider.machines.all["worker-1"].node_id
    provider.swarm.nodes[node_id]["Spec"]["Availability"] = "drain"


def _kill(provider, _spec):
    provider.machines.kill("worker-1")


def _exclude(_provider, spec):
    spec["TaskTemplate"]["Placement"]["Constraints"] = ["node.hostname!=worker-1"]


def _change_platform(provider, _spec):
    node_id = provider.machines.all["worker-1"].node_id
    provider.swarm.nodes[node_id]["Description"]["Platform"]["Architecture"] = "aarch64"
    provider.swarm.objects.digests[_NEW] = "sha256:2"
    provider.swarm.objects.architectures["sha256:2"] = ["amd64"]


@pytest.mark.parametrize("disable", [_drain, _kill, _exclude, _change_platform])
def test_a_host_that_cannot_run_the_service_is_not_asked(provider, disable):
    spec = _spec(_NEW, 2)
    disable(provider, spec)
    web = _create(provider, _spec(_OLD, 2))
    provider.machines.all["worker-1"].drops_ssh = True

    assert _time_write(provider, web, spec=spec) == 0
    assert _list_pulling(provider) == ["manager-0", "worker-0"]


def test_only_the_host_with_the_data_pulls(provider):
    specs = [_spec(image, 1) for image in (_OLD, _NEW)]
    for spec in specs:
        mount = {"Type": "volume", "Source": "rows", "Target": "/rows"}
        spec["TaskTemplate"]["ContainerSpec"]["Mounts"] = [mount]
    web = _create(provider, specs[0])

    provider.update(web, spec=specs[1])

    (live,) = provider.swarm.objects.list_specs()
    assert _list_pulling(provider) == [constraints.find_pin(live)]


@pytest.mark.parametrize(
    ("mode", "count"),
    [
        ({"Replicated": {"Replicas": 0}}, 0),
        ({"Replicated": {"Replicas": 2}}, 4),
        ({"Global": {}}, 10),
    ],
)
def test_a_large_swarm_pulls_on_two_hosts_for_each_task(mode, count):
    provider = _start("manager-0", *(f"worker-{number}" for number in range(9)))
    web = _create(provider, _spec(_OLD) | {"Mode": mode})

    provider.update(web, spec=_spec(_NEW) | {"Mode": mode})

    assert len(_list_pulling(provider)) == count


@pytest.mark.parametrize("image", [_NEW, "registry.example/web:2"])
def test_services_share_the_pulls_that_started_early(provider, image):
    provider.swarm.objects.digests["registry.example/web:2"] = "sha256:2"
    services = [_create(provider, _spec(_OLD), name) for name in ("web", "worker")]
    _slow_down(provider, 20)
    provider.machines.times.clear()
    provider.swarm.objects.resolved.clear()
    start = virtual_time.get_time()

    async def release(type_):
        changed = [service.inputs | {"spec": _spec(image)} for service in services]
        for inputs in changed:
            await type_.start_pulls(inputs)
        # A migration runs meanwhile.
        await asyncio.sleep(15)
        for service, inputs in zip(services, changed, strict=True):
            await type_.update(provider.context(), service.id, service.state, inputs)

    provider.run("Service", release)

    assert provider.machines.times[0] - start == pytest.approx(20)
    assert _list_pulling(provider) == _HOSTS
    assert provider.swarm.objects.resolved == [image]

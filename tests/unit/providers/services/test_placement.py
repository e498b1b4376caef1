"""In a swarm of Arm and x64, tasks start where their image can run."""

import pytest

from azure_swarm.engine_api import Service, platforms
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.options import ResolveImage
from tests.doubles import swarm_provider, virtual_time

_X64 = "web@sha256:x64"
_ARM = "web@sha256:arm"
_GLOBAL = {"Global": {}}
_FOR_ARM = [{"OS": "linux", "Architecture": "arm64"}]


def _make_swarm(*hosts):
    """Return the provider and the nodes of a swarm; hosts say if they are Arm."""
    provider = swarm_provider.SwarmProvider(*hosts)
    for host in hosts:
        if host.endswith("arm"):
            provider.machines.all[host].architecture = "aarch64"
    nodes = provider.join_all()
    objects = provider.swarm.objects
    objects.digests = {"web:x64": "sha256:x64", "web:arm": "sha256:arm"}
    objects.architectures = {
        "sha256:x64": ["amd64", "unknown"],
        "sha256:arm": ["arm64", "unknown"],
        "sha256:both": ["amd64", "arm64"],
    }
    return provider, nodes


@pytest.fixture
def mixed():
    return _make_swarm("manager-0", "worker-arm")[0]


@pytest.fixture
def x64():
    return _make_swarm("manager-0")[0]


def _service(image, mode=None, placement=None, **container):
    template = {"ContainerSpec": {"Image": image, **container}}
    if placement:
        template["Placement"] = placement
    mode = mode or {"Replicated": {"Replicas": 2}}
    return {"name": "shop_web", "spec": {"TaskTemplate": template, "Mode": mode}}


def _list_tasks(provider, state="running"):
    tasks = provider.swarm.objects.tasks.values()
    return [task for task in tasks if task["Status"]["State"] == state]


def _list_hosts(provider):
    tasks = _list_tasks(provider)
    return sorted(provider.swarm.machine_of(task["NodeID"]).name for task in tasks)


def _read_platforms(provider):
    (service,) = provider.swarm.objects.stored["services"].values()
    return Service(service).platforms


def test_platforms_are_those_of_dockers_client():
    of_image = [
        {"os": "linux", "architecture": "arm64", "variant": "v8"},
        {"os": "linux", "architecture": "arm", "variant": "v7"},
        {"os": "unknown", "architecture": "unknown"},
    ]

    assert platforms.convert(of_image) == [
        {"OS": "linux", "Architecture": "arm64"},
        {"OS": "linux"},
        {"OS": "unknown", "Architecture": "unknown"},
    ]


@pytest.mark.parametrize(
    ("image", "hosts"),
    [
        ("web:arm", ["worker-arm"] * 2),
        (_X64, ["manager-0"] * 2),
        ("web@sha256:both", ["manager-0", "worker-arm"]),
    ],
)
def test_tasks_start_where_their_image_runs(mixed, image, hosts):
    service = mixed.create("Service", _service(image))

    assert _list_hosts(mixed) == hosts
    assert _list_tasks(mixed, "failed") == []
    assert mixed.read(service) == service


@pytest.mark.parametrize("mode", [None, _GLOBAL])
def test_a_service_keeps_its_platforms_until_it_gets_another_image(mixed, mode):
    service = mixed.create("Service", _service(_X64, mode))
    mixed.swarm.objects.resolved.clear()

    service = mixed.update(service, **_service(_X64, mode, Env=["A=1"]))
    before = set(_list_hosts(mixed))
    service = mixed.update(service, **_service(_ARM, mode))

    assert [before, set(_list_hosts(mixed))] == [{"manager-0"}, {"worker-arm"}]
    assert _list_tasks(mixed, "failed") == _list_tasks(mixed, "pending") == []
    assert mixed.swarm.objects.resolved == [_ARM]
    assert mixed.read(service) == service


def test_a_new_image_loses_the_old_platforms_if_the_registry_is_silent(mixed):
    service = mixed.create("Service", _service(_X64))
    mixed.swarm.objects.registry_seconds = 60

    mixed.update(service, **_service("web@sha256:both"))

    assert _read_platforms(mixed) == []


@pytest.mark.parametrize("image", ["web:x64", _X64])
def test_a_service_from_before_keeps_its_tasks(x64, image):
    architectures = x64.swarm.objects.architectures
    x64.swarm.objects.architectures = {}
    service = x64.create("Service", _service(image))
    tasks = _list_tasks(x64)
    x64.swarm.objects.architectures = architectures

    x64.update(service)

    assert x64.find_drift(service) == {}
    assert _list_tasks(x64) == tasks
    assert _read_platforms(x64) == []


def test_a_preview_does_not_ask_for_an_image_with_a_digest(mixed):
    mixed.foresee("Service", _service(_X64))
    service = mixed.create("Service", _service(_ARM))
    mixed.preview_update(service, **_service(_X64))

    assert mixed.swarm.objects.resolved == [_ARM]


def test_own_platforms_count_from_when_they_are_stated_until_they_are_removed(mixed):
    image = "web@sha256:both"
    service = mixed.create("Service", _service(image))

    service = mixed.update(service, **_service(image, None, {"Platforms": _FOR_ARM}))
    assert _list_hosts(mixed) == ["worker-arm"] * 2
    assert _read_platforms(mixed) == _FOR_ARM

    mixed.update(service, **_service(image))
    assert _read_platforms(mixed) == []


def test_own_platforms_that_no_node_has_fail_before_a_task_stops(x64):
    service = x64.create("Service", _service(_X64))
    tasks = _list_tasks(x64)

    with pytest.raises(kit.ResourceError) as caught:
        x64.update(service, **_service(_ARM, None, {"Platforms": _FOR_ARM}))

    assert str(caught.value) == (
        "Service 'shop_web' asks for the platform linux/arm64, "
        "but its nodes are linux/amd64. Change or remove 'platform', or add such a node."
    )
    assert _list_tasks(x64) == tasks


@pytest.mark.parametrize("setting", list(ResolveImage))
def test_an_image_that_no_node_can_run_fails_at_once(x64, setting):
    x64.resolve_image = setting
    start = virtual_time.get_time()

    with pytest.raises(kit.InitializationFailed) as caught:
        x64.create("Service", _service(_ARM))

    assert str(caught.value).splitlines()[0] == (
        "Service 'shop_web' failed: its nodes are linux/amd64, "
        "and cannot execute its image. Use an image built for that platform."
    )
    assert virtual_time.get_time() - start < 10


def test_an_image_runs_on_nodes_that_emulate_its_processor(x64):
    x64.swarm.objects.faults = dict.fromkeys(x64.swarm.nodes, "emulating")

    x64.create("Service", _service(_ARM))

    assert _list_hosts(x64) == ["manager-0"] * 2
    assert x64.warnings == [
        "Service 'shop_web' has an image for linux/arm64, but its nodes are linux/amd64. "
        "It runs only if the nodes emulate that platform."
    ]


def test_no_registry_is_asked_if_the_setting_says_never(x64):
    x64.resolve_image = ResolveImage.NEVER

    x64.create("Service", _service(_X64))

    assert x64.swarm.objects.resolved == []


def test_a_node_of_another_platform_may_join_a_global_service(x64):
    service = x64.create("Service", _service(_X64, _GLOBAL))
    tasks = _list_tasks(x64)
    x64.machines.boot("worker-arm").architecture = "aarch64"

    x64.join("worker-arm")
    x64.update(service)
    assert x64.read(service) == service
    assert _list_tasks(x64) == tasks

    x64.update(service, **_service(_X64, _GLOBAL, Env=["A=1"]))
    assert _list_tasks(x64, "pending") == []


@pytest.mark.parametrize("mode", [None, _GLOBAL])
def test_the_last_node_that_can_run_a_service_stays(mode):
    provider, nodes = _make_swarm("manager-0", "worker-arm")
    provider.create("Service", _service(_ARM, mode))
    tasks = [task["ID"] for task in _list_tasks(provider)]

    with pytest.raises(kit.ResourceError) as caught:
        provider.delete(nodes["worker-arm"])

    assert str(caught.value).startswith(
        "Node 'worker-arm' was not drained, because no other node has a platform that can "
        "run service 'shop_web' (linux/arm64). "
        "Use an image that supports the other nodes, then run the command again."
    )
    assert [task["ID"] for task in _list_tasks(provider)] == tasks


@pytest.mark.parametrize("mode", [None, _GLOBAL])
def test_a_drain_does_not_wait_for_nodes_of_another_platform(mode):
    provider, nodes = _make_swarm("manager-0", "worker-0", "worker-arm")
    provider.create("Service", _service(_X64, mode))

    provider.delete(nodes["worker-0"])

    assert set(_list_hosts(provider)) == {"manager-0"}


def test_an_image_for_another_node_does_not_take_a_service_from_its_volume(mixed):
    mounts = [{"Type": "volume", "Source": "shop_data", "Target": "/data"}]
    service = mixed.create("Service", _service(_X64, Mounts=mounts))

    service = mixed.update(service, **_service(_X64, Mounts=mounts, Env=["A=1"]))
    assert mixed.warnings == []

    with pytest.raises(kit.ResourceError, match="can only start on other nodes"):
        mixed.update(service, **_service(_ARM, Mounts=mounts))

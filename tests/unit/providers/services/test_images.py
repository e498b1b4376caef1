"""Images with a tag are pinned to the digest that their registry gives."""

import asyncio
from unittest import mock

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.options import ResolveImage
from azure_swarm.providers.swarm.transport import hosts, swarm_client
from tests.doubles import swarm_provider, virtual_time

_MOVED = {"spec.TaskTemplate.ContainerSpec.Image": kit.Change(kit.ChangeKind.UPDATE)}


def _service(image="web:1", name="shop_web", **container):
    template = {"ContainerSpec": {"Image": image, **container}}
    return {
        "name": name,
        "spec": {"TaskTemplate": template, "Mode": {"Replicated": {"Replicas": 2}}},
    }


def _shop():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    provider.swarm.objects.digests = {"web:1": "sha256:aa", "web:2": "sha256:bb"}
    return provider


def _move_tag(provider):
    provider.swarm.objects.digests["web:1"] = "sha256:cc"


def _list_images(provider):
    """Return the images of the running tasks."""
    tasks = provider.swarm.objects.tasks.values()
    return [
        task["Spec"]["ContainerSpec"]["Image"]
        for task in tasks
        if task["Status"]["State"] == "running"
    ]


def test_a_new_service_gets_the_digest_of_its_tag():
    provider = _shop()

    provider.foresee("Service", _service())
    service = provider.create("Service", _service())

    assert (
        provider.infos == ["Service 'shop_web' will use the image web:1@sha256:aa."] * 2
    )
    assert _list_images(provider) == ["web:1@sha256:aa"] * 2
    assert provider.find_drift(service) == {}
    assert provider.read(service) == service


def test_a_tag_that_has_moved_is_an_update_of_all_tasks():
    provider = _shop()
    service = provider.create("Service", _service())
    _move_tag(provider)

    drift = provider.find_drift(service)
    provider.preview_update(service)
    news = list(provider.warnings)
    provider.update(service)

    assert drift == _MOVED
    assert news == [
        "Service 'shop_web' will use a different image, since the tag has moved: "
        "web:1@sha256:aa -> web:1@sha256:cc."
    ]
    assert _list_images(provider) == ["web:1@sha256:cc"] * 2
    assert provider.find_drift(service) == {}


@pytest.mark.parametrize(
    ("before", "after", "news"),
    [
        (
            "web:1",
            "web:2",
            [
                "Service 'shop_web' will use a different image: "
                "web:1@sha256:aa -> web:2@sha256:bb."
            ],
        ),
        (
            "web@sha256:cc",
            "web:1",
            [
                "Service 'shop_web' will use a different image: "
                "web@sha256:cc -> web:1@sha256:aa."
            ],
        ),
        (
            "web:1",
            "web:3",
            [
                "Service 'shop_web' will use the image web:3 without a digest, "
                "so nodes may pull different versions of the tag. "
                "The registry lookup failed: manifest unknown: manifest unknown"
            ],
        ),
        ("web:1", "web:1", []),
        ("web:1@sha256:aa", "web:2@sha256:bb", []),
        ("web:1", kit.UNKNOWN, []),
    ],
)
def test_a_preview_names_the_digests_unless_pulumis_diff_does(before, after, news):
    provider = _shop()
    service = provider.create("Service", _service(before))

    provider.preview_update(service, **_service(after))

    assert provider.warnings == news


@pytest.mark.parametrize("digests", [{}, {"other:1": "sha256:dd"}])
def test_a_registry_that_gives_no_digest_changes_nothing(digests):
    provider = _shop()
    service = provider.create("Service", _service())
    provider.swarm.objects.digests = digests

    drift = provider.find_drift(service)
    provider.update(service, **_service(Env=["A=1"]))

    assert drift == {}
    assert _list_images(provider) == ["web:1@sha256:aa"] * 2
    assert provider.warnings == []


def test_a_service_without_a_digest_gets_one_from_the_next_up():
    provider = _shop()
    provider.swarm.objects.digests = {}
    service = provider.create("Service", _service())
    provider.swarm.objects.digests = {"web:1": "sha256:aa"}

    assert provider.find_drift(service) == _MOVED


def test_a_run_asks_for_each_tag_once_and_for_no_digest():
    provider = _shop()
    inputs = [
        _service("web:1", "a"),
        _service("web:1", "b"),
        _service("web:2@sha256:bb", "c"),
    ]
    services = [provider.create("Service", service) for service in inputs]
    provider.swarm.objects.resolved.clear()

    _find_drift_of_all(provider, services)

    assert provider.swarm.objects.resolved == ["web:1"]


def test_a_silent_registry_delays_a_preview_once():
    provider = _shop()
    services = [
        provider.create("Service", _service(f"web:{number}", f"a{number}"))
        for number in (1, 2)
    ]
    provider.swarm.objects.registry_seconds = 60

    assert _find_drift_of_all(provider, services) == pytest.approx(5, abs=0.1)


def _find_drift_of_all(provider, services):
    """Look at one service after another in one run, and return how long that takes."""

    async def look(type_):
        start = asyncio.get_running_loop().time()
        for service in services:
            assert (
                await type_.find_drift(
                    provider.context(), service.id, service.state, service.inputs
                )
                == {}
            )
        return asyncio.get_running_loop().time() - start

    return provider.run("Service", look)


@pytest.mark.parametrize(
    ("resolve_image", "other"),
    [(ResolveImage.CHANGED, "web:2@sha256:bb"), (ResolveImage.NEVER, "web:2")],
)
def test_a_setting_ignores_tags_that_move(resolve_image, other):
    provider = _shop()
    service = provider.create("Service", _service())
    provider.resolve_image = resolve_image
    _move_tag(provider)

    drift = provider.find_drift(service)
    service = provider.update(service, **_service(Env=["A=1"]))
    kept = _list_images(provider)
    provider.update(service, **_service("web:2"))

    assert drift == {}
    assert kept == ["web:1@sha256:aa"] * 2
    assert _list_images(provider) == [other] * 2


def test_an_adopted_service_keeps_its_tasks_until_the_tag_moves():
    provider = _shop()
    provider.create("Service", _service("web:1@sha256:aa"))

    provider.foresee("Service", _service())
    _move_tag(provider)
    provider.foresee("Service", _service())

    assert provider.infos == [
        "Service 'shop_web' exists already and is adopted as it is; no task restarts."
    ]
    assert provider.warnings == [
        "Service 'shop_web' will use a different image, since the tag has moved: "
        "web:1@sha256:aa -> web:1@sha256:cc.",
        "Service 'shop_web' exists already and is adopted; its tasks restart. Changes:\n"
        "  TaskTemplate.ContainerSpec.Image: 'web:1@sha256:aa' -> 'web:1@sha256:cc'",
    ]


def test_the_output_image_follows_the_digest_of_a_tag():
    provider = _shop()
    service = provider.create("Service", _service())
    _move_tag(provider)

    assert service.state["image"] == "web:1@sha256:aa"
    assert provider.preview_update(service)["image"] == "web:1@sha256:cc"
    assert provider.update(service).state["image"] == "web:1@sha256:cc"


def test_an_older_state_gets_the_output_image_without_a_diff():
    provider = _shop()
    service = provider.create("Service", _service())
    del service.state["image"]

    refreshed = provider.read(service)

    assert provider.diff(service) == provider.find_drift(service) == {}
    assert refreshed.inputs == service.inputs
    assert refreshed.state["image"] == "web:1@sha256:aa"


def _is_missing(provider, image="web@sha256:ff"):
    source = swarm_client.SwarmClientSource()
    if provider:
        source.set(swarm_client.SwarmClient(provider.machines, provider.managers))
    function = plugin.make_plugin(source).invoke["swarm:index:inspectImage"]
    result = virtual_time.run(asyncio.wait_for(function({"image": image}), 11))
    return result["missing"]


@pytest.mark.parametrize(
    ("image", "missing"),
    [
        ("web@sha256:ff", True),
        ("web@sha256:aa", False),
        ("unreachable.test/web@sha256:ff", False),
        (kit.UNKNOWN, False),
    ],
)
def test_an_image_is_missing_only_if_its_registry_says_so(image, missing):
    assert _is_missing(_shop(), image) is missing


@pytest.mark.parametrize(
    "error",
    [(401, "unauthorized: authentication required"), (404, "404 page not found")],
)
def test_a_refusal_does_not_mean_that_an_image_is_missing(error):
    provider = _shop()
    refuse = mock.Mock(side_effect=hosts.EngineError(*error))

    with mock.patch.object(provider.swarm.objects, "_find_digest", refuse):
        assert _is_missing(provider) is False


def test_an_image_is_not_missing_if_the_registry_cannot_be_asked():
    slow = _shop()
    slow.swarm.objects.registry_seconds = 600
    stopped = _shop()
    stopped.machines.kill("manager-0")

    assert [_is_missing(provider) for provider in (slow, stopped, None)] == [False] * 3

"""A running service gets the keepalive time with the next change that restarts its
tasks, and not before.
"""

import pytest

from azure_swarm.engine_api import comparison
from tests.doubles import swarm_provider

_SYSCTL = 'spec.TaskTemplate.ContainerSpec.Sysctls["net.ipv4.tcp_keepalive_time"]'


def _spec(sysctls, image="web:1", replicas=2):
    return {
        "Labels": {"com.docker.stack.namespace": "shop"},
        "TaskTemplate": {"ContainerSpec": {"Image": image, "Sysctls": dict(sysctls)}},
        "Mode": {"Replicated": {"Replicas": replicas}},
    }


@pytest.fixture
def provider():
    """A swarm with a service that `docker stack deploy` has created."""
    created = swarm_provider.SwarmProvider("manager-0", "worker-0")
    created.join_all()
    created.create("Service", {"name": "shop_web", "spec": _spec({"a": "1"})})
    return created


def _adopt(provider):
    return provider.create(
        "Service",
        {"name": "shop_web", "spec": _spec({"a": "1", **comparison.KEEPALIVE})},
    )


def _list_tasks(provider):
    tasks = provider.swarm.objects.tasks.values()
    return {task["ID"] for task in tasks if task["DesiredState"] == "running"}


def test_a_service_that_lacks_only_this_is_adopted_as_it_is(provider):
    before = _list_tasks(provider)
    wanted = _spec({"a": "1", **comparison.KEEPALIVE})

    provider.foresee("Service", {"name": "shop_web", "spec": wanted})
    resource = _adopt(provider)

    assert provider.infos == [
        "Service 'shop_web' exists already and is adopted as it is; no task restarts."
    ]
    assert _list_tasks(provider) == before
    assert provider.diff(resource, spec=wanted) == {}
    assert provider.read(resource) == resource


def test_more_replicas_do_not_restart_the_others(provider):
    before = _list_tasks(provider)
    resource = _adopt(provider)
    scaled = _spec({"a": "1", **comparison.KEEPALIVE}, replicas=3)

    changes = provider.diff(resource, spec=scaled)
    updated = provider.update(resource, spec=scaled)

    assert list(changes) == ["spec.Mode.Replicated.Replicas"]
    assert before < _list_tasks(provider)
    assert provider.diff(updated, spec=scaled) == {}


def test_another_image_brings_it_and_the_preview_says_so(provider):
    resource = _adopt(provider)
    changed = _spec({"a": "1", **comparison.KEEPALIVE}, "web:2")

    changes = provider.diff(resource, spec=changed)
    updated = provider.update(resource, spec=changed)

    assert sorted(changes) == ["spec.TaskTemplate.ContainerSpec.Image", _SYSCTL]
    live = provider.swarm.objects.stored["services"][resource.id]["Spec"]
    assert live["TaskTemplate"]["ContainerSpec"]["Sysctls"] == {
        "a": "1",
        **comparison.KEEPALIVE,
    }
    assert provider.diff(updated, spec=changed) == {}


def test_a_time_of_the_files_own_restarts_tasks(provider):
    resource = _adopt(provider)

    assert list(
        provider.diff(
            resource, spec=_spec({"a": "1", "net.ipv4.tcp_keepalive_time": "60"})
        )
    ) == [_SYSCTL]

"""A new account of the registry reaches services without a restart of their tasks, if
swarm allows it.
"""

from typing import Any

from azure_swarm.providers import kit
from tests.doubles import swarm_provider

_ACCOUNT = {"username": "u", "password": "1", "serveraddress": "r"}
_ROTATED = {**_ACCOUNT, "password": "2"}


def _create():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    provider.join_all()
    spec: dict[str, Any] = {
        "TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}, "Placement": {}},
        "Mode": {"Replicated": {"Replicas": 2}},
    }
    return provider, provider.create(
        "Service", {"name": "web", "spec": spec, "registryAuth": _ACCOUNT}
    )


def _list_running(provider):
    return sorted(
        task["ID"]
        for task in provider.swarm.objects.tasks.values()
        if task["Status"]["State"] == "running"
    )


def test_a_new_account_restarts_no_task():
    provider, service = _create()
    before = _list_running(provider)

    provider.preview_update(service, registryAuth=_ROTATED)
    provider.update(service, registryAuth=_ROTATED)

    assert _list_running(provider) == before
    assert [
        auth["password"] for auth in provider.swarm.objects.registry_auths if auth
    ] == ["1", "2"]
    assert provider.warnings == []


def test_a_preview_says_that_a_new_account_restarts_tasks_which_have_moved():
    provider, service = _create()
    provider.delete(provider.join("worker-0"))

    provider.preview_update(service, registryAuth={**_ACCOUNT, "password": kit.UNKNOWN})

    assert provider.warnings == [
        "Service 'web' has new registry credentials. "
        "This restarts any of its tasks that were moved from a drained node."
    ]

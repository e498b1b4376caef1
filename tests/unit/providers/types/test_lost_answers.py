"""Creates whose answer is lost: the repeated request finds the object of the first one."""

import base64
from typing import Any

import pytest

from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.types import objects
from tests.doubles import swarm_provider, virtual_time

_LABELS = {"com.docker.stack.namespace": "shop"}
_CONTENT = {
    "name": "shop_motd",
    "data": base64.b64encode(b"hello").decode(),
    "labels": _LABELS,
}
_NETWORK: dict[str, Any] = {
    "name": "shop_back",
    "spec": {"Driver": "overlay", "Labels": _LABELS},
}
_SERVICE: dict[str, Any] = {
    "name": "shop_web",
    "spec": {
        "Labels": _LABELS,
        "TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}},
    },
}


def _lose(path):
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    provider.machines.lost_answers = [path]
    provider.machines.changes.clear()
    return provider


@pytest.mark.parametrize(
    ("kind", "path", "inputs"),
    [
        ("Network", "networks", _NETWORK),
        ("Config", "configs", _CONTENT),
        ("Secret", "secrets", _CONTENT),
        ("Service", "services", _SERVICE),
    ],
)
def test_an_object_whose_answer_was_lost_is_adopted(kind, path, inputs):
    provider = _lose(f"/{path}/create")

    resource = provider.create(kind, inputs)

    assert list(provider.swarm.objects.stored[path]) == [resource.id]
    assert provider.read(resource) == resource
    assert provider.machines.changes.count(f"POST /{path}/create") == 2


def test_an_adopted_service_is_not_written_again():
    provider = _lose("/services/create")

    resource = provider.create(
        "Service",
        {**_SERVICE, "spec": {**_SERVICE["spec"], "Mode": {"ReplicatedJob": {}}}},
    )

    assert f"POST /services/{resource.id}/update" not in provider.machines.changes


def test_a_network_with_a_hash_in_its_name_is_adopted():
    provider = _lose("/networks/create")
    provider.machines.lost_answers = []
    plain = provider.create("Network", _NETWORK)
    provider.machines.lost_answers = ["/networks/create"]

    resource = provider.create(
        "Network", {**_NETWORK, "spec": {**_NETWORK["spec"], "Attachable": True}}
    )

    assert resource.id != plain.id
    assert resource.state["objectName"].startswith("shop_back-")


@pytest.mark.parametrize("status", [403, 409])
def test_a_foreign_name_raises_the_engines_error(status):
    async def find():
        return None

    class Taken(SwarmClient):
        async def request(self, method, path, **options):
            raise EngineError(status, "name conflicts with an existing object")

    async def main():
        return await objects.create_or_find(
            Taken(swarm_provider.SwarmProvider("manager-0").machines, []),
            "/configs",
            {},
            find,
        )

    with pytest.raises(EngineError, match="name conflicts with an existing object"):
        virtual_time.run(main())

"""Replaced objects are deleted once they are unused; if that fails, nothing else does."""

import asyncio
import base64

import pytest

from azure_swarm.providers.swarm.transport.absence import NoManager
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import objects
from tests.doubles import swarm_provider, virtual_time

_LABELS = {"com.docker.stack.namespace": "shop"}
_CONTENT = {
    "name": "shop_motd",
    "data": base64.b64encode(b"new").decode(),
    "labels": _LABELS,
}
_PLAIN = "/configs/config-plain"
_HELD = [f"/configs/held-{index}" for index in range(5)]


class _Failing(SwarmClient):
    """A cluster that fails some requests."""

    def __init__(self, provider, failing, error):
        super().__init__(provider.machines, provider.managers)
        self._failing = failing
        self._error = error

    async def request(self, method, path, **options):
        if (method, path) in self._failing:
            raise self._error
        return await super().request(method, path, **options)


def _shop():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    plain = {
        "ID": "config-plain",
        "Version": {"Index": 1},
        "Spec": {"Name": "shop_motd", "Labels": _LABELS},
    }
    provider.swarm.objects.stored["configs"]["config-plain"] = plain
    return provider


@pytest.mark.parametrize("failing", [("DELETE", _PLAIN), ("GET", "/services")])
def test_a_create_succeeds_although_the_replaced_object_stays(failing):
    provider = _shop()
    source = SwarmClientSource()
    client = _Failing(
        provider, [failing], NoManager("No manager of the swarm answers.")
    )
    source.set(client)
    config = swarm_provider.make_type("Config", source)

    resource = virtual_time.run(
        config.create(provider.context(), config.check(_CONTENT, {}).inputs)
    )

    assert resource.id in provider.swarm.objects.stored["configs"]
    assert client.superseded == {_PLAIN}
    assert provider.warnings == [
        "Config 'config-plain' has been replaced but not removed: No manager of the swarm answers; "
        "run 'docker config rm config-plain' on a manager."
    ]


def test_replaced_objects_are_deleted_in_parallel():
    provider = _shop()
    client = _Failing(
        provider,
        [("DELETE", path) for path in _HELD],
        EngineError(400, "config is in use"),
    )
    client.superseded = set(_HELD)

    async def sweep():
        start = asyncio.get_running_loop().time()
        await objects.sweep(client, provider.warnings.append)
        return asyncio.get_running_loop().time() - start

    seconds = virtual_time.run(sweep())

    assert 30 <= seconds < 60
    assert client.superseded == set(_HELD)
    assert provider.warnings == []

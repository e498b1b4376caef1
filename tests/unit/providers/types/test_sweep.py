"""Replaced objects are deleted once they are unused; if that fails, nothing else does."""

import asyncio
import base64
import contextlib

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.manager_errors import NoManager
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from azure_swarm.providers.swarm.types import objects
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.provider_process import ProviderProcess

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
        provider, [failing], NoManager("No manager of the swarm responds.")
    )
    source.set(client)
    config = swarm_provider.make_type("Config", source)

    resource = virtual_time.run(
        config.create(provider.context(), config.check(_CONTENT, {}).inputs)
    )

    assert resource.id in provider.swarm.objects.stored["configs"]
    assert client.superseded == {_PLAIN}
    assert provider.warnings == [
        "Config 'config-plain' has been replaced but not removed: "
        "No manager of the swarm responds. "
        "Run 'docker config rm config-plain' on a manager."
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


def _service(name, kind, object_id, image="web@sha256:1"):
    """Return the inputs of a service with one config or secret."""
    file = {"File": {"Name": "motd"}, f"{kind}ID": object_id, f"{kind}Name": "motd"}
    container = {"Image": image, f"{kind}s": [file]}
    spec = {
        "Labels": _LABELS,
        "TaskTemplate": {"ContainerSpec": container},
        "Mode": {"Replicated": {"Replicas": 1}},
    }
    return {"name": name, "spec": spec}


def _deploy_with_docker(kind, *names):
    """Return a swarm whose services share an old config or secret, and its id."""
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    data = base64.b64encode(b"old").decode()
    body = {"Name": "shop_motd", "Data": data, "Labels": _LABELS}

    async def create():
        engine = await provider.machines.engine("manager-0")
        return await engine.request("POST", f"/{kind.lower()}s/create", body=body)

    old = virtual_time.run(create())["ID"]
    for name in names:
        provider.create("Service", _service(name, kind, old))
    return provider, old


@pytest.mark.parametrize("kind", ["Config", "Secret"])
def test_a_replaced_object_stays_while_a_service_may_roll_back_to_it(kind):
    provider, old = _deploy_with_docker(kind, "shop_web", "shop_api")
    stored = provider.swarm.objects.stored

    async def adopt():
        process = ProviderProcess(provider._make_client())
        new = await process.create(kind, _CONTENT)
        web = _service("shop_web", kind, new.id, "broken@sha256:2")
        with contextlib.suppress(kit.InitializationFailed):
            await process.create("Service", web, "web")
        await process.create("Service", _service("shop_api", kind, new.id), "api")

    virtual_time.run(adopt())

    assert old in stored[f"{kind.lower()}s"]


def test_the_run_after_an_interrupted_adoption_deletes_the_replaced_object():
    provider, old = _deploy_with_docker("Config", "shop_web")
    new = provider.create("Config", _CONTENT)
    web = _service("shop_web", "Config", new.id)
    context = provider.context()

    async def keep_config(type_):
        inputs = type_.check(_CONTENT, new.inputs).inputs
        changes = type_.diff(new.state, inputs)
        changes |= await type_.find_drift(context, new.id, new.state, inputs)
        if changes:
            await type_.update(context, new.id, new.state, inputs)

    async def adopt_service(type_):
        await type_.create(context, type_.check(web, {}).inputs)

    provider.run_all([("Config", keep_config), ("Service", adopt_service)])

    assert old not in provider.swarm.objects.stored["configs"]

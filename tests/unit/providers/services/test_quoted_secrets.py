"""An error that quotes the log of a failed task does not reveal the service's secrets."""

import dataclasses

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import networks
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests.doubles import swarm_provider, virtual_time

_LABELS = {"com.docker.stack.namespace": "shop"}


@pytest.fixture
def provider():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    return provider


def _make_inputs(image, secret, attachments=()):
    container = {"Image": image, "Env": [f"KEY={secret}"]}
    template = {"ContainerSpec": container, "Networks": list(attachments)}
    return {"name": "shop_web", "spec": {"Labels": _LABELS, "TaskTemplate": template}}


@pytest.mark.parametrize(
    "secret",
    ["MARKER" * 200, "\n".join(f"MARKER-of-line-{number}" for number in range(99))],
    ids=["longer-than-a-quoted-line", "more-lines-than-are-quoted"],
)
def test_a_large_secret_is_hidden(provider, secret):
    context = dataclasses.replace(provider.context(), secrets={f"KEY={secret}"})
    provider.context = lambda *_: context
    provider.swarm.objects.logs["broken:1"] = f"invalid key: {secret}\n".encode()

    with pytest.raises(kit.InitializationFailed, match=r"\[secret\]") as caught:
        provider.create("Service", _make_inputs("broken:1", secret))

    assert "MARKER" not in str(caught.value)


def test_a_secret_is_hidden_when_a_service_fails_to_leave_a_network(provider):
    spec = {"Driver": "overlay", "Labels": _LABELS}
    network = provider.create("Network", {"name": "shop_back", "spec": spec})
    provider.swarm.objects.logs["broken:1"] = b"invalid key: MARKER-key\n"
    inputs = _make_inputs("broken:1", "MARKER-key", [{"Target": network.id}])
    with pytest.raises(kit.InitializationFailed):
        provider.create("Service", inputs)
    client = SwarmClient(provider.machines, provider.managers)
    detach = networks.detach_services(
        client, network.id, "shop", seconds=60, progress=print
    )

    with pytest.raises(kit.ResourceError, match=r"invalid key: \[secret\]"):
        virtual_time.run(detach)

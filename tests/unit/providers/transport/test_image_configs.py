"""Reading the `VOLUME` paths of an image from its registry."""

import asyncio
import json

import pytest

from azure_swarm.providers.swarm.transport import image_configs, tags
from tests.doubles import memory_registry

_ACCOUNT = ":".join(memory_registry.LOGIN.values())


@pytest.fixture
def registry(monkeypatch):
    monkeypatch.delenv(tags.ONLY_MANAGERS)
    # Without Docker's client, only the registry can respond.
    monkeypatch.setenv("PATH", "")
    with memory_registry.serve() as served:
        yield served


def _list(registry, image, account=_ACCOUNT):
    reference = f"{registry.address}/{image}"
    arguments = {"images": [reference], "accounts": {registry.address: account}}
    return asyncio.run(image_configs.list_paths(arguments)).get(reference)


def test_the_paths_are_read_only_with_valid_credentials(registry):
    check = {"Test": ["CMD", "check"], "Interval": 5}
    fields = {"Volumes": {"/data/": {}}, "Healthcheck": check}
    config = json.dumps({"config": fields | {"OnBuild": ["COPY . ."]}}).encode()
    image = f"db@{registry.add_image('db', b'layer', config=config)}"

    assert _list(registry, image) == {
        "volumes": ["/data"],
        "healthCheck": {"Interval": 5},
        "hasTriggers": True,
    }
    assert _list(registry, image, "nobody:wrong") is None


def test_an_image_without_volumes_differs_from_an_unreadable_image(registry):
    registry.add_platforms("web", "1", {"unknown/unknown": b"a", "linux/arm64": b"b"})

    assert _list(registry, "web:1") == {
        "volumes": [],
        "healthCheck": {},
        "hasTriggers": False,
    }
    assert _list(registry, "web:2") is None

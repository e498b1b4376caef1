"""The account that nodes pull the image of a service with."""

from typing import Any

import pytest

from azure_swarm import testing
from azure_swarm.components.swarm import compose_stack
from tests.unit.components import samples

_SERVICE = "swarm:index:Service"


def _deploy(services, *, preview=False, **args):
    """Deploy services on a swarm with a registry of its own."""

    def program():
        model = samples.make_model(services=services)
        registry = samples.create_registry()
        all_args: Any = {
            "cluster": samples.create_cluster(),
            "model": model,
            "registry": registry,
            **args,
        }
        compose_stack.ComposeStack("shop", all_args)

    return testing.deploy(program, preview=preview)


def _find_account(image, *, preview):
    return (
        _deploy({"web": samples.make_service(image)}, preview=preview)
        .one(_SERVICE)
        .inputs.get("registryAuth")
    )


def test_nodes_pull_from_the_registry_with_its_account():
    account = {
        "username": "images-pull",
        "password": "pass-word",
        "serveraddress": "images.azurecr.io",
    }

    assert _find_account("images.azurecr.io/team/web:1", preview=False) == account


# A preview does not know the account of a new registry.
@pytest.mark.parametrize("preview", [True, False])
@pytest.mark.parametrize(
    "image", ["other.azurecr.io/team/web:1", "nginx:1.27", "team/web:1"]
)
def test_images_from_elsewhere_need_no_account(image, preview):
    assert _find_account(image, preview=preview) is None


def test_each_image_is_pulled_with_the_account_of_its_registry():
    images = {
        "web": "registry.example.org:5000/team/web:1",
        "api": "other.example.org/api@sha256:1",
        "cache": "redis:8",
        "jobs": "images.azurecr.io/jobs:1",
        "docs": "public.example.org/docs",
    }
    accounts = {
        "registry.example.org:5000": "robot:pass:word",
        "other.example.org": "robot$other:1",
        "docker.io": "team:2",
    }
    specs = {
        key: {**samples.make_service(image), "Name": key}
        for key, image in images.items()
    }

    services = _deploy(specs, registry_accounts=accounts).all(_SERVICE)
    logins = {
        service.inputs["name"]: service.inputs.get("registryAuth")
        for service in services
    }

    assert logins == {
        "web": {
            "username": "robot",
            "password": "pass:word",
            "serveraddress": "registry.example.org:5000",
        },
        "api": {
            "username": "robot$other",
            "password": "1",
            "serveraddress": "other.example.org",
        },
        "cache": {
            "username": "team",
            "password": "2",
            "serveraddress": "https://index.docker.io/v1/",
        },
        "jobs": {
            "username": "images-pull",
            "password": "pass-word",
            "serveraddress": "images.azurecr.io",
        },
        "docs": None,
    }
    assert {service.secrets for service in services} == {frozenset({"registryAuth"})}

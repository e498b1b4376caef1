"""The account that nodes pull the image of a service with."""

from typing import Any

import pytest

from azure_swarm import testing
from azure_swarm.components import inputs
from azure_swarm.components.registry import existing_registry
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


@pytest.mark.parametrize("server", ["docker.io", "index.docker.io"])
def test_the_old_name_of_docker_hub_gets_the_account_of_either_name(server):
    services = {"web": samples.make_service("index.docker.io/team/web")}

    deployed = _deploy(services, registry_accounts={server: "team:2"})

    assert deployed.one(_SERVICE).inputs["registryAuth"]["username"] == "team"


def test_docker_hub_cannot_be_the_private_registry():
    args: Any = {"server": "docker.io", "account": "team:2"}

    with pytest.raises(inputs.ComponentError) as caught:
        testing.deploy(lambda: existing_registry.ExistingRegistry("hub", args))

    assert str(caught.value) == (
        "ExistingRegistry 'hub': server must be a registry other than docker.io, where "
        "the name of an image begins with that of a user; got 'docker.io'."
    )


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

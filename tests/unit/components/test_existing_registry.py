"""An environment whose images go to a registry that exists already."""

import pytest

from tests.unit.stacks import environments

_SERVER = "registry.example.org:5000"


def test_images_are_pushed_and_pulled_with_the_account_of_the_registry_in_the_settings():
    changes = {
        "registryServer": _SERVER,
        "registryAccounts": {_SERVER: "team:pass:word"},
        "secretExpiry": "2099-11-30",
    }

    deployed = environments.deploy_changed("prod", **changes)

    images = [
        push.inputs["name"]
        for push in deployed.all("docker:index/registryImage:RegistryImage")
    ]
    logins = [
        service.inputs.get("registryAuth")
        for service in deployed.all("swarm:index:Service")
    ]
    provider = deployed.one("pulumi:providers:docker")
    assert deployed.all("azure-native:containerregistry:Registry") == []
    assert {image.partition("/")[0] for image in images} == {_SERVER}
    assert logins == [
        {"username": "team", "password": "pass:word", "serveraddress": _SERVER}
    ] * len(logins)
    assert "pass:word" in provider.inputs["registryAuth"]
    assert provider.secrets == {"registryAuth"}
    assert deployed.outputs["registry"] == _SERVER


@pytest.mark.parametrize("server", [_SERVER, "docker.io"])
def test_a_registry_without_an_account_and_docker_hub_are_refused(server):
    config = environments.make_config(
        "dev", registryServer=server, registryAccounts={"docker.io": "team:pass-word"}
    )

    assert environments.refusal_of_settings("dev", config) == (
        "Pulumi.dev.yaml: azure-swarm:registryServer must be a registry other than "
        f"docker.io with credentials in registryAccounts; got '{server}'."
    )


def test_a_registry_of_blobs_is_refused_beside_one_that_exists():
    accounts = {_SERVER: "team:pass-word"}
    config = environments.make_config(
        "dev", registryServer=_SERVER, registryAccounts=accounts, registryKind="blob"
    )

    assert environments.refusal_of_settings("dev", config) == (
        "Pulumi.dev.yaml: azure-swarm:registryKind must be acr, the default, "
        "since registryServer is "
        "registry.example.org:5000; got 'blob'."
    )

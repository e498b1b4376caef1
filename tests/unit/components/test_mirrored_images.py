"""Images of other registries that nodes pull from copies in the private one."""

from typing import Any

import pulumi
import pytest

from azure_swarm import testing
from azure_swarm.components.swarm import compose_stack
from tests.unit.components import samples

_COPY = "swarm:index:ImageCopy"
_SERVICE = "swarm:index:Service"


def _deploy(image, patterns):
    def program():
        args: Any = {
            "cluster": samples.create_cluster(),
            "model": samples.make_model(services={"web": samples.make_service(image)}),
            "registry": samples.create_registry(),
            "registry_accounts": {"registry.example.org:5000": "robot:pass-word"},
            "mirrored_images": patterns,
        }
        compose_stack.ComposeStack("shop", args)

    return testing.deploy(program)


@pytest.mark.parametrize(
    ("image", "pattern", "repository", "account"),
    [
        ("redis:8", "*", "mirror/docker.io/library/redis", None),
        ("grafana/grafana:12", "docker.io/*", "mirror/docker.io/grafana/grafana", None),
        (
            "index.docker.io/team/web",
            "index.docker.io/*",
            "mirror/index.docker.io/team/web",
            None,
        ),
        (
            "registry.example.org:5000/web",
            "*/web",
            "mirror/registry.example.org-5000/web",
            "robot",
        ),
    ],
)
def test_nodes_pull_a_copy_from_the_private_registry(
    image, pattern, repository, account
):
    deployed = _deploy(image, (pattern,))

    copy = deployed.one(_COPY).inputs
    service = deployed.one(_SERVICE).inputs
    assert (copy["source"], copy["repository"], copy["login"]["username"]) == (
        image,
        repository,
        "images-push",
    )
    assert (copy.get("sourceLogin") or {}).get("username") == account
    pulled = service["spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
    assert pulled == f"images.azurecr.io/{repository}@{testing.DIGEST}"
    assert service["registryAuth"]["username"] == "images-pull"


def test_an_image_with_the_old_name_of_docker_hub_stays_with_a_warning(monkeypatch):
    warned = []
    monkeypatch.setattr(pulumi, "warn", lambda text, _resource: warned.append(text))

    deployed = _deploy("index.docker.io/team/web", ("docker.io/*",))

    assert deployed.names(_COPY) == []
    assert warned == [
        "The image of service 'shop_web' must begin with docker.io to be copied as "
        "mirroredImages says; got 'index.docker.io/team/web'."
    ]


@pytest.mark.parametrize("pattern", ["quay.io/*", "docker.io/library/red"])
def test_nodes_pull_other_images_from_where_they_are(pattern):
    deployed = _deploy("redis:8", (pattern,))

    assert deployed.names(_COPY) == []
    assert (
        deployed.one(_SERVICE).inputs["spec"]["TaskTemplate"]["ContainerSpec"]["Image"]
        == "redis:8"
    )

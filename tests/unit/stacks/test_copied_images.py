"""A stack that runs the images of another one."""

import re

import pytest

from azure_swarm import testing
from azure_swarm.components import inputs
from azure_swarm.stacks import platform, settings
from tests.unit.stacks import environments

pytestmark = pytest.mark.slow

_COPY = "swarm:index:ImageCopy"
_SERVICE = "swarm:index:Service"
_OLD, _NEW = (f"sha256:{digit * 64}" for digit in "12")
_LOGIN = {
    "username": "images-pull",
    "password": "hidden-1",
    "serveraddress": "crtest.azurecr.io",
}
_IMAGES = {
    f"shop_{name}": f"crtest.azurecr.io/shop/{name}@{_NEW}"
    for name in ("api", "edge", "store", "web")
}


def _deploy(source, **changes):
    """Deploy prod with the images of test, which has these outputs."""
    config = environments.make_config("prod", **{"imagesFrom": "test", **changes})
    answers = {
        "images-from": {
            "outputs": source,
            "secretOutputNames": ["registryLogin"],
        }
    }
    return testing.deploy(
        lambda: platform.deploy(settings.load()),
        stack="prod",
        settings=config,
        answers=answers,
    )


def _get_images(deployed):
    specs = {service.name: service.inputs["spec"] for service in deployed.all(_SERVICE)}
    return {
        name: spec["TaskTemplate"]["ContainerSpec"]["Image"]
        for name, spec in specs.items()
    }


def test_images_come_from_the_other_stack_and_none_is_built():
    deployed = _deploy({"images": _IMAGES, "registryLogin": _LOGIN})

    copy = deployed.one(_COPY, "shop_web-copy")
    server = deployed.outputs["registry"]
    assert copy.inputs["source"] == _IMAGES["shop_web"]
    assert copy.inputs["sourceLogin"] == _LOGIN
    assert copy.inputs["login"]["username"] == "images-push"
    assert {"sourceLogin", "login"} <= {path.partition(".")[0] for path in copy.secrets}
    assert _get_images(deployed)["shop_web"] == f"{server}/shop/web@{_NEW}"
    assert deployed.names("docker:index/remoteImage:RemoteImage") == []


def test_a_digest_that_the_other_stack_no_longer_runs_must_be_in_the_registry():
    deployed = _deploy(
        {"images": _IMAGES, "registryLogin": _LOGIN},
        imageDigests={"shop_web": _OLD, "shop_api": _NEW},
    )

    server = deployed.outputs["registry"]
    assert (
        deployed.one(_COPY, "shop_web-copy").inputs["source"]
        == f"{server}/shop/web@{_OLD}"
    )
    assert deployed.one(_COPY, "shop_api-copy").inputs["source"] == _IMAGES["shop_api"]
    assert _get_images(deployed)["shop_web"] == f"{server}/shop/web@{_OLD}"


def test_digests_alone_stand_for_builds_even_if_the_other_stack_is_gone():
    deployed = _deploy({}, imagesFrom="", imageDigests={"shop_web": _OLD})

    assert deployed.names(_COPY) == ["shop_web-copy"]
    assert "shop_web-build" not in deployed.names(
        "docker:index/remoteImage:RemoteImage"
    )
    assert "shop_api-build" in deployed.names("docker:index/remoteImage:RemoteImage")


def test_images_that_ran_in_no_successful_up_are_refused():
    with pytest.raises(inputs.ComponentError) as refused:
        _deploy({})

    # Any service may be the first.
    assert re.fullmatch(
        r"Cannot copy the image of shop_\w+, because stack test does not run it. Available images: none\.",
        str(refused.value),
    )


def test_a_stack_offers_its_images_and_the_login_that_pulls_them():
    exported = environments.deploy_changed("dev", monitoring=True).outputs

    # Each stack builds the images of its monitoring itself.
    assert sorted(exported["images"]) == [
        "shop_api",
        "shop_edge",
        "shop_store",
        "shop_web",
    ]
    assert (
        exported["images"]["shop_web"]
        == f"{exported['registry']}/shop/web@{testing.DIGEST}"
    )
    assert exported["registryLogin"]["username"] == "images-pull"


@pytest.mark.parametrize(
    ("setting", "value", "expected"),
    [
        (
            "imagesFrom",
            "prod",
            "imagesFrom must be another stack, or empty to build the images; got 'prod'",
        ),
        ("imagesFrom", "a/b", "imagesFrom must be the name of a stack"),
        (
            "imageDigests",
            {"shop_web": "v1"},
            "must be a digest such as 'sha256:…' with 64 hexadecimal digits",
        ),
        (
            "imageDigests",
            {"shop_wbe": _OLD},
            r"a service whose image is built \(shop_.*; got 'shop_wbe'",
        ),
    ],
)
def test_wrong_settings_are_refused(setting, value, expected):
    with pytest.raises(inputs.ComponentError, match=expected):
        _deploy({"images": _IMAGES}, **{setting: value})


def test_a_registry_that_only_hosts_reach_is_reached_through_the_other_stack():
    offered = environments.deploy_changed("test", registryKind="blob").outputs
    ((address, end),) = offered["access"]["forwards"].items()
    assert offered["images"]["shop_web"] == f"{address}/shop/web@{testing.DIGEST}"
    assert offered["registryLogin"]["serveraddress"] == address

    deployed = _deploy(offered)

    connection = deployed.one("pulumi:providers:swarm", "images-from").inputs
    assert (connection["forwards"], connection["jumpHost"]) == (
        {address: end},
        offered["access"]["jumpHost"],
    )
    assert deployed.one(_COPY, "shop_web-copy").provider == "images-from"


def test_other_registries_need_no_connection_to_the_other_stack():
    deployed = _deploy(environments.deploy_environment("test").outputs)

    assert set(
        deployed.one("pulumi:providers:swarm", "images-from").inputs.values()
    ) == {None}

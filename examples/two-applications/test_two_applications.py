"""Both applications get their images from the registry of the cluster."""

import pathlib

from azure_swarm import testing

PROJECT = pathlib.Path(__file__).parent


def test_each_application_has_its_url() -> None:
    urls = testing.deploy(PROJECT).outputs["urls"]

    assert urls == {
        "blog_page:80": "http://address-of-apps-edge-ip",
        "status_page:8080": "http://address-of-apps-edge-ip:8080",
    }


def test_images_are_in_the_registry() -> None:
    deployed = testing.deploy(PROJECT)

    pushed = [
        image.inputs["name"]
        for image in deployed.all("docker:index/registryImage:RegistryImage")
    ]
    assert {name.partition("/")[0] for name in pushed} == {deployed.outputs["registry"]}

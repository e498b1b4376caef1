"""Networks, configs and secrets that one application declares and another one uses as external."""

from typing import Any

import pytest

from azure_swarm import testing
from azure_swarm.components import inputs
from azure_swarm.components.swarm import compose_stack
from tests.unit.components import samples
from tests.unit.stacks import environments

_SHOP = """
services: {web: {image: nginx, networks: [front]}}
networks: {front: {}}
configs: {motd: {content: hello}}
secrets: {password: {content: hidden}}
"""
_BLOG = """
services: {web: {image: nginx, networks: [shop], configs: [motd], secrets: [password]}}
networks: {shop: {external: true, name: shop_front}}
configs: {motd: {external: true, name: shop_motd}}
secrets: {password: {external: true, name: shop_password}}
"""


def _read(folder, **files):
    models = {}
    for name, text in files.items():
        (folder / f"{name}.yaml").write_text(text)
        models[name] = compose_stack.read_compose_files(
            name, [str(folder / f"{name}.yaml")]
        ).model
    return models


def _join(network, external):
    networks = (
        f"{{own: {{name: {network}}}, other: {{external: true, name: {external}}}}}"
    )
    return f"services: {{web: {{image: nginx, networks: [own, other]}}}}\nnetworks: {networks}"


def _declare(models):
    cluster = samples.create_cluster()
    shop = compose_stack.ComposeStack(
        "shop", {"cluster": cluster, "model": models["shop"]}
    )
    compose_stack.ComposeStack(
        "blog", {"cluster": cluster, "model": models["blog"], "external_from": [shop]}
    )


def test_an_external_object_is_that_of_the_application_that_declares_it(tmp_path):
    models = _read(tmp_path, shop=_SHOP, blog=_BLOG)

    service = testing.deploy(lambda: _declare(models)).one(
        "swarm:index:Service", "blog_web"
    )

    task: dict[str, Any] = service.inputs["spec"]["TaskTemplate"]
    (config,) = task["ContainerSpec"]["Configs"]
    (secret,) = task["ContainerSpec"]["Secrets"]
    assert [network["Target"] for network in task["Networks"]] == ["id-of-shop_front"]
    assert (config["ConfigID"], config["ConfigName"]) == (
        "id-of-shop_motd",
        "shop_motd-hash",
    )
    assert (secret["SecretID"], secret["SecretName"]) == (
        "id-of-shop_password",
        "shop_password-hash",
    )
    # So Pulumi creates the service after these, and deletes it before them.
    assert {"shop_front", "shop_motd", "shop_password"} <= set(service.depends_on)


def test_the_program_resolves_external_objects_whatever_the_order_of_its_applications(
    tmp_path,
):
    _read(tmp_path, shop=_SHOP, blog=_BLOG)

    deployed = environments.deploy_changed(
        "dev",
        applications=[
            f"blog={tmp_path / 'blog.yaml'}",
            f"shop={tmp_path / 'shop.yaml'}",
        ],
    )

    assert "shop_front" in deployed.one("swarm:index:Service", "blog_web").depends_on


def test_applications_are_ordered_by_the_objects_that_they_use(tmp_path):
    models = _read(
        tmp_path, a=_join("a", "b"), b=_join("b", "c"), c=_join("c", "by-hand")
    )

    assert compose_stack.order_stacks(models) == {"c": [], "b": ["c"], "a": ["b"]}


def test_applications_that_use_each_other_are_refused(tmp_path):
    models = _read(tmp_path, a=_join("a", "b"), b=_join("b", "a"))

    with pytest.raises(inputs.ComponentError) as refused:
        compose_stack.order_stacks(models)

    assert str(refused.value) == (
        "Applications must not use each other's networks, "
        "configs and secrets in a cycle; got a -> b -> a."
    )

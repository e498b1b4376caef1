"""Container names and links that a swarm resolves only as network aliases."""

import pytest
import yaml

from azure_swarm import compose
from azure_swarm.compose import aliases
from azure_swarm.engine_api import Service

CACHE = {"image": "memcached", "container_name": "shop-cache"}
WEB = {"image": "web"}


def load(folder, web=WEB, cache=CACHE, **sections):
    file = folder / "compose.yaml"
    content = {"services": {"web": web, "cache": cache}, **sections}
    file.write_text(yaml.safe_dump(content))
    return compose.load([file], "st", environment={})


def read_aliases(model, name="cache"):
    networks = Service(model.services[name]).networks
    return {network["Target"]: network["Aliases"] for network in networks}


@pytest.mark.parametrize("sections", [{}, {"version": "3.8"}])
def test_a_container_name_resolves_on_the_own_networks(tmp_path, sections):
    cache = CACHE | {"networks": ["back", "edge"]}
    networks = {"back": None, "edge": {"external": True}}

    model = compose.convert(load(tmp_path, cache=cache, networks=networks, **sections))

    assert read_aliases(model) == {
        "net:edge": ["cache"],
        "net:st_back": ["shop-cache", "cache"],
    }
    assert model.warnings == []


def test_an_inherited_name_resolves_only_for_its_heir(tmp_path):
    base = "services: {base: {container_name: '${A:-kept}', networks: [default]}}"
    (tmp_path / "base.yaml").write_text(base)
    heir = WEB | {"extends": {"file": "base.yaml", "service": "base"}}

    model = compose.convert(load(tmp_path, heir | {"container_name": "site"}, heir))

    assert read_aliases(model) == {"net:st_default": ["kept", "cache"]}
    assert read_aliases(model, "web") == {"net:st_default": ["site", "web"]}


@pytest.mark.parametrize(
    ("web", "name"),
    [
        ({}, "Web"),
        ({}, "st_web"),
        ({"container_name": "shared"}, "shared"),
        ({"hostname": "shared"}, "shared"),
        ({"networks": {"default": {"aliases": ["shared"]}}}, "shared"),
    ],
)
def test_two_services_never_share_a_name(tmp_path, web, name):
    project = load(tmp_path, WEB | web, CACHE | {"container_name": name})

    model = compose.convert(project)

    assert read_aliases(model) == {"net:st_default": ["cache"]}
    assert "another service has that name" in model.warnings[0].reason


@pytest.mark.parametrize(
    "keys",
    [
        {"container_name": "cache"},
        {"container_name": "st_cache"},
        {"networks": {"default": {"aliases": ["shop-cache"]}}},
    ],
)
def test_a_name_that_already_resolves_changes_nothing(tmp_path, keys):
    plain = compose.convert(
        load(tmp_path, cache=CACHE | keys | {"container_name": None})
    )

    model = compose.convert(load(tmp_path, cache=CACHE | keys))

    assert (model.services, model.warnings) == (plain.services, [])


def test_a_name_without_an_own_network_causes_a_warning(tmp_path):
    cache = CACHE | {"networks": ["edge"]}
    networks = {"edge": {"external": True}}

    model = compose.convert(load(tmp_path, cache=cache, networks=networks))

    (warning,) = model.warnings
    assert read_aliases(model) == {"net:edge": ["cache"]}
    assert "that name does not resolve" in warning.reason
    assert not warning.is_harmless


def test_the_alias_of_a_link_is_missing_from_the_linked_service(tmp_path):
    links = ["cache", "cache:cache", "cache:shop-cache", "cache:memory"]

    project = load(tmp_path, WEB | {"links": links})

    assert aliases.list_missing(project) == {"cache": ["memory"]}


@pytest.mark.parametrize(
    "keys",
    [
        {"environment": {"URL": "memcached://user:word@Shop-Cache:11211/0"}},
        {"command": "serve --cache=shop-cache"},
        {"healthcheck": {"test": "nc -z shop-cache 11211"}},
        {"volumes": ["./app.ini:/app.ini"]},
    ],
)
def test_the_hosts_in_settings_and_files_are_listed(tmp_path, keys):
    (tmp_path / "app.ini").write_text("server = shop-cache:11211\n")
    project = load(tmp_path, WEB | keys)

    assert "shop-cache" in aliases.list_hosts(project, project.services["web"])


def test_a_name_is_added_to_the_networks_that_do_not_have_it(tmp_path):
    joined = {"back": None, "default": {"aliases": ["shop-cache"]}}
    project = load(
        tmp_path, cache=CACHE | {"networks": joined}, networks={"back": None}
    )

    found = read_aliases(compose.convert(project))

    assert list(found.values()) == [["shop-cache", "cache"]] * 2

"""Container names and links that a swarm resolves only as network aliases."""

import pytest

from azure_swarm import compose
from azure_swarm.compose import aliases

_CACHE = "image: memcached, container_name: shop-cache"


def _load(folder, web, cache=_CACHE, rest=""):
    (folder / "conf").mkdir()
    (folder / "conf/app.ini").write_text("server = shop-cache:11211\n")
    (folder / "web.env").write_text("CACHE=shop-cache\n")
    file = folder / "compose.yaml"
    file.write_text(
        f"services:\n  web: {{image: web, {web}}}\n  cache: {{{cache}}}\n{rest}"
    )
    return compose.load([file], "st", environment={})


@pytest.mark.parametrize(
    "web",
    [
        "environment: {HOST: shop-cache}",
        "environment: {URL: 'memcached://user:word@Shop-Cache:11211/0'}",
        "env_file: web.env",
        "command: serve --cache=shop-cache",
        "entrypoint: [wait-for, 'shop-cache:11211']",
        "healthcheck: {test: nc -z shop-cache 11211}",
        "labels: {upstream: 'http://shop-cache'}",
        "deploy: {labels: {upstream: shop-cache}}",
        "volumes: ['./conf/app.ini:/app.ini']",
        "volumes: ['./conf:/conf:ro']",
    ],
)
def test_a_container_name_that_another_service_uses_is_missing(tmp_path, web):
    assert aliases.list_missing(_load(tmp_path, web)) == {"cache": ["shop-cache"]}


@pytest.mark.parametrize("source", ["file: conf/app.ini", "content: host shop-cache"])
def test_a_config_counts_as_use(tmp_path, source):
    project = _load(tmp_path, "configs: [app]", rest=f"configs: {{app: {{{source}}}}}")

    assert aliases.list_missing(project) == {"cache": ["shop-cache"]}


def test_a_mounted_file_still_counts_after_it_has_become_a_config(tmp_path):
    project = _load(tmp_path, "volumes: ['./conf:/conf:ro']")

    compose.attach_local_files(project)

    assert aliases.list_missing(project) == {"cache": ["shop-cache"]}


@pytest.mark.parametrize(
    "web",
    [
        "environment: {HOST: cache}",
        "environment: {HOST: shop-cache-2, OTHER: shop-cache.example.org}",
        "environment: {DB_USER: shop-cache, FILE: /etc/shop-cache/file}",
        "volumes: ['./compose.yaml:/compose.yaml', './missing:/missing']",
        "links: [cache, 'cache:cache']",
    ],
)
def test_a_container_name_that_no_service_calls_is_not_missing(tmp_path, web):
    assert aliases.list_missing(_load(tmp_path, web)) == {}


@pytest.mark.parametrize(
    "cache",
    [
        f"{_CACHE}, networks: {{default: {{aliases: [shop-cache]}}}}",
        "image: memcached, container_name: cache",
    ],
)
def test_a_name_that_resolves_is_not_missing(tmp_path, cache):
    project = _load(tmp_path, "command: [cache, shop-cache]", cache)

    assert aliases.list_missing(project) == {}


def test_the_alias_of_a_link_is_missing_from_the_linked_service(tmp_path):
    project = _load(tmp_path, "links: ['cache:memory']")

    assert aliases.list_missing(project) == {"cache": ["memory"]}


@pytest.mark.parametrize(
    ("value", "expected"),
    [("shop-cache", {}), ("'tcp://shop-cache:9092'", {"cache": ["shop-cache"]})],
)
def test_a_service_uses_its_own_name_only_with_a_port(tmp_path, value, expected):
    project = _load(tmp_path, "init: true", f"{_CACHE}, environment: {{A: {value}}}")

    assert aliases.list_missing(project) == expected

"""Proxies that see only the containers of their own host."""

import pytest

from azure_swarm.components.host import plans
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.services import placement

_SOCKET = "volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro']"
_TRAEFIK = f"image: 'traefik:v3', {_SOCKET}"
_PINNED = "deploy: {placement: {constraints: [node.role == manager]}}"


def _list_warnings(folder, proxy, web="init: true", workers=2):
    file = folder / "compose.yaml"
    file.write_text(
        f"services:\n  proxy: {{{proxy}}}\n  web: {{image: web, {web}}}\n"
        'configs: {static: {content: "providers:\\n  swarm: {}"}}'
    )
    model = compose_stack.read_compose_files("shop", [str(file)]).model
    return placement.list_warnings({"shop": model}, plans.make_plan(workers=workers))


@pytest.mark.parametrize(
    "proxy",
    [
        f"{_TRAEFIK}, command: --providers.docker",
        f"{_TRAEFIK}, command: --providers.docker.swarmMode=false",
        _TRAEFIK,
        "image: own, environment: {TRAEFIK_PROVIDERS_DOCKER_ENDPOINT: 'tcp://socket:2375'}",
        "image: nginxproxy/nginx-proxy, volumes: ['/var/run/docker.sock:/tmp/docker.sock']",
        f"image: 'lucaslorentz/caddy-docker-proxy:ci-alpine', {_SOCKET}",
    ],
)
def test_a_proxy_that_asks_one_engine_is_a_warning_with_several_hosts(tmp_path, proxy):
    (warning,) = _list_warnings(tmp_path, proxy)

    assert warning.startswith("ComposeStack 'shop': service 'proxy' is a proxy that")
    assert "Turn on the setting sites" in warning
    assert _list_warnings(tmp_path, proxy, workers=0) == []


@pytest.mark.parametrize(
    ("proxy", "web"),
    [
        (f"{_TRAEFIK}, command: --providers.swarm", "init: true"),
        (f"{_TRAEFIK}, command: --providers.docker.swarmMode=true", "init: true"),
        (f"{_TRAEFIK}, configs: [static]", "init: true"),
        (_TRAEFIK, "deploy: {labels: [traefik.enable=true]}"),
        (f"{_TRAEFIK}, {_PINNED}", _PINNED),
        ("image: traefik, command: --providers.file.directory=/routes", "init: true"),
        (f"image: portainer/agent, {_SOCKET}", "init: true"),
    ],
)
def test_a_service_that_needs_no_other_hosts_containers_is_no_warning(
    tmp_path, proxy, web
):
    assert _list_warnings(tmp_path, proxy, web) == []

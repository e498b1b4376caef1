"""Settings of the shop's compose file that must match those in its images."""

import os
import re
from typing import Any

import pytest
import yaml

from azure_swarm.components.network import ingress
from examples.shop.api.shop_api import __main__ as api_main
from examples.shop.api.shop_api import resp
from tests.apps import shop_containers

SERVICES: dict[str, Any] = yaml.safe_load(
    (shop_containers.SHOP / "compose.yaml").read_text()
)["services"]
EDGE = (shop_containers.SHOP / "edge" / "haproxy.cfg").read_text()


def _seconds(text):
    return float(text.removesuffix("s"))


def _environment(service):
    return dict(entry.split("=", 1) for entry in SERVICES[service]["environment"])


def _edge_seconds(setting):
    match = re.search(rf"^ +{setting} (\d+)s$", EDGE, re.MULTILINE)
    assert match is not None, setting
    return float(match[1])


@pytest.mark.parametrize("service", SERVICES)
def test_every_service_uses_dns_and_knows_its_node_and_digest(service):
    assert SERVICES[service]["deploy"]["endpoint_mode"] == "dnsrr"
    assert _environment(service)["NODE"] == "{{.Node.Hostname}}"
    assert _environment(service)["IMAGE_DIGEST"] == "pinned"


@pytest.mark.parametrize("service", SERVICES)
def test_every_service_has_its_own_context_and_a_health_check_that_can_run(service):
    folder = shop_containers.SHOP / SERVICES[service]["build"]["context"]

    assert (folder / "Dockerfile").read_text().startswith("FROM debian:trixie-slim\n")
    assert SERVICES[service]["healthcheck"]["test"] == ["CMD", "/healthcheck"]
    assert os.access(folder / "healthcheck", os.X_OK)


def test_the_edge_waits_longer_for_the_api_than_the_api_for_its_store():
    assert _edge_seconds("timeout server") > resp.RETRY_SECONDS


def test_services_stop_within_their_grace_period():
    api_stop = _seconds(SERVICES["api"]["stop_grace_period"])
    edge_stop = _seconds(SERVICES["edge"]["stop_grace_period"])

    assert (
        float(_environment("api")["DRAIN_SECONDS"]) + api_main.FINISH_SECONDS < api_stop
    )
    assert (
        _seconds(_environment("edge")["GRACE"]) + _edge_seconds("timeout server")
        < edge_stop
    )


def test_the_load_balancer_uses_a_new_edge_before_the_next_one_stops():
    deploy = SERVICES["edge"]["deploy"]

    for step in ("update_config", "rollback_config"):
        assert _seconds(deploy[step]["delay"]) >= ingress.NOTICE_SECONDS
    assert _seconds(_environment("edge")["GRACE"]) >= ingress.NOTICE_SECONDS


@pytest.mark.parametrize("service", ["web", "api"])
def test_the_edge_notices_a_leaving_task_while_it_still_serves(service):
    # The edge drops a task after six failed checks, half a second apart. That takes 3
    # s, which this bound includes.
    noticed_after = 1.5 + _edge_seconds("timeout check")

    assert noticed_after < float(_environment(service)["DRAIN_SECONDS"])

"""What the real Traefik logs and counts with the setting `accessLogs`.

Where an older Traefik stands in for the official image, its log has no paths.
"""

import json
import subprocess

import pytest

from azure_swarm import sites
from azure_swarm.components.swarm.sites import request_log
from tests import waiting
from tests.client import declared_sites
from tests.client.declared_sites import SECONDS, docker

SHOP = "shop.acme.com"
TOKEN = "hush-4f1c9a"
LABELS = {
    "routers.shop.rule": f"Host(`{SHOP}`)",
    "routers.down.rule": f"Host(`{SHOP}`) && PathPrefix(`/down`)",
    "routers.down.service": "down",
    "services.down.loadbalancer.server.port": 1,
}


@pytest.fixture(scope="module")
def version():
    return declared_sites.read_traefik_version()


@pytest.fixture(scope="module")
def proxy(tmp_path_factory):
    """A proxy that has served one request, and failed another that is full of secrets."""
    with declared_sites.Sites(tmp_path_factory.mktemp("sites")) as running:
        running.declare(LABELS)
        running.store(SHOP)
        running.start_caddy()
        started = running.start_proxy()
        started.client = running.gateway
        headers = {
            "Authorization": f"Bearer {TOKEN}",
            "Cookie": f"session={TOKEN}",
            "Referer": f"https://{SHOP}/?token={TOKEN}",
            "X-Forwarded-For": TOKEN,
        }
        assert started.ask(SHOP).status == 200
        assert (
            started.ask(SHOP, f"/down/1?token={TOKEN}", headers=headers).status == 502
        )
        yield started


def read_log(proxy):
    """Return the proxy's output, once it has the failed request."""

    def read():
        output = subprocess.run(["docker", "logs", proxy.name], capture_output=True)
        log = (output.stdout + output.stderr).decode()
        return log if '"DownstreamStatus":502' in log else None

    return waiting.wait_for(read, SECONDS, "the request is logged")


def test_a_line_has_time_client_host_status_duration_and_service(proxy, version):
    request = json.loads(read_log(proxy).splitlines()[-1])

    assert request.pop("time").endswith("Z")
    assert request.pop("Duration") > 0
    path = {"RequestPath": "/down/1"} if request_log.can_log_paths(version) else {}
    assert request == {
        "ClientHost": proxy.client,
        "DownstreamStatus": 502,
        "RequestHost": SHOP,
        "RequestMethod": "GET",
        "RouterName": "down@http",
        "ServiceAddr": "shop_web:1",
        "level": "info",
        "msg": "",
        **path,
    }


def test_no_query_cookie_or_credential_is_logged(proxy):
    assert TOKEN not in read_log(proxy)


def test_the_exchange_of_certificates_is_not_logged(proxy):
    assert f"{proxy.address}:8082" not in read_log(proxy)
    assert "/held/" not in read_log(proxy)


def test_the_metrics_are_served_only_inside_the_container(proxy):
    url = f"http://127.0.0.1:{sites.METRICS_PORT}/metrics"

    metrics = docker("exec", proxy.name, "wget", "-qO-", "-Y", "off", url)

    assert 'traefik_router_requests_total{code="502",method="GET"' in metrics
    with pytest.raises(ConnectionRefusedError):
        proxy.ask(proxy.address, "/metrics", sites.METRICS_PORT)
    assert proxy.ask(proxy.address, "/metrics", 8443).status == 404

"""What the real Traefik and Caddy do in the containers that `sites` declares."""

import base64
import hashlib
import json
import shutil
import subprocess
import time

import pytest

from azure_swarm.components.swarm.sites import built_in
from tests import waiting
from tests.client import declared_sites
from tests.client.declared_sites import SECONDS, docker
from tests.upgrade import releases

SHOP = "shop.acme.com"
OLD = "old.acme.net"
TWO_NAMES = {"routers.shop.rule": f"Host(`{SHOP}`) || Host(`{OLD}`)"}
WITH_PASSWORD = {
    **TWO_NAMES,
    "routers.shop.middlewares": "closed",
    "middlewares.closed.basicauth.users": "me:hash",
}
PORTS = 20
CDN = ("198.51.100.0/24",)
# By name, a middleware of a router that is on both ports.
MIDDLEWARES = {
    "plain": {"headers.framedeny": "true"},
    "buffer": {"buffering.maxrequestbodybytes": 500_000_000},
    "office": {
        "ipallowlist.sourcerange": "203.0.113.7",
        "ipallowlist.ipstrategy.depth": 1,
    },
    "rate": {"ratelimit.average": 1, "ratelimit.period": "1h", "ratelimit.burst": 1},
    "login": {
        "forwardauth.authresponseheaders": "X-Auth-User,X-Auth-Role",
        "forwardauth.authresponseheadersregex": "^X-Team-",
    },
}


@pytest.fixture
def sites(tmp_path):
    with declared_sites.Sites(tmp_path) as created:
        yield created


@pytest.fixture(scope="module")
def running(tmp_path_factory):
    """Yield sites with `MIDDLEWARES`, whose proxy trusts this machine as a CDN."""
    with declared_sites.Sites(tmp_path_factory.mktemp("sites")) as sites:
        labels = {"middlewares.login.forwardauth.address": f"http://web:{sites.port}"}
        for name, options in MIDDLEWARES.items():
            labels[f"routers.{name}.rule"] = f"Host(`{name}.acme.com`)"
            labels[f"routers.{name}.entrypoints"] = "web,websecure"
            labels[f"routers.{name}.middlewares"] = name
            labels |= {f"middlewares.{name}.{key}": options[key] for key in options}
        sites.labels = labels
        sites.declare(labels, trusted_proxies=(f"{sites.gateway}/32", "2001:db8::/32"))
        sites.store(SHOP)
        sites.start_caddy()
        sites.start_proxy()
        yield sites


@pytest.fixture(scope="module")
def small(running):
    """Return a proxy with few ports, little memory and little patience, which does not trust us."""
    running.declare(running.labels, sites_timeout_seconds=1, trusted_proxies=CDN)
    return running.start_proxy(
        f"--sysctl=net.ipv4.ip_local_port_range=40000 {40000 + PORTS - 1}"
    )


def start(sites):
    sites.start_caddy()
    return sites.start_proxy()


def test_a_dead_name_holds_up_no_renewal_no_route_and_no_new_proxy(sites):
    sites.declare(TWO_NAMES)
    sites.store(SHOP, days_left=35)
    sites.store(OLD, days_left=-15)
    cleaning = sites.storage / "last_clean.json"
    now = declared_sites.from_now(0).isoformat()
    cleaning.write_text(json.dumps({"tls": {"timestamp": now}}))
    proxy = start(sites)

    sites.stop_caddy()
    cleaning.unlink()
    renewed = sites.store(SHOP, days_left=89)
    sites.declare(WITH_PASSWORD)
    sites.start_caddy()
    waiting.wait_for(lambda: not sites.find_file(OLD).exists(), SECONDS, "Caddy cleans")
    new = sites.start_proxy()

    assert [each.read_serial(SHOP) for each in (proxy, new)] == [renewed, renewed]
    assert proxy.ask(SHOP).status == 401


@pytest.mark.long
def test_each_name_goes_over_to_a_new_authority_by_itself(sites):
    sites.declare(TWO_NAMES)
    sites.store(SHOP)
    kept = sites.store(OLD)
    proxy = start(sites)

    sites.declare(WITH_PASSWORD, acme_directory="https://127.0.0.1:1/second")
    new = sites.store(SHOP)
    sites.start_caddy()

    assert [proxy.read_serial(name) for name in (SHOP, OLD)] == [new, kept]
    assert proxy.ask(SHOP).status == 401


def test_certificates_outlive_their_volume_while_routes_and_proxies_change(sites):
    sites.declare(TWO_NAMES)
    serials = [sites.store(name) for name in (SHOP, OLD)]
    proxy = start(sites)

    # First one file, then all.
    sites.find_file(OLD).with_suffix(".key").unlink()
    sites.wait_for_polls(proxy)
    sites.stop_caddy()
    shutil.rmtree(sites.storage)
    sites.declare(WITH_PASSWORD)
    sites.start_caddy()
    new = sites.start_proxy()

    assert [proxy.read_serial(name) for name in (SHOP, OLD)] == serials
    assert [new.read_serial(name) for name in (SHOP, OLD)] == serials
    assert proxy.ask(SHOP).status == 401


@pytest.mark.long
def test_the_proxies_of_a_release_go_on_with_this_caddy_and_back(sites, monkeypatch):
    releases.unpack_files("f74b921", sites.folder / "release")
    released = sites.folder / "release/components/swarm/sites/files"
    current = built_in._FILES
    monkeypatch.setattr(built_in, "_FILES", released)
    sites.declare(TWO_NAMES)
    serial = sites.store(SHOP)
    old = start(sites)

    monkeypatch.setattr(built_in, "_FILES", current)
    sites.declare(WITH_PASSWORD)
    sites.start_caddy()
    new = sites.start_proxy()
    forth = [(proxy.read_serial(SHOP), proxy.ask(SHOP).status) for proxy in (old, new)]

    monkeypatch.setattr(built_in, "_FILES", released)
    sites.declare(TWO_NAMES)
    sites.start_caddy()
    back = [(proxy.read_serial(SHOP), proxy.ask(SHOP).status) for proxy in (old, new)]

    assert forth == [(serial, 401)] * 2
    assert back == [(serial, 200)] * 2


@pytest.mark.long
def test_a_proxy_with_new_keys_starts_beside_one_with_the_old(sites):
    sites.declare(TWO_NAMES)
    serial = sites.store(SHOP)
    start(sites)

    sites.create_keys()
    sites.proxies.clear()

    assert start(sites).read_serial(SHOP) == serial


def test_the_copy_in_a_proxy_shows_no_private_key(running):
    password = hashlib.sha256(running.secrets["certificates_key"]).hexdigest()
    path = f"/held/{hashlib.sha256(password.encode()).hexdigest()}"

    copy = running.proxies[0].ask(SHOP, path, port=8082).getheader("Held")

    assert b"PRIVATE KEY" not in base64.b64decode(copy, validate=True)


def test_a_poll_does_not_make_the_proxy_forget_a_rate_limit(running):
    proxy = running.proxies[0]

    def remembers():
        proxy.ask("rate.acme.com")
        running.wait_for_polls(proxy, 4)
        return proxy.ask("rate.acme.com").status == 429

    # A new proxy reloads again if it polls before it has applied the first answer.
    waiting.wait_for(remembers, SECONDS, "the limit outlasts several polls")


def test_buffering_passes_large_bodies_in_files_that_do_not_stay(running):
    proxy = running.proxies[0]
    body = bytes(range(256)) * 40_000

    answer = proxy.ask("buffer.acme.com", body=body)

    assert (answer.status, answer.body == body) == (200, True)
    assert docker("exec", proxy.name, "stat", "-fc%T", "/tmp") != "tmpfs"
    waiting.wait_for(
        lambda: not docker("exec", proxy.name, "ls", "/tmp"), SECONDS, "/tmp is empty"
    )


@pytest.mark.parametrize("port", [8080, 8443])
def test_only_a_trusted_proxy_can_name_the_client(running, small, port):
    def visit(proxy, client):
        headers = {"X-Forwarded-For": client}
        return proxy.ask("office.acme.com", port=port, headers=headers).status

    assert visit(running.proxies[0], "203.0.113.7") == 200
    assert visit(running.proxies[0], "203.0.113.8") == 403
    assert visit(small, "203.0.113.7") == 403


def test_forward_auth_removes_other_spellings_of_its_headers(running):
    sent = ["X_Auth_User", "x.auth-role", "X-Team-Lead", "Api_key", "X-Auth-Users"]

    answer = running.proxies[0].ask(
        "login.acme.com", headers=dict.fromkeys(sent, "own")
    )

    seen = json.loads(answer.body)
    assert {name for name in seen if seen[name] == "own"} == {"Api_key", "X-Auth-Users"}
    assert (seen["X-Auth-User"], seen["X-Team-Name"]) == ("guest", "visitors")


def begin_upload(connection):
    connection.request(
        "POST", "/", b"a", {"Host": "plain.acme.com", "Content-Length": 2}
    )


def test_an_upload_gets_the_time_that_is_set(running, small):
    running.declare(running.labels, sites_timeout_seconds=0, trusted_proxies=CDN)
    patient = running.start_proxy()
    began = time.monotonic()

    with (
        patient.connect("plain.acme.com") as slow,
        small.connect("plain.acme.com") as secure,
        small.connect("plain.acme.com", 8080) as plain,
    ):
        for connection in (slow, secure, plain):
            begin_upload(connection)
        statuses = [connection.getresponse().status for connection in (secure, plain)]
        seconds = time.monotonic() - began
        slow.send(b"b")

        assert slow.getresponse().read() == b"ab"
    assert min(statuses) >= 400
    assert seconds >= 1


def test_a_busy_site_uses_its_ports_again_within_seconds(small):
    statuses = []

    def has_served_enough():
        statuses.append(small.ask("plain.acme.com", port=8080).status)
        return statuses.count(200) > PORTS + 5

    # Otherwise a port rests for 60 seconds.
    waiting.wait_for(has_served_enough, SECONDS, "more requests pass than ports exist")


def test_an_image_with_another_traefik_than_its_tag_is_only_for_the_sandbox():
    declared_sites.build_image("proxy")
    docker("tag", "traefik:v3.7.1", "traefik:v3.99.0")
    command = declared_sites.list_build_arguments("proxy", TRAEFIK_VERSION="3.99.0")

    done = subprocess.run(["docker", *command], capture_output=True, text=True)
    docker("rmi", "traefik:v3.99.0")

    assert done.returncode != 0
    assert "replace it with: docker pull traefik:v3.99.0" in done.stderr
    assert docker(
        *declared_sites.list_build_arguments("proxy", TRAEFIK_VERSION="3.7.1")
    )


def test_each_proxy_counts_a_rate_limit_by_itself(running, small):
    def is_limited():
        return running.proxies[0].ask("rate.acme.com").status == 429

    waiting.wait_for(is_limited, SECONDS, "the first proxy limits this client")

    assert small.ask("rate.acme.com").status == 200

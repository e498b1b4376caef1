"""Sites lose no request while certificates, routes, proxies and hosts change.

They have an environment of their own, whose certificates last five minutes.
"""

import contextlib
import functools
import time
import urllib.request

import pytest

from tests import load, waiting
from tests.day_two import table
from tests.day_two.test_hosts import NOTICED_SECONDS
from tests.day_two.test_reboots import list_boots
from tests.e2e import environment, mishaps, with_sites
from tests.e2e.with_sites import CHAT, CHAT_FILE, SHOP

LIFETIME = 300
PAGES = [("GET", "/", None)]


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    """Yield an environment that has run without `sites` first."""
    folder = tmp_path_factory.mktemp("sites")
    settings = {"addressSpace": "10.126.0.0/16", "storageHost": "worker-0"}
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("SANDBOX_CERTIFICATE_SECONDS", str(LIFETIME))
        with with_sites.create(folder, "azsw-day2-sites", settings) as created:
            created.pulumi("config", "rm", "--path", "applications[1]")
            created.run("up")
            created.pulumi(
                "config", "set", "--path", "applications[1]", f"chat={CHAT_FILE}"
            )
            created.configure(sites=True)
            created.run("up")
            yield created


@contextlib.contextmanager
def lossless(env, scenario, after=0):
    """Load both sites, and write the row if none is lost `after` so many seconds."""
    began = time.monotonic()
    address = env.address
    loads = []
    for name in (SHOP, CHAT):
        connect = functools.partial(with_sites.Connection, env, address, name)
        loads.append(load.Load(443, fresh=2, kept=2, requests=PAGES, connect=connect))

    with loads[0] as shop, loads[1] as chat:
        yield
        chat.wait_for_more(200)

    for tally in (shop.tally, chat.tally):
        assert max(tally.lost_at, default=0) < began + after, tally.failures[-10:]
    row = table.Row(scenario, shop.tally, chat.tally, time.monotonic() - began)
    table.write({scenario: row})


def wait_for_new_certificates(env, serials=None):
    """Wait until every proxy has replaced these certificates, or its current ones.

    Each proxy polls at its own time, so one response of the load balancer is not enough.
    """
    address = env.address
    before = serials or read_serials(env, address)
    waiting.wait_for(
        lambda: before.isdisjoint(read_serials(env, address)),
        LIFETIME,
        "both sites have new certificates",
    )
    hosts = env.list_node_containers()
    waiting.wait_for(
        lambda: len({read_certificates(host) for host in hosts}) == 1,
        30,
        "all proxies have the same certificates",
    )


def read_serials(env, address):
    return {with_sites.read_serial(env, address, name) for name in (SHOP, CHAT)}


def read_certificates(host):
    """Return the certificates that the proxy on a host presents for both sites."""
    script = "openssl s_client -connect 127.0.0.1:443 -servername $0 | openssl x509"
    return tuple(
        environment.docker("exec", host, "sh", "-c", script, name)
        for name in (SHOP, CHAT)
    )


def list_proxies(env):
    return {task["ID"] for task in env.tasks("sites_proxy")}


def test_certificates_are_renewed(env):
    with lossless(env, "both certificates renewed, twice"):
        wait_for_new_certificates(env)
        wait_for_new_certificates(env)


def test_a_site_is_added_while_a_websocket_is_open(env):
    other = f"talk.{with_sites.DOMAIN}"
    with (
        lossless(env, "a site added while a WebSocket is open"),
        with_sites.open_chat(env, env.address) as say,
    ):
        env.edit(CHAT_FILE, lambda text: text.replace("`)", f"`) || Host(`{other}`)"))
        env.run("up")

        assert with_sites.read_serial(env, env.address, other)
        assert say("still here") == "still here"


def test_a_service_gets_a_new_image(env):
    with (
        env.releasing("chat_web", "shop_web"),
        lossless(env, "new images for both sites, start-first"),
    ):
        env.edit("examples/chat/Dockerfile", lambda text: f"{text}ENV NEW=1\n")
        env.edit("examples/shop/web/site/style.css", lambda text: f"{text}\n")
        env.up()


def test_a_service_is_renamed(env):
    with lossless(env, "the service of a site renamed"):
        env.edit(CHAT_FILE, lambda text: text.replace("  web:", "  pages:"))
        env.up()

    assert env.tasks("chat_pages")


def test_the_proxies_are_restarted(env):
    before = list_proxies(env)

    with lossless(env, "every proxy restarted, one at a time"):
        env.run("restart", "sites_proxy")

    assert before.isdisjoint(list_proxies(env))


def test_every_host_is_replaced(env):
    before = {node["name"] for node in env.outputs["nodes"]}

    with lossless(env, "every host replaced, also that of the certificates"):
        env.configure(hostImage="Debian:debian-13:13-gen2:0.20260101.1")
        env.run("up")

    assert before.isdisjoint(node["name"] for node in env.outputs["nodes"])


def test_the_volume_is_lost_while_the_authority_is_away(env):
    host = env.find("worker-0")
    authority = next(name for name in env.containers() if name.endswith("-acme"))
    # So that they outlast this test.
    wait_for_new_certificates(env)
    serials = read_serials(env, env.address)

    with lossless(env, "the certificates' volume lost, while the authority is away"):
        environment.docker("pause", authority)
        try:
            folder = "/var/lib/azure-swarm/volumes/sites_certificates"
            environment.docker(
                "exec", host, "find", folder, "-mindepth", "1", "-delete"
            )
            env.run("restart", "sites_certificates")
            assert read_serials(env, env.address) == serials
        finally:
            environment.docker("unpause", authority)
        wait_for_new_certificates(env, serials)


def test_every_host_is_restarted(env):
    before = list_boots(env)
    for name in before:
        environment.docker("exec", name, "touch", "/var/run/reboot-required")

    with lossless(env, "every host restarted, also that of the certificates"):
        env.run("reboot")

    after = list_boots(env)
    assert [name for name in before if after[name] == before[name]] == []


def test_the_host_of_the_certificates_is_lost(env):
    # A restart leaves the tasks on few hosts, and those must not all be on this one.
    for service in ("shop_web", "chat_pages"):
        env.run("restart", service)
    wait_for_new_certificates(env)
    scenario = "the host of the certificates lost, then refresh and up"

    with lossless(env, scenario, after=NOTICED_SECONDS):
        mishaps.delete_machine(env, "worker-0")
        env.run("refresh")
        env.run("up")

    assert len(list_proxies(env)) == 3


def test_the_sites_are_back_after_a_sleep(env):
    env.run("sleep")

    assert f"https://{SHOP}" in env.run("wake")


@pytest.mark.independent
def test_without_sites_the_shop_is_on_port_80_again(env):
    address = env.address
    env.pulumi("config", "rm", "--path", "applications[1]")
    env.clear("sites")

    env.run("up")

    with urllib.request.urlopen(f"http://{address}/api/where", timeout=30) as answer:
        assert answer.headers["X-Shop-Edge"]
    assert env.changes() == {}

"""Two applications under two names, with certificates of the sandbox's authority."""

import http.client
import json
import os
import subprocess

import pytest

from tests.e2e import environment, with_sites
from tests.e2e.with_sites import CHAT, CHAT_FILE, SHOP

# In CI, the tutorial deploys a site.
pytestmark = pytest.mark.long

# Traefik buffers one MiB in memory.
LARGE = 3_000_000
ENABLE = "        - traefik.enable=true\n"
BUFFERING = """\
        - traefik.http.routers.large.rule=Host(`chat.${DOMAIN}`) && Path(`/large`)
        - traefik.http.routers.large.entrypoints=websecure
        - traefik.http.routers.large.middlewares=limit
        - traefik.http.middlewares.limit.buffering.maxRequestBodyBytes=50000000
"""


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    folder = tmp_path_factory.mktemp("sites")
    settings = {"workers": 0, "sites": True}
    with with_sites.create(folder, f"azsw-sites-{os.getpid()}", settings) as created:
        created.edit(CHAT_FILE, lambda text: text.replace(ENABLE, ENABLE + BUFFERING))
        large = f"RUN truncate -s {LARGE} /site/large\n"
        created.edit("examples/chat/Dockerfile", lambda text: text + large)
        yield created


def test_the_lines_that_up_prints_can_be_pasted(env):
    printed = env.run("up")

    pages = {}
    for line in printed.splitlines():
        if line.lstrip().startswith("curl "):
            page = subprocess.check_output(line, shell=True, cwd=env.folder, text=True)
            pages[line.split()[-1]] = page

    assert pages[f"https://{CHAT}"] == "chat\n"
    assert "<html" in pages[f"https://{SHOP}"]
    assert f"https://{SHOP}/api" in pages


def test_a_path_leads_to_another_service(env):
    connection = with_sites.Connection(env, env.address, SHOP)

    connection.request("GET", "/api/where")

    assert json.load(connection.getresponse())["api"]["tier"] == "api"
    connection.close()


def test_port_80_leads_to_https(env):
    connection = http.client.HTTPConnection(env.address, timeout=10)

    connection.request("GET", "/a?b", headers={"Host": SHOP})

    assert connection.getresponse().getheader("Location") == f"https://{SHOP}/a?b"
    connection.close()


def test_a_websocket_passes(env):
    with with_sites.open_chat(env, env.address) as say:
        assert say("hello") == "hello"


def test_a_large_body_passes_through_the_buffer(env):
    connection = with_sites.Connection(env, env.address, CHAT)

    connection.request("GET", "/large")

    assert len(connection.getresponse().read()) == LARGE
    connection.close()


def run_in_task(env, service, *command):
    host = env.find("manager-0")
    task = with_sites.inspect_task(host, service)["Id"]
    return environment.docker("exec", host, "docker", "exec", task, *command).strip()


def test_a_proxy_reuses_its_ports(env):
    file = "/proc/sys/net/ipv4/tcp_tw_reuse"

    assert run_in_task(env, "sites_proxy", "cat", file) == "1"


def test_a_site_does_not_know_the_proxies_as_proxy(env):
    look_up = ["env", "RES_OPTIONS=timeout:1 attempts:1", "getent", "ahostsv4"]

    assert run_in_task(env, "chat_web.1", *look_up, "sites_proxy.")
    with pytest.raises(environment.CommandFailed):
        run_in_task(env, "chat_web.1", *look_up, "proxy.")


def test_the_doctor_finds_nothing_wrong_with_the_proxies(env):
    assert "sites_" not in env.run("doctor")


def test_the_two_services_break_no_rule_of_the_audit(env):
    output = env.run("audit", "--json", check=False)
    rules = json.JSONDecoder().raw_decode(output[output.index("{") :])[0]["rules"]

    findings = [rule["failures"] for rule in rules if rule["result"] == "fail"]
    assert "chat_web" in str(findings)
    assert "sites_" not in str(findings)


def test_nothing_is_left_to_change(env):
    env.run("refresh")

    assert env.changes() == {}

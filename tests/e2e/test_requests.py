"""The request log and the alerts of a site on a real host, as the manual describes them.

The tests share the environment and run in order.
"""

import os
import subprocess

import pytest

from azure_swarm import sites
from azure_swarm.engine_api import disk
from tests import chats, manual, waiting
from tests.e2e import environment, with_requests, with_sites
from tests.e2e.with_requests import SITE, ask, run_on_host

# In CI, the tutorial reads the request log, and tests/client runs Traefik and Alertmanager.
pytestmark = pytest.mark.long

TOKEN = "hush-4f1c9a"
MISSING = "max by (service) (azure_swarm_missing_tasks)"


@pytest.fixture(scope="module")
def chat():
    with chats.listen() as server:
        yield server


@pytest.fixture(scope="module")
def env(tmp_path_factory, chat):
    folder = tmp_path_factory.mktemp("requests")
    prefix = f"azsw-requests-{os.getpid()}"
    with with_requests.create(folder, prefix, monitoring=True) as created:
        recipient = chat.make_recipient("slack")
        created.pulumi("config", "set", "--secret", "notify", recipient)
        created.run("up")
        yield created


def find_failures(env):
    """Run the manual's command, and return the requests that it finds."""
    command = manual.read_code("docs/logs.md#find-a-failed-request", "sh")
    command = command.replace("azure-swarm", environment.COMMAND)
    return with_requests.list_requests(env.shell(command))


def query(env, expression):
    command = f"promtool query instant http://127.0.0.1:9090 '{expression}'"
    return env.run("exec", "prometheus", "--", command)


def test_a_failed_request_is_found_without_its_token_after_the_proxy_is_gone(env):
    headers = {"Cookie": f"session={TOKEN}", "Authorization": f"Bearer {TOKEN}"}
    assert ask(env.address, f"/broken?token={TOKEN}", headers) == 502

    env.run("restart", "sites_proxy")
    run_on_host(
        env,
        "docker container prune --force --filter label=com.docker.stack.namespace=sites",
    )

    (request,) = find_failures(env)
    assert (request["RequestHost"], request["ServiceAddr"]) == (SITE, "notes_web:8080")
    assert request["ClientHost"] == "203.0.113.10"
    journals = "journalctl --namespace '*' --all --output json"
    files = f"grep -rl {TOKEN} /var/log /var/lib/docker/containers /var/lib/azure-swarm"
    assert TOKEN not in run_on_host(env, journals)
    assert run_on_host(env, f"{files} || true") == ""


def test_neither_a_client_nor_an_application_reads_the_metrics(env):
    host = env.find("manager-0")
    networks = with_sites.inspect_task(host, "sites_proxy")["NetworkSettings"]
    proxy = networks["Networks"]["sites_public"]["IPAddress"]
    web = with_sites.inspect_task(host, "notes_web")["Id"]
    wget = ["exec", host, "docker", "exec", web, "busybox", "wget", "-qO-"]

    assert environment.docker(*wget, f"http://{proxy}:8080{sites.READY_PATH}") == "OK"
    with pytest.raises(subprocess.CalledProcessError) as refused:
        environment.docker(*wget, f"http://{proxy}:{sites.METRICS_PORT}/metrics")
    assert "Connection refused" in refused.value.stderr


def test_a_frozen_journal_blocks_no_request(env):
    run_on_host(env, f"systemctl kill --signal STOP {with_requests.JOURNAL}")
    try:
        # These lines fill the socket, and Docker's buffer of 4 MB.
        served = 0
        while served < 30_000:
            served += with_requests.flood(env, 10)
        assert ask(env.address, "/") == 200
    finally:
        run_on_host(env, f"systemctl kill --signal CONT {with_requests.JOURNAL}")


def test_requests_are_not_in_the_journal_of_the_applications(env):
    names = "journalctl --namespace containers --field SYSLOG_IDENTIFIER"

    assert "notes_buckets" in run_on_host(env, names)
    assert "sites_proxy" not in run_on_host(env, names)


def test_a_finished_job_is_no_missing_task(env):
    waiting.wait_for(lambda: "notes_web" in query(env, MISSING), 120, "the metrics")

    assert "notes_buckets" not in query(env, MISSING)


def test_a_filling_disk_and_failing_requests_reach_slack(env, chat):
    used, free = run_on_host(env, f"df --output=used,avail -k {disk.FOLDER}").split()[
        2:
    ]
    ballast_kib = int(free) - (int(used) + int(free)) // 10
    run_on_host(env, f"fallocate --length={ballast_kib}K {disk.FOLDER}/ballast")

    def fail_until_told():
        ask(env.address, "/broken")
        return any("RequestsFail" in text for text in chat.messages["slack"])

    waiting.wait_for(fail_until_told, 600, "the alert about the site")

    assert "of the requests to the site notes fail" in chat.messages["slack"][-1]
    assert "has used 90" in chat.wait_for_text("slack", "DataDiskFull", 60)
    assert len(chat.messages["slack"]) == 2


def test_the_check_says_that_azures_alerts_reach_nobody(env, chat):
    output = env.run("check-alerts", check=False)

    assert (
        "Azure Monitor: FAILED. Alerts about an outage of the whole cluster" in output
    )
    assert (
        "Alertmanager: The receiver notify accepted the test alert (slack)." in output
    )
    assert chat.path not in output

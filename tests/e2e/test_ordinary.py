"""Ordinary compose files on any kernel, and one successful run of each maintenance task.

The tests share the environment and run in order. The variations of each task have their own
files and environments, and the mark `long`.
"""

import dataclasses
import hashlib
import json
import os
import pathlib
import shutil
import socket
import subprocess
import urllib.request

import pytest
import yaml

from azure_swarm.components.network import ingress
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.sandbox import home
from tests import load, waiting, webhook
from tests.e2e import environment, logins

PORT = 8080
PROXY_PORT = 8081
UDP_PORT = 7007
CHORES = "chores=examples/chores/compose.yaml"
HOST_CONFIG = """\
#cloud-config
write_files: [{path: /etc/team, content: platform}]
runcmd: [cp /etc/team /etc/team.copy]
"""


def write_settings(env, **settings):
    """Add settings to the stack's file, which is faster than one command for each."""
    file = env.folder / f"Pulumi.{env.stack}.yaml"
    content = yaml.safe_load(file.read_text())
    content["config"] |= {f"azure-swarm:{key}": settings[key] for key in settings}
    file.write_text(yaml.safe_dump(content))


@pytest.fixture(scope="module")
def personal_key(tmp_path_factory):
    key = tmp_path_factory.mktemp("alice") / "key"
    subprocess.run(["ssh-keygen", "-qN", "", "-t", "ed25519", "-f", key], check=True)
    return key


@pytest.fixture(scope="module")
def plain(tmp_path_factory, personal_key):
    """One manager and one worker, with the applications `plain` and `chores`."""
    folder = tmp_path_factory.mktemp("plain")
    here = pathlib.Path(__file__).parent
    with environment.create(folder, f"azsw-plain-{os.getpid()}", {}) as env:
        shutil.copytree(here / "ordinary", env.folder / "examples/plain")
        shutil.copytree(here / "chores", env.folder / "examples/chores")
        (env.folder / "hosts.yaml").write_text(HOST_CONFIG)
        write_settings(
            env,
            workers="1",
            applications=["plain=examples/plain/compose.yaml", CHORES],
            autolock="true",
            backups={"schedule": "0 3 * * *"},
            hostConfig="hosts.yaml",
            operators={"alice": personal_key.with_suffix(".pub").read_text()},
        )
        env.run("up")
        yield env


def run_on(env, host, script):
    return environment.docker("exec", env.find(host), "sh", "-ec", script).strip()


def run_in_worker(env, script):
    """Run a script in a container of the service `chores_worker`."""
    host = env.tasks("chores_worker")[0]["Node"].rpartition("-")[0]
    container = "$(docker ps --quiet --filter name=chores_worker | head -n 1)"
    return run_on(env, host, f"docker exec {container} sh -c '{script}'")


def read_state(env):
    return env.read("stack", "export", "--show-secrets")


def list_tasks(plain):
    return {
        task["ID"]
        for service in ("plain_front", "plain_back")
        for task in plain.tasks(service)
    }


def test_services_behind_a_published_port_find_each_other_by_name(plain):
    url = f"http://{plain.address}:{PORT}/"

    answers = {urllib.request.urlopen(url, timeout=10).read() for _ in range(20)}

    # One answer from each task of the back end.
    assert len(answers) == 2


def test_a_proxy_that_only_the_manager_can_run_answers(plain):
    with urllib.request.urlopen(f"http://{plain.address}:{PROXY_PORT}/") as answer:
        assert answer.status == 200


def ask_for_senders(address, port):
    """Send datagrams from 20 ports, and return the addresses that the tasks saw.

    The set is empty if one of them gets no answer.
    """
    senders = set()
    for _ in range(20):
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(3)
            client.connect((address, port))
            client.send(b"\n")
            try:
                senders.add(client.recv(100).decode().strip())
            except OSError:
                return set()
    return senders


@pytest.mark.parametrize(
    ("name", "port", "sees_client"),
    [("plain_store", UDP_PORT, False), ("plain_proxy", PROXY_PORT, True)],
    ids=["ingress", "host"],
)
def test_a_udp_port_answers_every_client(plain, name, port, sees_client):
    address = plain.address

    senders = waiting.wait_for(
        lambda: ask_for_senders(address, port),
        ingress.NOTICE_SECONDS * 2,
        "every datagram is answered",
    )

    assert (home.CLIENT_ADDRESS in senders) == sees_client
    assert plain.outputs["ingress"][f"{name}:{port}/udp"] == f"udp://{address}:{port}"


def test_its_tasks_are_replaced_without_a_lost_request(plain):
    before = list_tasks(plain)

    # haproxy stops immediately, so no connection may arrive after the signal.
    with load.Load(PORT, fresh=8, kept=0, host=plain.address) as running:
        plain.edit(
            "examples/plain/compose.yaml",
            lambda text: text.replace("build: .", "build: .\n    labels: {new: ''}"),
        )
        plain.edit("examples/plain/back.cfg", lambda text: f"{text}# new\n")
        plain.up()
        running.wait_for_more(100)

    assert running.tally.failures == []
    assert not before & list_tasks(plain)


@pytest.mark.parametrize("host", ["manager-0", "worker-0"])
def test_host_config_writes_a_file_and_runs_a_command(plain, host):
    assert run_on(plain, host, "cat /etc/team.copy") == "platform"


def test_a_cron_job_runs_on_schedule(plain):
    def has_run():
        tasks = plain.swarm("service", "ps", "chores_tick")
        return any(task["CurrentState"].startswith("Complete") for task in tasks)

    waiting.wait_for(has_run, 180, "the job has run")

    assert "tock" in plain.run("logs", "tick")


def test_a_busy_service_scales_up(plain):
    assert len(plain.tasks("chores_worker")) == 1

    # The next release ends this process.
    run_in_worker(plain, "yes >/dev/null 2>&1 &")

    waiting.wait_for(lambda: len(plain.tasks("chores_worker")) == 2, 180, "two tasks")


def test_fit_measures_the_running_tasks(plain):
    services = plain.run_json("fit")["services"]

    (use,) = (item["use"] for item in services if item["name"] == "plain_back")
    assert use["source"] == "tasks"
    assert use["memoryBytes"] > 0


def test_one_application_is_released_with_its_stored_env_file(plain):
    others = list_tasks(plain)
    file = plain.folder / "examples/chores/worker.env"
    file.write_text("GREETING=from-the-stack\n")
    plain.shell("./azure-swarm env import")
    file.unlink()
    plain.edit("examples/plain/back.cfg", lambda text: f"{text}# draft\n")

    plain.run("up", "chores")

    assert run_in_worker(plain, "echo $GREETING") == "from-the-stack"
    assert list_tasks(plain) == others


def test_a_person_logs_in_until_they_are_removed(plain, personal_key):
    export = read_state(plain)
    tasks = list_tasks(plain)
    before = logins.list_opened(export, plain.state, own_key=personal_key)

    plain.clear("operators")
    write_settings(plain, replicas={"back": 3})
    plain.edit(
        "examples/plain/compose.yaml", lambda text: text.replace("new: ''", "draft: ''")
    )
    output = plain.run("up", "--keep-images")

    assert before == logins.MACHINES
    assert logins.list_opened(export, plain.state, own_key=personal_key) == []
    # The drafts of this test and of the previous test are not released.
    assert list_tasks(plain) > tasks
    assert (len(plain.tasks("plain_front")), len(plain.tasks("plain_back"))) == (2, 3)
    assert "The edits of examples/plain/compose.yaml wait" in output


def test_only_the_new_key_logs_in_after_a_rotation(plain):
    old = state.find_access(read_state(plain)).operator_private_key

    plain.run("rotate-keys")

    export = read_state(plain)
    new = state.find_access(export).operator_private_key
    assert logins.list_opened(export, plain.state, new) == logins.MACHINES
    assert logins.list_opened(export, plain.state, old) == []


def test_the_schedule_takes_a_backup(plain):
    plain.shell("next-backup")

    assert plain.run_json("backups")[0]["scheduled"]


def push_old_image(repository, tag):
    """Push an image without layers that was built in 2024, and return its digest."""
    config = json.dumps({"created": "2024-01-01T00:00:00Z", "author": tag}).encode()
    digest = f"sha256:{hashlib.sha256(config).hexdigest()}"
    repository.end_upload(
        repository.begin_upload(digest), digest, len(config), [config]
    )

    kind = "application/vnd.oci.image.manifest.v1+json"
    descriptor = {
        "mediaType": "application/vnd.oci.image.config.v1+json",
        "digest": digest,
        "size": len(config),
    }
    content = {
        "schemaVersion": 2,
        "mediaType": kind,
        "config": descriptor,
        "layers": [],
    }
    manifest = image_registry.Manifest(kind, json.dumps(content).encode())
    repository.put_manifest(manifest, tag)
    return manifest.digest


def test_clean_registry_deletes_an_old_image_unless_a_service_uses_it(plain):
    login = state.find_push_login(read_state(plain))
    server = login["serveraddress"]
    ca = (plain.state / "ca/ca.pem").read_text()
    repository = image_registry.Repository(server, "old", login, [ca])
    used = push_old_image(repository, "used")
    unused = push_old_image(repository, "unused")
    options = ("--detach", "--no-resolve-image", "--replicas=0", "--name=old")
    plain.swarm_do("service", "create", *options, f"{server}/old@{used}")

    output = plain.run("clean-registry")

    plain.swarm_do("service", "rm", "old")
    assert "Deleted 1 image." in output
    assert repository.find_manifest(used) is not None
    assert repository.find_manifest(unused) is None


def test_a_reboot_returns_the_host_to_the_swarm(plain):
    started = ("inspect", "--format={{.State.StartedAt}}", plain.find("worker-0"))
    before = environment.docker(*started)

    output = plain.run("reboot", "worker-0")

    nodes = plain.swarm("node", "ls")
    states = [(node["Status"], node["Availability"]) for node in nodes]
    assert environment.docker(*started) != before
    assert states == [("Ready", "Active")] * 2
    assert ". Release " in output.partition("Restarted ")[2]


def test_a_restarted_manager_is_locked_until_unlock(plain):
    read = "docker info --format {{.Swarm.LocalNodeState}}"
    run_on(plain, "manager-0", "systemctl restart docker")
    waiting.wait_for(
        lambda: run_on(plain, "manager-0", read) == "locked",
        60,
        "the manager is locked",
    )

    plain.run("unlock")

    assert run_on(plain, "manager-0", read) == "active"


@pytest.fixture(scope="module")
def hook():
    with webhook.listen() as receiver:
        yield receiver


@pytest.fixture(scope="module")
def promoted(plain, hook):
    """The stack `test`, with one host and monitoring, after a promotion from `plain`."""
    env = dataclasses.replace(plain, stack="test")
    (env.folder / "Pulumi.test.yaml").write_text("config: {}")
    write_settings(
        env,
        defaultsVersion="2",
        addressSpace="10.147.0.0/16",
        workers="0",
        applications=[CHORES],
        monitoring="true",
    )
    env.shell("azure_swarm/sandbox/images/monitoring/build")
    env.pulumi("config", "set", "--secret", "notify", hook.url)
    env.edit("examples/chores/version", lambda _: "draft\n")
    try:
        env.run("promote", "--from=dev")
        yield env
    finally:
        env.run("down")


def test_a_promotion_deploys_the_released_image_and_not_the_checkout(promoted):
    version = promoted.run("exec", "worker", "--", "cat /version")

    assert version.splitlines()[0] == "first"


def test_prometheus_has_the_metrics_of_the_host(promoted):
    metrics = (
        "count(engine_daemon_engine_info and on (instance) node_filesystem_avail_bytes)"
    )
    query = f"promtool query instant http://127.0.0.1:9090 '{metrics}'"

    waiting.wait_for(
        lambda: "=> 1 @" in promoted.run("exec", "prometheus", "--", query),
        180,
        "the host's metrics",
    )


def test_a_test_alert_reaches_the_webhook(promoted, hook):
    promoted.run("check-alerts")

    assert "azureMonitorCommonAlertSchema" in [
        body.get("schemaId") for body in hook.bodies
    ]
    assert "TestAlert" in [alert.labels["alertname"] for alert in hook.list_firing()]

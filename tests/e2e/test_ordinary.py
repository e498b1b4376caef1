"""Ordinary compose files on any kernel, and one successful run of each everyday command
and maintenance task.

A plain user runs them: not as root, and without .venv.

The tests share the environment and run in order. The variations of each task have their own
files and environments, and the mark `long`.
"""

import contextlib
import copy
import hashlib
import itertools
import json
import pathlib
import shutil
import socket
import subprocess
import urllib.request

import pytest
import yaml

from azure_swarm.components.network import ingress
from azure_swarm.operate import audit
from azure_swarm.operate.stack import state
from azure_swarm.providers.swarm.transport import image_registry
from azure_swarm.sandbox import home
from tests import browser, checkout, load, waiting, webhook
from tests.e2e import environment, logins, plain_user

PORT = 8080
PROXY_PORT = 8081
UDP_PORT = 7007
CHORES = "chores=examples/chores/compose.yaml"
SERVICES = [
    *("chores_tick", "chores_worker"),
    *("plain_back", "plain_front", "plain_proxy", "plain_store"),
]
# The sections of the audit about hosts, their engines and their files.
HOST_RULES = ("1.", "2.", "3.")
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
def user(tmp_path_factory):
    with plain_user.create(tmp_path_factory.mktemp("user")) as created:
        yield created


@pytest.fixture(scope="module", autouse=True)
def plain(user, personal_key):
    """One manager and one worker, with the applications `plain` and `chores`."""
    env = plain_user.Environment(user)
    here = pathlib.Path(__file__).parent
    shutil.copytree(here / "ordinary", env.folder / "examples/plain")
    shutil.copytree(here / "chores", env.folder / "examples/chores")
    (env.folder / "hosts.yaml").write_text(HOST_CONFIG)
    write_settings(
        env,
        workers="1",
        applications=["plain=examples/plain/compose.yaml", CHORES],
        publicPorts=[8080, 8081, "7007/udp", "8081/udp"],
        autolock="true",
        backups={"schedule": "0 3 * * *"},
        hostConfig="hosts.yaml",
        operators={"alice": personal_key.with_suffix(".pub").read_text()},
    )
    env.make("up")
    yield env
    env.make("down")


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


def test_cloud_init_reports_no_error_on_the_hosts(plain):
    hosts = [plain.find(host) for host in ("manager-0", "worker-0", "net-jump")]

    # The command fails with exit code 2 if there were recoverable errors, although the
    # status is still "done".
    assert [
        environment.docker("exec", host, "cloud-init", "status").strip()
        for host in hosts
    ] == ["status: done"] * 3


def test_the_status_is_text_or_json_or_refreshed_in_place(user):
    assert "plain_front.1" in user.command("status")
    assert json.loads(user.command("status", "--json"))["trouble"] == ""
    # `script` gives it a terminal.
    watch = f"{plain_user.COMMAND} status --watch"
    with contextlib.closing(
        user.follow(f"timeout 300 script --quiet --command '{watch}' /dev/null")
    ) as lines:
        screens = (line for line in lines if "\033[H" in line)
        assert len(list(itertools.islice(screens, 2))) == 2


def test_the_page_shows_the_tasks_of_each_host_and_follows_an_up(user):
    page = user.follow(f"make --no-print-directory -C {plain_user.CHECKOUT} page")
    with contextlib.closing(page), browser.start() as tab:
        tab.open(next(page).strip())
        tab.wait_for("Healthy", 60)
        hosts = tab.evaluate(
            "[...document.querySelectorAll('.hosts > li')].map(host => host.innerText)"
        )
        up = user.follow(f"make --no-print-directory -C {plain_user.CHECKOUT} up")
        next(up)
        tab.wait_for("An up is running", 60)
        assert list(up)[-1].startswith("Healthy. ")
        tab.wait_for("Healthy", 60)

    assert [host.count("plain_proxy") for host in hosts] == [1, 0]
    assert sum(host.count("plain_front") for host in hosts) == 2
    assert tab.messages == []


def test_a_command_runs_on_a_host_or_in_a_container_and_reads_its_input(user):
    assert user.command("ssh", "worker-0", "--", "hostname").startswith("worker-0-")
    assert user.command("ssh", "worker-0", "--", "wc -c", text="four").strip() == "4"
    assert user.command("exec", "front", "--", "wc -c", text="four").strip() == "4"
    # The host does not expand it.
    name, same_name = user.command(
        "exec", "front", "--", "echo $HOSTNAME && cat /etc/hostname"
    ).split()
    assert name == same_name


def test_hosts_are_reached_although_no_name_leads_to_them(user):
    worker = user.command("ssh", "worker-0", "--", "hostname").strip()

    assert (
        user.command(
            "ssh", "manager-0", "--", f"getent hosts {worker} || echo unknown"
        ).strip()
        == "unknown"
    )


def test_a_private_port_of_a_service_answers_here_until_ctrl_c(user):
    output = user.follow(f"{plain_user.COMMAND} forward back 18080:8080")

    assert any(
        line.startswith("Forwarding 127.0.0.1:18080 to port 8080") for line in output
    )
    with socket.create_connection(("127.0.0.1", 18080), 10) as connection:
        connection.sendall(b"GET / HTTP/1.1\r\nHost: back\r\n\r\n")
        assert connection.recv(64).startswith(b"HTTP/1.1 200 ")
    output.close()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", 18080), 10)


def test_ssh_and_docker_know_the_environment_in_every_folder(user):
    user.command("ssh-config")
    assert user.run("ssh manager-0.azure-swarm-dev hostname").startswith("manager-0-")
    user.command("context-rm")

    user.command("context")

    listed = user.run(
        "docker --context azure-swarm-dev service ls --format '{{.Name}}'"
    )
    assert sorted(listed.split()) == SERVICES
    assert user.run("ssh worker-0.azure-swarm-dev hostname").startswith("worker-0-")

    user.command("context-rm")
    assert user.run("docker context ls --format '{{.Name}}'") == "default\n"
    assert list(user.home.glob(".ssh/**/key")) == []


def test_bash_completes_the_names_of_services(user):
    names = user.command("names").splitlines()

    assert {name for name in names if name.startswith("SERVICE=")} == {
        f"SERVICE={name}" for name in SERVICES
    }
    assert "_azure_swarm" in user.command("completion", "bash")


def test_a_restart_loses_no_request_and_is_no_change(plain):
    clients = load.Load(PORT, fresh=4, kept=0, pause=0.1, host=plain.address)

    with plain.replacing("plain_front"), clients:
        plain.run("restart", "front")
        clients.wait_for_more(20)

    assert clients.tally.failures == []
    assert plain.changes() == {}


def test_the_audit_accepts_the_hosts_and_reports_writable_containers(user):
    output = user.run(f"{plain_user.COMMAND} audit --json", codes=[1])

    results = {rule["rule"]: rule["result"] for rule in json.loads(output)["rules"]}
    broken = {
        rule: result
        for rule, result in results.items()
        if rule.startswith(HOST_RULES) and result not in ("pass", "info")
    }
    assert broken == {
        rule: "accepted"
        for entry in audit.read_accepted("sandbox")
        for rule in entry.rules
        if rule.startswith(HOST_RULES)
    }
    assert results["5.13"] == "fail"


def test_no_file_has_a_plain_secret(plain):
    key = plain.pulumi("stack", "output", "operatorKey", "--show-secrets").splitlines()[
        1
    ]
    secrets = [key, plain.read_token("registry-push-password")]

    texts = {
        path: path.read_text(errors="replace")
        for path in plain.state.rglob("*")
        if path.is_file()
    }

    for secret in secrets:
        assert [path for path, text in texts.items() if secret in text] == []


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


def test_a_person_logs_in_until_they_are_removed(plain, personal_key, tmp_path):
    export = read_state(plain)
    tasks = list_tasks(plain)
    before = logins.list_opened(export, tmp_path, own_key=personal_key)

    plain.clear("operators")
    write_settings(plain, replicas={"back": 3})
    plain.edit(
        "examples/plain/compose.yaml", lambda text: text.replace("new: ''", "draft: ''")
    )
    output = plain.run("up", "--keep-images")

    assert before == logins.MACHINES
    assert logins.list_opened(export, tmp_path, own_key=personal_key) == []
    # The drafts of this test and of the previous test are not released.
    assert list_tasks(plain) > tasks
    assert (len(plain.tasks("plain_front")), len(plain.tasks("plain_back"))) == (2, 3)
    assert "The edits of examples/plain/compose.yaml wait" in output


def test_only_the_new_key_logs_in_after_a_rotation(plain, tmp_path):
    old = state.find_access(read_state(plain)).operator_private_key

    plain.run("rotate-keys")

    export = read_state(plain)
    new = state.find_access(export).operator_private_key
    assert logins.list_opened(export, tmp_path, new) == logins.MACHINES
    assert logins.list_opened(export, tmp_path, old) == []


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
    env = copy.copy(plain)
    env.stack = "test"
    (env.folder / "Pulumi.test.yaml").write_text("config: {}")
    write_settings(
        env,
        addressSpace="10.147.0.0/16",
        workers="0",
        applications=[CHORES],
        monitoring="true",
    )
    build = checkout.ROOT / "azure_swarm/sandbox/images/monitoring/build"
    subprocess.run([build], check=True)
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

"""`logs` over SSH, with a real host's Docker engine and journal."""

import contextlib
import io
import json
import re
import shlex
import socket
import ssl

import asyncssh
import pytest
import yaml

from azure_swarm import boot, ssh
from azure_swarm.boot import upkeep
from azure_swarm.cli.commands import logs
from azure_swarm.engine_api import journal
from azure_swarm.operate import connections
from azure_swarm.operate.logs import host_logs
from tests import checkout
from tests.doubles import host_keys
from tests.doubles.fake_pulumi import open_stack
from tests.sandbox import docker
from tests.sandbox.azure import USER, make_rule
from tests.unit.operate.commands.test_commands import PROVIDER
from tests.unit.operate.health import test_inspection
from tests.waiting import wait_for

pytestmark = pytest.mark.long

HOST = "manager-0"
AUTHORITY = asyncssh.generate_private_key("ssh-ed25519")
MAKE_IMAGE = """
mkdir -p /tmp/box/bin; cd /tmp/box/bin; cp /bin/busybox .
for name in sh cat sleep head tr seq; do ln busybox $name; done
tar -C /tmp/box -c . | docker import -c 'ENV PATH=/bin' - box
"""
COUNT = "n=$(($(cat /tmp/$0 || echo 0) + 1)); echo $n >/tmp/$0"
BYTES = r"""
echo '  indented' >&2; sleep 0.2; printf 'bad \377\n10%%\r50%%\n'
head -c 16390 /dev/zero | tr '\0' x; printf '\nno end'
"""
TEXTS = ["  indented", "bad \ufffd", "10%\r50%", "x" * 16_384, "x" * 6, "no end"]


@pytest.fixture(scope="module", params=["debian-13", "debian-12"])
def host(request, azure, network):
    """A swarm of one host, which has the image `box`."""
    user_data = boot.make_container_host(host_keys.make_keys(HOST, AUTHORITY), USER)
    key = AUTHORITY.export_public_key().decode()
    machine = azure.create_machine(
        HOST, user_data, public=network, key=key, offer=request.param
    )
    machine.wait_until_booted()
    machine.run(upkeep.make_script(boot.Software()))
    machine.run(f"docker swarm init --advertise-addr {machine.address}\n{MAKE_IMAGE}")
    yield machine
    azure.delete(machine.resource)
    azure.delete(machine.interface)


@pytest.fixture(scope="module")
def network(azure):
    """Create the network, and return a public address in it."""
    azure.create_group()
    azure.create_security_group(make_rule(100, "Internet", 22))
    azure.create_network()
    azure.create_subnet(natGateway={"id": azure.create_way_out().id})
    return azure.create_address(HOST)


def create(host, name, script, *options, driver=None):
    """Create a service with our log driver, or with the `logging` of a compose file."""
    driver = driver or {
        "Name": "syslog",
        "Options": journal.make_driver_options(journal.CONTAINERS),
    }
    words = [
        "docker",
        "service",
        "create",
        "-d",
        "--no-resolve-image",
        f"--name={name}",
    ]
    words += ["--mount=type=bind,src=/tmp,dst=/tmp", "--stop-signal=KILL", *options]
    words.append(f"--log-driver={driver['Name']}")
    words += [f"--log-opt={key}={value}" for key, value in driver["Options"].items()]
    image = host.run("docker image inspect --format {{.Id}} box")
    host.run(shlex.join([*words, image, "sh", "-c", script, name]))


def list_containers(host, name, status="exited"):
    return host.run(f"docker ps -aq -f name={name}. -f status={status}").split()


def run_once(host, name, script, *options, driver=None):
    create(host, name, script, "--restart-condition=none", *options, driver=driver)
    wait_for(lambda: list_containers(host, name), 120, "the task has ended")


def remove(host, name):
    host.run(f"docker service rm {name}")
    wait_for(lambda: not host.run(f"docker ps -aq -f name={name}."), 60, "it is gone")


def open_host(host, others=None):
    """Return a stack with the host, and with other hosts at the given addresses."""
    addresses = {HOST: host.public, **(others or {})}
    access = ssh.SshAccess(
        ca_public_key=AUTHORITY.export_public_key().decode(),
        operator_private_key=AUTHORITY.export_private_key().decode(),
        addresses=addresses,
    )
    nodes = [
        {
            "urn": f"urn::{name}",
            "type": "swarm:index:SwarmNode",
            "inputs": {"host": name, "role": "manager"},
        }
        for name in addresses
    ]
    return open_stack(
        test_inspection.make_deployed(resources=[*nodes, PROVIDER]),
        connect=lambda _access, work: connections.connect_over_ssh(access, work),
    )


def read(host, service, *, since="", tail="", until="", code=0, others=None):
    """Return the texts that the command prints."""
    with contextlib.redirect_stdout(io.StringIO()) as output:
        assert (
            logs.run(
                open_host(host, others),
                service.split(),
                since,
                False,
                True,
                tail,
                until,
            )
            == code
        )
    return [json.loads(line)["text"] for line in output.getvalue().splitlines()]


def test_the_first_of_twenty_crashes_is_shown(host):
    script = f"{{ {COUNT}; }} 2>/dev/null; echo crash $n; [ $n -lt 21 ] || sleep 9999; exit 1"
    create(host, "shop_crash", script, "--restart-delay=1ms")
    crashes = [f"crash {number}" for number in range(1, 22)]

    has_started = "grep -qsx 21 /tmp/shop_crash"
    wait_for(lambda: host.succeeds(has_started), 600, "it has crashed 20 times")
    wait_for(lambda: "crash 21" in read(host, "crash"), 60, "the last task has logged")

    assert "crash 1\n" not in host.run("docker service logs --raw shop_crash") + "\n"
    assert read(host, "crash") == crashes
    assert read(host, "crash", tail="8") == crashes[-8:]
    assert read(host, "crash", tail="8", since="1h") == crashes[-8:]
    assert read(host, "crash", since="1h") == crashes
    assert read(host, "crash", since="1ms") == []
    assert "crash 1" not in host.run("journalctl --output cat").splitlines()
    remove(host, "shop_crash")
    assert read(host, "shop_crash") == crashes


def test_a_window_has_the_same_lines_before_and_after_the_removal(host):
    script = "echo a; echo b; echo c; sleep 2; >/tmp/middle; sleep 2; echo d"
    run_once(host, "shop_window", script)
    middle = host.run("stat --format=%Y /tmp/middle")

    def read_windows():
        return (
            read(host, "window", until=middle),
            read(host, "window", until=middle, tail="2"),
            read(host, "window", since=middle, until="0s"),
        )

    assert read_windows() == (["a", "b", "c"], ["b", "c"], ["d"])
    remove(host, "shop_window")
    assert read_windows() == (["a", "b", "c"], ["b", "c"], ["d"])


def test_the_journal_is_capped_and_works_after_a_reboot(host):
    run_once(host, "shop_before", "echo before")
    remove(host, "shop_before")

    docker.check_output("restart", host.container)
    wait_for(lambda: host.succeeds("docker service ls"), 120, "the swarm is back")
    run_once(host, "shop_after", "echo after")
    remove(host, "shop_after")

    assert read(host, "before") + read(host, "after") == ["before", "after"]
    assert ", max 1G, " in host.run("journalctl --namespace containers").replace(
        ".0G", "G"
    )


def test_a_log_that_has_ended_still_expires(host):
    namespace = journal.REQUESTS
    unit = f"swarm-expire-logs@{namespace}"
    socket = journal.get_socket(namespace)
    host.run(f"logger --socket {socket} --tag sites_proxy.1.a last request")
    wait_for(lambda: read(host, "sites_proxy") == ["last request"], 30, "it is stored")

    host.run(f"systemctl stop systemd-journald@{namespace}; systemctl start {unit}")
    assert read(host, "sites_proxy") == ["last request"]
    # The clock of a container cannot be set, so the maximum age shrinks instead.
    host.run("sed -i s/=8d/=1us/ /etc/systemd/system/swarm-expire-logs@.service")
    host.run(f"systemctl daemon-reload; systemctl start {unit}")

    assert "last request" not in host.run(f"journalctl --namespace {namespace}")
    assert host.succeeds(f"systemctl is-active {unit}.timer")


def test_any_bytes_are_the_same_before_and_after_the_removal(host):
    run_once(host, "shop_bytes", BYTES)
    assert read(host, "bytes") == TEXTS

    remove(host, "shop_bytes")
    assert read(host, "bytes") == TEXTS


def test_a_tty_with_dockers_default_driver_is_read(host):
    driver = {"Name": "json-file", "Options": {}}
    run_once(host, "shop_tty", BYTES, "--tty", driver=driver)

    assert [text.removesuffix("\r") for text in read(host, "tty")] == TEXTS


def test_a_burst_is_not_rate_limited(host):
    run_once(host, "shop_burst", "seq 60000")
    remove(host, "shop_burst")
    # Docker still passes on buffered output after it has removed the container.
    wait_for(
        lambda: read(host, "burst", tail="1") == ["60000"],
        300,
        "all lines have arrived",
    )

    assert read(host, "burst") == [str(number) for number in range(1, 60_001)]


def test_more_removed_tasks_than_one_batch_are_read(host):
    send = f"logger --socket {journal.get_socket(journal.CONTAINERS)} --tag shop_many.1.$n $n"
    host.run(f"for n in $(seq 450); do {send}; done")

    wait_for(lambda: len(read(host, "many")) == 450, 30, "all are read")
    assert read(host, "many", tail="2") == ["449", "450"]


def test_a_driver_that_stores_nothing_is_reported(host, capsys):
    run_once(host, "shop_none", "echo lost", driver={"Name": "none", "Options": {}})

    assert read(host, "none", code=1) == []
    assert "does not support reading" in capsys.readouterr().err


def test_a_frozen_engine_is_named_and_the_journal_is_read(host, capsys, monkeypatch):
    run_once(host, "shop_frozen", "echo last words")
    monkeypatch.setattr(host_logs, "SILENCE_SECONDS", 5)
    engine = host.run("systemctl show --property MainPID --value docker")

    host.run(f"kill -STOP {engine}")
    try:
        assert read(host, "shop_frozen", code=1) == ["last words"]
    finally:
        host.run(f"kill -CONT {engine}")

    missing = f"Logs from host '{HOST}' are missing: It sent nothing for 5 s.\n"
    assert capsys.readouterr().err == missing


def test_a_host_that_never_responds_is_named(azure, host, capsys):
    run_once(host, "shop_alone", "echo here")

    other = azure.create_machine("frozen", "#cloud-config")
    docker.check_output("pause", other.container)

    try:
        assert read(host, "alone", code=1, others={"manager-1": other.address}) == [
            "here"
        ]
    finally:
        docker.check_output("unpause", other.container)
        azure.delete(other.resource)
        azure.delete(other.interface)

    assert capsys.readouterr().err.startswith(
        "Logs from host 'manager-1' are missing: "
    )


def test_following_shows_each_line_of_new_tasks_once(host):
    script = f"{{ {COUNT}; }} 2>/dev/null; echo start $n; sleep 1; echo end $n; exit 1"
    create(host, "shop_follow", script, "--restart-delay=1ms")

    class Head(io.StringIO):
        def flush(self):
            if self.getvalue().count("\n") == 8:
                raise BrokenPipeError

    with contextlib.redirect_stdout(Head()) as output, pytest.raises(BrokenPipeError):
        logs.run(open_host(host), ["follow"], "", True, False)
    remove(host, "shop_follow")

    texts = re.findall(r"\| (.*)", output.getvalue())
    assert " ".join(texts) == "start 1 end 1 start 2 end 2 start 3 end 3 start 4 end 4"


def read_recipe(address, **options):
    """Return the log driver of the manual's recipe, with another receiver."""
    page = (checkout.ROOT / "docs/logs.md").read_text()
    (recipe,) = re.findall(r"```yaml\n(.*?)```", page, re.DOTALL)
    logging = yaml.safe_load(recipe)["services"]["web"]["logging"]
    options = {**logging["options"], "syslog-address": address, **options}
    return {"Name": logging["driver"], "Options": options}


def test_the_recipe_sends_logs_over_tls_and_needs_its_receiver(azure, host, tmp_path):
    name = f"subjectAltName=IP:{azure.gateway}"
    host.run(
        "cd /tmp; openssl req -x509 -newkey ed25519 -nodes -subj /CN=logs "
        f"-addext {name} -keyout key.pem -out ca.pem"
    )
    (tmp_path / "receiver.pem").write_text(host.run("cat /tmp/key.pem /tmp/ca.pem"))
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "receiver.pem")

    with socket.create_server((azure.gateway, 0)) as receiver:
        receiver.settimeout(60)
        address = f"tcp+tls://{azure.gateway}:{receiver.getsockname()[1]}"
        driver = read_recipe(address, **{"syslog-tls-ca-cert": "/tmp/ca.pem"})
        create(
            host,
            "shop_sent",
            "echo far away; sleep 9999",
            "--restart-condition=none",
            driver=driver,
        )
        connection, _ = receiver.accept()
        connection.settimeout(60)
        with context.wrap_socket(connection, server_side=True) as secured:
            line = secured.makefile().readline()

    assert re.search(rf" {HOST} shop_sent\.1\.\w+ .* far away$", line)
    wait_for(lambda: read(host, "sent") == ["far away"], 30, "Docker has a copy")

    create(host, "shop_unsent", "true", "--restart-condition=none", driver=driver)
    errors = "docker service ps --no-trunc --format {{.Error}} shop_unsent"
    refusal = "failed to initialize logging driver"
    wait_for(lambda: refusal in host.run(errors), 60, "the task cannot start")


def test_with_udp_the_recipe_also_starts_tasks_without_a_receiver(azure, host):
    with socket.socket(type=socket.SOCK_DGRAM) as receiver:
        receiver.bind((azure.gateway, 0))
        receiver.settimeout(60)
        driver = read_recipe(f"udp://{azure.gateway}:{receiver.getsockname()[1]}")
        run_once(host, "shop_udp", "echo far away", driver=driver)
        assert receiver.recv(1000).endswith(b" far away\n")

    run_once(host, "shop_unheard", "echo started", driver=driver)
    assert read(host, "unheard") == ["started"]

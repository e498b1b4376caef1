"""What the commands for shells and contexts run and refuse.
tests/e2e/test_ordinary.py runs them for real.
"""

import json
import os
import pathlib
import signal
import stat
import subprocess
import sys
from unittest import mock

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import (
    context,
    context_rm,
    down,
    exec,
    forward,
    ssh,
    ssh_config,
)
from azure_swarm.operate.access import tasks
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests import checkout
from tests.doubles.fake_pulumi import AZURE, open_stack
from tests.unit.operate import samples
from tests.unit.operate.commands.test_commands import PROVIDER
from tests.unit.operate.health import test_inspection
from tests.unit.operate.health.test_inspection import connect_to
from tests.unit.operate.hosts import test_power

HOSTS = "manager-0, manager-1, worker-0"
# An `ssh` that runs the command on this machine.
RUN_HERE = 'for last; do :; done\nexec sh -c "$last"'


def make_stack(provider=PROVIDER):
    """Return two managers, a worker and a service, and the provider that reaches them."""
    resources = [*test_inspection.make_resources(), provider]
    return test_inspection.make_deployed(resources=resources)


def make_stack_on_azure():
    """Return another stack of the same name. Each has an authority of its own."""
    inputs = {"user": "u", "operatorPrivateKey": "k", "caPublicKey": "azure"}
    return make_stack({**PROVIDER, "inputs": inputs})


@pytest.fixture
def home(tmp_path, monkeypatch):
    """A home with an own ~/.ssh/config.

    `ssh` and `docker` are programs that print their arguments.
    """
    (tmp_path / "bin").mkdir()
    for name in ("ssh", "docker"):
        write_program(tmp_path, name, f'echo {name} "$@" >> {tmp_path}/commands')
    monkeypatch.setenv("PATH", f"{tmp_path}/bin:/usr/bin:/bin")
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / ".ssh").mkdir()
    (tmp_path / ".ssh/config").write_text("Host mine\n    Port 2222\n")
    return tmp_path


def write_program(home, name, body):
    """Put a program on PATH."""
    (home / "bin" / name).write_text(f"#!/bin/sh\n{body}\n")
    (home / "bin" / name).chmod(0o755)


def deploy(names=("shop_web",), machines=None):
    """Return the connection to a swarm with these services, which have no tasks."""

    async def create(hosts):
        client = SwarmClient(hosts, ["manager-0"])
        for name in names:
            spec = {"Name": name, **samples.make_spec(0)}
            await client.request("POST", "/services/create", body=spec)

    connect = connect_to(machines or test_inspection.make_machines())
    connect(test_inspection.DIRECT, create)
    return connect


def locate_container(_access, _work):
    container = tasks.Container("worker-0", "1a2b")
    return tasks.Location("shop_web", [container], "manager-0", {})


def read_commands(home):
    return (home / "commands").read_text().splitlines()


def test_a_command_goes_to_the_named_host(home):
    assert ssh.run(open_stack(make_stack()), "worker-0", "docker ps") == 0

    words = read_commands(home)[0].split(" ", 3)
    assert (words[:2], words[3]) == (
        ["ssh", "-F"],
        "worker-0.azure-swarm-dev docker ps",
    )
    # The key was there for this command alone.
    assert not pathlib.Path(words[2]).parent.exists()


def test_a_host_that_sleeps_is_named_when_ssh_fails(home, monkeypatch, capsys):
    write_program(home, "ssh", "exit 255")
    test_power.replace_switch(monkeypatch).stopped = {"worker-0"}

    assert ssh.run(open_stack(test_power.make_stack()), "worker-0", "true") == 255
    assert (
        capsys.readouterr().err
        == "worker-0 is stopped. Run './azure-swarm recover' to start it.\n"
    )


def test_no_key_is_left_when_the_terminal_is_closed(home):
    (home / "state").write_text(json.dumps(make_stack().export))
    write_program(home, "pulumi", f"cat {home}/state")
    # Without it, the command would install Pulumi.
    write_program(home, "pulumi-language-python", "")
    write_program(home, "ssh", f'echo "$2" > {home}/config\nkill -HUP $PPID')
    command = [
        # Under nohup, the command would rightly go on.
        "env",
        "--default-signal=HUP",
        sys.executable,
        "-m",
        "azure_swarm",
        "ssh",
        "--stack",
        "dev",
        "--host",
        "worker-0",
    ]

    done = subprocess.run(
        command, cwd=checkout.ROOT, env={**os.environ, "TMPDIR": str(home)}
    )

    assert done.returncode == 128 + signal.SIGHUP
    assert not pathlib.Path((home / "config").read_text().strip()).exists()


def test_unknown_names_are_refused_with_the_known_ones():
    with pytest.raises(
        operate.ToolError, match=f"^--host must be one of {HOSTS}; got 'w'.$"
    ):
        ssh.run(open_stack(make_stack()), "w", "uptime")
    with pytest.raises(
        operate.ToolError, match=r"^--service must be one of shop_web; got 'wob'\.$"
    ):
        exec.run(open_stack(make_stack(), connect=deploy()), "wob", "")


def deploy_unhealthy():
    """Return the connection to a swarm whose only task waits for its health check."""
    machines = test_inspection.make_machines()
    machines.swarm.objects.orchestrator.step = lambda: None
    machines.swarm.objects.stored["services"]["id-shop_web"] = samples.make_service(
        samples.make_spec()
    )
    machines.swarm.objects.tasks["task-1"] = samples.make_task(
        NodeID=machines.all["worker-0"].node_id,
        Status={"State": "starting", "ContainerStatus": {"ContainerID": "1a2b"}},
    )
    return connect_to(machines)


def test_a_task_that_is_not_healthy_yet_has_a_shell(home):
    exec.run(open_stack(make_stack(), connect=deploy_unhealthy()), "web", "")

    assert read_commands(home)[0].endswith(" 1a2b sh")


def test_a_service_that_the_swarm_has_lost_leads_into_no_other_container():
    with pytest.raises(
        operate.ToolError, match=r"^The swarm has no service shop_web\. "
    ):
        exec.run(open_stack(make_stack(), connect=deploy(["shop_api"])), "web", "")


def test_a_service_without_tasks_has_no_shell():
    with pytest.raises(
        operate.ToolError, match=r"^Service shop_web has no running task"
    ):
        exec.run(open_stack(make_stack(), connect=deploy()), "web", "")


@pytest.mark.parametrize(
    ("command", "words"),
    [
        ("", "sh"),
        ("cat /etc/hosts", "cat /etc/hosts"),
        ("pg_dump --format=c app", "pg_dump --format=c app"),
        ("cd /tmp; ls *", "sh -c cd /tmp; ls *"),
        ("cd /tmp", "sh -c cd /tmp"),
        ("umask", "sh -c umask"),
        ("DEBUG=1 node app.js", "sh -c DEBUG=1 node app.js"),
        ("a\nb", "sh -c a\nb"),
    ],
)
def test_no_part_of_a_command_for_a_container_runs_on_its_host(home, command, words):
    write_program(home, "ssh", RUN_HERE)

    exec.run(open_stack(make_stack(), connect=locate_container), "web", command)

    assert (
        home / "commands"
    ).read_text() == f"docker exec --interactive 1a2b {words}\n"


@pytest.mark.parametrize(("into_a_file", "option"), [(False, "--tty "), (True, "")])
def test_a_container_has_a_terminal_unless_the_output_goes_elsewhere(
    home, monkeypatch, into_a_file, option
):
    monkeypatch.setattr("sys.stdin.isatty", lambda: True)
    monkeypatch.setattr("sys.stdout.isatty", lambda: not into_a_file)

    exec.run(open_stack(make_stack(), connect=locate_container), "web", "pg_dump")

    assert read_commands(home)[0].endswith(
        f"docker exec --interactive {option}1a2b pg_dump"
    )


@pytest.mark.parametrize("port", ["", "web", "8080:", "80:80:80"])
def test_a_port_that_is_none_is_refused(port):
    with pytest.raises(
        operate.ToolError,
        match=f"^--port must be a port of the container, .*; got '{port}'.$",
    ):
        forward.run(open_stack(make_stack()), "web", port)


@pytest.mark.parametrize("port", ["0", "99999", "0:80", "8080:65536"])
def test_a_port_out_of_range_is_refused(port):
    with pytest.raises(
        operate.ToolError, match=f"^--port must be from 1 to 65535; got '{port}'.$"
    ):
        forward.run(open_stack(make_stack()), "web", port)


def test_the_configuration_of_ssh_keeps_what_was_there(home, capsys):
    own = (home / ".ssh/config").read_text()
    for _ in range(2):
        ssh_config.run(open_stack(make_stack()))

    names = ("config", "key", "known_hosts")
    files = [home / ".ssh/azure-swarm/azure-swarm-dev" / name for name in names]
    assert (
        home / ".ssh/config"
    ).read_text() == f'Include "{home}/.ssh/azure-swarm/*/config"\n{own}'
    assert {stat.S_IMODE(file.stat().st_mode) for file in files} == {0o600}
    assert capsys.readouterr().out.splitlines()[:1] == ["ssh manager-0.azure-swarm-dev"]

    context_rm.run(open_stack(make_stack()))
    assert (
        (home / ".ssh/config").read_text(),
        (home / ".ssh/azure-swarm").exists(),
    ) == (own, False)


def test_a_configuration_of_ssh_in_another_encoding_keeps_its_lines(home):
    own = "# Büro\n".encode("latin-1")
    (home / ".ssh/config").write_bytes(own)

    ssh_config.run(open_stack(make_stack()))
    ssh_config.update(open_stack(make_stack()))
    assert (home / ".ssh/config").read_bytes().endswith(own)

    context_rm.run(open_stack(make_stack()))
    assert (home / ".ssh/config").read_bytes() == own


def test_a_configuration_of_ssh_that_is_gone_stays_away(home):
    ssh_config.run(open_stack(make_stack()))
    (home / ".ssh/config").unlink()

    context_rm.run(open_stack(make_stack()))

    assert list((home / ".ssh").iterdir()) == []


def test_a_docker_context_of_somebody_else_stays(home):
    answers = (
        f"case $2 in ls) echo azure-swarm-dev ;; inspect) cat {home}/engine ;; "
        f"*) echo $2 >> {home}/commands ;; esac"
    )
    write_program(home, "docker", answers)
    (home / "engine").write_text("tcp://build.example.org:2376\n")

    with pytest.raises(
        operate.ToolError, match="azure-swarm-dev already exists and points to tcp:"
    ):
        context.run(open_stack(make_stack()))
    ssh_config.run(open_stack(make_stack()))
    context_rm.run(open_stack(make_stack()))
    assert not (home / "commands").exists()

    (home / "engine").write_text("ssh://manager-0.azure-swarm-dev\n")
    context.run(open_stack(make_stack()))
    context_rm.run(open_stack(make_stack()))
    assert read_commands(home) == ["rm"]


def test_without_docker_the_names_can_be_removed(home, monkeypatch):
    monkeypatch.setenv("PATH", str(home / "bin"))
    (home / "bin/docker").unlink()

    with pytest.raises(operate.ToolError, match="The program docker is missing"):
        context.run(open_stack(make_stack()))
    ssh_config.run(open_stack(make_stack()))

    context_rm.run(open_stack(make_stack()))
    assert not (home / ".ssh/azure-swarm").exists()


def test_docker_notices_that_a_removed_context_was_selected(home, monkeypatch):
    monkeypatch.setenv("DOCKER_HOST", "unix:///var/run/docker.sock")
    answers = (
        "case $2 in ls) echo azure-swarm-dev ;; inspect) echo "
        "ssh://manager-0.azure-swarm-dev ;; esac"
    )
    write_program(
        home, "docker", f'echo "$* ${{DOCKER_HOST-}}" >>{home}/calls\n{answers}'
    )
    ssh_config.run(open_stack(make_stack()))

    context_rm.run(open_stack(make_stack()))

    assert (home / "calls").read_text().splitlines()[
        -1
    ] == "context rm --force azure-swarm-dev "


def test_an_up_updates_only_a_configuration_that_exists(home):
    config = home / ".ssh/azure-swarm/azure-swarm-dev/config"

    ssh_config.update(open_stack(make_stack()))
    assert not config.exists()

    ssh_config.run(open_stack(make_stack()))
    config.write_text("")
    ssh_config.update(open_stack(make_stack()))
    assert "worker-0" in config.read_text()


def test_the_sandbox_leaves_the_names_to_azure_if_both_have_a_stack_that_is_called_the_same(
    home,
):
    known = home / ".ssh/azure-swarm/azure-swarm-dev/known_hosts"
    ssh_config.run(open_stack(make_stack_on_azure()))
    before = known.read_text()

    ssh_config.update(open_stack(make_stack()))
    down.run(open_stack(make_stack()))
    assert known.read_text() == before

    with mock.patch("builtins.input", return_value="yes"):
        down.run(open_stack(make_stack_on_azure(), AZURE))
    assert not known.exists()


def test_a_configuration_that_held_nothing_else_is_deleted(home):
    (home / ".ssh/config").unlink()
    ssh_config.run(open_stack(make_stack()))

    context_rm.run(open_stack(make_stack()))

    assert list((home / ".ssh").iterdir()) == []

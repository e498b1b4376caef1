"""What `run` starts on a swarm in memory, and what it leaves."""

import copy
import datetime
import subprocess
import sys
from unittest import mock

import pytest

from azure_swarm import operate
from azure_swarm.cli import parsing
from azure_swarm.cli.commands import run
from azure_swarm.engine_api import Service
from azure_swarm.operate.access import pipes
from azure_swarm.operate.health import inspection
from azure_swarm.operate.hosts import one_off
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests import waiting
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.fake_pulumi import open_stack
from tests.unit.operate.commands import test_sessions
from tests.unit.operate.commands.test_restart_and_unlock import connect_to

home = test_sessions.home
_CREATE_PIPES = pipes.Pipes.create
_READ_ONLY = {"Type": "bind", "Source": "/etc/ssl", "Target": "/ssl", "ReadOnly": True}
_OWNER = {
    "Name": "shop_db",
    "Labels": {"com.docker.stack.namespace": "shop", "swarm.cronjob.enable": "true"},
    "EndpointSpec": {"Ports": [{"PublishedPort": 5432}]},
    "TaskTemplate": {
        "Networks": [{"Target": "back", "Aliases": ["db"]}],
        "ContainerSpec": {
            "Image": "db@sha256:1",
            "Hostname": "db",
            "Labels": {"com.docker.stack.namespace": "shop"},
            "Env": ["A=1"],
            "Secrets": [{"SecretID": "password"}],
            "Healthcheck": {"Test": ["CMD", "pg_isready"]},
            "Mounts": [
                {"Type": "volume", "Source": "shop_data", "Target": "/data"},
                {"Type": "bind", "Source": "/srv", "Target": "/srv"},
                _READ_ONLY,
            ],
        },
    },
}


@pytest.fixture
def provider(home):
    running = swarm_provider.SwarmProvider("manager-0", "manager-1", "worker-0")
    running.join_all()
    return running


@pytest.fixture(autouse=True)
def without_pipes(provider, monkeypatch):
    """Make a job wait for the relay, and then exit as its entrypoint says.

    Hosts in memory have no named pipes. tests/installed tests those on real hosts.
    """
    entrypoint = []
    real_relay = pipes.Pipes.relay

    async def create(_pipes, _hosts, container):
        entrypoint[:] = container["Command"]
        return {**container, "Command": ["sleep 1000"]}

    def relay(*arguments):
        *_, task = provider.swarm.objects.tasks.values()
        task["Status"]["State"] = "complete"
        if code := int(entrypoint[0].removeprefix("exit ")):
            task["Status"].update(State="failed", Err=f"task: non-zero exit ({code})")
        return real_relay(*arguments)

    monkeypatch.setattr(pipes.Pipes, "create", create)
    monkeypatch.setattr(pipes.Pipes, "relay", relay)


def deploy(provider, entrypoint, image="web@sha256:1", replicas=0, mounts=()):
    """Return a stack with one service. In memory, the entrypoint decides all."""
    container = {"Image": image, "Command": [entrypoint], "Mounts": list(mounts)}
    spec = {
        "TaskTemplate": {"ContainerSpec": container},
        "Mode": {"Replicated": {"Replicas": replicas}},
    }
    provider.create("Service", {"name": "shop_web", "spec": spec})
    return open_stack(test_sessions.make_stack(), connect=connect_to(provider))


def list_services(provider):
    return [spec["Name"] for spec in provider.swarm.objects.list_specs()]


def test_the_job_has_neither_the_traffic_nor_the_data_of_its_service():
    owner = copy.deepcopy(_OWNER)

    job = Service(one_off.make_spec(owner, "job", ["psql"]))

    assert job.container == {
        "Image": "db@sha256:1",
        "Args": ["psql"],
        "Env": ["A=1"],
        "Secrets": [{"SecretID": "password"}],
        "Healthcheck": {"Test": ["NONE"]},
        "Mounts": [_READ_ONLY],
    }
    assert (job.networks, job.ports) == ([{"Target": "back"}], [])
    assert job.labels == {"azure-swarm.run": "shop_db"}


@pytest.mark.parametrize("code", [0, 3])
def test_the_exit_code_is_that_of_the_command_and_nothing_stays(provider, code):
    stack = deploy(provider, f"exit {code}")

    assert run.run(stack, "web", "anything", []) == code
    assert stack.pulumi.exports == [True]
    assert list_services(provider) == ["shop_web"]


def test_a_command_that_cannot_start_is_explained(provider):
    stack = deploy(provider, "exit 0", "missing@sha256:1")

    with pytest.raises(operate.ToolError, match="not finish: No such image: missing"):
        run.run(stack, "web", "anything", [])

    assert list_services(provider) == ["shop_web"]


def test_after_ctrl_c_nothing_stays(provider, monkeypatch):
    stack = deploy(provider, "sleep 1000")
    seen = []

    async def interrupt(*_arguments):
        seen.extend(list_services(provider))
        raise KeyboardInterrupt

    monkeypatch.setattr(one_off, "_wait_for_task", interrupt)
    with pytest.raises(KeyboardInterrupt):
        run.run(stack, "web", "anything", [])

    assert (len(seen), list_services(provider)) == (2, ["shop_web"])


def test_the_host_cleans_up_after_a_killed_process(home):
    test_sessions.write_program(home, "ssh", test_sessions.RUN_HERE)
    program = (
        "import os\n"
        "from azure_swarm import ssh\n"
        "from azure_swarm.operate.access import openssh\n"
        "access = ssh.SshAccess(ca_public_key='ca', operator_private_key='key')\n"
        "environment = openssh.Environment('dev', ['m'], access)\n"
        "with openssh.run_afterwards(environment, 'm', 'docker service rm job'):\n"
        "    os.kill(os.getpid(), 9)\n"
    )

    assert subprocess.run([sys.executable, "-c", program]).returncode == -9

    waiting.wait_for((home / "commands").exists, 30, "the job is removed")


@pytest.mark.parametrize(("minutes", "stays"), [(1, True), (61, False)])
def test_a_forgotten_job_is_not_in_the_status_and_goes_later(provider, minutes, stays):
    stack = deploy(provider, "exit 1")
    (owner,) = provider.swarm.objects.list_specs()

    async def leave():
        client = SwarmClient(provider.machines, provider.managers)
        spec = one_off.make_spec(owner, "left", ["anything"])
        job = await client.request("POST", "/services/create", body=spec)
        await one_off._wait_for_task(client, job["ID"], ["failed"])
        return await inspection.read_swarm(provider.machines, "manager-0")

    seen = virtual_time.run(leave())
    (task,) = provider.swarm.objects.tasks.values()
    ended = datetime.datetime.now(datetime.UTC) - datetime.timedelta(minutes=minutes)
    task["Status"]["Timestamp"] = ended.isoformat()
    run.run(stack, "web", "anything", [])

    assert (list(seen.specs), seen.tasks) == (["shop_web"], [])
    assert ("left" in list_services(provider)) is stays


@pytest.mark.parametrize(
    ("words", "arguments"),
    [
        (
            ["web", "--", "echo", "$HOME", "", "-s", "--"],
            ["echo", "$HOME", "", "-s", "--"],
        ),
        (["-s", "prod", "web", "--", "set", "a(b)"], ["set", "a(b)"]),
        (["--rm", "-T", "web", "--", "ls", "-t"], ["ls", "-t"]),
        (["web"], []),
        (["web", "--", "ls | wc"], ["sh", "-c", "ls | wc"]),
        (["--service=web", "--cmd=ls 'a b'"], ["ls", "a b"]),
    ],
)
def test_arguments_stay_as_typed(words, arguments, monkeypatch):
    monkeypatch.setattr(one_off, "run", lambda _stack, *given: given)
    options = parsing.parse("azure-swarm", "run", words)
    stack = open_stack(test_sessions.make_stack())

    given = run.run(stack, options["service"], options["cmd"], options["words"])

    assert given[:2] == ("web", arguments)


@pytest.mark.parametrize(
    ("cmd", "words"), [(" ", []), ("", ["--"]), ("", ["ls"]), ("ls", ["--", "ls"])]
)
def test_there_must_be_one_command(cmd, words):
    with pytest.raises(operate.ToolError, match="Give exactly one command"):
        run.run(open_stack(test_sessions.make_stack()), "web", cmd, words)


@pytest.mark.parametrize(
    ("words", "message"),
    [(["-e", "web", "--", "ls"], "has no option -e"), (["echo", "hi"], "'echo hi''")],
)
def test_other_forms_of_docker_compose_are_explained(words, message):
    with pytest.raises(operate.ToolError, match=message):
        run.run(open_stack(test_sessions.make_stack()), "web", "", words)


@pytest.mark.parametrize(
    ("volumes", "read_only"),
    [
        (one_off.Volumes.READ, [True, True, True]),
        (one_off.Volumes.WRITE, [None, None, True]),
    ],
)
def test_volumes_are_writable_only_on_request(volumes, read_only):
    job = Service(one_off.make_spec(_OWNER, "job", ["ls"], volumes))

    assert [mount.get("ReadOnly") for mount in job.mounts] == read_only


def test_a_lost_connection_fails_even_if_the_command_succeeds(provider, home):
    test_sessions.write_program(home, "ssh", "exit 255")

    with pytest.raises(operate.ToolError, match=r"was lost.* may be incomplete"):
        run.run(deploy(provider, "exit 0"), "web", "anything", [])

    assert list_services(provider) == ["shop_web"]


def test_output_is_not_decoded(provider, home, capfdbinary):
    script = r"""case "$4" in *'docker wait'*) printf '\037\213\000\r';; esac"""
    test_sessions.write_program(home, "ssh", script)

    assert run.run(deploy(provider, "exit 0"), "web", "anything", []) == 0
    assert capfdbinary.readouterr().out == b"\x1f\x8b\x00\r"


def test_the_job_runs_beside_a_task_of_its_service(provider, monkeypatch):
    stack = deploy(provider, "sleep 1000", replicas=1)
    nodes = []

    def relay(*_arguments):
        nodes.extend(task["NodeID"] for task in provider.swarm.objects.tasks.values())
        raise KeyboardInterrupt

    monkeypatch.setattr(pipes.Pipes, "relay", relay)
    with pytest.raises(KeyboardInterrupt):
        run.run(stack, "web", "anything", [])

    assert nodes == [nodes[0]] * 2


@pytest.mark.parametrize(
    ("own", "arguments", "expected"),
    [
        ({}, [], ["enter", "serve"]),
        ({"Args": ["migrate"]}, [], ["enter", "migrate"]),
        ({"Command": ["other"]}, [], ["other"]),
        ({"Args": ["migrate"]}, ["ls"], ["enter", "ls"]),
    ],
)
def test_the_default_command_is_that_of_the_service_or_image(own, arguments, expected):
    hosts = mock.AsyncMock()
    hosts.run.return_value = "/lib/ld-linux.so.2 (0x1)"
    image = {"Config": {"Entrypoint": ["enter"], "Cmd": ["serve"]}}
    hosts.engine.return_value.request.return_value = image
    owner = {"Name": "web", "TaskTemplate": {"ContainerSpec": {"Image": "web", **own}}}
    job = Service(one_off.make_spec(owner, "job", arguments))
    streams = pipes.Pipes("manager-0", "/tmp/job", has_terminal=False)

    container = virtual_time.run(_CREATE_PIPES(streams, hosts, job.container))

    words = [*container["Command"], *container["Args"]]
    assert words[words.index("run") + 1 :] == expected


def test_a_second_database_server_does_not_start_on_writable_volumes(provider):
    mount = {"Type": "volume", "Source": "shop_data", "Target": "/var/lib/mysql"}
    stack = deploy(provider, "exit 0", "mysql@sha256:1", mounts=[mount])

    with pytest.raises(operate.ToolError, match="second server"):
        run.run(stack, "web", "", [], write_volumes=True)

    assert run.run(stack, "web", "ls", [], write_volumes=True) == 0
    assert run.run(stack, "web", "", []) == 0


def test_an_anonymous_volume_is_named_as_left_out(provider, monkeypatch, capsys):
    mount = {"Type": "volume", "Target": "/data"}
    stack = deploy(provider, "sleep 1000", replicas=1, mounts=[mount])
    monkeypatch.setattr(pipes.Pipes, "relay", mock.Mock(side_effect=KeyboardInterrupt))

    with pytest.raises(KeyboardInterrupt):
        run.run(stack, "web", "ls", [], volumes=True)

    assert "does not mount the anonymous volume at /data" in capsys.readouterr().err

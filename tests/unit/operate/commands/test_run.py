"""What `run` starts on a swarm in memory, and what it leaves."""

import copy
import datetime
import os
import subprocess
import sys

import pytest

from azure_swarm import operate
from azure_swarm.cli import parsing
from azure_swarm.cli.commands import run
from azure_swarm.engine_api import Service, Task
from azure_swarm.operate.health import inspection
from azure_swarm.operate.hosts import one_off
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests import waiting
from tests.doubles import swarm_provider, virtual_time
from tests.doubles.fake_pulumi import open_stack
from tests.unit.operate.commands import test_sessions
from tests.unit.operate.commands.test_restart_and_unlock import connect_to

home = test_sessions.home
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


def deploy(provider, entrypoint, image="web@sha256:1"):
    """Return a stack whose service has no task. In memory, the entrypoint decides all."""
    container = {"Image": image, "Command": [entrypoint]}
    spec = {
        "TaskTemplate": {"ContainerSpec": container},
        "Mode": {"Replicated": {"Replicas": 0}},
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

    with pytest.raises(operate.ToolError, match="its end: No such image: missing"):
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
        (["web", "--", "ls | wc"], ["sh", "-c", "ls | wc"]),
        (["--service=web", "--cmd=ls 'a b'"], ["ls", "a b"]),
    ],
)
def test_arguments_stay_as_typed(words, arguments, monkeypatch):
    monkeypatch.setattr(one_off, "run", lambda _stack, *given: given)
    options = parsing.parse("azure-swarm", "run", "run", words)
    stack = open_stack(test_sessions.make_stack())

    given = run.run(stack, options["service"], options["cmd"], options["words"])

    assert given == ("web", arguments)


@pytest.mark.parametrize(
    ("cmd", "words"), [("", []), ("", ["--"]), ("", ["ls"]), ("ls", ["--", "ls"])]
)
def test_there_must_be_one_command(cmd, words):
    with pytest.raises(operate.ToolError, match="There must be one command"):
        run.run(open_stack(test_sessions.make_stack()), "web", cmd, words)


@pytest.fixture
def run_with_log(provider, home, monkeypatch):
    """Return a function that calls `run` with a script in place of `docker logs`."""
    monkeypatch.setattr(Task, "container_id", "1a2b", raising=False)
    test_sessions.write_program(home, "ssh", test_sessions.RUN_HERE)

    def call(script):
        test_sessions.write_program(
            home, "docker", f'[ "$1" = logs ] || exit\n{script}'
        )
        return run.run(deploy(provider, "exit 0"), "web", "anything", [])

    return call


@pytest.mark.parametrize(
    ("script", "problem"),
    [
        (r"printf '\037\213'", "damaged"),
        (r"printf '\357\277\275'", "damaged"),
        (r"printf 'tar\000\000'", "damaged"),
        ("echo half; exit 1", "incomplete"),
        ("printf %1000s x", "too large"),
    ],
)
def test_altered_output_is_a_failure(run_with_log, monkeypatch, script, problem):
    monkeypatch.setattr(one_off, "_LOG_BYTES", 1000)

    with pytest.raises(operate.ToolError, match=f"code 0, .* is {problem}.* exec "):
        run_with_log(script)


def test_text_passes_unchanged_with_dev_null_as_input(
    run_with_log, monkeypatch, capsys
):
    with open(os.devnull) as stdin:
        monkeypatch.setattr(sys, "stdin", stdin)

        assert run_with_log(r"printf 'Zoë\r\n\n'") == 0

    assert capsys.readouterr().out == "Zoë\r\n\n"


@pytest.fixture
def stdin_pipe(tmp_path, monkeypatch):
    """Make stdin an empty pipe that stays open, and return its path."""
    os.mkfifo(tmp_path / "pipe")
    with open(os.open(tmp_path / "pipe", os.O_RDWR)) as stdin:
        monkeypatch.setattr(sys, "stdin", stdin)
        yield tmp_path / "pipe"


def test_an_empty_pipe_is_not_input(run_with_log, stdin_pipe):
    assert run_with_log("true") == 0


def test_input_that_arrives_late_is_a_failure(run_with_log, stdin_pipe):
    with pytest.raises(operate.ToolError, match="did not receive the piped input"):
        run_with_log(f"echo late > {stdin_pipe}")


def test_piped_input_is_refused_and_left_unread(run_with_log, stdin_pipe, provider):
    stdin_pipe.write_text("select 1;\n")

    with pytest.raises(operate.ToolError, match=r"nothing was started.* exec "):
        run_with_log("true")

    assert provider.swarm.objects.tasks == {}
    assert sys.stdin.readline() == "select 1;\n"


def test_a_file_as_input_is_refused(run_with_log, monkeypatch):
    with open(__file__) as stdin:
        monkeypatch.setattr(sys, "stdin", stdin)

        with pytest.raises(operate.ToolError, match="nothing was started"):
            run_with_log("true")

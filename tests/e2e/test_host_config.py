"""The example of docs/host-config.md, and changes of it under load. The tests run in order."""

import os
import pathlib
import shutil

import pytest

from tests import load
from tests.e2e import environment

pytestmark = pytest.mark.long

PAGE = (environment.CHECKOUT / "docs/host-config.md").read_text()
EXAMPLE = PAGE.partition("```yaml\n")[2].partition("```")[0]
SECRET = "the-agents-own-password"
WITH_AGENT = EXAMPLE.replace("puppet-agent]", "puppet-agent, hello]").replace(
    "write_files:\n",
    f"write_files:\n  - {{path: /etc/agent, content: {SECRET}, permissions: 0600}}\n",
)
COMPOSE = """
services:
  web:
    build: .
    command: [haproxy, -f, /back.cfg]
    ports: ["8080:8080"]
    healthcheck: {test: "socat /dev/null tcp:127.0.0.1:8080", interval: 5s}
    deploy: {replicas: 2, update_config: {order: start-first}}
"""


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    """One host, with the example."""
    settings = {
        "workers": 0,
        "addressSpace": "10.141.0.0/16",
        "hostConfig": "hosts.yaml",
    }
    folder = tmp_path_factory.mktemp("host-config")
    with environment.create(folder, f"azsw-config-{os.getpid()}", settings) as created:
        web = created.folder / "web"
        shutil.copytree(pathlib.Path(__file__).parent / "ordinary", web)
        (web / "compose.yaml").write_text(COMPOSE)
        application = "web=web/compose.yaml"
        created.pulumi("config", "set", "--path", "applications[0]", application)
        created.pulumi("config", "set", "--path", "publicPorts[0]", "8080")
        up(created, EXAMPLE)
        yield created


@pytest.fixture
def traffic(env):
    """Requests during the whole test, none of which may be lost."""
    with load.Load(8080, fresh=2, kept=0, host=env.address) as running:
        yield
        running.wait_for_more(20)
    assert running.tally.failures == []


def up(env, text, check=True):
    (env.folder / "hosts.yaml").write_text(text)
    return env.run("up", check=check)


def run(env, script):
    return environment.docker(
        "exec", env.find("manager-0"), "sh", "-ec", script
    ).strip()


def list_nodes(env):
    return {node["Hostname"] for node in env.swarm("node", "ls")}


def list_tasks(env):
    return {task["ID"] for task in env.tasks("web_web")}


def test_a_service_runs_under_crun_and_puppet_has_applied_its_manifest(env):
    runtime = "docker inspect --format '{{.HostConfig.Runtime}}' $(docker ps -ql)"

    assert run(env, runtime) == "crun"
    assert run(env, "cat /etc/team") == "platform"
    assert env.changes() == {}


def test_a_file_and_a_package_arrive_in_place_and_unseen(env, traffic):
    before = (list_nodes(env), list_tasks(env))
    (env.folder / "hosts.yaml").write_text(WITH_AGENT)

    preview = env.pulumi("preview", "--diff")
    output = up(env, WITH_AGENT)

    assert run(env, "cat /etc/agent; stat -c ' %a' /etc/agent") == f"{SECRET} 600"
    assert run(env, "hello") == "Hello, world!"
    assert "the running host: writes /etc/agent; installs hello" in preview
    assert (list_nodes(env), list_tasks(env)) == before
    assert env.changes() == {}
    seen = [preview, output, env.pulumi("stack", "export"), run(env, "journalctl")]
    assert [SECRET in text for text in seen] == [False] * 4


def test_a_change_that_fails_in_place_can_be_taken_back(env, traffic):
    wrong = WITH_AGENT.replace("hello]", "helo]").replace(SECRET, "other")

    output = up(env, wrong, check=False)
    meanwhile = run(env, "cat /etc/agent")
    env.run("refresh")
    up(env, WITH_AGENT)

    assert "apt-get cannot install helo of hostConfig." in output
    assert meanwhile == "other"
    assert run(env, "cat /etc/agent") == SECRET


def test_a_misspelt_key_ends_up_and_the_corrected_file_replaces_the_host(env, traffic):
    before = list_nodes(env)

    output = up(env, "apt: {preserve_source_list: true}", check=False)
    meanwhile = list_nodes(env)
    corrected = up(env, "apt: {preserve_sources_list: true}")

    assert "'preserve_source_list' was unexpected" in output
    assert meanwhile == before
    assert "daemon.json in hostConfig, a change of apt in hostConfig" in corrected
    assert len(list_nodes(env) - before) == len(list_nodes(env)) == 1
    assert len([name for name in env.containers() if "-manager-" in name]) == 1
    assert env.changes() == {}

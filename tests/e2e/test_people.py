"""People and keys on a real host and jump host, seen with OpenSSH."""

import os
import signal
import subprocess

import pytest

from azure_swarm.operate.stack import state
from tests import waiting
from tests.e2e import environment, logins
from tests.e2e.logins import MACHINES

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    folder = tmp_path_factory.mktemp("people")
    settings = {"workers": 0}
    with environment.create(folder, f"azsw-people-{os.getpid()}", settings) as created:
        created.edit(
            "Pulumi.dev.yaml", lambda text: f"{text}  azure-swarm:applications: []\n"
        )
        created.up()
        yield created


def read_state(env):
    return env.read("stack", "export", "--show-secrets")


def list_opened(env, shared_key="", own_key=""):
    return logins.list_opened(read_state(env), env.state, shared_key, own_key)


def test_a_person_comes_by_name_until_they_are_removed(env, tmp_path):
    key = tmp_path / "key"
    subprocess.run(["ssh-keygen", "-qN", "", "-t", "ed25519", "-f", key], check=True)
    containers = sorted(env.containers())

    pasted = key.with_suffix(".pub").read_text()
    env.pulumi("config", "set", "--path", "operators.alice", pasted)
    env.run("up")

    assert list_opened(env, own_key=key) == MACHINES
    for name in MACHINES:
        grep = ("journalctl", "--grep", "^Accepted")
        assert "/alice:1" in environment.docker("exec", env.find(name), *grep)
    assert env.changes() == {}

    env.clear("operators")
    env.run("up")

    assert list_opened(env, own_key=key) == []
    assert sorted(env.containers()) == containers


def test_after_a_killed_rotation_and_a_restart_an_old_state_opens_nothing(env):
    old = state.find_access(read_state(env)).operator_private_key
    with subprocess.Popen(
        env.spell("rotate-keys"),
        cwd=env.folder,
        env=env.variables,
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    ) as rotation:
        assert any("has the new keys" in line for line in rotation.stderr)
        os.killpg(rotation.pid, signal.SIGKILL)

    assert "The hosts no longer accept the old keys." in env.run("up")

    for name in MACHINES:
        # cloud-init then takes the machine for a new one, and writes its first keys again.
        environment.docker("exec", env.find(name), "cloud-init", "clean")
        environment.docker("restart", env.find(name))
    for name in MACHINES:
        wait_for_boot(env.find(name))

    new = state.find_access(read_state(env)).operator_private_key
    assert list_opened(env, new) == MACHINES
    assert list_opened(env, old) == []
    assert env.changes() == {}


def wait_for_boot(container):
    def has_booted():
        words = [
            "docker",
            "exec",
            container,
            "test",
            "-e",
            "/run/cloud-init/result.json",
        ]
        return subprocess.run(words).returncode == 0

    waiting.wait_for(has_booted, 300, f"{container} has booted")

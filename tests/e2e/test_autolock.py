"""Three managers with autolock: they restart, and every command that says so unlocks them."""

import json
import os
import pathlib
import subprocess

import pytest

from tests import waiting
from tests.e2e import environment

pytestmark = pytest.mark.long

MANAGERS = ("manager-0", "manager-1", "manager-2")


@pytest.fixture(scope="module")
def locking(tmp_path_factory):
    """Three managers with autolock."""
    folder = pathlib.Path(tmp_path_factory.mktemp("locking"))
    settings = {"managers": 3, "workers": 0, "autolock": True}
    with environment.create(folder, f"azsw-lock-{os.getpid()}", settings) as env:
        # Without an application, whose tasks each reboot would move.
        env.edit(
            "Pulumi.dev.yaml", lambda text: f"{text}  azure-swarm:applications: []\n"
        )
        env.up()
        yield env


def restart_engines(env, *hosts):
    for host in hosts:
        environment.docker("exec", env.find(host), "systemctl", "restart", "docker")
    waiting.wait_for(
        lambda: {read_state(env, host) for host in hosts} == {"locked"},
        60,
        "the managers are locked",
    )


def read_state(env, host):
    return environment.docker(
        "exec", env.find(host), "docker", "info", "-f", "{{.Swarm.LocalNodeState}}"
    ).strip()


def read_key(env):
    return str(env.read("stack", "output", "--json", "--show-secrets")["unlockKey"])


def assert_doctor_knows(env, *hosts):
    """Check that the doctor finds these locked managers, with the same command for all."""
    output = env.run("doctor", "--json", check=False)
    findings = json.JSONDecoder().raw_decode(output[output.index("{") :])[0]["findings"]
    commands = [
        finding["command"]
        for finding in findings
        if finding["what"].endswith("is locked.")
    ]
    assert commands == ["./azure-swarm unlock"] * len(hosts)


def assert_healthy(env):
    assert [node["ManagerStatus"] for node in env.swarm("node", "ls")].count(
        "Leader"
    ) == 1
    assert {read_state(env, host) for host in MANAGERS} == {"active"}


@pytest.mark.parametrize("hosts", [["manager-1"], MANAGERS])
def test_an_up_unlocks_managers_and_shows_no_key(locking, hosts):
    restart_engines(locking, *hosts)

    status = locking.run("status", check=False)
    assert " is locked" in status
    assert "\n> ./azure-swarm unlock\n" in status
    assert_doctor_knows(locking, *hosts)
    shown = locking.pulumi("preview", "--diff") + locking.run("up")

    key = read_key(locking)
    files = [
        path
        for path in locking.state.rglob("*")
        if path.is_file() and key in path.read_text(errors="replace")
    ]
    assert key.startswith("SWMKEY-")
    assert (key in shown, files) == (False, [])
    assert_healthy(locking)
    locking.up("--expect-no-changes")


def test_a_reboot_unlocks_each_manager_before_the_next(locking):
    for host in MANAGERS:
        environment.docker(
            "exec", locking.find(host), "touch", "/var/run/reboot-required"
        )

    output = locking.run("reboot")

    assert output.count(": unlocking the swarm (") == len(MANAGERS)
    assert_healthy(locking)


def test_a_new_key_is_in_the_state_at_once(locking):
    before = read_key(locking)

    locking.configure(tokenRotation="2027-01")
    locking.run("up")

    live = environment.docker(
        "exec", locking.find("manager-0"), "docker", "swarm", "unlock-key", "--quiet"
    ).strip()
    assert read_key(locking) == live != before


def test_a_key_that_only_people_know_is_asked_for_and_not_lost(locking, tmp_path):
    locking.configure(autolock=False)
    locking.run("up")
    locking.swarm_do("swarm", "update", "--autolock")
    key = tmp_path / "key"
    key.write_text(
        environment.docker(
            "exec",
            locking.find("manager-0"),
            "docker",
            "swarm",
            "unlock-key",
            "--quiet",
        )
    )
    restart_engines(locking, *MANAGERS)

    refusals = [locking.pulumi("preview", check=False), locking.up(check=False)]
    assert_doctor_knows(locking, *MANAGERS)
    command = locking.spell("unlock")
    variables = locking.variables
    # In a new session it reads the key from its input, as there is no terminal.
    subprocess.run(
        command,
        cwd=locking.folder,
        env=variables,
        stdin=key.open(),
        check=True,
        timeout=120,
        start_new_session=True,
    )

    assert [
        refusal.count("is locked and its key is unknown") > 0 for refusal in refusals
    ] == [True, True]
    assert_healthy(locking)
    locking.run("refresh")
    locking.run("up")
    assert read_key(locking) == ""

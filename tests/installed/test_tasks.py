"""The commands in the manual's pages of tasks, word for word, on `notes` with the wheel.

The tests share one environment, and run in order.
"""

import copy
import json
import os
import shutil

import pytest

from azure_swarm import setup
from tests import manual, waiting
from tests.installed import guide, team
from tests.installed.test_first_hour import add_note, list_notes

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def user(tmp_path_factory):
    folder = tmp_path_factory.mktemp("tasks")
    with team.create(folder, f"azsw-tasks-{os.getpid()}") as user:
        user.run("azure-swarm", "init", "--location", "swedencentral")
        user.run("azure-swarm", "setup")
        user.run("azure-swarm", "pulumi", "config", "set", "storageHost", "worker-0")
        guide.follow(user, "docs/install.md#stacks-and-settings")
        yield user


@pytest.fixture(scope="module")
def url(user):
    return user.run("azure-swarm", "url").strip().rstrip("/")


@pytest.mark.parametrize(
    ("section", "expected"),
    [
        ("docs/compose.md#compose-files", '"notes_web"'),
        (
            "docs/everyday.md#connect-to-hosts-and-containers",
            "Forwarding 127.0.0.1:15432 to port 5432",
        ),
        ("docs/everyday.md#inspect-the-environment", "http://127.0.0.1:"),
        ("docs/everyday.md#restart-a-service", "notes_web"),
        ("docs/everyday.md#use-pulumi-itself", "notes_web:80"),
        ("docs/logs.md#read-the-logs", "notes serves its first version"),
        ("docs/troubleshooting.md#diagnose-a-problem", '"findings": []'),
        ("docs/everyday.md#run-a-command-once", "HOSTNAME="),
        ("docs/people.md#audit-logins", "Accepted publickey for azureuser"),
        ("docs/people.md#rotate-the-keys", "Back up Pulumi's state again,"),
        ("docs/hardening.md#upgrades-and-restarts", "restart"),
        ("docs/registry.md#delete-old-images", "has only images that are needed"),
    ],
)
def test_the_last_command_of_a_section_prints(user, section, expected):
    assert expected in guide.follow(user, section)[-1]


def test_docker_and_ssh_know_the_hosts(user, tmp_path):
    # OpenSSH looks for its files in the real home, whatever HOME says.
    ssh = tmp_path / "ssh"
    ssh.write_text(f'#!/bin/sh\nexec {shutil.which("ssh")} -F ~/.ssh/config "$@"\n')
    ssh.chmod(0o755)
    at_home = copy.copy(user)
    at_home.variables = {
        **user.variables,
        "HOME": str(tmp_path),
        "PATH": f"{tmp_path}:{user.variables['PATH']}",
        "AZURE_SWARM_CACHE": setup.ask_scripts(os.environ)["cache"],
    }

    _, services, uptime, _ = guide.follow(
        at_home, "docs/everyday.md#use-docker-ssh-and-your-editor"
    )

    assert "notes_web" in services
    assert "load average" in uptime
    assert not (tmp_path / ".ssh/azure-swarm").exists()


def test_values_are_set_and_secrets_are_encrypted(user):
    file = user.repository / "deploy/Pulumi.dev.yaml"
    before = file.read_text()

    guide.follow(user, "docs/secrets.md#set-a-variable")
    guide.follow(user, "docs/secrets.md#set-a-password", typed="a-password")
    guide.follow(user, "docs/registry.md#pull-from-other-registries", "me:a-password")

    settings = file.read_text()
    preview = user.run("azure-swarm", "preview")
    mirrored = (user.sandbox.state / "project" / file.name).read_text()
    names = ("variables", "secrets", "registryAccounts")
    user.run("azure-swarm", "pulumi", "config", "rm-all", *names)
    file.write_text(before)
    assert "DOMAIN: notes.example.org" in settings
    assert (settings.count("secure:"), mirrored.count("secure:")) == (0, 3)
    assert "notes_db_password" in preview
    assert "a-password" not in settings + mirrored + preview


def test_a_release_is_rolled_back(user, url):
    program = user.repository / "notes.py"
    program.write_text(program.read_text().replace('"first"', '"second"'))
    user.run("azure-swarm", "up")

    guide.follow(user, "docs/releases.md#roll-back")

    assert json.loads(waiting.read_page(url)) == "first"
    program.write_text(program.read_text().replace('"second"', '"first"'))
    assert "The rollback of service 'notes_web' ends" in user.run("azure-swarm", "up")


def test_a_volume_is_restored_and_copied(user, url):
    add_note(url, "earlier")
    guide.follow(user, "docs/backups.md#back-up-and-restore-volumes")
    guide.follow(user, "docs/backups.md#copy-a-volume-to-your-machine")
    assert list_notes(url) == ["earlier"]
    add_note(url, "later")

    guide.follow(user, "docs/backups.md#copy-a-volume-back")

    (user.repository / "data.tar").unlink()
    assert list_notes(url) == ["earlier"]


def test_a_locked_swarm_outlives_an_old_state_and_a_sleep(user, url):
    *_, key = guide.follow(user, "docs/operations.md#lock-the-managers")
    guide.follow(user, "docs/operations.md#back-up-the-state")
    restoration = manual.list_step_commands("The state is lost", 3, 4)
    *_, up = [user.run("bash", "-c", command) for command in restoration]
    guide.follow(user, "docs/operations.md#stop-an-environment-for-a-while")

    assert key.startswith("SWMKEY")
    assert "Nothing changed." in up
    assert list_notes(url) == ["earlier"]


def test_the_workflow_is_written(user):
    guide.follow(user, "docs/ci.md#deploy-from-github")

    assert (user.repository / ".github/workflows/deploy.yml").exists()


def test_the_environment_is_deleted(user):
    guide.follow(user, "docs/operations.md#delete-an-environment")

    assert user.sandbox.containers() == []

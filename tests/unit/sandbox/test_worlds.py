"""The sandbox, Azure and the sandboxes of other checkouts share no variable, whatever a
user's shell has.

The variables come from `azure-swarm sandbox` itself, so the tests cover those that it will set one day.
"""

import os
import pathlib
import re
import subprocess

import pytest

from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.sandbox import environment
from tests import checkout

pytestmark = pytest.mark.slow

# Logins, and what chooses a state, a stack, a passphrase or an engine elsewhere. The
# sandbox has none of them.
ABSENT = {
    "ARM_CLIENT_SECRET",
    "ARM_SUBSCRIPTION_ID",
    "AZURE_CLIENT_SECRET",
    "AZURE_STORAGE_KEY",
    "BASH_ENV",
    "DOCKER_CONTEXT",
    "PULUMI_ACCESS_TOKEN",
    "PULUMI_CONFIG_PASSPHRASE",
    "PULUMI_CREDENTIALS_PATH",
    "PULUMI_DIY_BACKEND_GZIP",
    "PULUMI_STACK",
}
# These extend what the machine has.
EXTENDED = {"PATH", "no_proxy", "NO_PROXY"}
# With these, users choose a sandbox, its engine and its pace, also outside of its shell.
CHOSEN = {"DOCKER_HOST", "PULUMI_PARALLEL", "SANDBOX_HOME"}
FOREIGN = "of-azure"
SANDBOX = ("./azure-swarm", "sandbox")

Variables = dict[str, str]


class Machine:
    """A machine with two checkouts, and a `pulumi` that notes on which state it works."""

    def __init__(self, folder):
        self.folder = folder
        self.states = folder / "states"
        self.states.touch()
        (folder / "bin").mkdir()
        for name in ("pulumi", "pulumi-language-python"):
            program = folder / "bin" / name
            program.write_text(
                f'#!/bin/sh\n[ "$1" = version ] || echo "$PULUMI_BACKEND_URL" >>{self.states}\n'
            )
            program.chmod(0o755)
        self.checkout = self._clone("checkout")
        self.other = self._clone("other")

    def _clone(self, name):
        folder = self.folder / name
        checkout.copy(folder)
        (folder / ".venv").symlink_to(checkout.ROOT / ".venv")
        # No test starts a host.
        (folder / "azure_swarm/sandbox/images/build").write_text("#!/bin/sh\n")
        return folder

    def enter(self, project):
        """Return the words that run a command in the sandbox of another project."""
        (project / "Pulumi.yaml").write_text("name: shop\n")
        return ("env", f"--chdir={project}", self.checkout / "azure-swarm", "sandbox")

    def run(self, *command, **variables):
        """Run a command in the first checkout."""
        outside = {
            "HOME": str(self.folder),
            "PATH": f"{self.folder}/bin:{os.environ['PATH']}",
            **variables,
        }
        return subprocess.run(
            command, cwd=self.checkout, env=outside, capture_output=True, text=True
        )

    def read(self, *command, **variables):
        """Return the variables that a command has."""
        done = self.run(*command, **variables)
        assert done.returncode == 0, done.stderr
        return dict(line.split("=", 1) for line in done.stdout.rstrip("\0").split("\0"))


@pytest.fixture(scope="module")
def machine(tmp_path_factory):
    return Machine(tmp_path_factory.mktemp("machine"))


@pytest.fixture(scope="module")
def sandbox(machine):
    """What `azure-swarm sandbox` sets for every command."""
    outside = machine.read("env", "-0")
    inside = machine.read(*SANDBOX, "env", "-0")
    return {name: value for name, value in inside.items() if outside.get(name) != value}


def test_the_users_environment_changes_nothing_in_the_sandbox(machine, sandbox):
    foreign = dict.fromkeys((sandbox.keys() | ABSENT) - EXTENDED - CHOSEN, FOREIGN)

    inside = machine.read(*SANDBOX, "env", "-0", **foreign)

    assert {name: inside.get(name) for name in sandbox} == sandbox
    assert ABSENT & inside.keys() == set()


def test_the_users_shell_files_change_nothing_in_the_sandbox(machine, sandbox):
    foreign = (f"export {name}={FOREIGN}\n" for name in sandbox.keys() | ABSENT)
    (machine.folder / ".bashrc").write_text("".join(foreign) + "export EDITOR=mine\n")

    inside = machine.read(
        *SANDBOX,
        "bash",
        "--rcfile",
        "azure_swarm/sandbox/shell.bash",
        "-ic",
        "env -0",
    )

    assert {name: inside.get(name) for name in sandbox} == sandbox
    assert ABSENT & inside.keys() == set()
    assert inside["EDITOR"] == "mine"
    assert set(machine.states.read_text().splitlines()) == {
        sandbox["PULUMI_BACKEND_URL"]
    }


def test_the_shell_of_one_checkout_changes_nothing_in_the_sandbox_of_another(machine):
    command = ("env", f"--chdir={machine.other}", *SANDBOX, "env", "-0")
    alone = machine.read(*command)

    inside = machine.read(*SANDBOX, *command)

    assert inside.pop("PATH").startswith(alone.pop("PATH").partition(":")[0])
    assert inside == alone


def test_another_checkout_uses_the_folder_that_is_chosen_for_it(machine):
    chosen = machine.folder / "chosen"

    inside = machine.read(
        *SANDBOX,
        "env",
        f"--chdir={machine.other}",
        f"SANDBOX_HOME={chosen}",
        *SANDBOX,
        "env",
        "-0",
    )

    assert inside["SANDBOX_HOME"] == str(chosen)
    assert inside["SANDBOX_PROJECT"] == str(machine.other)


def test_another_project_has_a_sandbox_of_its_own_outside_its_folder(machine, tmp_path):
    projects = [tmp_path / "a/shop", tmp_path / "b/shop"]
    for project in projects:
        project.mkdir(parents=True)

    first, second, again = (
        machine.read(*machine.enter(project), "env", "-0")
        for project in (*projects, projects[0])
    )

    assert first["SANDBOX_HOME"] == again["SANDBOX_HOME"] != second["SANDBOX_HOME"]
    assert os.listdir(projects[0]) == ["Pulumi.yaml"]


def test_the_folder_of_a_sandbox_is_that_of_the_releases():
    found = environment.locate({"HOME": "/home/ada"}, pathlib.Path("/usr/share"))

    assert found["SANDBOX_HOME"] == "/home/ada/.local/state/azure-swarm/share-932947986"


def test_entering_again_changes_nothing(machine, tmp_path):
    enter = machine.enter(tmp_path)
    once = machine.read(*enter, "env", "-0", SANDBOX_PREFIX="mine")

    twice = machine.read(*enter, *enter, "env", "-0", SANDBOX_PREFIX="mine")

    assert twice == once


def test_a_missing_command_is_named(machine):
    done = machine.run(*SANDBOX, "plumi")

    assert done.returncode == 127
    assert done.stderr == "azure-swarm: plumi: No such file or directory.\n"


def test_a_sandbox_that_another_project_has_stays_but_not_in_git(machine, tmp_path):
    (tmp_path / ".sandbox").mkdir()
    subprocess.run(["git", "init", "-q"], cwd=tmp_path, check=True)

    inside = machine.read(*machine.enter(tmp_path), "env", "-0")

    assert inside["SANDBOX_HOME"] == str(tmp_path / ".sandbox")
    untracked = subprocess.check_output(["git", "status", "--short"], cwd=tmp_path)
    assert untracked == b"?? Pulumi.yaml\n"


def test_a_sandbox_may_be_in_a_folder_of_any_name(machine):
    folder = machine.folder / "C# a%20b?"

    inside = machine.read(*SANDBOX, "env", "-0", SANDBOX_HOME=str(folder))
    done = machine.run(*SANDBOX, "pulumi", "about", SANDBOX_HOME=str(folder))

    assert done.returncode == 0, done.stderr
    locks = folder / "state/.pulumi/locks/organization/azure-swarm/dev"
    locks.mkdir(parents=True)
    assert pulumi_cli.find_lock_folder(inside, "azure-swarm", "dev") == locks


@pytest.mark.parametrize(
    "command", ["make smoke CLOUD=azure", "./azure-swarm preview --cloud azure"]
)
def test_no_command_for_azure_has_the_sandboxs_variables(machine, command):
    machine.states.write_text("")

    done = machine.run(*SANDBOX, *command.split())

    assert done.returncode != 0
    assert re.search("works on the sandbox: leave|leave the sandbox's", done.stderr)
    assert machine.states.read_text() == ""


def test_no_command_for_the_sandbox_starts_pulumi_outside_of_it(machine, sandbox):
    machine.states.write_text("")

    machine.run("./azure-swarm", "down", "--stack", "test", PULUMI_BACKEND_URL=FOREIGN)

    assert set(machine.states.read_text().splitlines()) == {
        sandbox["PULUMI_BACKEND_URL"]
    }

"""With a backend of one's own, a passphrase that is typed is asked for once."""

import contextlib
import os
import pty
import subprocess
import sys

import pytest

from tests import checkout
from tests.sandbox import pulumi_project

_PROGRAM = "import pulumi\npulumi.export('key', pulumi.Output.secret('x'))\n"


@pytest.fixture(scope="module")
def project(tmp_path_factory):
    """The folder of a stack with a secret in its state, and the variables of its user."""
    folder = tmp_path_factory.mktemp("typed")
    (folder / "state").mkdir()
    (folder / "Pulumi.yaml").write_text("name: typed\nruntime: python\n")
    (folder / "__main__.py").write_text(_PROGRAM)
    variables = pulumi_project.make_environment(folder) | {
        "AZURE_SWARM_CACHE": str(folder / "cache"),
        "PULUMI_OPTION_SECRETS_PROVIDER": "passphrase",
        "PULUMI_CONFIG_PASSPHRASE": "of the team",
    }
    for words in (["stack", "init", "dev"], ["up", "--yes", "--skip-preview"]):
        subprocess.run(["pulumi", *words], cwd=folder, env=variables, check=True)
    del variables["PULUMI_CONFIG_PASSPHRASE"]
    return folder, variables


def type_into(project, typed, *words):
    """Run a command on a terminal, and return what it shows."""
    folder, variables = project
    ours, theirs = pty.openpty()
    command = [sys.executable, "-m", "azure_swarm", *words, "--cloud", "azure"]
    with subprocess.Popen(
        ["setsid", "--ctty", "--wait", *command],
        cwd=folder,
        env=variables | {"PYTHONPATH": str(checkout.ROOT)},
        stdin=theirs,
        stdout=theirs,
        stderr=theirs,
    ):
        os.close(theirs)
        shown = ""
        # Reading fails once the command has ended.
        with contextlib.suppress(OSError):
            while piece := os.read(ours, 4096).decode(errors="replace"):
                shown += piece
                if piece.rstrip().endswith(("dev:", "remember):")):
                    os.write(ours, f"{typed}\n".encode())
    os.close(ours)
    return shown


def count_questions(shown):
    return shown.count("Passphrase of stack dev") + shown.count("Enter your passphrase")


def test_a_command_that_only_reads_secrets_asks(project):
    shown = type_into(project, "of the team", "ssh-config")

    assert count_questions(shown) == 1
    assert "The stack has no output 'access'" in shown or "not deployed" in shown


def test_a_wrong_passphrase_is_named(project):
    assert "incorrect passphrase" in type_into(project, "another", "ssh-config")


def test_a_command_that_runs_pulumi_many_times_asks_once(project):
    shown = type_into(project, "of the team", "down", "--yes")

    assert count_questions(shown) == 1
    assert "Destroyed stack dev" in shown
    assert "of the team" not in shown

"""What make accepts, and what it starts.

The Makefile is the real one, with stubs for the set-up and for the command.
"""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

from tests.upgrade import offers

pytestmark = pytest.mark.slow

ROOT = pathlib.Path(__file__).parents[3]
# Variables of the make that runs these tests.
MAKE = ("MAKEFLAGS", "MAKELEVEL", "MFLAGS", "MAKEOVERRIDES", "STACK", "CLOUD")


class Checkout:
    """A checkout whose programs only note how they were called."""

    def __init__(self, folder):
        self.folder = folder
        self.notes = folder / "notes"
        self.notes.touch()
        shutil.copy(ROOT / "Makefile", folder)
        (folder / ".venv").mkdir()
        self.write("tools/setup/run", 'echo setup "$@" >>notes')
        self.write("azure-swarm", 'echo "$@" >>notes')

    def write(self, name, body):
        """Write a program."""
        file = self.folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"#!/bin/sh\n{body}\n")
        file.chmod(0o755)

    def make(self, *words, **variables):
        """Run make."""
        inherited = {
            name: value for name, value in os.environ.items() if name not in MAKE
        }
        return subprocess.run(
            ["make", *words],
            cwd=self.folder,
            env={**inherited, **variables},
            capture_output=True,
            text=True,
        )


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)


@pytest.mark.parametrize("target", ["up", "page", "down"])
def test_a_target_runs_its_command_on_the_chosen_stack(checkout, target):
    checkout.make(target)
    checkout.make(target, "STACK=prod", "CLOUD=azure")
    checkout.make(target, STACK="test")

    assert checkout.notes.read_text().splitlines() == [
        f"{target} --stack=dev --cloud=sandbox",
        f"{target} --stack=prod --cloud=azure",
        f"{target} --stack=test --cloud=sandbox",
    ]


def test_an_empty_stack_is_left_to_the_command_to_refuse(checkout):
    checkout.make("down", "STACK=")

    assert checkout.notes.read_text() == "down --stack= --cloud=sandbox\n"


@pytest.mark.parametrize("cloud", ["aws", ""])
def test_another_cloud_is_refused(checkout, cloud):
    refused = checkout.make("up", f"CLOUD={cloud}")

    assert f"CLOUD must be one of sandbox, azure; got '{cloud}'" in refused.stderr
    assert checkout.notes.read_text() == ""


@pytest.mark.parametrize(
    "line",
    [
        "up KEEP_IMAGES=1",
        "setup up APPLICATION=blog",
        "down YES=1",
        "down stack=prod",
        "page CLUSTER=east",
    ],
)
def test_another_variable_is_refused(checkout, line):
    name = line.split()[-1].partition("=")[0]

    refused = checkout.make(*line.split())

    assert refused.returncode == 2
    assert f"The variables must be STACK or CLOUD; got {name}." in refused.stderr
    assert checkout.notes.read_text() == ""


def test_the_first_up_installs_all_prerequisites_at_once(checkout):
    (checkout.folder / ".venv").rmdir()

    checkout.make("up")

    assert checkout.notes.read_text() == "setup\nup --stack=dev --cloud=sandbox\n"


def test_make_alone_lists_the_targets_without_installing_anything(checkout):
    done = checkout.make()

    users, developers = (
        set(re.findall(r"^  ([a-z-]+)", part, re.MULTILINE))
        for part in done.stdout.split("For developers")
    )
    assert users == {"help", "setup", "up", "page", "down", "smoke"}
    assert {"test", "check", "bench", "mutants"} <= developers
    assert checkout.notes.read_text() == ""


def test_every_target_of_the_help_exists(checkout):
    done = checkout.make("--dry-run", *offers.read_help(checkout.folder))

    assert done.returncode == 0, done.stderr


def test_the_makefile_has_nothing_that_the_make_of_macos_lacks():
    """Version 3.81 does not refuse the newer syntax, but reads it as something else."""
    directives = (
        r"^override export|^undefine|^private |^define .*=$"
        r"|^\.(ONESHELL|RECIPEPREFIX)|^\w+ *(!|::+)="
    )

    assert (
        re.findall(
            rf"{directives}|\$\((file|guile|let|intcmp) ",
            (ROOT / "Makefile").read_text(),
            re.MULTILINE,
        )
        == []
    )


def test_commands_take_turns_even_if_make_may_run_jobs_at_once(checkout):
    os.mkfifo(checkout.folder / "removed")
    # A `down` beside the `up` would say so at once.
    checkout.write(
        "azure-swarm",
        "case $1 in up) timeout 0.5 cat removed >>notes ;; "
        "*) timeout 0.5 sh -c 'echo early >removed' ;; esac",
    )

    checkout.make("up", "down", MAKEFLAGS="-j4")

    assert checkout.notes.read_text() == ""

"""What make accepts, and what it starts: the real Makefile, with stubs for the set-up
and the commands.
"""

import os
import pathlib
import re
import shutil
import subprocess

import pytest

ROOT = pathlib.Path(__file__).parents[3]
# Variables of the make that runs these tests.
MAKE = ("MAKEFLAGS", "MAKELEVEL", "MFLAGS", "MAKEOVERRIDES")


class Checkout:
    """A checkout whose programs only note how they were called."""

    def __init__(self, folder):
        self.folder = folder
        self.notes = folder / "notes"
        self.notes.touch()
        shutil.copy(ROOT / "Makefile", folder)
        (folder / "tools/setup").mkdir(parents=True)
        shutil.copy(ROOT / "tools/setup/misspelt.py", folder / "tools/setup")
        for stack in ("dev", "prod"):
            (folder / f"Pulumi.{stack}.yaml").touch()
        self.write("tools/setup/run", "")
        self.write("tools/setup/toolchain", "echo /nowhere")
        self.write("sandbox/run", 'exec "$@"')
        self.write(".venv/bin/python", 'shift 2; echo "$@" >>notes')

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


def test_every_environment_with_a_settings_file_is_accepted(checkout):
    refused = checkout.make("up", "STACK=staging")

    assert refused.returncode != 0
    assert (
        "STACK must be one of dev prod, which have a Pulumi.<stack>.yaml; got 'staging'"
        in refused.stderr
    )
    assert checkout.make("up", "STACK=prod").returncode == 0
    assert checkout.notes.read_text() == "up --stack prod --cloud sandbox\n"


def test_pulumi_cloud_may_have_the_settings_of_an_environment(checkout):
    assert checkout.make("up", "STACK=staging", "CLOUD=azure").returncode == 0
    assert checkout.notes.read_text().endswith("up --stack staging --cloud azure\n")


def test_an_organization_is_chosen_elsewhere(checkout):
    refused = checkout.make("up", "STACK=acme/prod", "CLOUD=azure")

    assert (
        "choose its organization with 'pulumi org set-default'; got 'acme/prod'"
        in refused.stderr
    )


def test_another_cloud_is_refused(checkout):
    assert (
        "CLOUD must be one of sandbox, azure; got 'aws'"
        in checkout.make("up", "CLOUD=aws").stderr
    )
    assert checkout.notes.read_text() == ""


def test_make_alone_lists_every_target():
    done = subprocess.run(["make"], cwd=ROOT, capture_output=True, text=True)

    targets = {line.split()[0] for line in done.stdout.splitlines()[1:]}
    assert {
        "up",
        "preview",
        "refresh",
        "down",
        "status",
        "url",
        "test",
        "check",
        "bench",
        "mutants",
        "help",
    } <= targets


@pytest.mark.parametrize("value", ["0", "no", "No", "false", "False", "FALSE", ""])
def test_a_flag_can_be_off(checkout, value):
    checkout.make("refresh", f"FORCE={value}")
    checkout.make("refresh", FORCE=value)

    assert checkout.notes.read_text() == "refresh --stack dev --cloud sandbox\n" * 2


@pytest.mark.parametrize("value", ["1", "yes", "true"])
def test_a_flag_can_be_on(checkout, value):
    checkout.make("refresh", f"FORCE={value}")

    assert checkout.notes.read_text() == "refresh --stack dev --cloud sandbox --force\n"


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("NODE=worker-1", "HOST"),
        ("HOSTS=worker-1", "HOST"),
        ("HSOT=worker-1", "HOST"),
        ("host=worker-1", "HOST"),
        ("DAY=365", "DAYS"),
        ("STAVK=prod", "STACK"),
        # The Makefile has a variable of this name.
        ("stack=prod", "STACK"),
    ],
)
def test_a_misspelt_variable_is_refused(checkout, typed, meant):
    done = checkout.make("reboot", typed)

    assert (
        f"{typed.partition('=')[0]} is no setting here: did you mean {meant}?"
        in done.stderr
    )
    assert checkout.notes.read_text() == ""


@pytest.mark.parametrize(
    "name", ["CI", "REPORT", "PATCH", "DEVICE", "TOP", "PULUMI_PARALLEL", "NODE_ENV"]
)
def test_other_variables_reach_the_programs(checkout, name):
    checkout.write(".venv/bin/python", "env >>notes")

    checkout.make("up", f"{name}=7")

    assert f"{name}=7\n" in checkout.notes.read_text()


def test_python_reads_utf_8_in_every_locale(checkout):
    checkout.write(".venv/bin/python", 'echo "$PYTHONUTF8" >>notes')

    checkout.make("up", LC_ALL="de_DE")

    assert checkout.notes.read_text() == "1\n"


@pytest.mark.parametrize(
    ("cloud", "context", "engine"),
    [
        ("azure", "rootless", ""),
        ("azure", "azure-swarm-prod", "unix:///var/run/docker.sock"),
        ("sandbox", "rootless", "unix:///var/run/docker.sock"),
    ],
)
def test_images_are_built_where_the_user_builds_but_never_on_a_manager(
    checkout, monkeypatch, cloud, context, engine
):
    monkeypatch.delenv("DOCKER_HOST", raising=False)
    checkout.write("bin/docker", f"echo {context}")
    checkout.write(".venv/bin/python", 'echo "$DOCKER_HOST" >>notes')

    checkout.make(
        "up", f"CLOUD={cloud}", PATH=f"{checkout.folder}/bin:{os.environ['PATH']}"
    )

    assert checkout.notes.read_text() == f"{engine}\n"


def test_a_command_reaches_the_host_as_it_was_typed(checkout):
    checkout.make("ssh", "CMD=echo $HOSTNAME")

    assert checkout.notes.read_text().endswith("--cmd echo $HOSTNAME\n")


def test_the_makefile_has_nothing_that_the_make_of_macos_lacks():
    """Version 3.81 does not refuse the newer syntax, but reads it as something else."""
    directives = r"^override export|^undefine|^private |^define .*=$|^\.(ONESHELL|RECIPEPREFIX)|^\w+ *(!|::+)="

    assert (
        re.findall(
            rf"{directives}|\$\((file|guile|let|intcmp) ",
            (ROOT / "Makefile").read_text(),
            re.MULTILINE,
        )
        == []
    )


def test_commands_take_turns_even_if_make_may_run_jobs_at_once(checkout):
    os.mkfifo(checkout.folder / "refreshed")
    # A refresh beside the `up` would say so at once.
    checkout.write(
        ".venv/bin/python",
        "case $3 in up) timeout 0.5 cat refreshed >>notes ;; "
        "*) timeout 0.5 sh -c 'echo early >refreshed' ;; esac",
    )

    checkout.make("up", "refresh", MAKEFLAGS="-j4")

    assert checkout.notes.read_text() == ""

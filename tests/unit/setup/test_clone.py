"""`./azure-swarm` in a clone, whose advice must run although the command is not on PATH."""

import os
import re
import shlex
import subprocess

import pytest

from tests import checkout, variations

pytestmark = pytest.mark.slow

# It notes what it is asked, and deploys nothing, so `up` ends with advice too.
_PULUMI = """#!/bin/sh
echo "$@" >>"$HOME/calls"
[ "$1 $2" != "stack export" ] || echo '{"deployment": {}}'
"""
# What a Pulumi program advises.
_PROGRAM = (
    "from azure_swarm import hints; print(hints.current().configure('workers', '4'))"
)


class Laptop:
    """A home folder with a clone in `my clone`."""

    def __init__(self, home):
        self.home = home
        self.clone = home / "my clone"
        checkout.copy(self.clone)
        (self.clone / ".venv").symlink_to(checkout.ROOT / ".venv")
        # No test starts a host.
        (self.clone / "azure_swarm/sandbox/images/build").write_text("#!/bin/sh\n")
        (home / "bin").mkdir()
        for name in ("pulumi", "pulumi-language-python"):
            (home / "bin" / name).write_text(_PULUMI)
            (home / "bin" / name).chmod(0o755)

    def run(self, line, folder="."):
        """Run a command line in a new terminal, and return its output."""
        done = subprocess.run(
            ["bash", "-c", line],
            cwd=self.clone / folder,
            env={
                "HOME": str(self.home),
                "PATH": f"{self.home}/bin:{os.environ['PATH']}",
            },
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=300,
        )
        return done.stdout

    def follow(self, advice, folder="."):
        """Run advice, and return what it has asked Pulumi."""
        (self.home / "calls").write_text("")
        print(self.run(advice, folder))
        return (self.home / "calls").read_text()


@pytest.fixture(scope="module")
def laptop(tmp_path_factory):
    return Laptop(tmp_path_factory.mktemp("home"))


@pytest.mark.parametrize(
    ("line", "folder"),
    variations.first(
        [
            ("make up", "."),
            ("../azure-swarm status", "docs"),
            ('"$HOME/my clone/azure-swarm" status', "docs"),
        ]
    ),
)
def test_the_advice_of_a_command_runs_as_printed(laptop, line, folder):
    output = laptop.run(line, folder)
    advice = re.search(r"sandbox: '(.* up)' deploys it", output)[1]

    assert re.search(r"(?m)^up ", laptop.follow(advice, folder))


def test_advice_has_the_plain_name_if_the_command_is_on_path(laptop, tmp_path):
    (tmp_path / "azure-swarm").symlink_to(laptop.clone / "azure-swarm")

    output = laptop.run(f"PATH={tmp_path}:$PATH azure-swarm status", "docs")

    assert "'azure-swarm up' deploys it" in output


@pytest.mark.parametrize(
    ("shell", "folder"),
    variations.first(
        [
            ("", "."),
            ("./azure-swarm sandbox", "."),
            ("../../azure-swarm sandbox", "examples/yaml"),
        ]
    ),
)
def test_the_advice_of_a_program_runs_as_printed(laptop, shell, folder):
    python = f"env PYTHONPATH='{laptop.clone}' '{laptop.clone}/.venv/bin/python'"
    advice = laptop.run(f'{shell} {python} -c "{_PROGRAM}"', folder)

    calls = laptop.follow(f"{advice.strip()} --cloud sandbox", folder)

    assert "config set workers 4" in calls


def test_plain_pulumi_in_the_sandbox_is_not_taken_for_a_command_on_dev(laptop):
    program = "from azure_swarm import hints; print(hints.make_pulumi('config'))"

    advice = laptop.run(f'./azure-swarm sandbox python -c "{program}"')

    assert advice == "pulumi config\n"


def test_a_program_in_another_folder_names_the_command_of_the_clone(laptop):
    clone = shlex.quote(str(laptop.clone))
    python = f"PYTHONPATH={clone} {clone}/.venv/bin/python -c {shlex.quote(_PROGRAM)}"
    advice = laptop.run(python, "docs")

    assert "config set workers 4" in laptop.follow(advice, "docs")

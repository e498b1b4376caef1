"""The commands for Azure on a Mac: with the programs that macOS has, and without what
only Linux's Python can do. The commands for the sandbox stop at once.

Pulumi, Azure's CLI, Docker and ssh are stand-ins. The environment is one that a release
has deployed; no host answers.
"""

import copy
import json
import pathlib
import shutil
import subprocess
import sys

import pytest

from tests import variations
from tests.unit.setup import test_make
from tests.unit.stacks import team
from tests.upgrade import releases

pytestmark = pytest.mark.slow

# No flock, setsid, sha256sum, shuf or timeout.
PROGRAMS = (
    "awk", "basename", "cat", "chmod", "cp", "cut", "date", "dirname", "env", "grep", "head", "ln", "ls", "make",
    "mkdir", "mktemp", "mv", "readlink", "rm", "sed", "sh", "shasum", "sleep", "sort", "tail", "touch", "tr",
)  # fmt: skip
# BSD's programs have no long options, no -T for mv, no -V for sort, and their sed knows
# neither \t nor \w.
BSD = """#!/bin/sh
for word; do
    case {name}:$word in
        make:* | sh:* | env:[!-]*) break ;;
        *:--?* | mv:-T | sed:-i* | sed:*\\\\[tw]* | sort:-V)
            echo "{name}: illegal option $word" >&2
            exit 64
            ;;
    esac
done
exec {program} "$@"
"""
WITHOUT_LINUX = """
import os, select, signal
for module, names in (
    (os, "memfd_create pidfd_open pipe2 sched_getaffinity eventfd splice copy_file_range posix_fadvise getrandom"),
    (signal, "sigtimedwait sigwaitinfo"),
    (select, "epoll"),
):
    for name in names.split():
        vars(module).pop(name, None)
# As os.py defines it without sched_getaffinity.
os.process_cpu_count = os.cpu_count
os.uname = lambda real=os.uname(): os.uname_result(("Darwin", *real[1:]))
"""
STANDINS = {
    "uname": '[ "${1:-}" = -m ] && echo arm64 || echo Darwin',
    "pulumi": 'case "$1 ${2:-}" in "stack export") cat "$HOME/state" ;; esac',
    "pulumi-language-python": "exit 1",
    # The cloud is unknown, so no request leaves for Azure and is then retried for seconds.
    "az": """case $1 in
        role) echo [] ;;
        account) echo '{"environmentName": "none"}' ;;
        *) echo '{"value": []}' ;;
    esac""",
    "docker": "echo desktop-linux",
    "ssh": 'echo "$@"',
}


class Mac:
    """A Mac whose user has deployed `dev`."""

    def __init__(self, folder):
        self.folder = folder
        for name in PROGRAMS:
            self.add(name, BSD.format(name=name, program=shutil.which(name)))
        for name, body in STANDINS.items():
            self.add(name, f"#!/bin/sh\n{body}\n")
        (folder / "python3").symlink_to(pathlib.Path(sys.executable).resolve())
        (folder / "sitecustomize.py").write_text(WITHOUT_LINUX)
        environment = releases.read("6c9ab74/dev")
        # Nothing answers there, so `up` would wait for it.
        state = copy.deepcopy(environment.state)
        for resource in state["deployment"]["resources"]:
            if resource["type"] == "pulumi:pulumi:Stack":
                resource["outputs"]["ingress"] = {}
        (folder / "state").write_text(json.dumps(state))

    def add(self, name, text):
        """Install a program."""
        (self.folder / name).write_text(text)
        (self.folder / name).chmod(0o755)

    def make(self, *words, **variables):
        """Run make in this checkout."""
        return self._start(test_make.ROOT, "make", "CLOUD=azure", *words, **variables)

    def run_on_azure(self, *words):
        """Run the command of this checkout."""
        return self._start(test_make.ROOT, "./azure-swarm", "--cloud=azure", *words)

    def run(self, folder, *words):
        """Run a command of azure-swarm in a folder."""
        return self._start(folder, sys.executable, "-m", "azure_swarm", *words)

    def _start(self, folder, *command, **variables):
        variables |= {
            "PATH": str(self.folder),
            "HOME": str(self.folder),
            "PYTHONPATH": f"{self.folder}:{test_make.ROOT}",
        }
        return subprocess.run(
            command, cwd=folder, env=variables, capture_output=True, text=True
        )


@pytest.fixture(scope="module")
def mac(tmp_path_factory):
    return Mac(tmp_path_factory.mktemp("mac"))


def test_the_targets_for_azure_work(mac):
    done = mac.make("setup", "up", "down", PULUMI_SKIP_CONFIRMATIONS="true")

    assert done.returncode == 0, done.stderr


def test_the_commands_for_azure_work(mac):
    for name in ("preview", "url", "names", "context", "context-rm", "ssh-config"):
        done = mac.run_on_azure(name)

        assert done.returncode == 0, done.stderr


def test_a_shell_opens(mac):
    done = mac.run_on_azure("ssh", "manager-0", "--", "echo $HOSTNAME")

    assert done.stdout.endswith("azure-swarm-dev echo $HOSTNAME\n"), done.stderr


@pytest.mark.parametrize(
    "words",
    variations.sample([["status"], ["doctor"], ["logs", "web"]], every=3),
    ids=" ".join,
)
def test_a_command_that_asks_the_hosts_says_that_none_answers(words, mac):
    done = mac.run_on_azure(*words)

    # The address of the jump host.
    assert "127.92.66.5" in done.stdout + done.stderr


def test_make_stops_before_it_sets_up_the_sandbox(mac):
    done = mac.make("setup", "CLOUD=sandbox")

    assert done.returncode != 0
    assert done.stderr.splitlines()[0] == (
        "azure-swarm: The sandbox needs Linux, and this machine runs macOS. Run "
        "azure-swarm inside a Debian VM, such as one from Lima (not tested yet), or "
        "work on Azure with --cloud azure (for make, CLOUD=azure)."
    )


def test_a_target_that_only_reads_the_sandbox_stops_too(mac):
    assert "The sandbox needs Linux" in mac.make("page", "CLOUD=sandbox").stderr


@pytest.fixture
def project(tmp_path):
    """A project whose pinned packages are not installed yet."""
    folder = team.create_project(tmp_path)
    (folder / "requirements.txt").write_text("azure-swarm @ file:///missing.whl\n")
    (folder / "Pulumi.yaml").write_text(
        "name: notes\nruntime: {name: python, options: {virtualenv: .venv}}\n"
    )
    return folder


@pytest.mark.parametrize(
    "line",
    variations.sample(
        [
            "up",
            "status --cloud=sandbox",
            "sandbox pulumi up",
            "sweep",
            "-s prod up",
            "exec web -- echo --cloud azure",
        ],
        every=5,
    ),
)
def test_a_command_for_the_sandbox_stops_before_it_installs_anything(
    line, mac, project
):
    done = mac.run(project, *line.split())

    assert done.returncode == 1
    assert done.stderr.startswith("azure-swarm: The sandbox needs Linux")
    assert not (project / ".venv").exists()


@pytest.mark.parametrize(
    "line",
    variations.first(
        ["up --help", "role 123", "status --cloud azure", "--cloud azure status"], 3
    ),
)
def test_other_commands_are_not_refused(line, mac):
    done = mac.run(test_make.ROOT, *line.split())

    assert "The sandbox needs Linux" not in done.stderr


def test_init_writes_a_project(mac, tmp_path):
    (tmp_path / "compose.yaml").write_text("services: {web: {image: 'nginx:1.27'}}")
    options = ["--location=swedencentral", "--name=notes"]

    done = mac.run(tmp_path, "init", *options, "--pin=git+https://example.org/a.git@1")

    assert done.returncode == 0, done.stderr

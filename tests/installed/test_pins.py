"""The command runs the version that a project pins. pip installs small stand-ins for it."""

import ensurepip
import os
import pathlib
import shutil
import subprocess
import sys

import pytest

from tests import checkout, wheels

PROJECT = "name: notes\nruntime: {name: python, options: {virtualenv: env}}\n"


class Repository:
    """An application's repository with a project in deploy/."""

    def __init__(self, folder):
        self.folder = folder
        self.deploy = folder / "deploy"
        self.deploy.mkdir()
        (self.deploy / "Pulumi.yaml").write_text(PROJECT)

    def pin(self, commit, metadata=""):
        """Pin a wheel whose command prints its commit. All have the same number."""
        folder = self.folder / commit
        folder.mkdir()
        files = {
            "azure_swarm/__main__.py": f"import json, sys; print('{commit}', *sys.argv[1:])"
        }
        wheel = wheels.write(folder, "azure-swarm", "0.2.0", metadata, files)
        self.require(f"azure-swarm @ {wheel.as_uri()}")

    def require(self, line):
        (self.deploy / "requirements.txt").write_text(f"--no-index\n{line}\n")

    def run(self, *words):
        """Run the checkout's command, as if pipx had installed it."""
        start = (
            f"import sys; sys.path.insert(0, '{checkout.ROOT}');"
            "from azure_swarm.cli import launcher; sys.exit(launcher.main())"
        )
        variables = {**os.environ, "LC_ALL": "C.UTF-8"}
        variables.pop("PYTHONPATH", None)
        return subprocess.run(
            [sys.executable, "-Pc", start, *words],
            cwd=self.folder,
            env=variables,
            capture_output=True,
            text=True,
        )


@pytest.fixture
def repository(tmp_path):
    return Repository(tmp_path)


def test_a_pin_in_utf_16_is_followed(repository):
    repository.pin("first")
    file = repository.deploy / "requirements.txt"
    file.write_text(file.read_text(), "utf-16", newline="\r\n")

    assert repository.run("status").stdout == "first status\n"


def test_the_pinned_version_is_installed_once_and_follows_the_pin(repository):
    repository.pin("first")
    (repository.folder / "json.py").write_text("raise SystemExit('of the application')")

    assert repository.run("--help").stdout.startswith("usage: azure-swarm ")
    assert repository.run("-s", "prod", "up", "--help").returncode == 0
    assert not (repository.deploy / "env").exists()

    first = repository.run("a-later-command", "-s", "prod")
    again = repository.run("status")
    assert first.stdout == "first a-later-command -s prod\n"
    assert first.stderr.startswith("Installing ")
    assert (again.stdout, again.stderr) == ("first status\n", "")
    leading = repository.run("-y", "-s", "prod", "restart", "web")
    assert leading.stdout == "first -y -s prod restart web\n"

    before = (repository.deploy / "requirements.txt").read_text()
    repository.require("azure-swarm @ file:///nowhere/azure_swarm-1-py3-none-any.whl")
    broken = repository.run("status", "--json")
    assert broken.returncode == 1
    assert "/nowhere/" in broken.stderr
    assert "requirements.txt could not be installed" in broken.stdout

    (repository.deploy / "requirements.txt").write_text(before)
    taken_back = repository.run("status")
    assert (taken_back.stdout, taken_back.stderr) == ("first status\n", "")

    repository.pin("second")
    assert repository.run("status").stdout == "second status\n"
    assert repository.run("init", "--help").stdout.startswith("usage: azure-swarm init")


def test_an_environment_with_an_old_python_is_replaced_as_advised(repository):
    environment = repository.deploy / "env"
    # Debian's own Python is older than the one that azure-swarm needs.
    venv = ["/usr/bin/python3", "-m", "venv", "--without-pip", environment]
    subprocess.run(venv, check=True)
    pip = [sys.executable, "-m", "pip", "--python", environment / "bin/python"]
    bundled = pathlib.Path(ensurepip.__file__).with_name("_bundled")
    subprocess.run([*pip, "install", "--no-index", "-f", bundled, "pip"], check=True)
    repository.pin("new", "Requires-Python: >=3.15")

    refused = repository.run("status")
    assert refused.returncode == 1
    assert f"It needs another Python. Delete {environment}, " in refused.stderr

    shutil.rmtree(environment)
    assert repository.run("status").stdout == "new status\n"


def test_requirements_without_a_pin_are_left_alone(repository):
    repository.require("azure-swarm-helpers==1")

    done = repository.run("compose", "check", "--help")

    assert (done.returncode, done.stderr) == (0, "")
    assert not (repository.deploy / "env").exists()


def test_a_fork_runs_its_own_commands(repository):
    (repository.deploy / "azure_swarm").mkdir()
    (repository.deploy / "azure_swarm/__init__.py").touch()
    (repository.deploy / "azure_swarm/__main__.py").write_text("print('fork')")
    (repository.deploy / "env").symlink_to(checkout.ROOT / ".venv")

    assert repository.run("status").stdout == "fork\n"

"""What the set-up scripts accept from the machine, and how they refuse the rest."""

import hashlib
import pathlib
import shutil
import subprocess
import sys

import pytest
import yaml

from tests import variations, wheels

CHECKOUT = pathlib.Path(__file__).resolve().parents[3]
# The commands that the scripts need. Tests add others to PATH.
COMMANDS = (
    "sh", "cat", "chmod", "cut", "date", "dirname", "env", "ln", "mkdir", "mkfifo", "mktemp", "mv", "readlink", "rm",
    "sed", "setsid", "sha256sum", "sleep", "sort", "tail", "touch", "uname",
)  # fmt: skip


class Machine:
    """A machine with few commands, an empty cache and a copy of the checkout's scripts."""

    def __init__(self, folder):
        self.bin = folder / "bin"
        self.checkout = folder / "checkout"
        self._cache = folder / "cache"
        self.bin.mkdir()
        self.checkout.mkdir()
        for name in ("tools/setup", "azure_swarm/setup"):
            shutil.copytree(CHECKOUT / name, self.checkout / name)
        for name in ("requirements.txt", ".python-version"):
            shutil.copy(CHECKOUT / name, self.checkout)
        for name in COMMANDS:
            (self.bin / name).symlink_to(str(shutil.which(name)))
        (self.bin / "python3").symlink_to(pathlib.Path(sys.executable).resolve())
        self.add("id", "echo 1000")

    def add(self, name, body):
        """Put a command on PATH."""
        path = self.bin / name
        # Without this, a link would lead to the machine's own.
        path.unlink(missing_ok=True)
        path.write_text(f"#!/bin/sh\n{body}\n")
        path.chmod(0o755)

    def run(self, script, *arguments, **settings):
        """Run one of the scripts, with settings in its environment."""
        environment = {
            "PATH": str(self.bin),
            "HOME": "/nowhere",
            "AZURE_SWARM_CACHE": str(self._cache),
            **settings,
        }
        # With CDPATH, `cd` prints where it went.
        environment["CDPATH"] = "."
        folder = "azure_swarm" if script == "docker" else "tools"
        command = [f"{folder}/setup/{script}", *arguments]
        return subprocess.run(
            command, cwd=self.checkout, env=environment, capture_output=True, text=True
        )


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


def test_an_old_python_is_refused(machine):
    machine.add("python3", '[ "$1" = --version ] && echo "Python 3.9.2" || exit 1')

    done = machine.run("venv")

    assert done.returncode == 1
    assert done.stderr == (
        "azure-swarm: Python 3.15 or newer is needed as python3 or python3.15; got "
        "Python 3.9.2. Install it, for example with 'uv python install 3.15'.\n"
    )


def test_debians_python_is_refused_by_the_package_and_replaced_by_the_set_up(machine):
    (machine.bin / "python3.15").symlink_to(pathlib.Path(sys.executable).resolve())
    machine.add("python3", 'exec /usr/bin/python3 "$@"')
    shutil.copy(CHECKOUT / "azure_swarm/__init__.py", machine.checkout / "azure_swarm")

    imported = subprocess.run(
        [machine.bin / "python3", "-c", "import azure_swarm"],
        cwd=machine.checkout,
        capture_output=True,
        text=True,
    )

    assert "needs Python 3.15 or newer; /usr/bin/python3 is 3." in imported.stderr
    assert machine.run("run", "--help").stdout.startswith("Install what is missing")


# A Python finds only the packages in the folder of its version.
PYTHON = """
folder=lib/python{version}
case "$*" in
    *"-m venv"*) mkdir -p "$3/bin" "$3/$folder" && ln -s "$0" "$3/bin/python" ;;
    *version_info*) [ {version} != 3.11 ] ;;
    *"-m pip"*) [ -d "$(dirname "$0")/../$folder" ] ;;
esac"""


def test_an_upgrade_of_python_renews_its_packages(machine):
    machine.add("python3.15", PYTHON.format(version="3.15"))
    machine.add("python3.16", PYTHON.format(version="3.16"))
    python = machine.bin / "python3"
    python.unlink()
    python.symlink_to("python3.15")
    machine.run("venv")
    python.unlink()
    python.symlink_to("python3.16")

    assert "Creating the virtual environment" in machine.run("venv").stderr
    assert [folder.name for folder in (machine.checkout / ".venv/lib").iterdir()] == [
        "python3.16"
    ]
    assert machine.run("venv").stderr == ""


def test_a_newer_python_beside_the_systems_replaces_an_old_environment(machine):
    machine.add("python3", PYTHON.format(version="3.11"))
    subprocess.run([machine.bin / "python3", "-m", "venv", machine.checkout / ".venv"])
    machine.add("python3.15", PYTHON.format(version="3.15"))

    assert machine.run("venv").returncode == 0
    assert [folder.name for folder in (machine.checkout / ".venv/lib").iterdir()] == [
        "python3.15"
    ]


def write_wheel(folder, name, version, metadata):
    """Write an empty package, and return its line for a lock file."""
    wheel = wheels.write(folder, name, version, metadata)
    return f"{name}=={version} --hash=sha256:{hashlib.sha256(wheel.read_bytes()).hexdigest()}\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "lock"),
    variations.first(
        [
            ("venv", "requirements.txt"),
            ("judge audit", "tools/setup/audit-requirements.txt"),
        ]
    ),
)
def test_a_newly_published_version_is_ignored(machine, tmp_path, command, lock):
    """Debian 12's pip does not apply the pin of a package to the same package with extras."""
    pins = write_wheel(tmp_path, "login", "1", "Requires-Dist: jwt[crypto]")
    pins += write_wheel(tmp_path, "jwt", "1", "Provides-Extra: crypto")
    write_wheel(tmp_path, "jwt", "2", "Provides-Extra: crypto")
    (machine.checkout / lock).write_text(pins)

    done = machine.run(*command.split(), PIP_NO_INDEX="1", PIP_FIND_LINKS=str(tmp_path))

    assert done.returncode == 0, done.stderr
    installed = tmp_path.glob("**/site-packages/jwt-*")
    assert [folder.name for folder in installed] == ["jwt-1.dist-info"]


def test_a_missing_venv_module_comes_with_the_command_that_installs_it(machine):
    machine.add("python3", "case $2 in *ensurepip*) exit 1 ;; esac")

    done = machine.run("venv")

    assert done.stderr == (
        "azure-swarm: Python's venv module is missing, and only root may install it: "
        "run 'sudo apt-get install python3-venv' and try again.\n"
    )


def test_a_missing_docker_client_comes_with_the_command_that_installs_it(machine):
    machine.add("dockerd", "exit 1")

    done = machine.run("docker")

    assert done.stderr == (
        "azure-swarm: Docker's client is missing, and only root may install it: "
        "run 'sudo apt-get install docker-cli' and try again.\n"
    )


def test_a_remote_engine_that_does_not_answer_is_named(machine):
    machine.add("docker", "exit 1")

    done = machine.run("docker", DOCKER_HOST="tcp://127.0.0.9:1")

    assert done.stderr == (
        "azure-swarm: Docker does not answer at DOCKER_HOST=tcp://127.0.0.9:1: "
        "start it, or unset DOCKER_HOST to use "
        "this machine's.\n"
    )


def test_an_engine_that_answers_is_left_alone(machine):
    machine.add("docker", "echo 20.10")

    done = machine.run("docker")

    assert (done.returncode, done.stderr) == (0, "")


def test_a_pulumi_on_path_is_used(machine):
    machine.add("pulumi", "exit 1")
    machine.add("pulumi-language-python", "exit 1")

    assert machine.run("toolchain", "--print").stdout == f"{machine.bin}\n"
    assert machine.run("toolchain").returncode == 0


def test_the_workflow_gets_the_pinned_pulumi_despite_the_one_on_path(machine):
    pinned = machine.run("toolchain", "--print").stdout
    machine.add("pulumi", "echo v3.999.0")
    machine.add("pulumi-language-python", "exit 1")

    done = machine.run("toolchain", "--print", AZURE_SWARM_PINNED_PULUMI="true")

    assert done.stdout == pinned != f"{machine.bin}\n"


def test_a_pulumi_on_path_that_is_too_old_is_refused(machine):
    machine.add("pulumi", "echo v3.99.1")
    machine.add("pulumi-language-python", "exit 1")

    done = machine.run("toolchain")

    assert done.returncode == 1
    assert done.stderr == (
        f"azure-swarm: Pulumi 3.99.1 in {machine.bin} is older than 3.255.0, "
        "the oldest supported version: update it, "
        "or remove it from PATH and run this again to download another.\n"
    )


@pytest.mark.parametrize("version", ["v3.255.0", "v3.1000.0-alpha.1"])
def test_a_newer_pulumi_on_path_is_used(version, machine):
    machine.add("pulumi", f"echo {version}")
    machine.add("pulumi-language-python", "exit 1")

    assert machine.run("toolchain").returncode == 0


@pytest.mark.parametrize(
    "script",
    ["venv", "toolchain", "docker", "judge", "sshd", "chromium", "lock", "audit"],
)
def test_help_explains_a_script_without_running_it(script, machine):
    done = machine.run(script, "--help")

    assert (done.returncode, done.stderr) == (0, "")
    assert len(done.stdout.splitlines()) >= 1
    assert not done.stdout.startswith("#")


@pytest.mark.parametrize("home", ["/nowhere", ""])
def test_a_user_without_a_home_gets_one_in_the_checkout(home, machine):
    done = machine.run("toolchain", "--print", HOME=home, AZURE_SWARM_CACHE="")

    assert done.stdout.startswith(
        f"{machine.checkout}/.home/.cache/azure-swarm/toolchain/"
    )


def test_nothing_is_written_beside_an_installed_package(machine):
    (machine.checkout / "tools/setup/run").unlink()

    refused = machine.run("toolchain", "--print", AZURE_SWARM_CACHE="")
    done = machine.run("toolchain", "--print")

    assert refused.stderr == (
        "azure-swarm: HOME=/nowhere cannot be written to: "
        "set it or AZURE_SWARM_CACHE to a folder that can.\n"
    )
    assert done.returncode == 0
    assert not (machine.checkout / ".home").exists()


def test_the_project_accepts_the_same_oldest_pulumi(machine):
    machine.add("pulumi", "echo v3.0.0")
    machine.add("pulumi-language-python", "exit 1")
    project = yaml.safe_load((CHECKOUT / "Pulumi.yaml").read_text())

    oldest = project["requiredPulumiVersion"].removeprefix(">=")

    assert f"is older than {oldest}," in machine.run("toolchain").stderr


def test_a_read_only_cache_is_refused(machine):
    done = machine.run("toolchain", "--print", AZURE_SWARM_CACHE="/dev/null/cache")

    assert done.returncode == 1
    assert done.stderr == (
        "azure-swarm: /dev/null/cache cannot be written to: "
        "set AZURE_SWARM_CACHE to a folder that can.\n"
    )


def test_the_proxy_variables_are_set_in_lower_case_too(machine, tmp_path):
    variables = tmp_path / "variables"
    machine.add(
        "python3", f'echo "$http_proxy $https_proxy $no_proxy" >"{variables}"; exit 1'
    )

    machine.run(
        "toolchain",
        HTTP_PROXY="http://one:1",
        HTTPS_PROXY="http://two:2",
        NO_PROXY="three",
    )

    assert (
        variables.read_text()
        == "http://one:1 http://two:2 localhost,127.0.0.1,127.0.0.0/8,three\n"
    )


@pytest.mark.parametrize("module", variations.first(["mutants", "goldens"]))
def test_help_explains_a_command_without_running_it(module):
    command = [sys.executable, "-m", f"tests.{module}", "--help"]
    done = subprocess.run(command, cwd=CHECKOUT, capture_output=True, text=True)

    assert done.returncode == 0
    assert done.stdout.startswith(f"usage: python -m tests.{module}")


def test_a_release_with_another_checksum_is_refused(machine):
    # The script calls `python3 - URL FILE` to download the release.
    machine.add("python3", '[ "$1" = -c ] || echo other >"$3"')

    done = machine.run("toolchain")

    assert done.returncode == 1
    assert done.stderr.splitlines()[-1] == (
        "azure-swarm: The Pulumi release 3.281.0 that was downloaded is not the one "
        "whose checksum is pinned."
    )

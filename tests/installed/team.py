"""A team that has the application `notes` in its own repository, and of ours only the wheel."""

import contextlib
import os
import pathlib
import re
import secrets
import shutil
import subprocess
import sys
import sysconfig

from tests import checkout
from tests.e2e import environment

PASSWORD = secrets.token_hex(16)
# What leads to the checkout, or to the sandbox and the stack of whoever runs the tests.
_FOREIGN = (
    "AZURE_SWARM_",
    "CLOUD",
    "GIT_",
    "MAKE",
    "PULUMI_",
    "PYTEST_",
    "PYTHON",
    "SANDBOX_",
    "STACK",
    "VIRTUAL_ENV",
)
_SHARED = "AZURE_SWARM_CACHE"
# The largest packages, by the names of their folders. No other package installs files there.
_LINKED = (
    *("asyncssh", "cryptography", "debugpy", "grpc", "grpcio", "pip"),
    *("pulumi", "pulumi_azure_native", "pygments", "rich"),
)


class User:
    """Somebody who has installed the wheel, and works in the repository of an application."""

    def __init__(self, folder, prefix, name="notes"):
        self.repository = folder / name
        self.sandbox = environment.Environment(
            self.repository, folder / "sandbox", prefix
        )
        self.tools = folder / "bin"
        places = [
            place
            for place in os.environ["PATH"].split(":")
            if not pathlib.Path(place).is_relative_to(checkout.ROOT)
        ]
        self.variables = {
            name: value
            for name, value in os.environ.items()
            if name == _SHARED or not name.startswith(_FOREIGN)
        }
        self.variables |= {
            "PATH": ":".join([str(self.tools), *places]),
            "SANDBOX_HOME": str(self.sandbox.state),
            "SANDBOX_PREFIX": self.sandbox.prefix,
        }

    def start(self, *command, folder=".", typed=""):
        return subprocess.run(
            command,
            cwd=self.repository / folder,
            env=self.variables,
            input=typed,
            capture_output=True,
            text=True,
            timeout=environment.SECONDS,
        )

    def run(self, *command, folder=".", typed=""):
        """Run a command that must succeed, and return its result."""
        done = self.start(*command, folder=folder, typed=typed)
        output = done.stdout + done.stderr
        assert done.returncode == 0, (
            f"{command} ended with {done.returncode}:\n{output}"
        )
        assert PASSWORD not in output
        assert "make " not in output
        assert "./azure-swarm" not in output
        assert f"{checkout.ROOT}/" not in output
        return done.stdout

    def create_repository(self):
        self.run("git", "init", "--initial-branch=main")
        self.run("git", "config", "user.name", "Test")
        self.run("git", "config", "user.email", "test@example.org")

    def commit(self):
        self.run("git", "add", "--all")
        self.run("git", "commit", "--allow-empty", "--message=All")

    def list_changes(self):
        return self.run("git", "status", "--short", "--untracked-files").splitlines()


def build_wheel(folder, source=checkout.ROOT):
    """Build a checkout's wheel in a folder, and return its path."""
    pip = (sys.executable, "-m", "pip", "--quiet")
    subprocess.run([*pip, "wheel", "--no-deps", "-w", folder, source], check=True)
    (wheel,) = folder.glob("*.whl")
    return wheel


def create_git_remote(folder):
    """Commit the checkout's files to a new repository, and return its URL for pip."""
    maintainer = User(folder, "unused", "azure-swarm")
    checkout.copy(maintainer.repository)
    maintainer.create_repository()
    maintainer.commit()
    return f"git+{maintainer.repository.as_uri()}"


def create_virtualenv(folder):
    """Create a virtual environment that links to the checkout's largest packages.

    That saves unpacking and compiling them. The tutorial's project still installs
    everything itself.
    """
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", folder], check=True)
    (packages,) = folder.glob("lib/*/site-packages")
    for entry in pathlib.Path(sysconfig.get_path("purelib")).iterdir():
        if entry.name.partition("-")[0] in _LINKED:
            (packages / entry.name).symlink_to(entry)


def install(folder, tools, publish=build_wheel):
    """Install the package as pipx does: in its own environment, with a link to its command."""
    source = publish(folder)
    create_virtualenv(folder / "venv")
    # pipx would take the newest versions. These are the ones that the tests are for.
    pins = folder / "pins.txt"
    # A constraint cannot have extras.
    locked = (checkout.ROOT / "requirements.txt").read_text()
    lines = re.sub(r"\[.*?\]==", "==", locked).splitlines()
    pins.write_text("\n".join(line.split()[0] for line in lines if line[:1].isalpha()))
    own = (
        folder / "venv/bin/python",
        "-m",
        "pip",
        "--quiet",
        "install",
        "--no-compile",
    )
    subprocess.run([*own, "--constraint", pins, source], cwd=folder, check=True)

    tools.mkdir()
    (tools / "azure-swarm").symlink_to(folder / "venv/bin/azure-swarm")
    # It hides the one of this machine.
    (tools / "make").symlink_to(shutil.which("false"))


@contextlib.contextmanager
def create(folder, prefix, publish=build_wheel):
    """Yield a user whose repository has `notes`, and no project yet."""
    with create_empty(folder, prefix, "notes", publish) as user:
        shutil.copytree(
            pathlib.Path(__file__).with_name("notes"),
            user.repository,
            ignore=shutil.ignore_patterns("__pycache__"),
            dirs_exist_ok=True,
        )
        user.create_repository()
        user.commit()
        (user.repository / "db_password.txt").write_text(PASSWORD)
        yield user


@contextlib.contextmanager
def create_empty(folder, prefix, name, publish=build_wheel):
    """Yield a user who has an empty folder of this name."""
    user = User(folder, prefix, name)
    install(folder / "pipx", user.tools, publish)
    user.repository.mkdir()
    try:
        yield user
    finally:
        if user.sandbox.leftovers():
            user.start("azure-swarm", "down")
            user.start("azure-swarm", "sweep")
        # Also if the command itself is broken.
        environment.sweep(user.sandbox)
        # The virtual environments take hundreds of megabytes.
        shutil.rmtree(folder / "pipx")
        shutil.rmtree(user.repository / "deploy/.venv", ignore_errors=True)

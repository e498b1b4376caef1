"""The version of azure-swarm that a project pins, in the project's virtual environment.

So everybody in a team runs the same commands, and they fit the program.
"""

import fcntl
import hashlib
import pathlib
import re
import subprocess
import sys

from azure_swarm import operate
from azure_swarm.operate import projects, terminal

_PACKAGE = pathlib.Path(__file__).resolve().parents[1]
_PIN = re.compile(rb"^\s*(azure[-_]swarm(?:[-_]core)?)\s*[@=<>~]", re.MULTILINE)
_QUOTED_LINES = 10


def find_environment(project: projects.Project) -> pathlib.Path | None:
    """Return the virtual environment that Pulumi.yaml names, whether or not it exists."""
    match project.description.get("runtime"):
        case {"name": "python", "options": {"virtualenv": str(folder)}}:
            return project.folder / folder
    return None


def find_other_package(
    project: projects.Project,
    environment: pathlib.Path,
) -> pathlib.Path | None:
    """Return the project's own azure_swarm, if it has a command and is not this one."""
    if not (environment / "bin/python").exists():
        return None
    # A fork has it in its own folder.
    for place in (project.folder, *environment.glob("lib/*/site-packages")):
        package = place / _PACKAGE.name
        if (package / "__main__.py").exists():
            return None if package.resolve() == _PACKAGE else package
    return None


def install(project: projects.Project, environment: pathlib.Path) -> bool:
    """Install requirements.txt if it pins azure-swarm, and has changed since last time.

    Return whether anything was installed. Raise a `ToolError`.
    """
    requirements = project.folder / "requirements.txt"
    if not requirements.is_file():
        return False

    with requirements.open("rb") as file:
        # Another command may be installing.
        fcntl.flock(file, fcntl.LOCK_EX)
        text = file.read()
        pin = _PIN.search(text)
        python = environment / "bin/python"
        stamp = environment / "azure-swarm.installed"
        if not pin or (stamp.exists() and stamp.read_text() == _hash(text, python)):
            return False

        terminal.log(f"Installing {requirements} in {environment.name} ...")
        pip = [str(python), "-m", "pip", "--disable-pip-version-check"]
        if not python.exists() or subprocess.run(pip, capture_output=True).returncode:
            for link in environment.glob("bin/python*"):
                link.unlink()
            _run(project, sys.executable, "-m", "venv", str(environment))
        if stamp.exists():
            # If the new version cannot be had, the old one must stay usable.
            _run(project, *pip, "install", "--dry-run", "-r", requirements.name)
            stamp.unlink()
        # pip takes another commit with the same number for the one that it has.
        _run(project, *pip, "uninstall", "--yes", pin[1].decode())
        # Compiling the SDK of Azure would double the time, and little of it is used.
        _run(project, *pip, "install", "--no-compile", "-r", requirements.name)
        stamp.write_text(_hash(text, python))
        return True


def _hash(requirements: bytes, python: pathlib.Path) -> str:
    # An upgrade of the system replaces the Python that the packages are for.
    return hashlib.sha256(requirements + bytes(python.resolve())).hexdigest()


def _run(project: projects.Project, *command: str) -> None:
    done = subprocess.run(
        command,
        cwd=project.folder,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        errors="replace",
    )
    if done.returncode != 0:
        terminal.log("\n".join(done.stdout.splitlines()[-_QUOTED_LINES:]))
        raise operate.ToolError(
            f"{project.folder}/requirements.txt could not be installed: "
            "mend what the lines above name, and try again."
        )

"""Installs and locates the pinned azure-swarm version in a project's virtual environment.

Pinning ensures that a whole team runs the same CLI version, matching the Pulumi
program.
"""

import fcntl
import hashlib
import pathlib
import platform
import re
import subprocess
import sys

from azure_swarm import operate, user_files
from azure_swarm.operate import projects, terminal

_PACKAGE = pathlib.Path(__file__).resolve().parents[1]
_PIN = re.compile(r"^\s*(azure[-_]swarm(?:[-_]core)?)\s*[@=<>~]", re.MULTILINE)
_QUOTED_LINES = 10
# How pip refuses a package because of its `Requires-Python`.
_OTHER_PYTHON = "requires a different Python"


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
    """Return the path of the project's own `azure_swarm` package, if it should run instead.

    Return None if that package is missing, has no CLI, or is the one already running.
    """
    if not (environment / "bin/python").exists():
        return None
    # In a fork of azure-swarm, the package is in the project folder itself.
    for place in (project.folder, *environment.glob("lib/*/site-packages")):
        package = place / _PACKAGE.name
        if (package / "__main__.py").exists():
            return None if package.resolve() == _PACKAGE else package
    return None


def install(project: projects.Project, environment: pathlib.Path) -> bool:
    """Install requirements.txt if it pins azure-swarm, and has changed since last time.

    Return whether anything was installed. Raise a `ToolError` if the installation
    fails.
    """
    requirements = project.folder / "requirements.txt"
    if not requirements.is_file():
        return False

    with requirements.open("rb") as file:
        # Another command may be installing.
        fcntl.flock(file, fcntl.LOCK_EX)
        text = file.read()
        pin = _PIN.search(user_files.decode(text, "replace"))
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
            # Do a dry run first, so the old version stays usable if the new one is
            # unavailable.
            _run(project, *pip, "install", "--dry-run", "-r", requirements.name)
            stamp.unlink()
        # pip treats a different commit with the same version number as already installed.
        _run(project, *pip, "uninstall", "--yes", pin[1])
        # Byte-compiling the mostly unused Azure SDK would double the installation time.
        _run(project, *pip, "install", "--no-compile", "-r", requirements.name)
        stamp.write_text(_hash(text, python))
        return True


def _hash(requirements: bytes, python: pathlib.Path) -> str:
    # Include the interpreter's path, because a system upgrade can replace the Python
    # version that the packages were installed for.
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
        advice = "Fix the errors above, and try again."
        if _OTHER_PYTHON in done.stdout:
            advice = (
                f"It needs another Python. Delete {find_environment(project)}, and the "
                f"next command creates it with Python {platform.python_version()}."
            )
        raise operate.ToolError(
            f"{project.folder}/requirements.txt could not be installed. {advice}"
        )

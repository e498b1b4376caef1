"""A program in a folder of its own, with nothing of this repository but the wheel."""

import json
import os
import shutil
import subprocess
import sys

import pytest

from tests import checkout, waiting

_EXAMPLE = checkout.ROOT / "examples/smallest"


def _run(*command, fails=False, cwd=None, **variables):
    done = subprocess.run(
        command,
        cwd=cwd,
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        check=False,
    )
    assert (done.returncode != 0) is fails, done.stdout + done.stderr
    return done.stdout + (done.stderr if fails else "")


@pytest.fixture
def project(tmp_path):
    """Copy the smallest example, and install the package in its new virtual environment."""
    folder = tmp_path / "program"
    shutil.copytree(_EXAMPLE, folder)
    _run(sys.executable, "-m", "venv", folder / ".venv")
    _run(folder / ".venv/bin/pip", "install", "--no-compile", checkout.ROOT)
    yield folder
    _pulumi(folder, "destroy", "--yes", "--skip-preview")


def _pulumi(project, *arguments, fails=False):
    # Everything that Pulumi keeps is in the project, so that no other program finds this provider.
    home = project / ".sandbox"
    (home / "pulumi/plugins").mkdir(parents=True, exist_ok=True)
    command = [
        str(checkout.COMMAND),
        "sandbox",
        "pulumi",
        *arguments,
        "--stack",
        "dev",
        "--non-interactive",
    ]
    return _run(
        *command,
        fails=fails,
        cwd=project,
        # The installed command would install the provider, which is the job of the program here.
        AZURE_SWARM_CALLED_AS="azure-swarm",
        SANDBOX_PREFIX=f"azsw-wheel-{os.getpid()}",
    )


@pytest.mark.long
def test_a_program_elsewhere_deploys_the_smallest_cluster(project):
    _pulumi(project, "stack", "init")
    services = project / "compose.yaml"
    right = services.read_text()
    services.write_text(right.replace("80:80", "22:80"))

    refusal = _pulumi(project, "preview", fails=True)

    assert (
        "services.page.ports must be a port from 1 to 65535 that hosts do not need"
        in refusal
    )
    assert "unhandled" not in refusal
    services.write_text(right)

    _pulumi(project, "up", "--yes", "--skip-preview")

    (url,) = json.loads(_pulumi(project, "stack", "output", "urls", "--json")).values()
    waiting.wait_for(
        lambda: "It works" in waiting.read_page(url), 60, "the page answers"
    )

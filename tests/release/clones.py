"""Runs suites in temporary clones, so that each result belongs to exactly one commit."""

import dataclasses
import os
import pathlib
import subprocess
import sys
import tempfile
from collections.abc import Sequence

from tests import checkout, measurement
from tests.release import suites

_PYTEST = (".venv/bin/python", "-m", "pytest")


@dataclasses.dataclass(frozen=True)
class Clone:
    """A clone that shares the checkout's Python packages."""

    folder: pathlib.Path

    def update(self) -> str:
        """Switch to the checkout's current commit, and return it."""
        git = ["git", "-C", str(self.folder)]
        subprocess.run([*git, "fetch", "-q", "origin", "HEAD"], check=True)
        subprocess.run([*git, "checkout", "-qf", "--detach", "FETCH_HEAD"], check=True)
        return measurement.get_commit(self.folder)

    def list_cases(self, suite: suites.Suite, paths: Sequence[str]) -> list[str]:
        """Return the node IDs of the suite's cases under these paths."""
        process = subprocess.run(
            [*_PYTEST, "--collect-only", "-q", *suite.options, *paths],
            cwd=self.folder,
            env=_make_variables(suite),
            capture_output=True,
            text=True,
        )
        if process.returncode:
            output = process.stdout + process.stderr
            sys.exit(f"Cannot collect the suite '{suite.name}':\n{output}")
        return process.stdout.partition("\n\n")[0].splitlines()

    def run(self, suite: suites.Suite, paths: Sequence[str], log: pathlib.Path) -> bool:
        """Run the unfinished cases under these paths, and return whether they passed."""
        recording = ["-p", "tests.release.plugin", f"--release-suite={suite.name}"]
        output = ["-v", "--tb=short", "--no-summary"]
        tests = [*suite.wrapper, *_PYTEST, *recording, *output, *suite.options, *paths]
        with log.open("w") as file:
            for command in (*suite.setup, tests):
                exit_code = subprocess.call(
                    # If the runner is killed, interrupt pytest too.
                    ["setpriv", "--pdeathsig=INT", *command],
                    cwd=self.folder,
                    env=_make_variables(suite),
                    stdin=subprocess.DEVNULL,
                    stdout=file,
                    stderr=subprocess.STDOUT,
                )
                if exit_code:
                    return False
        return True


def create(parent: str) -> Clone:
    """Clone the checkout's current commit into a new subfolder."""
    folder = pathlib.Path(tempfile.mkdtemp(dir=parent)) / "azure-swarm"
    command = ["git", "clone", "-q", "--no-checkout", checkout.ROOT, folder]
    subprocess.run(command, check=True)
    (folder / ".venv").symlink_to(checkout.ROOT / ".venv")
    clone = Clone(folder)
    clone.update()
    return clone


def _make_variables(suite: suites.Suite) -> dict[str, str]:
    return {
        **os.environ,
        "ENGINE": suite.engine,
        measurement.RESULTS_VARIABLE: str(checkout.ROOT),
    }

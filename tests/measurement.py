"""Identifies the commit and the machine of a measurement, and locates its pages."""

import os
import pathlib
import platform
import re
import subprocess

from tests import checkout

RESULTS_VARIABLE = "RELEASE_RESULTS_CHECKOUT"
RESULTS_ROOT = pathlib.Path(os.environ.get(RESULTS_VARIABLE, checkout.ROOT))
"""The checkout that receives results. The release tests run in temporary clones of it."""


def describe_commit() -> str:
    """Return the commit under test, and say so if its code has uncommitted changes."""
    commit = _git("rev-parse", "--short=8", "HEAD")
    changes = _git("status", "--porcelain", "--", ":!*.md", ":!*.tsv")
    return f"{commit} with local changes" if changes else commit


def describe_machine() -> str:
    """Return this machine's CPUs and memory."""
    cpus = pathlib.Path("/proc/cpuinfo").read_text()
    model = re.search(r"^model name\s*: (.*)", cpus, re.MULTILINE)
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    return (
        f"{os.cpu_count()} cores ({model[1] if model else platform.machine()}), "
        f"{memory:.0f} GB of memory"
    )


def _git(*arguments: str) -> str:
    command = ["git", *arguments]
    return subprocess.check_output(command, cwd=checkout.ROOT, text=True).strip()

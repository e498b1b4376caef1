"""Identifies the commit and the machine of a measurement, and writes it into a page."""

import collections
import dataclasses
import os
import pathlib
import platform
import re
import subprocess
from collections.abc import Iterator, Sequence

from tests import checkout

RESULTS_VARIABLE = "RELEASE_RESULTS_CHECKOUT"
RESULTS_ROOT = pathlib.Path(os.environ.get(RESULTS_VARIABLE, checkout.ROOT))
"""The checkout that receives results. The release tests run in temporary clones of it."""
_RUN = re.compile(r"^- Commits? (.*) ran on (.*)\.\n", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Run:
    """The commit that is measured, and the machine on which it runs."""

    commit: str
    machine: str


def describe_commit() -> str:
    """Return the commit under test, and say so if its code has uncommitted changes."""
    commit = get_commit(checkout.ROOT)
    return f"{commit} with local changes" if has_local_changes() else commit


def get_commit(folder: pathlib.Path) -> str:
    """Return the short hash of the commit that is checked out in a folder."""
    return _git("-C", str(folder), "rev-parse", "--short=8", "HEAD")


def has_local_changes() -> bool:
    """Return whether any file except pages differs from the commit."""
    return bool(_git("status", "--porcelain", "--", ":!*.md"))


def describe_machine() -> str:
    """Return this machine's CPUs and memory."""
    cpus = pathlib.Path("/proc/cpuinfo").read_text()
    model = re.search(r"^model name\s*: (.*)", cpus, re.MULTILINE)
    memory = os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") / 2**30
    return (
        f"{os.cpu_count()} cores ({model[1] if model else platform.machine()}), "
        f"{memory:.0f} GB of memory"
    )


def write_row(
    page: pathlib.Path, name: str, cells: Sequence[str], run: Run | None = None
) -> None:
    """Replace a table row, with the commit in its last cell.

    The page ends with a list of the machines on which the rows' commits ran.
    """
    run = run or Run(describe_commit(), describe_machine())
    row = f"| {' | '.join([name, *cells, run.commit])} |"
    pattern = rf"(?m)^\| {re.escape(name)} \|.*$"
    text, count = re.subn(pattern, lambda _: row, page.read_text())
    assert count == 1, f"{page} needs exactly one row for '{name}'."

    runs = [*_RUN.findall(text), (run.commit, run.machine)]
    text = _RUN.sub("", text)
    page.write_text(text + "".join(_list_machines(runs, text)))


def _list_machines(runs: Sequence[tuple[str, str]], text: str) -> Iterator[str]:
    """Yield one line for each machine, with its commits that still have a row."""
    machines = collections.defaultdict(set)
    for listed, machine in runs:
        for commit in listed.split(", "):
            if f"| {commit} |" in text:
                machines[machine].add(commit)
    for machine, commits in sorted(machines.items()):
        noun = "Commit" if len(commits) == 1 else "Commits"
        yield f"- {noun} {', '.join(sorted(commits))} ran on {machine}.\n"


def _git(*arguments: str) -> str:
    command = ["git", *arguments]
    return subprocess.check_output(command, cwd=checkout.ROOT, text=True).strip()

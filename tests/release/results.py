"""Stores the latest result of each case of the release tests in results.tsv.

The file is committed, so that a run can continue on another machine.
"""

import contextlib
import csv
import fcntl
import os
import pathlib
from collections.abc import Iterator
from typing import NamedTuple

FILE = "tests/release/results.tsv"


class Result(NamedTuple):
    """The latest run of a case. `failures` counts all of its failed runs."""

    outcome: str = "pending"
    commit: str = ""
    seconds: int = 0
    failures: int = 0

    @property
    def is_finished(self) -> bool:
        """Return whether the case needs no further run."""
        return self.outcome in ("passed", "skipped")


Results = dict[tuple[str, str], Result]
"""The results by suite name and pytest node ID."""


def read(root: pathlib.Path) -> Results:
    """Return the results that are stored in a checkout."""
    if not (root / FILE).exists():
        return {}
    with (root / FILE).open(newline="") as file:
        rows = list(csv.reader(file, delimiter="\t"))
    return {
        (suite, case): Result(outcome, commit, int(seconds), int(failures))
        for suite, case, outcome, commit, seconds, failures in rows[1:]
    }


@contextlib.contextmanager
def edit(root: pathlib.Path) -> Iterator[Results]:
    """Yield the stored results, and save them atomically. Other writers wait."""
    path = root / FILE
    lock = os.open(path.parent, os.O_RDONLY)
    try:
        fcntl.flock(lock, fcntl.LOCK_EX)
        results = read(root)
        yield results
        draft = path.with_suffix(".new")
        with draft.open("w", newline="") as file:
            writer = csv.writer(file, delimiter="\t", lineterminator="\n")
            writer.writerow(["suite", "case", *Result._fields])
            writer.writerows([*key, *results[key]] for key in sorted(results))
        draft.replace(path)
    finally:
        os.close(lock)

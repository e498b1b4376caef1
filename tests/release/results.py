"""Stores the latest result of each case of the release tests in results.tsv.

Git ignores the file. Copy it to continue a run on another machine.
"""

import contextlib
import csv
import fcntl
import os
import pathlib
import sys
from collections.abc import Iterator
from typing import NamedTuple

FILE = "build/release/results.tsv"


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
    results = {}
    for number, row in enumerate(rows[1:], start=2):
        if not row:
            continue
        try:
            suite, case, outcome, commit, seconds, failures = row
            result = Result(outcome, commit, int(seconds), int(failures))
        except ValueError:
            sys.exit(
                f"{FILE}:{number}: expected a result; got {row}. Delete this line."
            )
        if (suite, case) in results:
            sys.exit(f"{FILE}:{number}: {case} has two results. Delete the older one.")
        results[suite, case] = result
    return results


def record(
    root: pathlib.Path, key: tuple[str, str], outcome: str, commit: str, seconds: int
) -> None:
    """Store the outcome of a case, and count it if it is a failure."""
    with edit(root) as results:
        failures = results.get(key, Result()).failures + (outcome == "failed")
        results[key] = Result(outcome, commit, seconds, failures)


def reset(root: pathlib.Path, suite: str, cases: list[str]) -> None:
    """Make cases pending again, but keep their counts of failures."""
    with edit(root) as results:
        for case in cases:
            failures = results.get((suite, case), Result()).failures
            results[suite, case] = Result(failures=failures)


@contextlib.contextmanager
def edit(root: pathlib.Path) -> Iterator[Results]:
    """Yield the stored results, and save them atomically. Other writers wait."""
    path = root / FILE
    path.parent.mkdir(parents=True, exist_ok=True)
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

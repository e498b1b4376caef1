"""Runs the tests that CI omits, and resumes where the previous run ended.

Tests run on the latest commit, without uncommitted changes. The exit code is 0 only if
every selected case has passed or skipped itself.
"""

import argparse
import collections
import concurrent.futures
import pathlib
import queue
import sys
import tempfile
import time
from collections.abc import Sequence

from tests import checkout, measurement
from tests.release import clones, results, suites

_LOGS = checkout.ROOT / "build/release"
_INTERRUPTED = 130

Selection = dict[suites.Suite, list[str]]
"""The node IDs of the selected cases of each suite."""


def main(arguments: Sequence[str]) -> int:
    """Run the selected cases that are unfinished, and list the results."""
    options = _parse(arguments)
    if measurement.has_local_changes():
        _say("Uncommitted changes are not tested. Commit them to include them.")
    with tempfile.TemporaryDirectory(prefix="azure-swarm-release-") as folder:
        pool = [clones.create(folder) for _ in range(options.jobs)]
        selection = _select(pool[0], options.suite, options.paths)
        if options.list:
            return _report(selection)
        _register(selection, options.paths)
        if options.again:
            for suite, cases in selection.items():
                results.reset(checkout.ROOT, suite.name, cases)
        try:
            for suite, cases in selection.items():
                _run(suite, cases, pool)
        except KeyboardInterrupt:
            _report(selection)
            print(
                "Interrupted. To continue, repeat the command without AGAIN or --again."
            )
            return _INTERRUPTED
    return _report(selection)


def _parse(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser("python -m tests.release", description=__doc__)
    parser.add_argument(
        "paths", nargs="*", help="only these files or folders of a suite"
    )
    parser.add_argument(
        "--suite",
        action="append",
        choices=[suite.name for suite in suites.ALL],
        default=[],
        help="only this suite; repeatable",
    )
    parser.add_argument(
        "--jobs",
        type=int,
        default=3,
        help="how many files of long tests run at once (default: %(default)s)",
    )
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--list", action="store_true", help="only list the results")
    action.add_argument("--again", action="store_true", help="also repeat passed cases")
    options = parser.parse_args(arguments)
    if options.paths and len(options.suite) != 1:
        parser.error("paths need exactly one --suite")
    for path in options.paths:
        (roots,) = (suite.paths for suite in suites.ALL if suite.name in options.suite)
        if "::" in path or not any(map(pathlib.Path(path).is_relative_to, roots)):
            parser.error(
                f"expected a file or folder in {', '.join(roots)}; got '{path}'"
            )
    if options.jobs < 1:
        parser.error(f"--jobs must be at least 1; got {options.jobs}")
    return options


def _select(clone: clones.Clone, names: list[str], paths: list[str]) -> Selection:
    return {
        suite: clone.list_cases(suite, paths or suite.paths)
        for suite in suites.ALL
        if suite.name in names or not names
    }


def _register(selection: Selection, paths: list[str]) -> None:
    """Store new cases as pending, and forget removed cases of fully collected suites."""
    keys = {(suite.name, case) for suite, cases in selection.items() for case in cases}
    whole_suites = set() if paths else {suite.name for suite in selection}
    with results.edit(checkout.ROOT) as stored:
        for key in keys:
            stored.setdefault(key, results.Result())
        for name, case in stored.keys() - keys:
            if name in whole_suites:
                del stored[name, case]


def _get_results(suite: suites.Suite, cases: list[str]) -> dict[str, results.Result]:
    stored = results.read(checkout.ROOT)
    return {case: stored.get((suite.name, case), results.Result()) for case in cases}


def _run(suite: suites.Suite, cases: list[str], pool: list[clones.Clone]) -> None:
    """Run the files that have unfinished cases."""
    before = _get_results(suite, cases)
    unfinished = [case for case in cases if not before[case].is_finished]
    files = list(dict.fromkeys(map(_get_file, unfinished)))
    if not files:
        return
    batches = [[file] for file in files] if suite.parallel else [files]
    idle_clones = queue.SimpleQueue()
    for clone in pool:
        idle_clones.put(clone)

    def run_in_idle_clone(batch: list[str]) -> tuple[list[str], str, bool]:
        clone = idle_clones.get()
        try:
            commit = clone.update()
            return batch, commit, _run_batch(suite, batch, clone)
        finally:
            idle_clones.put(clone)

    # After Ctrl-C, the executor waits until pytest has removed its sandboxes.
    with concurrent.futures.ThreadPoolExecutor(len(pool)) as executor:
        for batch, commit, passed in executor.map(run_in_idle_clone, batches):
            if not passed:
                own = {case: before[case] for case in cases if _get_file(case) in batch}
                _record_crash(suite, own, commit)


def _get_file(case: str) -> str:
    return case.partition("::")[0]


def _run_batch(suite: suites.Suite, files: list[str], clone: clones.Clone) -> bool:
    name = files[0] if suite.parallel else suite.name
    _LOGS.mkdir(parents=True, exist_ok=True)
    log = _LOGS / f"{name.replace('/', '-')}-{time.strftime('%Y%m%d-%H%M%S')}.log"
    _say(f"Running {name}. Log: {log.relative_to(checkout.ROOT)}")
    started = time.monotonic()
    passed = clone.run(suite, files, log)
    outcome = "passed" if passed else "did not pass"
    _say(f"{name} {outcome} ({time.monotonic() - started:.0f} s).")
    return passed


def _record_crash(
    suite: suites.Suite, before: dict[str, results.Result], commit: str
) -> None:
    """Fail the case at which pytest stopped, unless pytest has recorded a failure itself."""
    cases = list(before)
    latest = _get_results(suite, cases)
    if all(latest[case].failures == before[case].failures for case in cases):
        case = next((case for case in cases if not latest[case].is_finished), cases[-1])
        results.record(checkout.ROOT, (suite.name, case), "failed", commit, seconds=0)


def _say(line: str) -> None:
    # A single write keeps the lines of parallel jobs apart.
    print(f"{line}\n", end="", flush=True)


def _report(selection: Selection) -> int:
    """Print the counts by outcome and commit, and return 1 if any case is unfinished."""
    unfinished = 0
    for suite, cases in selection.items():
        latest = _get_results(suite, cases)
        counts = collections.Counter(map(_describe, latest.values()))
        print(f"{suite.name}:")
        for description, count in sorted(counts.items()):
            print(f"{count:6} {description}")
        for case, result in latest.items():
            unfinished += not result.is_finished
            if result.outcome in ("failed", "skipped"):
                print(f"       {result.outcome}: {case}")
            elif result.failures:
                print(f"       failed earlier: {case}")
    print(f"{results.FILE} lists every case.")
    return 1 if unfinished else 0


def _describe(result: results.Result) -> str:
    return f"{result.outcome} on {result.commit}" if result.commit else result.outcome


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

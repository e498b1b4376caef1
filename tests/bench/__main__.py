"""Measures the speed that the project promises: `python -m tests.bench`.

Seconds depend on the machine and its load, so most goals are the ratio of two figures
that are measured together. A missed goal is reported, but is not a failure. A run of
all measures writes docs/speed.md. The bench runs in its own sandboxes and removes them
at the end.
"""

import argparse
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

from tests.bench import commands, page, ratios

_INTERRUPTED = 130


def main(arguments: Sequence[str]) -> int:
    """Measure and print the ratios. The exit code is 1 if a measured command failed."""
    options = _make_parser().parse_args(arguments)
    commands.interrupt_once()
    started = time.monotonic()
    load = os.getloadavg()[0]
    try:
        with tempfile.TemporaryDirectory(prefix="azure-swarm-bench-") as folder:
            prefix = f"azsw-bench-{os.getpid()}"
            bench = ratios.Bench(
                pathlib.Path(folder), prefix, options.runs, options.costly_runs
            )
            results = [
                ratios.MEASURES[name](bench) for name in options.only or ratios.MEASURES
            ]
    except (
        commands.BenchError,
        AssertionError,
        subprocess.CalledProcessError,
    ) as error:
        commands.log(f"bench: {error}")
        return 1
    except KeyboardInterrupt:
        return _INTERRUPTED

    run = page.describe_run(time.monotonic() - started, load)
    make_text = page.make_json if options.json else page.make_text
    print(make_text(run, results).rstrip())
    if not options.only:
        page.write(run, results)
        commands.log(f"Wrote {page.PAGE} and {page.README}.")
    return 0


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m tests.bench", description=__doc__)
    parser.add_argument("--json", action="store_true", help="print JSON")
    parser.add_argument(
        "--only",
        action="append",
        choices=list(ratios.MEASURES),
        help="measure only this, and write no page; repeatable",
    )
    parser.add_argument(
        "--runs",
        type=int,
        default=3,
        help="runs of each quick measurement (default %(default)s)",
    )
    parser.add_argument(
        "--costly-runs",
        type=int,
        default=1,
        help="runs of a cold up or a replacement (default %(default)s)",
    )
    return parser


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

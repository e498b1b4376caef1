"""Measures the speed that the project promises: `python -m tests.bench`.

Seconds depend on the machine and its load, so each goal is the ratio of two figures
that are measured together. A missed goal is reported, but is not a failure. A run of
all measures writes docs/speed.md. The bench runs in its own sandboxes and removes them
at the end.
"""

import argparse
import contextlib
import os
import pathlib
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

from tests.bench import changes, commands, everyday, large, page
from tests.bench.bench import Bench
from tests.bench.figures import Result

SCENES = {
    everyday.open_scene: {
        "one-line": everyday.measure_one_line,
        "unchanged-up": everyday.measure_unchanged_up,
        "status": everyday.measure_status,
        "logs": everyday.measure_logs,
        "cp": everyday.measure_cp,
        "disk-move": everyday.measure_disk_move,
    },
    large.open_scene: {
        "one-line-large": large.measure_one_line,
        "preview-deployed": large.measure_preview,
    },
    contextlib.nullcontext: {
        "cold-up": changes.measure_cold_up,
        "rolling-4": changes.measure_rolling,
    },
}
"""The measures by name, under the function that sets up what they share."""
NAMES = [name for measures in SCENES.values() for name in measures]
_INTERRUPTED = 130


def main(arguments: Sequence[str]) -> int:
    """Measure and print the ratios. The exit code is 1 if a measured command failed."""
    options = _make_parser().parse_args(arguments)
    commands.interrupt_once()
    started = time.monotonic()
    load = os.getloadavg()[0]
    try:
        results = _measure(options.only or NAMES, options.runs, options.costly_runs)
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


def _measure(names: Sequence[str], runs: int, costly_runs: int) -> list[Result]:
    results = []
    with (
        tempfile.TemporaryDirectory(prefix="azure-swarm-bench-") as folder,
        contextlib.ExitStack() as closing,
    ):
        prefix = f"azsw-bench-{os.getpid()}"
        bench = Bench(pathlib.Path(folder), prefix, runs, costly_runs, closing)
        for open_scene, measures in SCENES.items():
            if chosen := [measures[name] for name in measures if name in names]:
                with open_scene(bench) as scene:
                    results += [each for measure in chosen for each in measure(scene)]
    return results


def _make_parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog="python -m tests.bench", description=__doc__)
    parser.add_argument("--json", action="store_true", help="print JSON")
    parser.add_argument(
        "--only",
        action="append",
        choices=NAMES,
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
        help="runs of a cold up, a replacement or a large environment (default %(default)s)",
    )
    return parser


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

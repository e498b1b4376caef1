"""Plays a team's scenarios, and prints each violation with its seed and its shortest story."""

import argparse
import collections
import contextlib
import gc
import io
import itertools
import random
import sys
import time

from tests.team.simulation import scenarios


def main():
    """Play scenarios, and return 1 if any of them violates an invariant."""
    arguments = _parse_arguments()
    # As in tests/conftest.py.
    gc.set_threshold(100_000)
    gc.freeze()

    kinds = collections.Counter()
    seeds = collections.defaultdict(list)
    started = time.monotonic()
    with contextlib.suppress(KeyboardInterrupt):
        for seed in itertools.islice(itertools.count(arguments.seed), arguments.count):
            scenario = scenarios.generate(seed)
            transcript = sys.stdout if arguments.transcript else io.StringIO()
            with contextlib.redirect_stdout(transcript):
                outcome = scenarios.play(scenario, keeps_going=arguments.keep_going)
            kinds.update(event.kind for event in outcome.scenario.events)
            verdict = "failed" if outcome.violations else "passed"
            print(f"SEED={seed} {verdict}", flush=True)

            if outcome.violations.keys() - seeds.keys() and not arguments.no_shrink:
                with contextlib.redirect_stdout(io.StringIO()):
                    outcome = scenarios.reduce(outcome)
            if outcome.violations or arguments.transcript:
                print(outcome, flush=True)
            for invariant in outcome.violations:
                seeds[invariant].append(seed)

    seconds = time.monotonic() - started
    print(f"{kinds.total()} events in {seconds:.0f} s: {dict(kinds.most_common())}")
    for invariant, numbers in seeds.items():
        print(f"Violated by the seeds {numbers}: {invariant}")
    return 1 if seeds else 0


def _parse_arguments():
    parser = argparse.ArgumentParser(
        prog="python -m tests.team.simulation", description=__doc__
    )
    parser.add_argument(
        "--seed", type=int, default=random.randrange(10**6), help="the first scenario"
    )
    parser.add_argument("--count", type=int, help="how many; by default until Ctrl-C")
    parser.add_argument(
        "--no-shrink",
        action="store_true",
        help="print a failed scenario whole, instead of searching for a shorter one",
    )
    parser.add_argument(
        "--transcript", action="store_true", help="print the output of every command"
    )
    parser.add_argument(
        "--keep-going",
        action="store_true",
        help="continue a scenario after a violation, which may cause further ones",
    )
    return parser.parse_args()


if __name__ == "__main__":
    sys.exit(main())

"""Plays a team's scenarios, and prints each fault with its seed and its shortest story."""

import argparse
import collections
import contextlib
import gc
import itertools
import random
import sys
import time

from tests.team.simulation import scenarios


def main():
    """Play scenarios, and return 1 if any of them violates an invariant."""
    parser = argparse.ArgumentParser(
        prog="make simulate ONLY=team", description=__doc__
    )
    parser.add_argument(
        "--seed", type=int, default=random.randrange(10**6), help="the first scenario"
    )
    parser.add_argument("--count", type=int, help="how many; by default until Ctrl-C")
    arguments = parser.parse_args()
    # As in tests/conftest.py.
    gc.set_threshold(100_000)

    kinds = collections.Counter()
    faults = collections.Counter()
    started = time.monotonic()
    with contextlib.suppress(KeyboardInterrupt):
        for seed in itertools.islice(itertools.count(arguments.seed), arguments.count):
            outcome = scenarios.play(scenarios.generate(seed))
            kinds.update(event.kind for event in outcome.scenario.events)
            verdict = f"violated: {outcome.fault}" if outcome.fault else "passed"
            print(f"SEED={seed} {verdict}", flush=True)
            if outcome.fault:
                faults[outcome.fault] += 1
                if faults[outcome.fault] == 1:
                    print(scenarios.reduce(outcome), flush=True)

    deploying = sum(kinds[kind] for kind in scenarios.COMMANDS)
    print(
        f"{kinds.total()} events in {time.monotonic() - started:.0f} s, "
        f"{deploying} of them deploying commands: {dict(kinds.most_common())}"
    )
    for fault, count in faults.most_common():
        print(f"Violated {count} times: {fault}")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())

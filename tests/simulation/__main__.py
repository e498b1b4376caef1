"""Plays scenarios until it is stopped, and prints each fault with its seed and the
fewest events.
"""

import argparse
import collections
import contextlib
import gc
import itertools
import logging
import random
import sys
import time

from tests.simulation import scenarios
from tests.simulation.data import scenarios as data_scenarios

_SUBJECTS = {"hosts": scenarios, "data": data_scenarios}


def main() -> int:
    """Play scenarios, and return 1 if one has broken something."""
    parser = argparse.ArgumentParser(prog="make simulate", description=__doc__)
    parser.add_argument(
        "--seed", type=int, default=random.randrange(10**6), help="the first scenario"
    )
    parser.add_argument(
        "--count",
        type=int,
        default=sys.maxsize,
        help="how many; by default until Ctrl-C",
    )
    parser.add_argument(
        "--only", choices=_SUBJECTS, help="one subject; by default a seed plays both"
    )
    arguments = parser.parse_args()
    subjects = [arguments.only] if arguments.only else list(_SUBJECTS)
    # A command that was killed leaves tasks whose errors nobody has read.
    logging.getLogger("asyncio").setLevel(logging.CRITICAL)
    # Copies of whole environments come and go: by default, a quarter of the time goes
    # into looking for garbage.
    gc.set_threshold(100_000, 50, 50)
    happened = collections.Counter[str]()
    faults = collections.Counter[str]()
    started = time.monotonic()
    with contextlib.suppress(KeyboardInterrupt):
        for seed in itertools.islice(itertools.count(arguments.seed), arguments.count):
            for name in subjects:
                subject = _SUBJECTS[name]
                fault = subject.find_fault(seed)
                # A fault ends its scenario, so only the events that cause it count.
                played = fault.scenario if fault else subject.generate(seed)
                happened.update(
                    event.kind for event in played.events if event.kind in subject.KINDS
                )
                if fault is not None:
                    faults[fault.fault] += 1
                    if faults[fault.fault] == 1:
                        print(f"SEED={seed} ONLY={name} {fault}\n", flush=True)
    print(
        f"{happened.total()} events in {time.monotonic() - started:.0f} s: "
        f"{dict(happened.most_common())}"
    )
    if data_scenarios.OUTCOMES:
        print(f"In the scenarios about data: {dict(data_scenarios.OUTCOMES)}")
    for fault, count in faults.most_common():
        print(f"{count} times: {fault}")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())

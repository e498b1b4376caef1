"""Scenarios: an environment and a few events.

A seed makes one, and a failure is reduced to its fewest events.
"""

import dataclasses
import functools
import random
import re
from collections.abc import Callable, Sequence

from tests.doubles import virtual_time
from tests.simulation import environment, events, judge, model, program, real

KINDS = [kind for kind in events.KINDS if kind not in events.ORDINARY]
"""What happens to an environment beside ordinary work."""
REAL_EVERY = 16
"""One scenario in so many runs on Pulumi's real engine, the others on the model of it."""
START = 1_000_000.0
"""When a scenario starts, long after its environment was deployed.

The same event then has the same effect.
"""
_DETAIL = re.compile(r"[\w-]*\d[\w-]*")


@dataclasses.dataclass(frozen=True)
class Scenario:
    """What is deployed at first, by which engine, and what happens to it."""

    engine: type[model.Model]
    start: program.Plan
    events: Sequence[events.Event]

    def __str__(self) -> str:
        happened = "; ".join(f"{event.kind} ({event.seed})" for event in self.events)
        return f"{self.start}: {happened}"


@dataclasses.dataclass(frozen=True)
class Failure:
    """A scenario that breaks something, the problems, and what the commands said."""

    scenario: Scenario
    problems: Sequence[str]
    log: Sequence[str]

    def __str__(self) -> str:
        said = [f"  > {' '.join(line.split())[:300]}" for line in self.log[1:]]
        return "\n".join([str(self.scenario), *self.problems, *said])

    @property
    def kind(self) -> str:
        """The first problem without names and numbers."""
        return _DETAIL.sub("…", self.problems[0])[:80]

    @property
    def fault(self) -> str:
        """What tells it from other faults, once it has the fewest events."""
        happened = {event.kind for event in self.scenario.events} - {"up"}
        return f"{', '.join(sorted(happened))}: {self.kind}"


def generate(seed: int) -> Scenario:
    """Return a scenario with two events.

    As many scenarios as there are pairs of kinds have each pair once.
    """
    pick = random.Random(seed)
    count = len(KINDS)
    kinds = KINDS[seed % count], KINDS[(seed + seed // count) % count]
    start = program.Plan(
        managers=pick.choice((1, 3, 5)),
        workers=pick.choice((2, 3)),
        autolock=seed % 4 == 0,
    )
    happened = list[str]()
    for kind in kinds:
        happened += ["edit"] * (pick.random() < 0.7)
        happened.append(kind)
        happened += ["up"] * (kind not in events.COMMANDS and pick.random() < 0.7)
    happened += ["edit"] * (pick.random() < 0.5)
    engine = real.Engine if seed % REAL_EVERY == REAL_EVERY - 1 else model.Model
    return Scenario(
        engine,
        start,
        [events.Event(kind, pick.randrange(1000)) for kind in [*happened, "up"]],
    )


def find_fault(seed: int) -> Failure | None:
    """Play the scenario of a seed. If it breaks something, return the fewest events that do."""
    failure = play(generate(seed))
    return failure and reduce(failure, play)


def play(scenario: Scenario) -> Failure | None:
    """Play a scenario, and check after each command what must hold."""
    deployed = _deploy(scenario.start, scenario.engine)
    virtual_time.set_time(START)
    with environment.fork(deployed) as stage:
        for event in scenario.events:
            event.happen(stage)
            if event.kind in (*events.COMMANDS, "up") and (
                problems := judge.find_problems(stage)
            ):
                return Failure(scenario, problems, stage.log)
    return None


@functools.cache
def _deploy(plan: program.Plan, engine: type[model.Model]) -> environment.Environment:
    virtual_time.set_time(0)
    return environment.deploy(plan, engine)


def reduce(failure: Failure, play: Callable[[Scenario], Failure | None]) -> Failure:
    """Return the same failure with the fewest events."""
    count = len(failure.scenario.events)
    for index in reversed(range(count)):
        happened = failure.scenario.events
        if index < len(happened):
            fewer = [*happened[:index], *happened[index + 1 :]]
            found = play(dataclasses.replace(failure.scenario, events=fewer))
            if found is not None and found.kind == failure.kind:
                failure = found
    return failure if len(failure.scenario.events) == count else reduce(failure, play)

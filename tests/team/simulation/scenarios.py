"""Scenarios of a team: a seed makes one, and a failure is reduced to its fewest events."""

import dataclasses
import pathlib
import random
import tempfile
import traceback
from unittest import mock

import yaml

from tests.team import fast_lab
from tests.team.simulation import application, habits, team

COMMANDS = (
    "up",
    "up_application",
    "pulumi_up",
    "promote",
    "rollback",
    "lift",
    "refresh",
    "import_env",
    "follow_advice",
    "lose_swarm",
)
"""The kinds of events that run commands."""
LENGTH = 50
"""How many events of a scenario are played."""


@dataclasses.dataclass(frozen=True)
class Scenario:
    """An application, and what its team does."""

    app: application.Application
    events: list[team.Event]


@dataclasses.dataclass
class Outcome:
    """How a scenario went."""

    scenario: Scenario
    """The scenario with only the events that have happened."""
    story: list[str]
    violations: dict[str, str] = dataclasses.field(default_factory=dict)
    """The output of the command for each invariant that does not hold."""

    def __str__(self):
        lines = [str(self.scenario.app), *(f"  {line}" for line in self.story)]
        for invariant, output in self.violations.items():
            lines += [f"Violated: {invariant}", output]
        return "\n".join(lines)


def generate(seed):
    """Return a seed's scenario. It has spare events, since some turn out to be impossible."""
    pick = random.Random(seed)
    both = tuple(application.ENV_FILES)
    app = application.Application(
        builds_database=pick.random() < 0.6,
        env_files=pick.choice([both, both, both, (".env",), ()]),
        order=pick.choice(["stop-first", "start-first"]),
        ignores_compose=pick.random() < 0.5,
        omitted=pick.choice([(), (), (), ("migrate",), ("migrate",), ("worker",)]),
    )
    events = [team.Event("import_env"), team.Event("pulumi_up")]
    if pick.random() < 0.8:
        events.append(team.Event("import_env", "bob", "prod"))
    events.append(team.Event(pick.choice(["promote", "promote", "up"]), stack="prod"))
    while len(events) < 2 * LENGTH:
        events += habits.Work(pick, len(events)).list_events()
    return Scenario(app, events)


def play(scenario, *, keeps_going=False):
    """Play a scenario on the model of Pulumi, and check the invariants after each event."""
    with (
        tempfile.TemporaryDirectory() as folder,
        fast_lab.FastLab(pathlib.Path(folder)) as lab,
        # Each run of the program parses the same files, and this loader is much faster.
        mock.patch.object(yaml, "safe_load", _load_yaml),
    ):
        people = team.Team(lab, scenario.app)
        happened = []
        outcome = Outcome(Scenario(scenario.app, happened), people.story)
        try:
            for event in scenario.events:
                happened.append(event)
                if not people.play(event):
                    happened.pop()
                if (people.violations and not keeps_going) or len(happened) == LENGTH:
                    break
        except Exception:
            people.violations["No command crashes."] = traceback.format_exc()
        outcome.violations = people.violations
        return outcome


def _load_yaml(text):
    return yaml.load(text, yaml.CSafeLoader)


def reduce(failure):
    """Return the same fault with fewer events: drop long runs first, then single events."""
    size = len(failure.scenario.events) // 2
    while size:
        for end in range(len(failure.scenario.events) - 1, 0, -size):
            events = failure.scenario.events
            fewer = events[: max(end - size, 1)] + events[end:]
            if end < len(events) and fewer != events:
                outcome = play(Scenario(failure.scenario.app, fewer))
                if outcome.violations.keys() == failure.violations.keys():
                    failure = outcome
        size = min(size, len(failure.scenario.events)) // 2
    return failure

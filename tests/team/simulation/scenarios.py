"""Scenarios of a team: a seed makes one, and a failure is reduced to its fewest events."""

import contextlib
import dataclasses
import io
import pathlib
import random
import tempfile
import traceback

from tests.team import fast_lab
from tests.team.simulation import application, oracle, team

COMMANDS = ("up", "pulumi_up", "promote", "rollback")
"""The kinds of events that deploy."""
LENGTH = 50
"""How many events of a scenario are played."""
_PEOPLE = ("ada", "bob")
_CODE = ("web", "web", "web", "migrate", "db", "cache", "command", "variable", "config")
_FAULTS = (
    ("web", "typo"),
    ("web", "broken"),
    ("variable", "broken"),
    ("migrate", "broken"),
)


@dataclasses.dataclass(frozen=True)
class Scenario:
    """An application, and what its team does."""

    app: application.Application
    events: list[team.Event]


@dataclasses.dataclass
class Outcome:
    """How a scenario went. It ends with the first invariant that does not hold."""

    scenario: Scenario
    """The scenario with only the events that have happened."""
    story: list[str]
    fault: str = ""
    """The invariant that does not hold, if any."""
    evidence: str = ""

    def __str__(self):
        story = [f"  {line}" for line in self.story]
        return "\n".join(
            [str(self.scenario.app), *story, f"Violated: {self.fault}", self.evidence]
        )


def generate(seed):
    """Return a seed's scenario. It has spare events, since some turn out to be impossible."""
    pick = random.Random(seed)
    both = tuple(application.ENV_FILES)
    app = application.Application(
        builds_database=pick.random() < 0.6,
        env_files=pick.choice([both, both, both, (".env",), ()]),
        order=pick.choice(["stop-first", "start-first"]),
    )
    events = [team.Event("up")]
    while len(events) < 2 * LENGTH:
        events += _make_task(pick, len(events))
    return Scenario(app, events)


def _make_task(pick, number):
    """Return a few events that belong together, such as a commit and its deployment."""
    stack = pick.choice(application.STACKS)

    def change(kind, subject="", value="v"):
        return team.Event(
            kind, pick.choice(_PEOPLE), stack, subject, f"{value}{number}"
        )

    def command(kind, subject="", age=None):
        actor = pick.choice([*_PEOPLE, "ci"])
        return team.Event(
            kind, actor, stack, subject, age=age, is_stale=pick.random() < 0.1
        )

    def deploy():
        if stack == "prod" and pick.random() < 0.5:
            promotion = command("promote", age=pick.choice([None, None, None, 0, 1, 2]))
            return [*maybe(dataclasses.replace(command("up"), stack="test")), promotion]
        if pick.random() < 0.15:
            return [command("pulumi_up")]
        return [
            command(
                "up", pick.choice([""] * 9 + ["--keep-images", "--pull", "--build"])
            )
        ]

    def maybe(*events):
        return events if pick.random() < 0.5 else ()

    code = pick.choice(_CODE)
    faulty, fault = pick.choice(_FAULTS)
    setting = f"{stack} {pick.choice(['level', 'colleague'])}"
    named = pick.choice([""] * 16 + ["db", "db", "migrate", "migrate"])
    rollback = command("rollback", named, pick.choice([None] * 6 + [0, 1, 2, 3]))
    release = [
        change("edit", code),
        *maybe(change("edit", pick.choice(_CODE))),
        *deploy(),
    ]
    failure = [*maybe(change("edit", code)), change("edit", faulty, fault), *deploy()]
    tasks = [
        (3, release),
        (3, [*release, rollback, *maybe(*maybe(change("revert", code)), *deploy())]),
        (3, [*failure, *maybe(rollback), change("revert", faulty), *maybe(*deploy())]),
        (3, [change("edit", setting), *deploy()]),
        (1, [change("edit", setting), command("up", "--keep-images")]),
        (2, [change("edit_env"), *maybe(change("import_env")), *deploy()]),
        (
            2,
            [
                change("move_tag", pick.choice(["cache", "db"])),
                *maybe(command("up", "--pull")),
            ],
        ),
        (2, [command("refresh"), *maybe(*deploy())]),
        (2, [rollback]),
        (1, [command("lift")]),
        (2, deploy()),
    ]
    weights, choices = zip(*tasks, strict=True)
    return pick.choices(choices, weights)[0]


def play(scenario):
    """Play a scenario on the model of Pulumi, and check the invariants after each event."""
    with (
        tempfile.TemporaryDirectory() as folder,
        fast_lab.FastLab(pathlib.Path(folder)) as lab,
        contextlib.redirect_stdout(io.StringIO()),
    ):
        people = team.Team(lab, scenario.app)
        happened = []
        outcome = Outcome(Scenario(scenario.app, happened), people.story)
        try:
            for event in scenario.events:
                happened.append(event)
                if not people.play(event):
                    happened.pop()
                if len(happened) == LENGTH:
                    break
        except oracle.Violation as violation:
            outcome.fault, evidence = violation.args
            outcome.evidence = f"{evidence}\n{people.output}"
        except Exception:
            outcome.fault = "No command crashes"
            outcome.evidence = traceback.format_exc()
        return outcome


def reduce(failure):
    """Return the same fault with fewer events: drop long runs first, then single events."""
    size = len(failure.scenario.events) // 2
    while size:
        for end in range(len(failure.scenario.events) - 1, 0, -size):
            events = failure.scenario.events
            fewer = events[: max(end - size, 1)] + events[end:]
            if end < len(events) and fewer != events:
                outcome = play(Scenario(failure.scenario.app, fewer))
                failure = outcome if outcome.fault == failure.fault else failure
        size = min(size, len(failure.scenario.events)) // 2
    return failure

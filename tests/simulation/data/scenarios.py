"""Scenarios about data: an environment, and some rounds of edits, mishaps and `up`."""

import collections
import dataclasses
import functools
import random

from tests.doubles import virtual_time
from tests.simulation import scenarios
from tests.simulation.data import environment, events, judge, program, site
from tests.simulation.data.program import Plan, Service
from tests.simulation.environment import fork

KINDS = [*events.EDITS, *events.MISHAPS, *events.OPERATIONS]
"""What happens to an environment beside ordinary work."""
OUTCOMES = collections.Counter[str]()
"""How often the played scenarios have run `up`, and with which results."""
_ROUNDS = 4
_DATA = ("data:/data",)
_WEB = Service("web", replicas=2)
_FILES = (
    Plan(Service("db", _DATA), _WEB),
    Plan(Service("db", _DATA, constraint=program.TIE, rolls_back=True), _WEB),
    Plan(Service("db", _DATA), Service("web", _DATA)),
    Plan(Service("db", _DATA), Service("web", ("logs:/logs",), replicas=2)),
    Plan(Service("db", _DATA, constraint="node.labels.db == true"), _WEB),
    Plan(Service("db", _DATA, constraint=program.TIE), _WEB, bound=("data",)),
    Plan(Service("db", ("/srv/pg:/data",)), _WEB),
    Plan(Service("db", image="store:1"), _WEB),
    Plan(Service("db", image="store:1"), _WEB, reads_images=False),
    Plan(Service("db", _DATA, image="store:1"), _WEB, reads_images=False),
)
_HOSTS = (
    {"workers": 1},
    {"workers": 1, "storage_host": "worker-0"},
    {"workers": 2},
    {"workers": 2, "storage_host": "worker-1"},
    {"workers": 1, "managers": 3},
)


def generate(seed: int) -> scenarios.Scenario:
    """Return the scenario of a seed."""
    pick = random.Random(seed)
    start = dataclasses.replace(pick.choice(_FILES), **pick.choice(_HOSTS))
    start = dataclasses.replace(
        start,
        site=site.Site() if seed % 3 == 0 else None,
        previews=pick.random() < 0.6,
        starts_empty=pick.random() < 0.3,
    )
    happened = list[str]()
    for _ in range(_ROUNDS):
        happened += [
            kind for kind in ("writes", "recover", "restore") if pick.random() < 0.2
        ]
        happened += ["release"] * (start.site is not None and pick.random() < 0.6)
        happened += pick.sample(list(events.EDITS), pick.randint(1, 4))
        happened += ["source replaced"] * (pick.random() < 0.25)
        happened += pick.sample(list(events.MISHAPS), pick.choice((0, 0, 1, 1, 2)))
        happened += ["up", "answer"]
    played = [events.Event(kind, pick.randrange(1000)) for kind in happened]
    # Edits alone seldom give one service data in two homes.
    if seed % 4 == 2:
        db = dataclasses.replace(start.db, mounts=(*_DATA, "logs:/logs"))
        start = dataclasses.replace(start, db=db, bound=("logs",))
    return scenarios.Scenario(environment.Model, start, played)


def find_fault(seed: int) -> scenarios.Failure | None:
    """Play the scenario of a seed. If it breaks something, return the fewest events that do."""
    failure = play(generate(seed))
    return failure and scenarios.reduce(failure, play)


def play(scenario: scenarios.Scenario) -> scenarios.Failure | None:
    """Play a scenario, and check after each `up` what must hold."""
    deployed = _deploy(scenario.start)
    virtual_time.set_time(scenarios.START)
    with fork(deployed) as stage:
        for count, event in enumerate(scenario.events, start=1):
            ups = stage.ups
            event.happen(stage)
            if stage.ups != ups and (problems := judge.find_problems(stage)):
                played = dataclasses.replace(scenario, events=scenario.events[:count])
                return scenarios.Failure(played, problems, stage.log)
        OUTCOMES.update(stage.outcomes - deployed.outcomes)
    return None


@functools.cache
def _deploy(plan: Plan) -> environment.Environment:
    virtual_time.set_time(0)
    deployed = environment.deploy(plan)
    deployed.back_up()
    return deployed

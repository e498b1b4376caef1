"""Random edits: a preview names exactly what an update changes, also after an interrupted one.

Pulumi's real engine runs against the swarm in memory. `EDITS_SEED` chooses other edits
than the usual ones.
"""

import itertools
import json
import os
import random
from collections.abc import Callable, Sequence

import pytest

from tests import variations
from tests.edits import checks, plans
from tests.edits.memory_project import MemoryProject

_FIRST_SEED = int(os.environ.get("EDITS_SEED", "1"))
_SEEDS = range(_FIRST_SEED, _FIRST_SEED + 4)
# Each update has one to three edits, so four seeds make about 200.
_UPDATES = 25
_SHORT_UPDATES = 4
_INTERRUPTIONS = 10

Edits = Sequence[plans.Edit]
Check = Callable[[MemoryProject, Edits], list[str]]


@pytest.fixture
def project(tmp_path):
    running = MemoryProject(tmp_path, plans.make_start())
    assert running.up().code == 0
    yield running
    running.close()


@pytest.mark.parametrize(
    ("seed", "updates"),
    variations.first(
        [(_FIRST_SEED, _SHORT_UPDATES), *((seed, _UPDATES) for seed in _SEEDS)]
    ),
)
def test_an_update_does_what_its_preview_names(project, seed, updates):
    pick = random.Random(seed)

    for _ in range(updates):
        _check(project, plans.choose(pick, hosts=True), _update)


@pytest.mark.parametrize("seed", _SEEDS[:2])
@pytest.mark.long
def test_an_update_after_an_interrupted_one_leaves_nothing_of_it(project, seed):
    pick = random.Random(seed)

    for _ in range(_INTERRUPTIONS):
        _check(project, plans.choose(pick, hosts=True), _interrupt)

    assert project.killed > 0


def _check(project, edits, check):
    """Make edits. If there is a problem, fail with the fewest of them that cause one."""
    saved = project.save()
    first = check(project, edits)
    if not first:
        return
    for count in range(1, len(edits) + 1):
        for fewer in itertools.combinations(edits, count):
            project.restore(saved)
            if problems := check(project, fewer):
                before, after = (
                    json.dumps(vars(plan)) for plan in (saved.plan, project.plan)
                )
                pytest.fail(
                    "\n".join(
                        [str(fewer), f"from {before}", f"to   {after}", *problems]
                    )
                )
    pytest.fail(
        "\n".join([f"{edits} failed, but not when they were made again", *first])
    )


def _update(project, edits):
    """Make edits and list the problems of the update."""
    objects = project.list_objects()
    tasks = project.list_tasks()
    project.plan = plans.apply(project.plan, edits)
    run = project.up()
    after = project.list_objects()
    problems = [*checks.find_problems(run, objects, after), *_find_leftovers(project)]
    unchanged = {name for name, before in objects.items() if before == after.get(name)}
    # Tasks move when nodes change. Without that, only the services in the preview may get new ones.
    if unchanged >= {
        name for name in objects.keys() | after.keys() if name[0] == "nodes"
    }:
        kept = project.list_tasks()
        problems += [
            f"{name} got other tasks."
            for name in sorted(unchanged & tasks.keys())
            if kept[name] != tasks[name]
        ]
    return problems


def _interrupt(project, edits):
    """Kill an update; then repeat it, take the edits back, or make others.

    List the problems of the next update.
    """
    pick = random.Random(edits[0].seed)
    before = project.plan
    project.plan = plans.apply(before, edits)
    project.kill_up(pick.randint(1, 3), before=pick.random() < 0.5)
    project.plan = pick.choice(
        (
            project.plan,
            before,
            plans.apply(project.plan, plans.choose(pick, hosts=True)),
        )
    )
    project.resolve_interruption()
    run = project.up()
    return (
        [f"The run failed: {run.output}"]
        if run.code
        else _find_leftovers(project, "--refresh")
    )


def _find_leftovers(project, *flags):
    """List what another preview of the same plan, in another order, would change, and
    what only one side knows.
    """
    plan = project.plan
    project.plan = plans.reorder(plan, random.Random(0))
    run = project.preview(*flags)
    project.plan = plan
    problems = [f"The next preview failed: {run.output}"] if run.code else []
    problems += [f"The next preview names {run.planned}."] if run.planned else []
    strays = project.list_strays()
    return problems + (
        [f"Only the swarm or only the state has {strays}."] if strays else []
    )

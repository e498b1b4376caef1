"""What happens to an environment, as data: a kind, and the seed of its details.

The same event does the same again.
"""

import dataclasses
import random
from collections.abc import Callable, Mapping

from tests.simulation import program
from tests.simulation.environment import KILLED, Environment

_MANAGERS = (1, 3, 5)
_LONGEST = 300
"""Commands that replace hosts have about as many steps."""


@dataclasses.dataclass(frozen=True)
class Event:
    """One event."""

    kind: str
    seed: int

    def happen(self, environment: Environment) -> None:
        """Let the event happen now, or during the next command."""
        KINDS[self.kind](environment, random.Random(self.seed))


def choose_step(pick: random.Random) -> int:
    """Return a step of a command. The first ones are as likely as the many later ones."""
    return pick.choice((int(_LONGEST ** pick.random()), pick.randrange(_LONGEST)))


def _restart_machine(environment: Environment, pick: random.Random) -> None:
    step = choose_step(pick)
    for _ in range(pick.randint(1, 3)):
        environment.world.arm(
            step, "restart_machine", pick.random(), pick.randint(10, 90)
        )


def _restart_engine(environment: Environment, pick: random.Random) -> None:
    environment.world.arm(
        choose_step(pick), "restart_engine", pick.random(), pick.randint(3, 20)
    )


def _cut(shortest: int, longest: int) -> Callable[[Environment, random.Random], None]:
    def cut(environment: Environment, pick: random.Random) -> None:
        environment.world.arm(choose_step(pick), "cut", pick.randint(shortest, longest))

    return cut


def _lose_host(environment: Environment, pick: random.Random) -> None:
    step = choose_step(pick)
    for _ in range(pick.randint(1, 2)):
        environment.world.arm(step, "lose_one", pick.random())


def _delay_answers(environment: Environment, pick: random.Random) -> None:
    environment.world.arm(
        choose_step(pick),
        "delay",
        pick.choice((0.5, 3.0, 10.0)),
        pick.randint(30, 600),
    )


def _refuse_creation(environment: Environment, pick: random.Random) -> None:
    environment.world.refusals += pick.randint(1, 2)
    environment.plan = _replace_hosts(environment.plan, pick)


def _expire_certificates(environment: Environment, pick: random.Random) -> None:
    environment.world.arm(choose_step(pick), "expire_one", pick.random())


def _replace_hosts(plan: program.Plan, pick: random.Random) -> program.Plan:
    """Return a plan with another size of some hosts."""
    field = pick.choice(("manager_size", "worker_size"))
    return dataclasses.replace(plan, **{field: 1 - getattr(plan, field)})


def _edit(environment: Environment, pick: random.Random) -> None:
    plan = environment.plan
    environment.plan = pick.choice(
        (
            _replace_hosts(plan, pick),
            _replace_hosts(plan, pick),
            dataclasses.replace(plan, managers=pick.choice(_MANAGERS)),
            dataclasses.replace(plan, workers=5 - plan.workers),
            dataclasses.replace(plan, image=3 - plan.image),
            dataclasses.replace(plan, disk=192 - plan.disk),
            dataclasses.replace(plan, drained=not plan.drained),
        )
    )


def _take_back(environment: Environment, _pick: random.Random) -> None:
    environment.plan = environment.deployed


def _rename(environment: Environment, _pick: random.Random) -> None:
    name = "cluster" if environment.plan.swarm == "swarm" else "swarm"
    environment.plan = dataclasses.replace(environment.plan, swarm=name)


def _move(environment: Environment, pick: random.Random) -> None:
    moved = pick.choice(
        [moved for moved in ("", "swarm", "all") if moved != environment.plan.moved]
    )
    environment.plan = dataclasses.replace(environment.plan, moved=moved)


def _up(environment: Environment, _pick: random.Random) -> None:
    environment.up()


def _refresh(environment: Environment, _pick: random.Random) -> None:
    environment.refresh()


def _wake(environment: Environment, pick: random.Random) -> None:
    """Stop some machines, as a schedule does, and wake them; Azure may have no capacity for one."""
    machines = environment.world
    running = [name for name, machine in machines.all.items() if machine.up]
    machines.sleep(
        pick.sample(running, pick.choice((min(1, len(running)), len(running))))
    )
    machines.refusals = refused = pick.randint(0, 1)
    code = environment.wake()
    machines.refusals = 0
    if (
        code != KILLED
        and len(machines.asleep) > refused
        and environment.plan.managers > 1
    ):
        environment.problems.append(
            f"`wake` leaves {len(machines.asleep)} machines asleep"
        )


def _kill(environment: Environment, pick: random.Random) -> None:
    environment.kill_at = choose_step(pick)


def _work_beside(environment: Environment, pick: random.Random) -> None:
    """Let a colleague deploy an older program, or a stack with the same names."""
    if pick.random() < 0.5:
        plan = environment.plan
        environment.plan = _replace_hosts(environment.deployed, pick)
        environment.up()
        environment.plan = plan
    else:
        environment.deploy_beside()


ORDINARY = ("edit", "up")
"""The ordinary work, into which the others come."""
COMMANDS: Mapping[str, Callable[[Environment, random.Random], None]] = {
    "refresh": _refresh,
    "wake": _wake,
    "second operator": _work_beside,
}
"""What runs a command itself."""
KINDS: Mapping[str, Callable[[Environment, random.Random], None]] = {
    "machine restarts": _restart_machine,
    "engine restarts": _restart_engine,
    "ssh cut for seconds": _cut(2, 25),
    "ssh cut for minutes": _cut(60, 600),
    "host lost": _lose_host,
    "late answers": _delay_answers,
    "creation refused": _refuse_creation,
    "certificates expire": _expire_certificates,
    "command killed": _kill,
    "renamed": _rename,
    "moved": _move,
    "edit taken back": _take_back,
    **COMMANDS,
    "edit": _edit,
    "up": _up,
}

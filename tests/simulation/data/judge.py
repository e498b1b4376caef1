"""What must hold after every command: the laws of rows.py, and one more `up` ends well."""

import collections
from collections.abc import Iterator

from tests.doubles import memory_swarm
from tests.simulation.data import rows, site
from tests.simulation.data.environment import Environment
from tests.simulation.environment import fork

_SETTLED = 30
"""Seconds in which the swarm has started all tasks that it can."""


def find_problems(environment: Environment) -> list[str]:
    """Return a sentence for everything that does not hold after a command.

    Unless all went well, that includes one more `up`.
    """
    if environment.code == 0 and environment.world.is_calm:
        return list(_check_laws(environment)) or list(_compare(environment))
    return find_later_problems(environment)


def find_later_problems(environment: Environment) -> list[str]:
    """Return a sentence for everything that does not hold, now or after one more `up`."""
    if problems := list(_check_laws(environment)):
        return problems
    with fork(environment) as future:
        future.log.append("from here on, nothing goes wrong")
        _settle(future)
        _deploy_again(future)
        problems = list(_check_laws(future))
        if future.code:
            problems.append(f"one more `up` fails: {'; '.join(future.errors)}")
        problems = problems or list(_compare(future))
    if problems:
        environment.log = future.log
    return problems


def _settle(environment: Environment) -> None:
    """Let all outages end, and do what the guides say after them."""
    machines = environment.world
    environment.kill_at = None
    machines.armed.clear()
    machines.heal()
    machines.pass_timers()
    if machines.asleep - machines.hung.keys():
        environment.wake()
        machines.pass_timers()
    if machines.damaged and environment.refresh() and machines.hung:
        # A machine that is stopped for good refuses a plain refresh.
        environment.refresh(force=True)
    environment.replace_hung()


def _deploy_again(environment: Environment) -> None:
    """Run one more `up`. A refused edit is taken back; other advice is followed."""
    if not _is_edit_refused(environment):
        environment.up()
    if _is_edit_refused(environment):
        environment.take_back(environment.deployed)
        environment.up()
    while environment.code and environment.follow_advice():
        environment.up()


def _is_edit_refused(environment: Environment) -> bool:
    return environment.is_refused and environment.plan != environment.deployed


def _check_laws(environment: Environment) -> Iterator[str]:
    """Check what holds at any time."""
    yield from environment.problems
    yield from environment.world.volumes.problems
    yield from environment.world.volumes.check_files()


def _compare(environment: Environment) -> Iterator[str]:
    """Compare the tasks with the compose file, after an `up` that has ended well."""
    wanted = {
        _describe(
            service.full_name, service.sources, service.variable
        ): service.replicas
        for service in environment.deployed.services
    }
    if _count_tasks(environment) != wanted:
        environment.world.pass_time(_SETTLED)
    if (running := _count_tasks(environment)) != wanted:
        yield f"other tasks run than the file asks for: {running}, not {wanted}"
    yield from _check_laws(environment)
    yield from environment.world.volumes.check_readers()
    if released := environment.deployed.site:
        if not environment.world.volumes.list_running(site.NAME):
            environment.world.pass_time(_SETTLED)
        yield from environment.world.volumes.visitor.check(released)


def _count_tasks(environment: Environment) -> dict[str, int]:
    swarm = environment.world.swarm
    running = collections.Counter[str]()
    for task in swarm.objects.tasks.values():
        is_running = task["Status"]["State"] == task["DesiredState"] == "running"
        is_site = task["Name"].startswith(site.NAME)
        if is_running and not is_site and swarm.machine_of(task["NodeID"]):
            container = task["Spec"]["ContainerSpec"]
            sources = _read_sources(swarm.machine_of(task["NodeID"]), task["Name"])
            variable = container["Env"][0].removeprefix("VARIABLE=")
            running[_describe(task["Name"].partition(".")[0], sources, variable)] += 1
    return dict(running)


def _read_sources(machine: memory_swarm.Machine, name: str) -> dict[str, str]:
    container = machine.files.containers.get(name)
    mounts = container.mounts if container else []
    return {mount.target: rows.get_name(container, mount) for mount in mounts}


def _describe(service: str, sources: dict[str, str], variable: object) -> str:
    mounts = [f"{sources[target]}:{target}" for target in sorted(sources)]
    return " ".join([service, *mounts, f"v{variable}"])

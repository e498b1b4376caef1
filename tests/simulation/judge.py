"""What must hold after every event.

What the event itself destroys, such as a lost host, is nobody's fault.
"""

import collections
from collections.abc import Iterator

from azure_swarm.boot import host_names
from tests.doubles import memory_swarm
from tests.simulation.environment import Environment, fork

_SETTLED = 60
"""Seconds after which every outage has ended."""


def find_problems(environment: Environment) -> list[str]:
    """Return a sentence for everything that does not hold, now or after one more `up`."""
    problems = list(_check_laws(environment))
    if problems:
        return problems
    with fork(environment) as future:
        _settle(future)
        problems = [*_deploy_again(future), *_check_laws(future)]
    if problems:
        environment.log = future.log
    return problems


def _settle(environment: Environment) -> None:
    """Let all outages end, and do what the guides say after them."""
    machines = environment.world
    machines.pass_time(_SETTLED)
    while machines.timers:
        machines.pass_time(_SETTLED)
    machines.heal()
    if machines.asleep:
        environment.wake()
        machines.pass_time(_SETTLED)
    if machines.damaged:
        environment.refresh()


def _deploy_again(environment: Environment) -> Iterator[str]:
    """Run one more `up`. An edit that it refuses is taken back first."""
    code = environment.up()
    if code and _may_be_refused(environment):
        environment.plan = environment.deployed
        code = environment.up()
    if environment.world.damaged:
        # Managers that were locked have refused the refresh.
        environment.refresh()
        code = environment.up()
    if code:
        yield f"one more `up` fails: {environment.log[-1]}"
        return
    if environment.pulumi.changes and (environment.up() or environment.pulumi.changes):
        changes = [
            f"{change.verb} {change.urn.rpartition('::')[2]}"
            for change in environment.pulumi.changes
        ]
        yield f"one more `up` leaves changes: {', '.join(changes) or environment.log[-1]}"
    yield from _compare(environment)


def _may_be_refused(environment: Environment) -> bool:
    """True if a plan takes the data from its service, moves what exists on Azure, or
    leaves no way to the old swarm.
    """
    plan = environment.plan
    deployed = environment.deployed
    takes_data = plan.disk != deployed.disk
    moves = plan.moved != deployed.moved and "all" in (plan.moved, deployed.moved)
    is_new = (plan.swarm, plan.moved) != (deployed.swarm, deployed.moved)
    # An update that was refused may have started a second swarm. Then it must be taken
    # back as a whole.
    replaces = (
        plan.manager_size != deployed.manager_size or len(environment.world.swarms) > 1
    )
    return takes_data or moves or (is_new and replaces)


def _check_laws(environment: Environment) -> Iterator[str]:
    """Check what holds at any time."""
    machines = environment.world
    yield from environment.problems
    if machines.lost:
        yield f"a command has deleted a machine with {', '.join(machines.lost)}"
    if machines.rejoined:
        yield f"{', '.join(sorted(machines.rejoined))} had to join again"
    others = [swarm for swarm in machines.swarms if swarm.id != environment.swarm_id]
    if len(others) == len(machines.swarms):
        yield "the swarm is another one"
    # An edit that is refused may have started another one, on new hosts.
    elif environment.plan == environment.deployed and any(map(_has_machines, others)):
        yield f"there are {len(machines.swarms)} swarms"
    ids = [
        entry["id"]
        for entry in environment.pulumi.resources
        if entry["type"].startswith("azure-native:")
    ]
    if doubled := [
        azure_id for azure_id, count in collections.Counter(ids).items() if count > 1
    ]:
        yield f"the state has {doubled[0]} twice"


def _has_machines(swarm: memory_swarm.Swarm) -> bool:
    return any(map(swarm.machine_of, swarm.nodes))


def _compare(environment: Environment) -> Iterator[str]:
    """Compare the swarm with the plan."""
    machines = environment.world
    plan = environment.plan
    machines.pass_time(30)
    # A refused edit may have left a second swarm, without machines.
    swarm = next(
        (one for one in machines.swarms if one.id == environment.swarm_id), None
    )
    if swarm is None:
        yield "there is no swarm to compare"
        return
    if not swarm.has_leader():
        yield "the swarm has lost its quorum"
    wanted = [f"manager-{number}" for number in range(plan.managers)]
    wanted += [f"worker-{number}" for number in range(plan.workers)]
    nodes = [
        node["Description"]["Hostname"]
        for node in swarm.nodes.values()
        if node["Status"]["State"] == "ready"
    ]
    if sorted(map(host_names.strip_generation, nodes)) != wanted or len(nodes) != len(
        swarm.nodes
    ):
        yield (
            f"the swarm has the nodes {', '.join(sorted(nodes))} and "
            f"{len(swarm.nodes) - len(nodes)} that are down"
        )
    running = {
        swarm.objects.stored["services"][task["ServiceID"]]["Spec"]["Name"]
        for task in swarm.objects.tasks.values()
        if task["Status"]["State"] == "running"
        and task["ServiceID"] in swarm.objects.stored["services"]
    }
    if running != {"shop_web", "shop_store"}:
        yield f"only {', '.join(sorted(running)) or 'no service'} runs"
    hosts = {name: machine for name, machine in machines.all.items() if machine.up}
    if sorted(map(host_names.strip_generation, hosts)) != wanted:
        yield f"there are the machines {', '.join(sorted(hosts))}"
    for name, machine in sorted(hosts.items()):
        drained = (
            plan.drained
            and host_names.strip_generation(name) == f"worker-{plan.workers - 1}"
        )
        if drained is not (machine.leaving_since is not None):
            yield f"{name} gets {'' if drained else 'no '}traffic"

"""Evacuation: the tasks of a leaving node start elsewhere before those on it stop.

A drain stops tasks first and then starts others. So before a drain, each replicated
service on the node gets the constraint `node.id!=<node>`, which moves just these tasks,
in the update order of the service (start-first if it says so). Swarm leaves tasks alone
that satisfy a changed constraint, so nothing moves when the constraint is removed again
(swarmkit, orchestrator/task.go: IsTaskDirty).

If a service that served here cannot start elsewhere, the node is not drained, and the
service comes back. If the node only restarts, a service with its data here waits for it
instead: it would start elsewhere without the data.

Before that, the other nodes must serve (`successors.py`). A global service cannot move,
so it must run on all of them.
"""

import asyncio
import copy
import dataclasses
import datetime
import functools
from collections.abc import Callable, Container, Sequence
from typing import Any

from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    automation,
    constraints,
    homes,
    judgement,
    platforms,
)
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import moves, quorum, successors
from azure_swarm.providers.swarm.services import convergence, revival
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import (
    GONE,
    EngineError,
    HostUnreachable,
)
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)
from azure_swarm.providers.swarm.volumes import copies, data_loss

_MARGIN_SECONDS = 30


@dataclasses.dataclass(frozen=True)
class Presence:
    """What a service has on a node before it moves."""

    serves: bool
    """Whether a task has been up for long enough, so that it is not in a restart loop."""
    is_only: bool
    """Whether no task runs on another node."""

    def is_lost(self, move: moves.Move, *, returns: bool) -> bool:
        """True if a drain would stop a healthy service, or tasks that could run elsewhere."""
        if move.outcome is moves.Outcome.NOWHERE:
            # There is no room for all tasks. If the node returns soon, so does the service.
            return self.serves and self.is_only and not returns
        return self.serves and move.outcome is not moves.Outcome.MOVED


def find_presence(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    node_id: str,
    host_time: datetime.datetime,
) -> Presence:
    """Return what a service has on a node, whose clock says `host_time`."""
    running = [task for task in tasks if Task(task).keeps_running]
    here = [task for task in running if task.get("NodeID") == node_id]

    ages = []
    for task in here:
        start = successors.read_time(str(task["Status"]["Timestamp"]))
        ages.append((host_time - start).total_seconds())
    return Presence(
        serves=any(age >= judgement.get_monitor_seconds(service) for age in ages),
        is_only=len(here) == len(running),
    )


async def refuse_lost_data(
    client: SwarmClient,
    node_id: str,
    warn: Callable[[str], None],
) -> None:
    """Raise `Refused` if a lasting drain would make services leave their data behind.

    For a node that leaves, the swarm's own resource has checked this already: for all
    nodes together, before any of them changes.
    """
    losses = list(data_loss.judge_drain(await copies.read_swarm(client), node_id))
    try:
        data_loss.refuse(losses, client.options.allow_data_loss, warn)
    except kit.ResourceError as error:
        raise quorum.Refused(str(error)) from error


async def evacuate(
    client: SwarmClient,
    host: str,
    node_id: str,
    *,
    returns: bool,
    seconds: float,
    progress: Callable[[str], None],
    warn: Callable[[str], None],
) -> None:
    """Move all replicated services off a node, and wait until their new tasks run.

    A service that cannot run elsewhere (placement) stays until the drain: a move would
    only stop it earlier. So does one with its data here if the node `returns`. Raises a
    `ResourceError` if a drain would stop a healthy service.
    """
    services = await _list_services_on(client, node_id, "Replicated")
    if not returns:
        everywhere = await _list_services_on(client, node_id, "Global")
        await _refuse_last_of_platform(client, [*services, *everywhere], host, node_id)
    staying = await _find_and_hold_staying(client, services, node_id, returns=returns)
    for service in staying:
        name = service["Spec"]["Name"]
        progress(f"{name} cannot run elsewhere, so it stays until the drain")
    moving = {
        str(service["Spec"]["Name"]): service
        for service in services
        if service not in staying
    }
    progress(f"moving {', '.join(moving) or 'nothing'}")

    # The times of the tasks are by the clock of their host. If the host does not answer,
    # a manager's clock must do.
    try:
        engine = await client.hosts.engine(host)
        info = await engine.request("GET", "/info")
    except HostUnreachable:
        info = await client.request("GET", "/info")
    host_time = successors.read_time(info["SystemTime"])

    # Raise an error only after every move has ended, so that none continues during the
    # next step.
    attempts = [
        _move(client, service, node_id, host_time, seconds)
        for service in moving.values()
    ]
    results = await asyncio.gather(*attempts, return_exceptions=True)

    losses = []
    for name, result in zip(moving, results, strict=True):
        if isinstance(result, BaseException):
            raise result
        presence, move = result
        if presence.is_lost(move, returns=returns):
            losses.append(f"'{name}' ({move.outcome.value}: {move.text})")
        elif move.outcome is moves.Outcome.NOWHERE:
            warn(
                f"Service '{name}' has no other node than '{host}' for all of its "
                f"tasks: {move.text}."
            )
        elif move.outcome is not moves.Outcome.MOVED:
            progress(
                f"{name} has no healthy task here, so the drain may stop it: {move.text}"
            )
    if losses:
        raise kit.ResourceError(
            f"Node '{host}' is not drained, since that would stop healthy tasks "
            f"without a replacement: service {', '.join(losses)}; "
            "fix that, then run again."
        )


async def _refuse_last_of_platform(
    client: SwarmClient,
    services: Sequence[ApiObject],
    host: str,
    node_id: str,
) -> None:
    """Raise a `ResourceError` if only their platforms keep services off the other nodes.

    Unlike a constraint, that is nothing that somebody has asked for.
    """
    nodes = await client.request("GET", "/nodes")
    others = [node for node in nodes if node["ID"] != node_id]
    tasks = await convergence.list_tasks(client, {"node": [node_id]})
    running = {task["ServiceID"] for task in judgement.list_in(tasks, "running")}

    stranded = []
    for service in services:
        spec = service["Spec"]
        if service["ID"] not in running or judgement.list_eligible(service, others):
            continue
        if judgement.list_eligible(platforms.lift(spec), others):
            wanted = platforms.describe(Service(spec).platforms)
            stranded.append(f"'{spec['Name']}' ({wanted})")
    if stranded:
        raise kit.ResourceError(
            f"Node '{host}' is not drained, since no other node has a platform of "
            f"service {', '.join(stranded)}; use an image for the other nodes, "
            "then run again."
        )


async def _find_and_hold_staying(
    client: SwarmClient,
    services: Sequence[ApiObject],
    node_id: str,
    *,
    returns: bool,
) -> list[ApiObject]:
    """List the services that stay until the drain.

    If the node `returns`, the services with their data on it stay too, and are held there.
    """
    nodes = await client.request("GET", "/nodes")
    tasks = await convergence.list_tasks(client, {"desired-state": ["running"]})
    hold = functools.partial(constraints.hold_on_node, node_id=node_id)

    staying = []
    for service in services:
        # An interrupted run may have excluded the node or held the service here.
        spec = copy.deepcopy(service["Spec"])
        constraints.free_from_node(spec, node_id)
        used = {
            task.get("NodeID") for task in tasks if task["ServiceID"] == service["ID"]
        }
        eligible = set(judgement.list_eligible(spec, nodes))
        on_host = homes.list_data(spec, homes.Kind.HOST)

        if eligible <= {node_id}:
            staying.append(service)
        elif returns and used == {node_id} and on_host:
            path = f"/services/{service['ID']}"
            await ignore_missing(client.change(path, hold))
            staying.append(service)
    return staying


async def _move(
    client: SwarmClient,
    service: ApiObject,
    node_id: str,
    host_time: datetime.datetime,
    seconds: float,
) -> tuple[Presence, moves.Move]:
    """Move one service off a node; return what it had there, and how the move ended."""
    service_id = service["ID"]
    exclude = functools.partial(constraints.exclude_node, node_id=node_id)
    presence = Presence(serves=False, is_only=False)
    try:
        tasks = await convergence.list_tasks(client, {"service": [service_id]})
        presence = find_presence(service, tasks, node_id, host_time)
        await client.change(f"/services/{service_id}", exclude)
        baseline = judgement.make_baseline(tasks)
        move = await moves.wait_until_moved(
            client,
            service_id,
            node_id,
            baseline,
            seconds=seconds,
        )
        return presence, move
    except EngineError as error:
        if error.status != GONE:
            raise
        return presence, moves.Move(moves.Outcome.MOVED, "the service is removed")


async def take_back(client: SwarmClient, node_id: str, seconds: float) -> None:
    """Let the services return to a node that is not drained after all.

    Wait until those that had stopped run again.
    """
    tasks = await convergence.list_tasks(client, {})
    alive = {task["ServiceID"] for task in tasks if Task(task).keeps_running}
    hold = functools.partial(constraints.hold_on_node, node_id=node_id)
    for service in await client.request("GET", "/services") or []:
        is_excluded = node_id in constraints.list_excluded_nodes(service["Spec"])
        if is_excluded and service["ID"] not in alive:
            # Elsewhere it would fail again.
            path = f"/services/{service['ID']}"
            await ignore_missing(client.change(path, hold))
    await release(client, node_id, seconds)


async def evacuate_global(
    client: SwarmClient,
    node_id: str,
    *,
    seconds: float,
    progress: Callable[[str], None],
) -> None:
    """Stop the tasks of global services on one node, and wait until they have ended."""
    services = await _list_services_on(client, node_id, "Global")
    exclude = functools.partial(constraints.exclude_node, node_id=node_id)
    for service in services:
        progress(f"{service['Spec']['Name']} leaves")
        path = f"/services/{service['ID']}"
        await ignore_missing(client.change(path, exclude))

    ids = [service["ID"] for service in services]
    await await_end(client, node_id, ids, "tasks of global services", seconds)


async def await_drained(
    client: SwarmClient,
    host: str,
    node_id: str,
    *,
    seconds: float,
    warn: Callable[[str], None],
) -> None:
    """Wait until a drained node runs no task.

    A drain does not stop the tasks of jobs. The run of a scheduled one may take hours, and
    has a successor anyway, so it gets until the deadline and is then left to its fate.
    """
    try:
        await await_end(client, node_id, None, f"the tasks of node '{host}'", seconds)
    except waiting.DeadlineReached:
        tasks = await convergence.list_tasks(client, {"node": [node_id]})
        busy = {task["ServiceID"] for task in judgement.list_in(tasks, "running")}
        services = await client.request("GET", "/services") or []
        jobs = {
            service["ID"]: service["Spec"]["Name"]
            for service in services
            if service["ID"] in busy and automation.find_schedule(service["Spec"])
        }
        if not jobs or busy - jobs.keys():
            raise
        for name in jobs.values():
            warn(
                f"Job '{name}' still runs on '{host}'; "
                "this run ends if the host leaves or restarts."
            )


async def await_end(
    client: SwarmClient,
    node_id: str,
    services: Container[str] | None,
    what: str,
    seconds: float,
) -> None:
    """Wait until a node runs no task of these services (None: of any service).

    The deadline is `seconds`, or later if the tasks' own stop grace period is longer.
    """

    async def list_running() -> list[Any]:
        tasks = await convergence.list_tasks(client, {"node": [node_id]})
        running = judgement.list_in(tasks, "running")
        if services is None:
            return running
        return [task for task in running if task["ServiceID"] in services]

    grace = judgement.find_grace_seconds(await list_running()) + _MARGIN_SECONDS
    waiter = waiting.Waiter(f"{what} to end", max(seconds, grace))
    while left := await list_running():
        await waiter.pause(f"{len(left)} running tasks")


async def release(client: SwarmClient, node_id: str, seconds: float) -> None:
    """Remove our constraints about a node from all services; tasks stay where they are.

    If the node takes tasks, services start again that the drain has ended for good. Those
    that were held there must run first: their tasks could still start elsewhere. One that
    does not run in time stays held until its next change.
    """
    nodes = await client.request("GET", "/nodes")
    takes_tasks = any(
        node["ID"] == node_id and constraints.takes_tasks(node) for node in nodes
    )
    free = functools.partial(constraints.free_from_node, node_id=node_id)

    held = []
    for service in await client.request("GET", "/services") or []:
        is_held = constraints.is_held(service["Spec"], node_id)
        if is_held and takes_tasks:
            held.append(service["ID"])
        elif is_held or node_id in constraints.list_excluded_nodes(service["Spec"]):
            await ignore_missing(client.change(f"/services/{service['ID']}", free))
    if not takes_tasks:
        return

    def was_stopped_here(service: ApiObject, task: ApiObject) -> bool:
        return task.get("NodeID") == node_id and revival.is_blameless(service, task)

    for service in await revival.start_again(client, was_stopped_here):
        if service["ID"] not in held:
            await _await_complete(client, service["ID"], seconds)
    for service_id in held:
        if await _await_complete(client, service_id, seconds):
            await ignore_missing(client.change(f"/services/{service_id}", free))


async def _await_complete(client: SwarmClient, service_id: str, seconds: float) -> bool:
    """Wait until all tasks of a service run, and return whether they do in time.

    A service that was deleted counts as complete.
    """
    waiter = waiting.Waiter("a service to return", seconds)
    try:
        while True:
            service, tasks, nodes = await convergence.read_service(client, service_id)
            if judgement.judge(service, tasks, nodes).verdict is judgement.Verdict.DONE:
                return True
            await waiter.pause()
    except waiting.DeadlineReached:
        return False
    except EngineError as error:
        if error.status != GONE:
            raise
        return True


async def _list_services_on(client: SwarmClient, node_id: str, mode: str) -> list[Any]:
    """List the services of a mode, "Replicated" or "Global", with tasks on a node."""
    filters = {"node": [node_id], "desired-state": ["running"]}
    tasks = await convergence.list_tasks(client, filters)
    ids = {task["ServiceID"] for task in tasks}
    services = await client.request("GET", "/services") or []
    return [
        service
        for service in services
        if service["ID"] in ids and Service(service).mode == mode
    ]

"""Moves a node's tasks to other nodes before the node is drained.

Docker's drain stops tasks before it starts their replacements. To avoid that, the constraint
`node.id!=<node>` is first added to each replicated service on the node. This moves only that node's
tasks, in the service's update order (start-first, if configured). Swarm keeps tasks that satisfy a
changed constraint, so removing the constraint later does not move any task (swarmkit,
orchestrator/task.go: IsTaskDirty).

If a service that was healthy on the node fails to start elsewhere, the node is not drained and the
service moves back. If the node is only restarting, a service with local data waits for the node,
because it would start elsewhere without its data.

Before the evacuation, the other nodes must be serving (`successors.py`). A global service cannot
move, so it must already be running on all of those nodes.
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
    platforms,
    rollout_status,
)
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import moves, quorum, successors
from azure_swarm.providers.swarm.services import changes, convergence, restart_stopped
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
from azure_swarm.providers.swarm.volumes import (
    anonymous_volumes,
    copies,
    data_loss,
    empty_volumes,
    service_data,
)

_MARGIN_SECONDS = 30


@dataclasses.dataclass(frozen=True)
class Presence:
    """The status of a service's tasks on a node, before they are moved off that node."""

    serves: bool
    """Whether a task on the node has run long enough to rule out a restart loop."""
    is_only: bool
    """Whether the service has no running task on any other node."""

    def is_lost(self, move: moves.Move, *, returns: bool) -> bool:
        """Return whether draining after `move` would stop healthy tasks without a replacement.

        If tasks could not be scheduled elsewhere, this counts only when the service ran on no other
        node and this node is not coming back (`returns`).
        """
        if move.outcome is moves.Outcome.NOWHERE:
            # There is not enough capacity for all tasks. If the node returns soon, so does the
            # service.
            return self.serves and self.is_only and not returns
        return self.serves and move.outcome is not moves.Outcome.MOVED


def find_presence(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    node_id: str,
    host_time: datetime.datetime,
) -> Presence:
    """Return the status of a service's tasks on a node. `host_time` is the node's current time."""
    running = [task for task in tasks if Task(task).keeps_running]
    here = [task for task in running if task.get("NodeID") == node_id]

    ages = []
    for task in here:
        start = successors.read_time(str(task["Status"]["Timestamp"]))
        ages.append((host_time - start).total_seconds())
    return Presence(
        serves=any(age >= rollout_status.get_monitor_seconds(service) for age in ages),
        is_only=len(here) == len(running),
    )


async def refuse_lost_data(
    client: SwarmClient,
    node_id: str,
    warn: Callable[[str], None],
) -> None:
    """Raise `Refused` if permanently draining a node would separate services from their data.

    For nodes that leave the swarm, the swarm resource has already run this check, for all nodes
    together and before any node changes.
    """
    facts = await copies.read_swarm(client)
    losses = data_loss.judge_drain(facts, node_id)
    host = facts.name_node(node_id)
    volumes = await anonymous_volumes.list_guarded(client, facts, facts.services)
    discarded = [volume for volume in volumes if volume.host == host]
    try:
        await empty_volumes.refuse_loss(client, facts, losses, warn)
        await anonymous_volumes.refuse_loss(
            client, discarded, "draining its host", warn
        )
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
    """Move all replicated services off a node and wait until their new tasks are running.

    A service whose placement rules allow no other node stays until the drain, because moving it
    would only stop it sooner. If the node is coming back (`returns`), services with local data stay
    too. Raises `ResourceError` if the drain would stop a healthy service.
    """
    services = await _list_services_on(client, node_id, "Replicated")
    pinned = {}
    if not returns:
        everywhere = await _list_services_on(client, node_id, "Global")
        await _refuse_last_of_platform(client, [*services, *everywhere], host, node_id)
        pinned = await _find_pinned_to_empty(client, node_id)
        services = [item for item in services if Service(item).name not in pinned]
    staying = await _find_and_hold_staying(client, services, node_id, returns=returns)
    for service in staying:
        name = service["Spec"]["Name"]
        progress(
            f"{name} cannot run on another node, so it keeps running until the drain"
        )
    moving = {
        str(service["Spec"]["Name"]): service
        for service in services
        if service not in staying
    }
    progress(f"moving {', '.join(moving | pinned) or 'nothing'}")

    # Task timestamps come from their host's clock. If the host is unreachable, fall back to a
    # manager's clock.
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
    attempts += [
        _move_pinned(client, service, node_id, host_time, seconds, warn)
        for service in pinned.values()
    ]
    results = await asyncio.gather(*attempts, return_exceptions=True)

    losses = []
    for name, result in zip(moving | pinned, results, strict=True):
        if isinstance(result, BaseException):
            raise result
        presence, move = result
        if presence.is_lost(move, returns=returns):
            losses.append(f"'{name}' ({move.outcome.value}: {move.text})")
        elif move.outcome is moves.Outcome.NOWHERE:
            warn(
                f"Service '{name}' cannot move all of its tasks from '{host}' to other "
                f"nodes: {move.text}."
            )
        elif move.outcome is not moves.Outcome.MOVED:
            progress(
                f"{name} has no healthy task here, so the drain may stop it: {move.text}"
            )
    if losses:
        raise kit.ResourceError(
            f"Node '{host}' was not drained, because that would stop healthy tasks without "
            f"a replacement: service {', '.join(losses)}. "
            "Fix that, then run the command again."
        )


async def _refuse_last_of_platform(
    client: SwarmClient,
    services: Sequence[ApiObject],
    host: str,
    node_id: str,
) -> None:
    """Raise `ResourceError` if a service cannot move only because other nodes' platforms differ.

    Unlike a placement constraint, a platform mismatch is not a restriction that the user intended.
    """
    nodes = await client.list_node_objects()
    others = [node for node in nodes if node["ID"] != node_id]
    tasks = await client.list_tasks({"node": [node_id]})
    running = {task["ServiceID"] for task in rollout_status.list_in(tasks, "running")}

    stranded = []
    for service in services:
        spec = service["Spec"]
        if service["ID"] not in running or rollout_status.list_eligible(
            service, others
        ):
            continue
        if rollout_status.list_eligible(platforms.lift(spec), others):
            wanted = platforms.describe(Service(spec).platforms)
            stranded.append(f"'{spec['Name']}' ({wanted})")
    if stranded:
        raise kit.ResourceError(
            f"Node '{host}' was not drained, because no other node has a platform that can "
            f"run service {', '.join(stranded)}. "
            "Use an image that supports the other nodes, then run the command again."
        )


async def _find_and_hold_staying(
    client: SwarmClient,
    services: Sequence[ApiObject],
    node_id: str,
    *,
    returns: bool,
) -> list[ApiObject]:
    """List the services that stay on a node until it is drained, because they cannot move.

    If the node is coming back (`returns`), services with local data stay too, and are pinned to the
    node with a placement constraint.
    """
    nodes = await client.list_node_objects()
    tasks = await client.list_tasks({"desired-state": ["running"]})
    hold = functools.partial(constraints.hold_on_node, node_id=node_id)

    staying = []
    for service in services:
        # An interrupted run may have left a constraint that excludes or requires this node.
        spec = copy.deepcopy(service["Spec"])
        constraints.free_from_node(spec, node_id)
        used = {
            task.get("NodeID") for task in tasks if task["ServiceID"] == service["ID"]
        }
        eligible = set(rollout_status.list_eligible(spec, nodes))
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
    """Move a service off a node, and return its earlier status there and the move's result."""
    service_id = service["ID"]
    exclude = functools.partial(constraints.exclude_node, node_id=node_id)
    presence = Presence(serves=False, is_only=False)
    try:
        tasks = await client.list_tasks({"service": [service_id]})
        presence = find_presence(service, tasks, node_id, host_time)
        await client.change(f"/services/{service_id}", exclude)
        baseline = rollout_status.make_baseline(tasks)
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


async def _find_pinned_to_empty(
    client: SwarmClient, node_id: str
) -> dict[str, ApiObject]:
    """Return the services, by name, that only their empty volumes keep on a node."""
    facts = await copies.read_swarm(client)
    host = facts.name_node(node_id)
    others = [node for node in facts.nodes if node["ID"] != node_id]
    return {
        Service(service).name: service
        for service in facts.services
        if not Service(service).is_job
        and not facts.is_finished(service)
        and rollout_status.list_eligible(
            constraints.pin_copy(service["Spec"], ""), others
        )
        and await service_data.may_leave(client, facts, service, host)
    }


async def check_shutdown(
    client: SwarmClient,
    node_id: str,
    *,
    seconds: float,
    progress: Callable[[str], None],
) -> None:
    """Raise `Refused` if a service saves files to its empty volume when it stops, as Redis does.

    The service restarts in place before the node is paused. Swarm completes that restart by
    itself, so an interrupted run cannot leave the service stopped.
    """
    facts = await copies.read_swarm(client)

    def restart(spec: dict[str, Any]) -> None:
        constraints.pin(spec, facts.name_node(node_id))
        changes.force_update(spec)

    async with client.data_lock:
        for name, service in (await _find_pinned_to_empty(client, node_id)).items():
            if node_id in rollout_status.list_eligible(service, facts.nodes):
                progress(f"restarting {name} to check that its volumes stay empty")
                await client.change(f"/services/{service['ID']}", restart)
                timeout = seconds + rollout_status.get_step_seconds(service)
                await _await_complete(client, service["ID"], timeout)
                await refuse_lost_data(client, node_id, data_loss.ignore)


async def _move_pinned(
    client: SwarmClient,
    service: ApiObject,
    node_id: str,
    host_time: datetime.datetime,
    seconds: float,
    warn: Callable[[str], None],
) -> tuple[Presence, moves.Move]:
    """Move a service away from its empty volumes like `_move`, and pin it to its new host."""
    path = f"/services/{service['ID']}"
    # The new host may be leaving too, and must not move the service at the same time.
    async with client.data_lock:
        before = await copies.read_swarm(client)
        host = before.name_node(node_id)
        await client.change(path, functools.partial(constraints.pin, host=""))
        presence, move = await _move(client, service, node_id, host_time, seconds)
        if move.outcome is moves.Outcome.MOVED:
            await service_data.pin(
                client, service["ID"], constraints.pin_copy(service["Spec"], "")
            )
            if not await service_data.may_leave(client, before, service, host):
                warn(
                    f"Service '{Service(service).name}' saved its first files while it moved. "
                    f"They remain on '{host}', and its new task does not have them."
                )
        elif presence.is_lost(move, returns=False):
            # The drain is canceled, so the service returns to its volumes.
            await client.change(path, functools.partial(constraints.pin, host=host))
    return presence, move


async def take_back(client: SwarmClient, node_id: str, seconds: float) -> None:
    """Roll back an evacuation, allowing the services to run on the node again.

    Wait until the services that had stopped are running again.
    """
    tasks = await client.list_tasks()
    alive = {task["ServiceID"] for task in tasks if Task(task).keeps_running}
    hold = functools.partial(constraints.hold_on_node, node_id=node_id)
    for service in await client.list_services():
        is_excluded = node_id in constraints.list_excluded_nodes(service["Spec"])
        if is_excluded and service["ID"] not in alive:
            # Pin the service to this node, because it would fail again elsewhere.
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
    """Wait until no task is running on a drained node.

    A drain does not stop job tasks. A scheduled job may run for hours and will run again anyway, so
    if only scheduled jobs remain at the deadline, log a warning and return.
    """
    try:
        await await_end(client, node_id, None, f"the tasks of node '{host}'", seconds)
    except waiting.DeadlineReached:
        busy = {task["ServiceID"] for task in await _list_started(client, node_id)}
        services = await client.list_services()
        jobs = {
            service["ID"]: service["Spec"]["Name"]
            for service in services
            if service["ID"] in busy and automation.find_schedule(service["Spec"])
        }
        if not jobs or busy - jobs.keys():
            raise
        for name in jobs.values():
            warn(
                f"Job '{name}' is still running on '{host}'. "
                "The job is aborted if the host leaves or restarts."
            )


async def await_end(
    client: SwarmClient,
    node_id: str,
    services: Container[str] | None,
    what: str,
    seconds: float,
) -> None:
    """Wait until a node's tasks of the given services have stopped (all services if None).

    The timeout is `seconds`, extended if the tasks' stop grace period requires it.
    """

    async def list_remaining() -> list[Any]:
        tasks = await _list_started(client, node_id)
        if services is None:
            return tasks
        return [task for task in tasks if task["ServiceID"] in services]

    grace = rollout_status.find_grace_seconds(await list_remaining()) + _MARGIN_SECONDS
    waiter = waiting.Waiter(f"{what} to end", max(seconds, grace))
    while remaining := await list_remaining():
        await waiter.pause(f"{len(remaining)} starting or running tasks")


async def _list_started(client: SwarmClient, node_id: str) -> list[ApiObject]:
    """List a node's tasks whose containers run, even if they are not healthy yet."""
    tasks = await client.list_tasks({"node": [node_id]})
    return rollout_status.list_in(tasks, "starting", "running")


async def release(client: SwarmClient, node_id: str, seconds: float) -> None:
    """Remove a node's evacuation constraints from all services, without moving any task.

    If the node accepts tasks, also restart the services that the drain left stopped. A service
    pinned to the node is then unpinned only once it is running, because its tasks could otherwise
    start elsewhere. If it does not start in time, it stays pinned until its next update.
    """
    nodes = await client.list_node_objects()
    takes_tasks = any(
        node["ID"] == node_id and constraints.takes_tasks(node) for node in nodes
    )
    free = functools.partial(constraints.free_from_node, node_id=node_id)

    held = []
    for service in await client.list_services():
        is_held = constraints.is_held(service["Spec"], node_id)
        if is_held and takes_tasks:
            held.append(service["ID"])
        elif is_held or node_id in constraints.list_excluded_nodes(service["Spec"]):
            await ignore_missing(client.change(f"/services/{service['ID']}", free))
    if not takes_tasks:
        return

    def was_stopped_here(service: ApiObject, task: ApiObject) -> bool:
        return task.get("NodeID") == node_id and restart_stopped.is_blameless(
            service, task
        )

    for service in await restart_stopped.start_again(client, was_stopped_here):
        if service["ID"] not in held:
            await _await_complete(client, service["ID"], seconds)
    for service_id in held:
        if await _await_complete(client, service_id, seconds):
            await ignore_missing(client.change(f"/services/{service_id}", free))


async def _await_complete(client: SwarmClient, service_id: str, seconds: float) -> bool:
    """Wait for a service to converge, and return whether it did so within `seconds`.

    A deleted service counts as converged.
    """
    waiter = waiting.Waiter("a service to converge again", seconds)
    try:
        while True:
            service, tasks, nodes = await convergence.read_service(client, service_id)
            if (
                rollout_status.judge(service, tasks, nodes).verdict
                is rollout_status.Verdict.DONE
            ):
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
    tasks = await client.list_tasks(filters)
    ids = {task["ServiceID"] for task in tasks}
    services = await client.list_services()
    return [
        service
        for service in services
        if service["ID"] in ids and Service(service).mode == mode
    ]

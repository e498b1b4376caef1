"""Stops the services on the disk with the volumes, and starts them again.

The pause is part of a service's spec (`disk.pause`). So the swarm itself knows what an
interrupted run has left.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    automation,
    constraints,
    disk,
    homes,
    judgement,
    names,
)
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import changes, convergence
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

STOP_SECONDS = 600
_START_SECONDS = 180


async def list_unfinished(
    client: SwarmClient,
    services: Sequence[ApiObject],
) -> list[ApiObject]:
    """List the services that have not done their work. A write runs the others again."""
    unfinished = []
    for service in services:
        live, tasks, nodes = await convergence.read_service(client, service["ID"])
        if judgement.list_alive(tasks, nodes) or not judgement.runs_once(live, tasks):
            unfinished.append(live)
    return unfinished


async def pull(
    client: SwarmClient,
    context: kit.Context,
    host: str,
    specs: Sequence[ApiObject],
    auths: Iterable[Mapping[str, str]],
) -> None:
    """Let a host pull the images of services while they still run elsewhere.

    Swarm would pull them during their outage, and still does so if this fails.
    """
    by_server = {names.read_server(auth["serveraddress"]): auth for auth in auths}
    for image in sorted({Service(spec).image for spec in specs}):
        context.progress(f"waiting for {host} to pull {image.partition('@')[0]}")
        # Without a tag, the engine would pull all of them.
        _, _, tag = names.split_reference(image)
        try:
            engine = await client.hosts.engine(host)
            await engine.request(
                "POST",
                "/images/create",
                query={"fromImage": image, "tag": tag},
                registry_auth=by_server.get(names.get_registry(image)),
            )
        except kit.ResourceError as error:
            context.info(f"{host} pulls {image} when its service starts. {error}")


async def stop(
    client: SwarmClient,
    context: kit.Context,
    services: Sequence[ApiObject],
    is_meant: Callable[[ApiObject], bool] = lambda _spec: True,
) -> None:
    """Stop services, and wait until their tasks end. New tasks wait for `start`.

    Jobs end by themselves first, since they may need the other services. A service's own
    update may come in between: it goes on unless its new spec `is_meant`, too.
    """

    def pause(spec: dict[str, Any]) -> None:
        if is_meant(spec):
            disk.pause(spec)

    for service in services:
        if Service(service).is_job:
            await _wait_for_job(client, context, service)

    services = await list_unfinished(client, services)
    if not services:
        return
    context.progress(f"waiting for {name(services)} to stop")
    for service in services:
        # After another write, swarm would no longer list a task that is still stopping.
        if not disk.is_paused(service["Spec"]):
            await client.change(f"/services/{service['ID']}", pause)
    ids = [service["ID"] for service in services]
    what = f"the tasks of {name(services)} to end"
    waiter = waiting.Waiter(what, context.timeout or STOP_SECONDS)
    while True:
        tasks = await convergence.list_tasks(client, {"service": ids})
        nodes = await client.request("GET", "/nodes")
        meant = [task for task in tasks if is_meant(Task(task).spec)]
        left = _list_placed(meant, nodes)
        if not left:
            return
        await waiter.pause(f"{len(left)} that run")


def refuse_strangers(
    containers: Iterable[str],
    services: Iterable[ApiObject],
    host: str,
) -> None:
    """Raise a `ResourceError` for a container that does not stop with these services.

    Somebody may have started one by hand.
    """
    # Swarm names the container of a task after its service.
    ours = tuple(f"{service['Spec']['Name']}." for service in services)
    if strangers := [found for found in containers if not found.startswith(ours)]:
        raise kit.ResourceError(
            "The volumes cannot change while other containers use them; "
            f"remove {', '.join(strangers)} on host '{host}' first."
        )


async def _wait_for_job(
    client: SwarmClient,
    context: kit.Context,
    job: ApiObject,
) -> None:
    """Wait until a job has ended, or is between two attempts: it may never succeed."""
    what = f"the job {name([job])} to end"
    waiter = waiting.Waiter(what, context.timeout or STOP_SECONDS)
    try:
        while True:
            live, tasks, nodes = await convergence.read_service(client, job["ID"])
            result = judgement.judge(live, tasks, nodes)
            is_between_attempts = result.failures and not result.running
            if is_between_attempts or not _list_placed(tasks, nodes):
                return
            context.progress(f"waiting for {what}")
            await waiter.pause(result.text)
    except waiting.DeadlineReached:
        # Nobody chose to run it now, and it may take hours.
        if not automation.find_schedule(job["Spec"]):
            raise
        context.warn(
            f"Job '{name([job])}' still runs; it is stopped, "
            "and starts again when the disk has moved."
        )


def _list_placed(
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
) -> list[ApiObject]:
    """List the tasks that run on a node, or are about to."""
    return [task for task in judgement.list_alive(tasks, nodes) if task.get("NodeID")]


async def start(
    client: SwarmClient,
    context: kit.Context,
    services: Sequence[ApiObject],
) -> None:
    """Let stopped services run where the disk is. Wait for them; warn if they fail."""
    ids = {service["ID"] for service in services}
    paused = [
        service
        for service in await client.request("GET", "/services") or []
        if service["ID"] in ids and disk.is_paused(service["Spec"])
    ]
    if not paused:
        return
    context.progress(f"waiting for {name(paused)} to start")
    for service in paused:
        path = f"/services/{service['ID']}"
        await client.change(path, _resume)
        if Service(service).update.get("FailureAction") == "rollback":
            # Swarm rolls back to the spec before the last write, which is the pause.
            await client.change(path, _resume)
    seconds = context.timeout or _START_SECONDS
    waiter = waiting.Waiter("the services to run again", seconds)
    try:
        while missing := [item for item in paused if not await _is_back(client, item)]:
            await waiter.pause(f"not yet: {name(missing)}")
    except waiting.DeadlineReached as error:
        # This `up` may repair them.
        context.warn(str(error))


def _resume(spec: dict[str, Any]) -> None:
    if not disk.is_paused(spec):
        return
    disk.resume(spec)
    if not disk.follows(spec):
        # Its own update comes later. Until then, it must suit the disk as it is.
        disk.follow(spec)
        constraints.pin(spec, "")
        if Service(spec).mode == "Replicated" and not homes.can_follow_disk(spec):
            spec["Mode"] = {"Replicated": {"Replicas": 1}}
    # The spec may again be that of a task that has ended, as in a drain. Then it would
    # be up to the restart policy whether another one starts.
    changes.force_update(spec)


async def _is_back(client: SwarmClient, service: ApiObject) -> bool:
    """True if a service runs, or is not meant to go on running."""
    live, tasks, nodes = await convergence.read_service(client, service["ID"])
    if Service(live).replicas == 0 or judgement.runs_once(live, tasks):
        return True
    # It waits for the constraints, or the image for another processor, that this `up`
    # brings.
    if not any(judgement.suits(live, node) for node in nodes):
        return True
    return any(Task(task).keeps_running for task in tasks)


def name(services: Iterable[ApiObject]) -> str:
    """Return the names of services as text."""
    return ", ".join(service["Spec"]["Name"] for service in services)

"""Stops the services on the disk with the volumes, and starts them again.

A stopped service has a constraint that no node satisfies. So the swarm itself knows
what an interrupted run has left.
"""

from collections.abc import Iterable, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, automation, disk
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import changes, convergence, judgement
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
            unfinished.append(service)
    return unfinished


async def stop(
    client: SwarmClient,
    context: kit.Context,
    services: Sequence[ApiObject],
) -> None:
    """Stop services, and wait until their tasks end. New tasks wait for `start`.

    Jobs end by themselves first, since they may need the other services.
    """
    for service in services:
        if judgement.is_job(service["Spec"]):
            await _wait_for_job(client, context, service)

    services = await list_unfinished(client, services)
    if not services:
        return
    context.progress(f"waiting for {name(services)} to stop")
    for service in services:
        await client.change(f"/services/{service['ID']}", disk.pause)

    async def probe(waiter: waiting.Waiter) -> bool | None:
        ids = [service["ID"] for service in services]
        tasks = await convergence.list_tasks(client, {"service": ids})
        nodes = await client.request("GET", "/nodes")
        left = _list_placed(tasks, nodes)
        waiter.last_seen = f"{len(left)} that run"
        return None if left else True

    await waiting.wait_for(
        f"the tasks of {name(services)} to end",
        probe,
        seconds=context.timeout or STOP_SECONDS,
    )


async def _wait_for_job(
    client: SwarmClient,
    context: kit.Context,
    job: ApiObject,
) -> None:
    """Wait until a job has ended, or is between two attempts: it may never succeed."""

    async def probe(waiter: waiting.Waiter) -> bool | None:
        live, tasks, nodes = await convergence.read_service(client, job["ID"])
        result = judgement.judge(live, tasks, nodes)
        is_between_attempts = result.failures and not result.running
        if is_between_attempts or not _list_placed(tasks, nodes):
            return True
        context.progress(f"waiting for the job {name([job])} to end")
        waiter.last_seen = result.text
        return None

    try:
        await waiting.wait_for(
            f"the job {name([job])} to end",
            probe,
            seconds=context.timeout or STOP_SECONDS,
        )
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
        await client.change(f"/services/{service['ID']}", _resume)

    async def probe(waiter: waiting.Waiter) -> bool | None:
        missing = [service for service in paused if not await _is_back(client, service)]
        waiter.last_seen = f"not yet: {name(missing)}"
        return None if missing else True

    try:
        await waiting.wait_for(
            "the services to run again",
            probe,
            seconds=context.timeout or _START_SECONDS,
        )
    except waiting.DeadlineReached as error:
        # This `up` may repair them.
        context.warn(str(error))


def _resume(spec: dict[str, Any]) -> None:
    disk.follow(spec)
    # The spec may again be that of a task that has ended, as in a drain. Then it would
    # be up to the restart policy whether another one starts.
    changes.force_update(spec)


async def _is_back(client: SwarmClient, service: ApiObject) -> bool:
    """True if a service runs, or is not meant to go on running."""
    tasks = await convergence.list_tasks(client, {"service": [service["ID"]]})
    mode = service["Spec"]["Mode"].get("Replicated") or {}
    if mode.get("Replicas") == 0 or judgement.runs_once(service, tasks):
        return True
    # On a host with another processor, it waits for the image that this `up` brings.
    wanted = [task for task in tasks if task["DesiredState"] == "running"]
    if "unsupported platform" in judgement.quote_errors(wanted):
        return True
    return any(task["Status"]["State"] == "running" for task in wanted)


def name(services: Iterable[ApiObject]) -> str:
    """Return the names of services as text."""
    return ", ".join(service["Spec"]["Name"] for service in services)

"""Stops the services on the disk with the volumes, and starts them again.

A stopped service has a constraint that no node satisfies. So the swarm itself knows
what an interrupted run has left.
"""

from collections.abc import Iterable, Sequence

from azure_swarm.engine_api import ApiObject, disk
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence, judgement
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

STOP_SECONDS = 600
_START_SECONDS = 180


async def stop(
    client: SwarmClient,
    context: kit.Context,
    services: Sequence[ApiObject],
) -> None:
    """Stop services, and wait until their tasks end. New tasks wait for `start`."""
    if not services:
        return
    context.progress(f"waiting for {name(services)} to stop")
    for service in services:
        await client.change(f"/services/{service['ID']}", disk.pause)

    async def probe(waiter: waiting.Waiter) -> bool | None:
        ids = [service["ID"] for service in services]
        tasks = await convergence.list_tasks(client, {"service": ids})
        nodes = await client.request("GET", "/nodes")
        alive = judgement.list_alive(tasks, nodes)
        left = [task for task in alive if task.get("NodeID")]
        waiter.last_seen = f"{len(left)} that run"
        return None if left else True

    await waiting.wait_for(
        f"the tasks of {name(services)} to end",
        probe,
        seconds=context.timeout or STOP_SECONDS,
    )


async def start(
    client: SwarmClient,
    context: kit.Context,
    services: Sequence[ApiObject],
) -> None:
    """Let stopped services run where the disk is. Wait for them; warn if they fail."""
    if not services:
        return
    context.progress(f"waiting for {name(services)} to start")
    for service in services:
        await client.change(f"/services/{service['ID']}", disk.follow)

    async def probe(waiter: waiting.Waiter) -> bool | None:
        tasks = await convergence.list_tasks(client, {"desired-state": ["running"]})
        running = {
            task["ServiceID"] for task in tasks if task["Status"]["State"] == "running"
        }
        missing = []
        for service in services:
            mode = service["Spec"]["Mode"].get("Replicated") or {}
            if mode.get("Replicas", 1) and service["ID"] not in running:
                missing.append(service)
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


def name(services: Iterable[ApiObject]) -> str:
    """Return the names of services as text."""
    return ", ".join(service["Spec"]["Name"] for service in services)

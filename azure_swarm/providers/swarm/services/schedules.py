"""Warns of what disturbs the runs of a job that the managers start."""

import math

from azure_swarm.engine_api import automation, judgement
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


async def warn_of_cronjob(
    client: SwarmClient,
    context: kit.Context,
    inputs: Plain,
) -> None:
    """Warn if the swarm runs swarm-cronjob, which the program may know nothing of."""
    if not automation.awaits_schedule(inputs["spec"]):
        return
    for service in await client.read_shared("/services", math.inf):
        if automation.runs_cronjob(service["Spec"]):
            context.warn(
                f"The managers start job '{inputs['name']}', and swarm-cronjob would "
                f"double or end its runs; remove service '{service['Spec']['Name']}', "
                "unless this update does."
            )


async def warn_of_run(
    client: SwarmClient,
    context: kit.Context,
    inputs: Plain,
    service_id: str,
) -> None:
    """Warn if a job that is to change has a run in progress, which any write ends."""
    if not automation.awaits_schedule(inputs["spec"]):
        return
    _, tasks, nodes = await convergence.read_service(client, service_id)
    if judgement.list_alive(tasks, nodes):
        context.warn(
            f"Job '{inputs['name']}' is running, and a change ends this run; "
            "the next one starts by its schedule."
        )

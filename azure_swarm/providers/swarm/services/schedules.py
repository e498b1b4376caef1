"""Warns about conditions that would duplicate or interrupt the runs of a scheduled job."""

import math

from azure_swarm.engine_api import automation, rollout_status
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


async def warn_of_cronjob(
    client: SwarmClient,
    context: kit.Context,
    inputs: Plain,
) -> None:
    """Warn that a scheduled job conflicts with swarm-cronjob, if the swarm runs that service.

    The live swarm is checked, because the program may not manage swarm-cronjob.
    """
    if not automation.awaits_schedule(inputs["spec"]):
        return
    for service in await client.read_shared("/services", math.inf):
        if automation.runs_cronjob(service["Spec"]):
            context.warn(
                f"The managers schedule job '{inputs['name']}', "
                "and swarm-cronjob would duplicate or abort its runs. "
                f"Remove service '{service['Spec']['Name']}', "
                "unless this update already removes it."
            )


async def warn_of_run(
    client: SwarmClient,
    context: kit.Context,
    inputs: Plain,
    service_id: str,
) -> None:
    """Warn if a scheduled job is running, because updating the job would abort that run."""
    if not automation.awaits_schedule(inputs["spec"]):
        return
    _, tasks, nodes = await convergence.read_service(client, service_id)
    if rollout_status.list_alive(tasks, nodes):
        context.warn(
            f"Job '{inputs['name']}' is running, and changing the job aborts this run. "
            "The next run starts on schedule."
        )

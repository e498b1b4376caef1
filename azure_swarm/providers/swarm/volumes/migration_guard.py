"""Stops a change of stored data if the snapshot that could undo it has failed."""

import json

from azure_swarm import wording
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    automation,
    databases,
    disk,
    homes,
    one_off_jobs,
)
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.releases import requests


async def require_snapshot(
    client: SwarmClient, spec: ApiObject, live: ApiObject | None, error: str
) -> None:
    """Raise a `ResourceError` if a job or a database's new image would run despite an `error`.

    Other services and repairs go ahead, so that a fault of Azure cannot block a fix.
    """
    if not error or requests.read().keep_images:
        return
    service = Service(spec)
    looks_like_job = (
        service.may_end and one_off_jobs.guess(service) is one_off_jobs.Kind.JOB
    )
    is_job = one_off_jobs.is_declared(service) or looks_like_job
    runs = is_job and service.tasks.high and not automation.find_schedule(spec)
    is_upgraded = (
        live and databases.is_database(spec) and Service(live).image != service.image
    )
    if not (runs or is_upgraded):
        return

    specs = [one["Spec"] for one in await client.list_services()]
    on_disk = [
        homes.list_data(one, homes.Kind.DISK) for one in filter(disk.follows, specs)
    ]
    volumes = sorted(set().union(*on_disk))
    if not set(volumes).issubset(client.options.allow_data_loss):
        raise kit.ResourceError(
            f"The service is not updated, because it may change data, and no snapshot could "
            f"undo that. Run the same command again once Azure takes snapshots. To continue "
            f"without one, set {wording.spell('allowDataLoss')} to {json.dumps(volumes)} for "
            f"one update. {error}"
        )

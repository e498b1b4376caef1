"""Networks that are replaced while services are attached to them.

If services moved to the new network one by one, those that have moved could not reach
the others. So each service joins the new network and stays on the old one, and all of
them leave it before it is deleted.
"""

import asyncio
import functools
from collections.abc import Callable, Mapping
from typing import Any

from azure_swarm.engine_api import ApiObject, Service, judgement, names
from azure_swarm.providers.swarm.services import convergence, ports
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


def keep_networks(
    spec: ApiObject,
    live: ApiObject,
    replaced: Mapping[str, str | None],
) -> dict[str, Any]:
    """Return a ServiceSpec that stays on those live networks that are being replaced.

    `replaced` maps the id of each such network to its application. Only that
    application's services stay. Others need not wait: they are updated later.
    """
    service = Service(spec)
    application = names.get_stack(service.labels)
    kept = [
        network
        for network in Service(live).networks
        if application and replaced.get(network["Target"]) == application
    ]
    if not kept:
        return dict(spec)
    return service.copy_with("Networks", [*service.networks, *kept])


async def detach_services(
    client: SwarmClient,
    network_id: str,
    application: str,
    *,
    seconds: float,
    progress: Callable[[str], None],
) -> None:
    """Take an application's services off a network, and wait until they are complete.

    Global services that publish ports come last, one by one: when the networks of their
    nodes change, swarm replaces all of their outdated tasks at once.
    """
    entries = []
    others = []
    for service in await client.request("GET", "/services") or []:
        spec = Service(service)
        if not any(network["Target"] == network_id for network in spec.networks):
            continue
        if names.get_stack(spec.labels) != application:
            continue
        if ports.is_entry(spec):
            entries.append(service)
        else:
            others.append(service)

    detach = functools.partial(
        _detach,
        client,
        network_id,
        seconds=seconds,
        progress=progress,
    )
    await asyncio.gather(*(detach(service) for service in others))
    for entry in entries:
        await detach(entry)


async def _detach(
    client: SwarmClient,
    network_id: str,
    service: ApiObject,
    *,
    seconds: float,
    progress: Callable[[str], None],
) -> None:
    def leave(spec: dict[str, Any]) -> None:
        live = Service(spec)
        others = [item for item in live.networks if item["Target"] != network_id]
        spec.update(live.copy_with("Networks", others))

    name = service["Spec"]["Name"]
    tasks = await convergence.list_tasks(client, {"service": [service["ID"]]})
    baseline = judgement.make_baseline(tasks)
    await client.change(f"/services/{service['ID']}", leave)
    await convergence.wait_until_complete(
        client,
        name,
        service["ID"],
        baseline,
        seconds=seconds,
        progress=progress,
    )

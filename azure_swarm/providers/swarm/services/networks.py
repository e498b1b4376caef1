"""Networks that are replaced while services are attached to them.

If services moved to the new network one by one, those that have moved could not reach
the others. So each service joins the new network and stays on the old one, and all of
them leave it before it is deleted.
"""

import asyncio
import functools
from collections.abc import Callable, Mapping
from typing import Any

from azure_swarm.engine_api import ApiObject, names
from azure_swarm.providers.swarm.services import convergence, judgement, ports
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


def keep_networks(
    spec: ApiObject, live: ApiObject, replaced: Mapping[str, str | None]
) -> dict[str, Any]:
    """Return a ServiceSpec that keeps the live one's networks that are being replaced.

    `replaced` has the application of each. Other applications need not wait: their
    services are updated later.
    """
    application = names.get_stack(spec.get("Labels"))
    kept = [
        network
        for network in _get_networks(live)
        if application and replaced.get(network["Target"]) == application
    ]
    return _set_networks(spec, [*_get_networks(spec), *kept]) if kept else dict(spec)


async def detach_services(
    client: SwarmClient,
    network_id: str,
    application: str,
    *,
    seconds: float,
    progress: Callable[[str], None],
) -> None:
    """Let the services of an application leave a network, and wait until they are complete.

    Global services that publish ports come last, one by one: when the networks of their
    nodes change, swarm replaces all of their outdated tasks at once.
    """
    services = [
        service
        for service in await client.request("GET", "/services") or []
        if any(
            network["Target"] == network_id
            for network in _get_networks(service["Spec"])
        )
        and names.get_stack(service["Spec"].get("Labels")) == application
    ]
    entries = [service for service in services if ports.is_entry(service["Spec"])]
    detach = functools.partial(
        _detach, client, network_id, seconds=seconds, progress=progress
    )
    await asyncio.gather(
        *(detach(service) for service in services if service not in entries)
    )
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
        others = [
            network
            for network in _get_networks(spec)
            if network["Target"] != network_id
        ]
        spec.update(_set_networks(spec, others))

    name = service["Spec"]["Name"]
    path = f"/services/{service['ID']}"
    baseline = judgement.make_baseline(
        await convergence.list_tasks(client, {"service": [service["ID"]]})
    )
    await client.change(path, leave)
    await convergence.wait_until_complete(
        client, name, service["ID"], baseline, seconds=seconds, progress=progress
    )


def _get_networks(spec: ApiObject) -> list[ApiObject]:
    return list(spec["TaskTemplate"].get("Networks") or [])


def _set_networks(spec: ApiObject, networks: list[ApiObject]) -> dict[str, Any]:
    return {**spec, "TaskTemplate": {**spec["TaskTemplate"], "Networks": networks}}

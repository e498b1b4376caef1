"""Lists and deletes the swarm services, networks, configs and secrets of preview environments."""

import asyncio
import dataclasses
from collections.abc import Collection, Mapping

from azure_swarm.engine_api import ApiObject, names
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)

_SECONDS = 600


@dataclasses.dataclass(frozen=True)
class Object:
    """A service, config, secret or network on the swarm."""

    kind: str
    id: str
    spec: ApiObject

    @property
    def labels(self) -> Mapping[str, str]:
        """The object's Docker labels."""
        return self.spec.get("Labels") or {}

    @property
    def branch(self) -> str:
        """The name of the preview environment that owns the object, or an empty string."""
        return self.labels.get(names.BRANCH_LABEL, "")


async def list_all(client: SwarmClient) -> list[Object]:
    """List all services, configs, secrets and networks, including preview environments'."""
    found = []
    for kind in ("services", "configs", "secrets", "networks"):
        for item in await client.request("GET", f"/{kind}") or []:
            # A network's fields are at the top level; other objects nest them under `Spec`.
            object_id = item.get("ID") or item["Id"]
            found.append(Object(kind, object_id, item.get("Spec", item)))
    return found


async def remove_services(
    client: SwarmClient,
    branch: str,
    kept: Collection[str] = (),
) -> None:
    """Delete a preview environment's services, except the services named in `kept`."""
    own = [item for item in await list_all(client) if item.branch == branch]
    services = [item for item in own if item.kind == "services"]
    doomed = [item for item in services if item.spec["Name"] not in kept]
    await asyncio.gather(*(_delete(client, item) for item in doomed))


async def remove_others(
    client: SwarmClient,
    branch: str,
    kept: Collection[str] = (),
) -> None:
    """Delete a preview environment's networks, configs and secrets, except the IDs in `kept`."""
    for item in await list_all(client):
        if item.branch == branch and item.kind != "services" and item.id not in kept:
            await _delete(client, item)


async def _delete(client: SwarmClient, item: Object) -> None:
    name = item.spec["Name"]
    waiter = waiting.Waiter(f"{name} to be free", _SECONDS)
    while True:
        try:
            await ignore_missing(client.request("DELETE", f"/{item.kind}/{item.id}"))
            break
        except EngineError as error:
            # A task that is shutting down keeps the object in use briefly.
            if "in use by task" not in str(error):
                raise
            await waiter.pause(str(error))
    if item.kind == "services":
        await convergence.wait_until_gone(client, name, item.id, seconds=_SECONDS)

"""Reads and replaces the routes of the running proxies (docs/adr/releases.md)."""

import base64
from typing import Any

from azure_swarm import values
from azure_swarm.engine_api import ApiObject, Service, names, rollout_status, routing
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import changes, convergence
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)

_SECONDS = 120


async def read(source: SwarmClientSource, args: kit.Plain) -> kit.Plain:
    """Implement the function `readRoutes`, which returns `routes`.

    It returns an `error` if the swarm is unreachable, except with the argument `preview`.
    """

    async def ask(client: SwarmClient) -> kit.Plain:
        return {"routes": values.Secret(await _read(client))}

    try:
        reading = source.try_read(ask) if args["preview"] else source.wait_to_read(ask)
        return await reading or {}
    except kit.ResourceError as error:
        return {"error": str(error)}


async def write(source: SwarmClientSource, args: kit.Plain) -> kit.Plain:
    """Implement the function `writeRoutes`, which takes `routes`, and may return an `error`."""
    try:
        await _write(source.get(), args["routes"])
    except kit.ResourceError as error:
        return {"error": str(error)}
    return {}


async def follow(client: SwarmClient, name: str, spec: ApiObject) -> None:
    """Point a converged service's routes to its ports, or mark interim routes for deletion."""
    if name == routing.SERVICE:
        configs = await _index_configs(client)
        client.superseded |= {f"/configs/{one}" for one in configs.values()}
    elif ports := Service(spec).backend_ports:
        async with client.routes_lock:
            routes = await _read(client)
            if routing.match_ports(routing.index_ports(routes).get(name, ""), ports):
                await _write(client, routing.move_ports(routes, {name: ports}))


async def request_certificates(client: SwarmClient, context: kit.Context) -> None:
    """Restart the service that obtains certificates, after the proxies have taken over port 80.

    Its earlier requests have failed, and it would wait for minutes before it tries again.
    """
    service = await _find_service(client)
    if service is None:
        return
    tasks = await client.list_tasks({"service": [service["ID"]]})
    try:
        await client.change(f"/services/{service['ID']}", changes.force_update)
        await convergence.wait_until_complete(
            client,
            routing.SERVICE,
            service["ID"],
            rollout_status.make_baseline(tasks),
            seconds=_SECONDS,
            progress=lambda text: context.progress(f"requesting certificates: {text}"),
        )
    except kit.ResourceError as error:
        context.warn(f"The first certificates may be delayed: {error}")


async def are_interim(client: SwarmClient) -> bool:
    """True if the proxies have interim routes, instead of those that the program declares."""
    mount = _find_mount(await _find_service(client))
    return str(mount.get("ConfigName")).startswith(routing.INTERIM)


async def _read(client: SwarmClient) -> str:
    mount = _find_mount(await _find_service(client))
    if not mount:
        return ""
    config = await client.request("GET", f"/configs/{mount['ConfigID']}")
    return base64.b64decode(config["Spec"]["Data"]).decode()


async def _write(client: SwarmClient, routes: str) -> None:
    """Replace the routes. The service's monitoring period lets every proxy fetch them."""
    service = await _find_service(client)
    tasks = await client.list_tasks({"service": [service["ID"]]})
    # A killed update may have written these routes without waiting for them.
    is_updating = rollout_status.get_update_state(service) == "updating"
    if routes != await _read(client):
        name = names.add_hash(routing.INTERIM, routes)
        config_id = (await _index_configs(client)).get(name)
        if config_id is None:
            body = {"Name": name, "Data": base64.b64encode(routes.encode()).decode()}
            config_id = (await client.request("POST", "/configs/create", body=body))[
                "ID"
            ]
        await _mount(client, service, {"ConfigID": config_id, "ConfigName": name})
    elif not (is_updating and await are_interim(client)):
        return
    try:
        # A poll reads the service before its tasks, so it may miss that the update has begun.
        is_updating = True
        while is_updating:
            await convergence.wait_until_complete(
                client,
                routing.SERVICE,
                service["ID"],
                rollout_status.make_baseline(tasks),
                seconds=_SECONDS,
                progress=lambda _text: None,
            )
            live = await _find_service(client)
            is_updating = rollout_status.get_update_state(live) == "updating"
    except kit.ResourceError:
        # Otherwise, these routes would apply later, when their service may be restored.
        await _mount(client, service, _find_mount(service))
        raise


async def _mount(client: SwarmClient, service: ApiObject, config: ApiObject) -> None:
    path = f"/services/{service['ID']}"
    await client.change(path, lambda spec: _find_mount(spec).update(config))


async def _index_configs(client: SwarmClient) -> dict[str, str]:
    return {
        config["Spec"]["Name"]: config["ID"]
        for config in await client.request("GET", "/configs")
        if config["Spec"]["Name"].startswith(f"{routing.INTERIM}-")
    }


async def _find_service(client: SwarmClient) -> Any:
    services = await client.list_services({"name": [routing.SERVICE]})
    return next((one for one in services if Service(one).name == routing.SERVICE), None)


def _find_mount(service: ApiObject | None) -> Any:
    mounts = Service(service).configs
    return next((one for one in mounts if one["File"]["Name"] == routing.FILE), {})

"""Changes the routes in step with their services (docs/adr/releases.md)."""

import base64
import dataclasses
import json
from collections.abc import Collection, Mapping
from typing import Any

import pulumi

from azure_swarm import compose, failures
from azure_swarm.components.host import present
from azure_swarm.components.swarm import secret_values, swarm_cluster
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import routing
from azure_swarm.sites import transition


class RouteChange:
    """The way from the live routes to the declared routes. A first deployment has no steps."""

    def __init__(
        self, cluster: swarm_cluster.SwarmCluster, model: compose.StackSpec
    ) -> None:
        self._cluster = cluster
        self._model = model
        self._is_deployed = bool(present.list_specs(routing.SERVICE))
        data = secret_values.fill_data(model.configs["sites"]["Data"], model.outputs)
        encoded: pulumi.Output[str] = pulumi.Output.from_input(data)
        self._declared = encoded.apply(lambda text: base64.b64decode(text).decode())

    async def protect(self, network_id: str) -> str:
        """Add the declared protection, and then return the ID that routed services wait for."""
        if not self._is_deployed or pulumi.runtime.is_dry_run():
            return network_id
        if self._cluster.disk:
            # The service with the routes stops while the data disk moves.
            await failures.list_succeeded([self._cluster.disk])
        declared = await self._declared.future()
        live, _ = await self._read()
        if live and declared and live != declared:
            await self._publish(live, declared, ready=())
        return network_id

    def finish(self, services: Mapping[str, pulumi.Resource]) -> compose.StackSpec:
        """Return the proxies' model, with the routes that suit the routed services' outcome."""
        if not self._is_deployed:
            return self._model
        routes: pulumi.Output[str]
        routes = self._declared.apply(lambda text: self._finish(text, services))
        data = base64.b64encode(secret_texts.make_placeholder("SITES").encode())
        config = {**self._model.configs["sites"], "Data": data.decode()}
        return dataclasses.replace(
            self._model,
            configs={**self._model.configs, "sites": config},
            outputs={**self._model.outputs, "SITES": routes},
        )

    async def _finish(
        self, declared: str, services: Mapping[str, pulumi.Resource]
    ) -> str:
        succeeded = await failures.list_succeeded(list(services.values()))
        failed = {name for name in services if services[name] not in succeeded}
        update = self._cluster.update
        held = {
            name
            for name in services.keys() & update.services.keys() - failed
            if name in update.with_earlier_code
            or await update.services[name].is_held.future()
        }
        if not succeeded or not (failed or held):
            return declared
        live, ports = await self._read()
        if not live:
            return declared

        declared = routing.move_ports(
            declared, {one: ports.get(one, ()) for one in held}
        )
        exposed = held & transition.list_exposed(_parse(live), _parse(declared))
        for name in sorted(exposed):
            pulumi.warn(
                f"Service '{name}' keeps its routes until its next release or promotion, "
                "because the new routes would remove access control from its current code."
            )
        if failed:
            # Pulumi skips the proxies, because they depend on every routed service.
            await self._publish(live, declared, services.keys() - failed - exposed)
        elif exposed:
            return _combine(live, declared, exposed)
        return declared

    async def _read(self) -> tuple[str, Mapping[str, list[str]]]:
        found = await self._invoke(
            "readRoutes", {"preview": pulumi.runtime.is_dry_run()}
        )
        return found.get("routes", ""), found.get("ports", {})

    async def _publish(self, live: str, declared: str, ready: Collection[str]) -> None:
        """Give the `ready` services their new routes, and all others their new protection."""
        waiting = {"", *routing.index_ports(live + declared)}.difference(ready)
        routes = pulumi.Output.secret(_combine(live, declared, waiting))
        await self._invoke("writeRoutes", {"routes": routes})

    async def _invoke(self, function: str, args: pulumi.Inputs) -> Mapping[str, Any]:
        options = pulumi.InvokeOptions(provider=self._cluster.provider)
        token = f"swarm:index:{function}"
        result = await pulumi.runtime.invoke_async(token, args, options) or {}
        if error := result.get("error"):
            failures.explain(
                f"The update stops, because the routes could not be changed. {error}"
            )
        return result


def _parse(text: str) -> list[transition.Route]:
    return transition.read(json.loads(text)["http"])


def _combine(live: str, declared: str, waiting: Collection[str]) -> str:
    """Return the file of routes in which the `waiting` services keep their live routes."""
    ports = routing.index_ports(live)
    declared = routing.move_ports(
        declared, {one: ports.get(one, ()) for one in waiting}
    )
    routes = transition.combine(_parse(live), _parse(declared), waiting)
    http = transition.write(routes)
    # The proxies' own routes have no service, and change together with the proxies.
    file = json.loads(live if "" in waiting else declared)
    if "" in waiting and http == transition.write(_parse(live)):
        return live
    hosts = {host for route in routes for host, _ in route.places}
    names = hosts & {*json.loads(live)["names"], *json.loads(declared)["names"]}
    return json.dumps(file | {"http": http, "names": sorted(names)}, sort_keys=True)

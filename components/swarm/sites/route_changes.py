"""Changes the routes in step with their services (docs/adr/releases.md)."""

import base64
import dataclasses
import json
from collections.abc import Collection, Mapping
from typing import Any

import pulumi

from azure_swarm import compose, failures, sites
from azure_swarm.components import last_update, stack_hints
from azure_swarm.components.swarm import swarm_cluster
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.compose import secret_texts
from azure_swarm.engine_api import routing
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import record
from azure_swarm.sites import transition


class RouteChange:
    """The way from the live routes to the declared routes. A first deployment has no steps."""

    def __init__(
        self, name: str, cluster: swarm_cluster.SwarmCluster, model: compose.StackSpec
    ) -> None:
        self._cluster = cluster
        self._model = model
        self._has_warned = False
        self._is_deployed = bool(last_update.list_specs(routing.SERVICE))
        self._recorded = read_recorded(name)
        data = secret_values.fill_data(model.configs["sites"]["Data"], model.outputs)
        encoded: pulumi.Output[str] = pulumi.Output.from_input(data)
        self._declared = encoded.apply(lambda text: base64.b64decode(text).decode())

    async def protect(self, network_id: str) -> str:
        """Add the declared protection, and then return the ID that routed services wait for."""
        declared = await self._declared.future() if self._is_deployed else None
        if not declared:
            return network_id
        if self._cluster.disk:
            # The service with the routes stops while the data disk moves.
            await failures.list_succeeded([self._cluster.disk])
        is_preview = pulumi.runtime.is_dry_run()
        live = self._recorded if is_preview else await self._read()
        if live in ("", declared):
            return network_id
        declared = self._keep_skipped(live, declared)

        # A service joins the proxies' network with its update. External hosts have a domain.
        added = routing.list_services(declared) - routing.list_services(self._recorded)
        unreachable = {name for name in added if "." not in name}
        waiting = {"", *routing.list_services(live + declared)}
        routes = _combine(live, declared, waiting, unreachable)
        for name in sorted(unreachable & routing.list_services(routes)):
            pulumi.warn(
                f"The routes that get a forwardauth to '{name}' are down until that "
                "service has been deployed on the proxies' network."
            )
        if not is_preview:
            await self._invoke("writeRoutes", {"routes": pulumi.Output.secret(routes)})
        return network_id

    def finish(self, services: Mapping[str, pulumi.Resource]) -> compose.StackSpec:
        """Return the proxies' model, with the routes that suit the routed services' outcome."""
        kept = self._index_kept_ports()
        routes: pulumi.Output[str]
        if self._is_deployed:
            routes = self._declared.apply(lambda text: self._finish(text, services))
        elif any(kept.values()):
            # A new swarm has no live routes, but may run older code.
            routes = self._declared.apply(lambda text: routing.move_ports(text, kept))
        else:
            return self._model
        data = base64.b64encode(secret_texts.make_placeholder("SITES").encode())
        config = {**self._model.configs["sites"], "Data": data.decode()}
        return dataclasses.replace(
            self._model,
            configs={**self._model.configs, "sites": config},
            outputs={**self._model.outputs, "SITES": routes},
        )

    def _index_kept_ports(self) -> dict[str, str]:
        """Return each service's planned backend port; empty if it gets the requested port."""
        services = self._cluster.declared.services
        return {name: service.planned.first.port for name, service in services.items()}

    async def _finish(
        self, declared: str, services: Mapping[str, pulumi.Resource]
    ) -> str:
        succeeded = await failures.list_succeeded(list(services.values()))
        if any(service not in succeeded for service in services.values()):
            # Pulumi skips the proxies, so a rollback finds the old routes and their protection.
            return self._recorded or declared
        declared = routing.move_ports(declared, self._index_kept_ports())
        held = await self._list_older(services)
        is_alone = self._cluster.update.request.application
        if not (held or is_alone):
            return declared
        if not (live := await self._read() or (self._recorded if is_alone else "")):
            return declared
        declared = self._keep_skipped(live, declared)

        exposed = held & transition.list_exposed(_parse(live), _parse(declared))
        for name in sorted(exposed):
            pulumi.warn(
                f"Service '{name}' keeps its routes, because the new routes would remove "
                "access control from its current code. They change with the first update "
                "of its application in which it has its new code."
            )
        if not exposed:
            return declared
        former = transition.list_former(_parse(live), _parse(declared), exposed)
        routes = _combine(live, declared, exposed | former)
        self._refuse_removal(routes, exposed)
        return routes

    def _keep_skipped(self, live: str, declared: str) -> str:
        """Return the declared routes, but the live ones of the services that stay as they are."""
        skipped = self._list_skipped(live + declared)
        if not skipped:
            return declared
        ports = routing.index_ports(live)
        declared = routing.move_ports(
            declared, {one: ports.get(one, "") for one in skipped}
        )
        http = transition.write(
            transition.keep(_parse(live), _parse(declared), skipped)
        )
        if http == transition.write(_parse(declared)):
            return declared
        if not self._has_warned:
            self._has_warned = True
            pulumi.warn(
                "The other applications keep their live routes. Their deployed files and the "
                "current settings give other routes, which apply with their next update."
            )
        return json.dumps(json.loads(declared) | {"http": http}, sort_keys=True)

    def _list_skipped(self, routes: str) -> set[str]:
        """List the routed services that `up APPLICATION` leaves alone."""
        return {
            name
            for name in filter(last_update.list_specs, routing.list_services(routes))
            if self._cluster.update.skips(record.get_application(name))
        }

    def _refuse_removal(self, routes: str, exposed: Collection[str]) -> None:
        """End the update if it would delete a service that the kept routes use."""
        stored = self._cluster.update.record
        needed = stored.list_known() & routing.list_services(routes)
        needed -= self._list_skipped(routes)
        for name in filter(
            last_update.list_specs,
            sorted(needed - self._cluster.declared.services.keys()),
        ):
            commands = stack_hints.make()
            advice = f"deploy the code of this checkout with '{commands.make('up')}'"
            if promotion := stored.promotion:
                advice = (
                    f"deploy this checkout to stack {promotion.stack}, and promote it"
                )
            failures.explain(
                f"Service '{name}' cannot be removed, because {', '.join(sorted(exposed))} may "
                f"have older code that needs it. To remove it, {advice}."
            )

    async def _list_older(self, routed: Collection[str]) -> set[str]:
        """List the routed services whose requests may reach older code than the checkout has.

        A service without a route may get requests from any routed service of its application.
        """
        older: set[str] = set()
        for name, service in self._cluster.declared.services.items():
            siblings = record.select(
                dict.fromkeys(routed), record.get_application(name)
            )
            if service.planned.candidate.spec.is_job or not siblings:
                continue
            plan = await service.planned.get_plan()
            is_kept = plan.has_older_code or plan.hold
            if is_kept or not await failures.list_succeeded([service.resource]):
                older.update([name] if name in routed else siblings)
        return older

    async def _read(self) -> str:
        args = {"preview": pulumi.runtime.is_dry_run()}
        found = await self._invoke("readRoutes", args)
        return str(found.get("routes", ""))

    async def _invoke(self, function: str, args: pulumi.Inputs) -> Mapping[str, Any]:
        options = pulumi.InvokeOptions(provider=self._cluster.provider)
        token = f"swarm:index:{function}"
        result = await pulumi.runtime.invoke_async(token, args, options) or {}
        if error := result.get("error"):
            failures.explain(
                f"The update stops, because the routes could not be changed. {error}"
            )
        return result


def list_leaving(name: str, routes: sites.Routes) -> set[str]:
    """List the services that a remaining site needs only until its routes have changed."""
    hosts = {site.name for site in routes.sites}
    recorded = read_recorded(name)
    used = set()
    for route in _parse(recorded) if recorded else ():
        if route.hosts & hosts:
            used |= routing.list_services(json.dumps([route.backend, route.steps]))
    return used.difference(routes.services)


def read_recorded(name: str) -> str:
    """Return the routes of a `Sites` component in the previous state."""
    config = last_update.find(sdk.Config.token, f"{name}_sites")
    return base64.b64decode(config.get("data", "")).decode()


def _parse(text: str) -> list[transition.Route]:
    return transition.read(json.loads(text)["http"])


def _combine(
    live: str,
    declared: str,
    waiting: Collection[str],
    unreachable: Collection[str] = (),
) -> str:
    """Return the file of routes in which the `waiting` services keep their live routes."""
    ports = routing.index_ports(live)
    declared = routing.move_ports(
        declared, {one: ports.get(one, "") for one in waiting}
    )
    routes = transition.combine(_parse(live), _parse(declared), waiting, unreachable)
    http = transition.write(routes)
    # The proxies' own routes have no service, and change together with the proxies.
    file = json.loads(live if "" in waiting else declared)
    if "" in waiting and http == transition.write(_parse(live)):
        return live
    hosts = {host for route in routes for host in route.hosts}
    names = hosts & {*json.loads(live)["names"], *json.loads(declared)["names"]}
    return json.dumps(file | {"http": http, "names": sorted(names)}, sort_keys=True)

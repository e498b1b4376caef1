"""The idempotent steps that deploy and remove a preview environment."""

import asyncio
import contextlib
import http.client
import urllib.parse
from collections.abc import Awaitable, Callable, Sequence

from azure_swarm import operate, sites
from azure_swarm.components.swarm.branches import isolation
from azure_swarm.engine_api import ApiObject, Service, constraints, disk, names
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.operate import settings_files, terminal
from azure_swarm.operate.branches import deployment, files, objects
from azure_swarm.operate.health import (
    deployed,
    endpoints,
    site_checks,
    site_probes,
    tunnels,
)
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk
from azure_swarm.sites import branches

Filler = Callable[[HostDisk, str, list[str]], Awaitable[None]]
"""A callback that fills a preview environment's new volumes with data.

It receives the data disk, the volume name prefix, and the names of the stack's
corresponding volumes.
"""

_TEMPLATE = "/etc/sites/branches.txt"
_ROUTES_SECONDS = 90


class Update:
    """One run of `branch up`, which creates or updates a preview environment.

    The constructor changes nothing. It raises a `ToolError` if a precondition fails.
    """

    def __init__(self, stack: Stack, name: str) -> None:
        self._stack = stack
        self._plan = _require_sites(stack)

        async def look(
            client: SwarmClient,
        ) -> tuple[list[objects.Object], list[ApiObject]]:
            return await objects.list_all(client), await client.list_node_objects()

        found, self._nodes = stack.ask_swarm(look)
        self._host = _require_disk_host(stack, self._nodes)
        _require_template(stack, found)
        self._checkout = deployment.Checkout(stack)
        self._branch = self._checkout.read(name, self._nodes)
        refuse_clashes(stack, self._branch, found)

    @property
    def urls(self) -> list[str]:
        """The URLs of the preview environment."""
        return [site.url for site in self._branch.sites]

    def create_volumes(self, fill: Filler | None) -> None:
        """Create the preview environment's missing volumes, using `fill` to add data if given."""
        prefix = isolation.make_volume_prefix(self._branch.name)

        async def create(client: SwarmClient) -> None:
            own = files.Files(client.hosts, self._host, self._branch.name)
            if fill is not None:
                present = await own.list_folders()
                new = sorted(self._branch.volumes.difference(present))
                originals = [volume.removeprefix(prefix) for volume in new]
                host = HostDisk(client, self._host, prefix)
                await fill(host, prefix, originals)
            await own.create_folders(self._branch.volumes)

        self._stack.ask_swarm(create)

    def deploy(self) -> None:
        """Deploy the preview environment's services and routes, and remove obsolete objects."""
        branch = self._branch

        async def remove_obsolete_services(client: SwarmClient) -> None:
            await objects.remove_services(client, branch.name, kept=branch.services)

        # Remove obsolete services first. Otherwise a renamed database would run twice
        # and both instances would write to the same volume.
        self._stack.ask_swarm(remove_obsolete_services)
        ids = self._checkout.deploy(branch, self._nodes)

        async def finish(client: SwarmClient) -> None:
            # The disk may have moved while images were built.
            nodes = await client.list_node_objects()
            own = files.Files(
                client.hosts, _require_disk_host(self._stack, nodes), branch.name
            )
            await own.write_routes(branch.routes)
            try:
                await tunnels.run_with(
                    self._stack, client.hosts, self._wait_for_routes()
                )
            except BaseException:
                # One invalid route makes Traefik reject the whole configuration,
                # including the stack's own routes.
                await own.remove_routes(kept=branch.routes["names"])
                raise
            await objects.remove_others(client, branch.name, kept=ids)

        self._stack.ask_swarm(finish)

    async def _wait_for_routes(self) -> None:
        path = branches.make_ready_path(self._branch.name)
        url = urllib.parse.urljoin(self._plan.http_url, path)
        waiter = waiting.Waiter("the proxies to load the routes", _ROUTES_SECONDS)
        terminal.log("Waiting for the proxies to load the routes.")
        while True:
            with contextlib.suppress(OSError, http.client.HTTPException):
                headers = await asyncio.to_thread(endpoints.read_headers, url)
                if headers.get(sites.VERSION_HEADER) == self._branch.version:
                    return
            logs = self._stack.hints.make("logs", SERVICE=site_probes.PROXY)
            await waiter.pause(
                "the previous routes, so the new routes are rolled back. "
                f"'{logs}' shows why"
            )

    def wait_and_describe(self) -> bool:
        """Wait for the preview's sites to respond, log their status, and return True if ready."""
        own = [site_probes.Site(site.url, site.service) for site in self._branch.sites]
        plan = site_probes.Plan(own, self._plan.http_url, self._plan.https_url)
        survey = deployed.wait_for_sites(self._stack, plan)
        terminal.log(site_checks.make_text(survey))
        return not site_checks.list_missing(survey)


def refuse_clashes(
    stack: Stack,
    branch: isolation.Branch,
    found: Sequence[objects.Object],
) -> None:
    """Raise a `ToolError` if a preview environment's name clashes with an application or site."""
    taken = {names.get_stack(item.labels) for item in found if not item.branch}
    if taken.union(branch.originals.values()).intersection(branch.models):
        raise operate.OptionError(
            "BRANCH", "a name that no application has", branch.name
        )

    served = _list_hosts(stack)
    for item in found:
        if item.branch != branch.name:
            served += map(_get_host, _read_urls(item))
    for site in branch.sites:
        if site.name in served:
            expected = f"another name, since {site.name} is a site already"
            raise operate.OptionError("BRANCH", expected, branch.name)


def _list_hosts(stack: Stack) -> list[str]:
    return [_get_host(site["url"]) for site in stack.outputs.get("sites", ())]


def _get_host(url: str) -> str:
    return urllib.parse.urlsplit(url).netloc


def _require_sites(stack: Stack) -> site_probes.Plan:
    if stack.swarm.is_protected or stack.settings.get("protect") in (True, "true"):
        raise operate.ToolError(
            f"Stack {stack.name} is protected, and a preview environment would share "
            "its hosts and secrets. Choose a stack without the setting protect, such "
            "as dev."
        )
    if not settings_files.runs_our_program(stack.project.folder):
        raise operate.ToolError(
            "A preview environment reads its compose files from the setting "
            f"applications. Project {stack.project.name} has a program of its own, "
            "which does not use that setting."
        )
    stack.require_swarm()
    plan = site_probes.find_plan(stack.outputs)
    if plan is None:
        raise operate.ToolError(
            f"A preview environment gets its URL from a site, but stack {stack.name} "
            "has no sites. Add the setting sites, and give a service the labels "
            "traefik.http.routers.NAME.rule and "
            "traefik.http.services.NAME.loadbalancer.server.port. Then run "
            f"'{stack.hints.make('up')}'."
        )
    return plan


def _require_template(stack: Stack, found: Sequence[objects.Object]) -> None:
    for item in found:
        if item.spec["Name"] == site_probes.CERTIFICATES:
            caddy = Service(item.spec)
            paths = [config["File"]["Name"] for config in caddy.configs]
            if _TEMPLATE in paths and disk.follows(item.spec):
                return
    raise operate.ToolError(
        f"The sites of stack {stack.name} cannot serve preview environments yet. "
        f"Run '{stack.hints.make('up')}' with this version, from your main branch."
    )


def _require_disk_host(stack: Stack, nodes: Sequence[ApiObject]) -> str:
    for node in nodes:
        if disk.is_on(node) and constraints.is_ready(node):
            return read_hostname(node)
    raise operate.ToolError(
        "No reachable host has the data disk, where preview environments store their files. "
        f"Run '{stack.hints.make('doctor')}', fix the cause, and then repeat this command."
    )


def _read_urls(item: objects.Object) -> list[str]:
    return item.labels.get(isolation.URLS_LABEL, "").split()


def list_urls(stack: Stack) -> dict[str, list[str]]:
    """Return the URLs of every preview environment on the swarm, keyed by its name."""
    stack.require_swarm()
    found = stack.ask_swarm(objects.list_all)
    urls: dict[str, list[str]] = {}
    for item in found:
        if item.branch:
            urls.setdefault(item.branch, []).extend(_read_urls(item))
    return {name: sorted(urls[name]) for name in sorted(urls)}


def remove(stack: Stack, name: str) -> None:
    """Remove all swarm objects, volumes and files of a preview environment.

    Do nothing if the stack has been destroyed, which also removes its preview
    environments.
    """
    if stack.export is not None and not state.count_deployed(stack.export):
        return
    stack.require_swarm()

    async def remove_all(client: SwarmClient) -> None:
        terminal.log(f"Removing the services of {name}, and then its files.")
        await objects.remove_services(client, name)
        await objects.remove_others(client, name)
        nodes = await client.list_node_objects()
        for node in filter(constraints.is_ready, nodes):
            await files.forget_volumes(client.hosts, read_hostname(node), name)
        if stack.swarm.disk is not None:
            own = files.Files(client.hosts, _require_disk_host(stack, nodes), name)
            await own.remove_routes(kept=_list_hosts(stack))
            await own.remove_folders()

    stack.ask_swarm(remove_all)

"""Adds the applications that `up APPLICATION` leaves alone to the routes of a cluster.

Their deployed files show conflicts, and have the middlewares that the chosen application may use.
Their own routes stay as they are live, which `route_changes` ensures.
"""

import dataclasses
import os
import urllib.parse
from collections.abc import Mapping

from azure_swarm import compose, sites
from azure_swarm.components import last_update
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.loading import loader
from azure_swarm.components.swarm.releases import other_applications
from azure_swarm.components.swarm.services import schedules
from azure_swarm.components.swarm.sites import built_in, route_changes
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.compose import env_files, env_sources, file_trees
from azure_swarm.engine_api import Service
from azure_swarm.releases import file_changes, record, updates
from azure_swarm.sites import routes as site_routes


def load(
    kept: Mapping[str, compose.StackSpec],
    update: updates.Update,
    settings: loader.Settings,
) -> list[compose.Project]:
    """Load the deployed files of a cluster's `kept` applications, which are never converted."""
    projects = []
    for name in kept:
        files = update.record.files.get(name)
        if not (files and files.archive):
            continue
        mounted = files.origin.mounted
        local = [one for one in mounted if mounted[one] == file_changes.UNCOMMITTED]
        absent = {env_files.ABSENT: "\n".join(map(os.path.abspath, local))}
        tree = file_trees.Tree(files.archive)
        project = compose_stack.load_project(
            name,
            files.named,
            secret_values.make_environment({**settings.variables, **absent}),
            allow_outside=settings.allow_outside,
            stored=env_sources.StoredFiles(settings.env_files, tree=tree),
        )
        projects.append(project)
    return projects


def keep_sites(
    prefix: str, kept: Mapping[str, compose.StackSpec], routes: sites.Routes
) -> sites.Routes:
    """Return routes whose certificates and DNS records cover the `kept` services' deployed sites.

    Raise a `ComponentError` if a middleware needs such a service that the proxies cannot reach.
    """
    services = {spec["Name"]: Service(spec) for spec in schedules.list_specs(kept)}
    reachable = {name for name in services if services[name].backend_ports}
    needed = {*routes.services} - {site.service for site in routes.sites}
    for name in sorted(needed & services.keys() - reachable):
        reason = f"service '{name}' is not on the proxies' network"
        other_applications.refuse(reason, needs_files=True)

    component = f"{prefix}sites"
    recorded = route_changes.read_recorded(component)
    served = {
        site
        for site in routes.sites
        if record.get_application(site.service) not in kept
        or f"`{site.name}`" in recorded
    }
    # These are the sites of the last update, even if it has failed.
    for site in last_update.find(built_in.TYPE, component).get("sites", ()):
        if site["service"] in services:
            name = urllib.parse.urlsplit(site["url"]).hostname
            served.add(sites.Site(name, site["url"], site["service"]))
    return dataclasses.replace(
        routes,
        sites=sorted(served),
        names=site_routes.list_certified(served),
        services=sorted(reachable.union(routes.services)),
    )

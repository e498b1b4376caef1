"""Reads the routes of the applications that `up APPLICATION` leaves alone.

They come from the deployed files. The services' labels would not do, because they lack the
configuration of a replaced proxy.
"""

import os
import pathlib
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
from azure_swarm.engine_api import Service, routing
from azure_swarm.releases import deployed_files, file_changes, record, updates


def load(
    prefix: str,
    kept: Mapping[str, compose.StackSpec],
    update: updates.Update,
    settings: loader.Settings,
) -> list[compose.Project]:
    """Load the deployed files of a cluster's `kept` applications, which are never converted."""
    recorded = route_changes.read_recorded(f"{prefix}sites")
    routed = record.list_applications(routing.list_services(recorded))
    projects = []
    for name in kept:
        files = update.record.files.get(name, deployed_files.DeployedFiles())
        if not (files.archive or name in routed):
            continue
        here = pathlib.Path.cwd()
        if not (files.archive or (files.named and files.origin.matches_files(here))):
            other_applications.refuse(
                f"the routes of application '{name}' come from files that neither the stack "
                "nor this checkout has"
            )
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


def refuse_changes(
    prefix: str, kept: Mapping[str, compose.StackSpec], routes: sites.Routes
) -> None:
    """Refuse a route that a `kept` service was not deployed for, as after a variable's change."""
    name = f"{prefix}sites"
    recorded = route_changes.read_recorded(name)
    # After a failed update, only the component has the new sites.
    known = {
        one["url"] for one in last_update.find(built_in.TYPE, name).get("sites", ())
    }
    for service in map(Service, schedules.list_specs(kept)):
        if service.name in routes.services and not service.backend_ports:
            reason = f"service '{service.name}' is not on the proxies' network"
            other_applications.refuse(reason, needs_files=True)
        for site in routes.sites:
            is_known = site.url in known or f"`{site.name}`" in recorded
            if site.service == service.name and not is_known:
                other_applications.refuse(f"'{service.name}' would move to {site.url}")

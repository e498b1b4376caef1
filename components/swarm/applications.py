"""Reads and validates all applications of a cluster before any resource is created."""

import dataclasses
import json
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm import compose, sites
from azure_swarm.arm import images
from azure_swarm.components import inputs, options, stack_hints, validators
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import (
    compose_stack,
    volume_disk,
    workloads,
)
from azure_swarm.components.swarm.loading import (
    application_files,
    loader,
    moved_settings,
    other_routes,
)
from azure_swarm.components.swarm.releases import other_applications
from azure_swarm.components.swarm.services import schedules
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.components.swarm.variables import (
    stack_variables,
    untracked_files,
    variable_upgrade,
)
from azure_swarm.components.swarm.volumes import disk_volumes, image_volumes
from azure_swarm.compose import env_sources, stand_ins
from azure_swarm.engine_api import Service, routing
from azure_swarm.releases import deployed_files, updates, versions

_LABEL_ONE_HOST = 'give exactly one HostPlan the labels {"storage": "true"}'


@dataclasses.dataclass(frozen=True)
class Applications:
    """The parsed compose applications of a cluster. A failed check raises `ComponentError`."""

    models: Mapping[str, compose.StackSpec]
    """The specs of each application's swarm objects, keyed by application name."""
    plan: Sequence[plans.HostPlan]
    """The planned hosts. If a data disk is needed, one host has the `storage` label."""
    on_disk: Mapping[str, Sequence[str]]
    """The names of the volumes on the data disk, keyed by service name."""
    ports: Sequence[int]
    """The published TCP ports, including ports that stay closed to the internet."""
    routes: sites.Routes | None = None
    """The proxy routes from the services' Traefik labels, or None if `sites` is off."""
    missing_disk: str = ""
    """Advice on how to enable a data disk, or empty if the cluster can already have one."""
    sources: Mapping[str, deployed_files.DeployedFiles] = dataclasses.field(
        default_factory=dict
    )
    """The files that each application was read from."""
    guards: Sequence[moved_settings.Guard] = ()
    """One for each application that keeps its deployed files, although the checkout differs."""

    def check_fit(self, network: options.NetworkOptions) -> None:
        """Refuse services that can never run on these hosts, and warn of risks."""
        subnet_size = network.swarm_subnet_size
        workloads.check_fit(self.models, self.plan, subnet_size, self.missing_disk)

    def keep_reachable(self, services: Collection[str]) -> None:
        """Leave services on the proxies' network, although the declared routes do not use them."""
        for model in self.models.values():
            for spec in model.services.values():
                if spec["Name"] in services:
                    spec.update(_add_proxy_network(Service(spec)))
                    pulumi.warn(
                        f"Service '{spec['Name']}' stays on the proxies' network until its "
                        "routes have changed. The update after that restarts it."
                    )


def read(
    paths: Mapping[str, str | Sequence[str]],
    plan: Sequence[plans.HostPlan],
    hosts: options.HostOptions,
    update: updates.Update,
    settings: loader.Settings,
    *,
    site_options: built_in.SiteOptions,
    prefix: str = "",
    registries: image_volumes.Access | None = None,
) -> Applications:
    """Read each application's compose file and convert it to specs for the planned hosts.

    `prefix` begins the names of the cluster's resources.
    """
    listed = {
        name: [path] if isinstance(path, str) else path for name, path in paths.items()
    }
    chosen = application_files.choose_applications(listed, update)
    files = {
        name: application_files.ApplicationFiles(name, own, update, settings.env_files)
        for name, own in chosen.items()
    }

    skipped = sorted(filter(update.skips, {*listed, *update.record.files}))
    kept = {name: other_applications.read_model(prefix, name) for name in skipped}
    kept = {name: model for name, model in kept.items() if model.services}

    variables = stack_variables.complete(settings.variables)
    engine = images.find_engine(hosts.host_image, hosts.docker_version)

    def read_with(invented: Mapping[str, str]) -> Applications:
        given = dataclasses.replace(settings, variables={**invented, **variables})
        loaded = loader.Loader(files, given)
        projects = loaded.projects
        variable_upgrade.refuse_changes(projects, variables, update)
        routes = None
        if site_options.sites:
            others = other_routes.load(kept, update, given)
            routes = built_in.make_routes([*projects, *others], site_options)
            routes = other_routes.keep_sites(prefix, kept, routes)
        elif not kept:
            sites.warn_of_missing_proxy(projects)
        applications = _convert(
            projects, kept, plan, hosts, routes, site_options, prefix, registries
        )
        own = {name: applications.models[name] for name in chosen}
        workloads.apply_defaults(
            applications.models,
            applications.plan,
            engine,
            [hosts.cloud_config],
            update,
            pulumi.warn,
        )
        if stack_hints.is_deploying_to_azure():
            untracked_files.refuse(projects)
        for guard in loaded.guards:
            guard.refuse_lost_variables(
                update.record.files[guard.application].variables
            )
        # The applications that were not read may use the other settings.
        if not update.request.application:
            loaded.report_unused(
                update.record.services, is_complete=listed.keys() <= chosen.keys()
            )
        return dataclasses.replace(
            applications, sources=loaded.describe_files(own), guards=loaded.guards
        )

    if not env_sources.StoredFiles(settings.env_files).is_encrypted:
        return read_with({})
    pulumi.warn(stand_ins.WARNING)
    return stand_ins.supply(read_with)


def _convert(
    projects: list[compose.Project],
    kept: Mapping[str, compose.StackSpec],
    plan: Sequence[plans.HostPlan],
    hosts: options.HostOptions,
    routes: sites.Routes | None,
    site_options: built_in.SiteOptions,
    prefix: str,
    registries: image_volumes.Access | None,
) -> Applications:
    """Convert loaded compose projects to swarm specs, and plan the proxies and the data disk."""
    engine = images.find_engine(hosts.host_image, hosts.docker_version)
    models = {}
    if routes is not None:
        models[sites.APPLICATION] = built_in.read(routes, site_options).model

    has_cronjob = schedules.has_cronjob(projects, kept)
    for project in projects:
        project.has_cronjob = has_cronjob
        models[project.stack] = compose_stack.convert_project(
            project, engine, registries
        )

    schedules.explain_cronjob(projects, models)
    if images.get_image(hosts.host_image).is_flatcar:
        schedules.refuse_on_flatcar(models)
    if routes is not None:
        join_proxies(models, routes)
    models |= kept
    fixed = {spec["Name"] for spec in schedules.list_specs(kept)}
    plan, on_disk = volume_disk.plan_disk(f"{prefix}volumes", models, plan, fixed)
    ports = list_published_ports(models)
    missing_disk = "" if disk_volumes.find_host(plan) else _LABEL_ONE_HOST
    return Applications(models, plan, on_disk, ports, routes, missing_disk)


def refuse_tags(models: Mapping[str, compose.StackSpec]) -> None:
    """Raise a `ComponentError` if an image is neither built nor pinned to a digest."""
    for name, model in models.items():
        with inputs.Checks(f"ComposeStack '{name}'") as checks:
            for service, spec in model.services.items():
                if model.built_by.get(service, service) in model.builds:
                    continue
                image = Service(spec).image
                expected = validators.image_with_digest(image)
                checks.require(f"the image of service '{service}'", image, expected)


def refuse_unknown_digests(
    models: Mapping[str, compose.StackSpec], services: Iterable[str], prefix: str
) -> None:
    """Reject `image_digests` entries that do not name a service with a `build` section.

    Otherwise a misspelled service name would be ignored silently.
    """
    built = [f"{name}_{key}" for name, model in models.items() for key in model.builds]
    for service in services:
        if service not in built and service.removeprefix(prefix) not in built:
            known = ", ".join(built) or "no service has a build section"
            raise inputs.ComponentError(
                "Each image digest must be that of a service whose image is built "
                f"({known}); got '{service}'."
            )


def join_proxies(
    models: Mapping[str, compose.StackSpec],
    routes: sites.Routes,
) -> None:
    """Attach every service that is the target of a route to the reverse proxies' network.

    The services have no alias on that network, so a short name such as `web` never resolves
    to another application's service. Each gets a label with the ports that routes lead to.
    """
    ports = routing.index_ports(json.dumps({"http": routes.http}))
    for model in models.values():
        for spec in model.services.values():
            if spec["Name"] in routes.services:
                spec.update(_add_proxy_network(Service(spec)))
            label = ports.get(spec["Name"], "")
            spec.update(versions.replace_backend_ports(spec, label))


def _add_proxy_network(service: Service) -> Mapping[str, Any]:
    """Return a service's spec with the reverse proxies' network."""
    target = f"net:{sites.NETWORK}"
    if any(network["Target"] == target for network in service.networks):
        return service.source
    return service.copy_with("Networks", [*service.networks, {"Target": target}])


def list_published_ports(models: Mapping[str, compose.StackSpec]) -> list[int]:
    """List the published TCP ports.

    Raise a `ComponentError` if two services publish the same port, because the second
    service could never start.
    """
    publishers: dict[int, str] = {}
    for model in models.values():
        for service, port in compose_stack.list_ports(model):
            if port in publishers:
                raise inputs.ComponentError(
                    f"Port {port} must be published by one service; "
                    f"got {publishers[port]!r} and {service!r}."
                )
            publishers[port] = service
    return sorted(publishers)

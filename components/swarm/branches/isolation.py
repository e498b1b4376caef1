"""Reads the compose files for a preview environment and isolates it from the main stack."""

import dataclasses
import re
import urllib.parse
from collections.abc import Collection, Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import compose, sites
from azure_swarm.components import inputs
from azure_swarm.components.swarm import applications, compose_stack, workloads
from azure_swarm.components.swarm.branches import checks
from azure_swarm.components.swarm.services import log_retention
from azure_swarm.components.swarm.sites import built_in
from azure_swarm.components.swarm.variables import secret_values
from azure_swarm.components.swarm.volumes import image_volumes
from azure_swarm.compose import aliases, env_sources, errors
from azure_swarm.compose.model import LocalPath
from azure_swarm.engine_api import ApiObject, Service, automation, disk, names
from azure_swarm.releases import record, updates
from azure_swarm.sites import branches

URLS_LABEL = "azure-swarm.urls"
"""The label that lists the URLs of a preview environment's service, separated by spaces."""
_RULE = re.compile(r"traefik\.http\.routers\..+\.rule", re.IGNORECASE)


@dataclasses.dataclass(frozen=True)
class Branch:
    """The applications and proxy routes of one preview environment."""

    name: str
    models: Mapping[str, compose.StackSpec]
    """The specs of the swarm objects, keyed by application name in the preview environment."""
    originals: Mapping[str, str]
    """Maps each application's name in the preview environment to its name in the main stack."""
    sites: Sequence[sites.Site]
    routes: Mapping[str, Any] = dataclasses.field(repr=False)
    """The routes (`http`) and host names (`names`) that Caddy adds to the main stack's.

    They may contain secrets.
    """
    version: str
    """The version string that the proxies report after they have loaded these routes."""
    projects: Sequence[compose.Project] = dataclasses.field(default=(), repr=False)
    """The loaded compose files, under the applications' names in the stack."""

    @property
    def services(self) -> dict[str, ApiObject]:
        """The specs of all services in the preview environment, keyed by swarm service name."""
        models = self.models.values()
        return {
            spec["Name"]: spec for each in models for spec in each.services.values()
        }

    @property
    def volumes(self) -> set[str]:
        """The names of the preview environment's volumes on the data disk."""
        return set().union(*map(disk.list_volumes, self.services.values()))


def make_volume_prefix(branch: str) -> str:
    """Return the prefix that a preview environment adds to the original volume names."""
    return f"branch.{branch}."


def read(
    name: str,
    paths: Mapping[str, str | Sequence[str]],
    *,
    variables: secret_values.Variables,
    secrets: Mapping[str, str],
    allow_outside: bool = False,
    exposed: Collection[str] = (),
    trusted_proxies: Collection[str] = (),
    engine: int | None = None,
    stored: env_sources.StoredFiles | None = None,
    stack_specs: Mapping[str, ApiObject] | None = None,
    images: image_volumes.Access | None = None,
) -> Branch:
    """Read the applications' compose files and convert them to an isolated preview environment.

    `exposed` lists host names that the main stack already serves with weaker access
    control, which is then tolerated here too. Raise a `ComponentError` or `ComposeError` if
    the files cannot be used. A mount keeps the meaning that it has in `stack_specs`.
    """
    environment = secret_values.make_environment(
        {**variables, "BRANCH_PREFIX": f"{name}."}
    )
    projects: list[compose.Project] = []
    originals = {}

    def load(application: str, values: Mapping[str, str]) -> compose.Project:
        path = paths[application]
        # Load under the original application name, which the `secrets` setting refers to.
        return compose_stack.load_project(
            application,
            [path] if isinstance(path, str) else path,
            values,
            allow_outside=allow_outside,
            secrets=secrets,
            stored=stored,
        )

    for application in paths:
        project = load(application, environment)
        if any(f"{name}." in labels[key] for labels, key in _list_rules(project)):
            # Every rule gets the prefix below, so read it as the main stack does.
            _copy_rules(
                load(application, secret_values.make_environment(variables)), project
            )
        project.stack = f"{name}--{application}" if projects else name
        originals[project.stack] = application
        projects.append(project)

    found = sites.make_routes(
        projects,
        tolerated=exposed,
        trusted_proxies=trusted_proxies,
    )
    hosts = branches.map_hosts(found, name)
    if not hosts:
        raise inputs.ComponentError(
            "A preview environment derives its hostname from a router, "
            "but no service has one. Give a service a label such as "
            "'traefik.http.routers.web.rule: Host(`example.org`)'."
        )
    try:
        http = built_in.finish(found, environment.outputs)
        http = branches.confine(http, name, hosts)
    except errors.Refusal as refusal:
        raise inputs.ComponentError(
            f"A preview environment's rule {refusal.text}"
        ) from refusal
    own_sites = [_move(site, hosts) for site in found.sites if site.name in hosts]

    for section in ("networks", "configs", "secrets"):
        _separate_objects(projects, originals, section)
    short_names = _map_stack_names(projects, originals, found)

    def list_deployed(service: str) -> list[ApiObject]:
        application, _, key = service.partition("_")
        spec = (stack_specs or {}).get(f"{originals[application]}_{key}")
        return [spec] if spec else []

    models = {}
    for project in projects:
        _separate_services(project)
        model = compose_stack.convert_project(project, engine, images, list_deployed)
        models[project.stack] = model
        for spec in model.services.values():
            _separate_volumes(spec, name, originals)
        model.warnings.extend(checks.list_stack_calls(project, short_names))
        _label(model, name, own_sites)
    applications.join_proxies(models, found)
    # A preview environment cannot prepare hosts, so it keeps logs only if its stack does.
    has_journal = log_retention.is_in_use((stack_specs or {}).values())
    configs = [] if has_journal else [None]
    update = updates.Update(record.Record())
    # The stack's own preview warns of the labels that have no effect.
    workloads.apply_defaults(models, (), engine, configs, update, lambda _: None)

    routes = {"http": http, "names": [hosts[host] for host in found.names]}
    for project in projects:
        project.stack = originals[project.stack]
    return Branch(name, models, originals, own_sites, routes, found.version, projects)


def _list_rules(project: compose.Project) -> Iterator[tuple[dict[str, str], str]]:
    """List each router's rule as a service's labels and the rule's key in them."""
    for service in project.services.values():
        for section in (service, service.get("deploy", {})):
            labels = section.get("labels", {})
            yield from ((labels, key) for key in labels if _RULE.fullmatch(key))


def _copy_rules(source: compose.Project, target: compose.Project) -> None:
    """Copy the routers' rules between two readings of the same files."""
    rules = [labels[key] for labels, key in _list_rules(source)]
    for (labels, key), rule in zip(_list_rules(target), rules, strict=True):
        labels[key] = rule


def _map_stack_names(
    projects: Sequence[compose.Project],
    originals: Mapping[str, str],
    found: sites.Routes,
) -> dict[str, str]:
    """Map the main stack's service names that do not reach a preview's copy to short names."""
    short_names = {}
    for project in projects:
        resolved = aliases.list_resolved(project)
        for key in project.services:
            full_name = f"{originals[project.stack]}_{key}".lower()
            if f"{project.stack}_{key}" in found.services or full_name not in resolved:
                short_names[full_name] = key
    return short_names


def _move(site: sites.Site, hosts: Mapping[str, str]) -> sites.Site:
    host = hosts[site.name]
    url = urllib.parse.urlsplit(site.url)._replace(netloc=host)
    return sites.Site(host, url.geturl(), site.service)


def _separate_objects(
    projects: Sequence[compose.Project],
    originals: Mapping[str, str],
    section: str,
) -> None:
    """Give a preview environment its own networks, configs or secrets, even if explicitly named.

    An object that one application declares and another uses is shared within the preview
    environment.
    """
    declared = []
    for project in projects:
        declarations = getattr(project, section)
        keys = project.list_used_networks() if section == "networks" else declarations
        declared += [(project, key, declarations.setdefault(key, {})) for key in keys]
    declared.sort(key=lambda entry: bool(entry[2].get("external")))

    own: dict[str, str] = {}
    for project, key, declaration in declared:
        original = declaration.get("name") or f"{originals[project.stack]}_{key}"
        is_external = declaration.get("external")
        if section == "networks" and original == "host":
            text = (
                "must not be the host network in a preview environment, "
                "because the main stack uses the hosts' ports."
            )
            raise project.refuse((section, key), text)
        if is_external and original in own:
            declaration["name"] = own[original]
        elif is_external and section != "networks":
            project.warn(
                (section, key),
                "is external, so the preview environment shares it with the main stack",
            )
        else:
            for field in ("name", "external", "ipam", "enable_ipv6"):
                declaration.pop(field, None)
            own[original] = project.object_name(section, key)


def _separate_services(project: compose.Project) -> None:
    """Remove published ports and resource reservations from a preview environment's services.

    Reject bind mounts of sockets and writable host paths, which would give access to the
    main stack's data.
    """
    for key, service in project.services.items():
        service.pop("ports", None)
        service.get("deploy", {}).get("resources", {}).pop("reservations", None)
        for index, volume in enumerate(service.get("volumes", [])):
            source = volume.get("source", "")
            if volume["type"] != "bind" or isinstance(source, LocalPath):
                continue
            if source.endswith(".sock") or not volume.get("read_only"):
                text = (
                    "must be a named volume, or read-only and not a socket, "
                    "because a preview environment shares its hosts with the main stack; "
                    f"got {errors.show(source)}."
                )
                raise project.refuse(("services", key, "volumes", index), text)


def _separate_volumes(
    spec: dict[str, Any],
    branch: str,
    originals: Mapping[str, str],
) -> None:
    """Rename a service's volumes for a preview environment and put them on the data disk.

    Their original volume driver is ignored, except for tmpfs volumes.
    """
    stack = spec["Labels"][names.STACK_LABEL]
    for mount in Service(spec).mounts:
        if mount["Type"] not in ("volume", "cluster") or not mount.get("Source"):
            continue
        source = mount["Source"]
        _, options = disk.get_driver(mount)
        if options.get("type") != "tmpfs":
            mount["Type"] = "volume"
            mount.pop("ClusterOptions", None)
            mount.get("VolumeOptions", {}).pop("DriverConfig", None)
        if source.startswith(f"{stack}_"):
            source = originals[stack] + source.removeprefix(stack)
        mount["Source"] = make_volume_prefix(branch) + source
    if disk.list_volumes(spec):
        disk.follow(spec)


def _label(model: compose.StackSpec, branch: str, found: Sequence[sites.Site]) -> None:
    """Label all objects with their preview environment, and disable schedules and autoscaling."""
    for section in (model.services, model.networks, model.configs, model.secrets):
        for spec in section.values():
            spec["Labels"] = {**spec["Labels"], names.BRANCH_LABEL: branch}
    for spec in model.services.values():
        spec["Labels"].pop(automation.ENABLE, None)
        spec["Labels"].pop(automation.CPU_TARGET, None)
        if urls := [site.url for site in found if site.service == spec["Name"]]:
            spec["Labels"][URLS_LABEL] = " ".join(urls)

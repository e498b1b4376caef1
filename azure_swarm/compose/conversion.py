"""Converts a loaded project into the Engine API specs that `docker stack deploy` would send."""

import base64
import dataclasses
import pathlib
from typing import Any

from azure_swarm import user_files
from azure_swarm.compose import (
    engine_rules,
    errors,
    model,
    service_specs,
    short_syntax,
    versions,
)
from azure_swarm.compose.container_specs import filled
from azure_swarm.engine_api import names

MAXIMUM_DATA = {"secrets": 512_000, "configs": 1_023_999}
"""The engine's limits, in bytes."""


@dataclasses.dataclass(frozen=True)
class Build:
    """How the image of a service is built."""

    context: pathlib.Path
    dockerfile: str
    args: dict[str, str]
    target: str
    dockerfile_inline: str = ""
    """The text of the Dockerfile, if it is not in a file."""
    options: dict[str, Any] = dataclasses.field(default_factory=dict)
    """What else the builder gets, in the words of pulumi-docker.

    `additional_contexts` has each place by name.
    """


@dataclasses.dataclass(frozen=True)
class PublishedPort:
    """A port that the swarm publishes; `mode` is `ingress` or `host`."""

    service: str
    published: int
    target: int
    protocol: str
    mode: str


@dataclasses.dataclass(frozen=True)
class StackSpec:
    """The Engine API specs of a stack's objects, keyed as in the file.

    Services refer to networks, configs and secrets by their names on the swarm:
    `net:x`, `config:x`, `secret:x`. A service that is built and has no `image` has an
    empty `Image` and no image label.
    """

    services: dict[str, dict[str, Any]]
    networks: dict[str, dict[str, Any]]
    configs: dict[str, dict[str, Any]]
    secrets: dict[str, dict[str, Any]] = dataclasses.field(repr=False)
    volumes: dict[str, dict[str, Any]]
    builds: dict[str, Build]
    """How the images of services are built here."""
    depends_on: dict[str, dict[str, str]]
    """For each service, the services that it waits for, with the condition."""
    published: list[PublishedPort]
    warnings: list[model.Notice]
    built_by: dict[str, str] = dataclasses.field(default_factory=dict)
    """For each service that runs the image of another one's build, that other service."""
    reading: str = ""
    """A sentence that says in which dialect the files are read and why; empty if the caller chose it."""
    needs: list[versions.Need] = dataclasses.field(default_factory=list)
    """The keys that need a newer engine than the oldest supported one."""

    def list_too_new(self, engine: int) -> list[versions.Need]:
        """List the keys that need a newer engine than `engine`, the first number of a version."""
        return [need for need in self.needs if need.engine > engine]


def convert(project: model.Project) -> StackSpec:
    """Convert a project. Raise a `ComposeError` if a swarm cannot run it."""
    services = dict(sorted(project.services.items()))
    built = {name for name in services if "build" in services[name]}
    for name, service in project.services.items():
        if service.get("image"):
            _check_image(project, name)
        elif name not in built:
            raise project.refuse(("services", name), "must have an image.")
    for path, text in engine_rules.find_refusals(project):
        raise project.refuse(path, text)
    spec = StackSpec(
        services={name: service_specs.make_service(project, name) for name in services},
        networks=_make_networks(project),
        configs=_make_files(project, "configs"),
        secrets=_make_files(project, "secrets"),
        volumes=_make_volumes(project),
        builds={name: _make_build(project, name) for name in sorted(built)},
        built_by=_find_builders(services, built),
        depends_on=project.dependencies,
        published=[
            PublishedPort(
                service=name,
                published=port["published"],
                target=port.get("target", 0),
                protocol=port.get("protocol") or "tcp",
                mode=port.get("mode") or "ingress",
            )
            for name, service in services.items()
            for port in service.get("ports", [])
            if port.get("published")
        ],
        warnings=_list_warnings(project),
        reading=project.reading,
        needs=versions.list_engine_needs(project),
    )
    for refusal in list_invalid_names(project):
        raise refusal
    return spec


def _find_builders(services: model.Section, built: set[str]) -> dict[str, str]:
    """Find the services that only name an image which another one builds, as with Docker Compose."""
    named = {
        name: service["image"]
        for name, service in services.items()
        if service.get("image")
    }
    images = {name: short_syntax.shorten_image(image) for name, image in named.items()}
    builders = {image: name for name, image in images.items() if name in built}
    return {
        name: builders[image]
        for name, image in images.items()
        if name not in built and image in builders
    }


def _check_image(project: model.Project, name: str) -> None:
    try:
        short_syntax.shorten_image(project.services[name]["image"])
    except errors.Refusal as refusal:
        raise project.refuse(("services", name, "image"), refusal.text) from refusal


def list_invalid_names(project: model.Project) -> list[errors.KeyRefused]:
    """List the refusals of names that no swarm accepts.

    The managers would too, but without file and key.
    """
    objects: list[tuple[errors.Path, str, str]] = [
        (("services", name), "service", f"{project.stack}_{name}")
        for name in sorted(project.services)
    ]
    declared = {
        "networks": project.list_used_networks(),
        "configs": project.configs,
        "secrets": project.secrets,
    }
    for section, keys in declared.items():
        for key in keys:
            declaration = getattr(project, section).get(key, {})
            if not declaration.get("external"):
                path: errors.Path = (
                    (section, key, "name") if "name" in declaration else (section, key)
                )
                objects.append(
                    (path, section.removesuffix("s"), project.object_name(section, key))
                )
    refusals = []
    for path, kind, name in objects:
        if rule := names.find_broken_rule(kind, name):
            refusals.append(
                project.refuse(
                    path,
                    f"must have a name on the swarm of {rule}; got {errors.show(name)}.",
                )
            )
    return refusals


def _make_build(project: model.Project, name: str) -> Build:
    build = project.services[name]["build"]
    environment = project.options.environment
    args = build.get("args", {}).items()
    platforms = build.get("platforms", [])
    if len(platforms) > 1:
        text = f"must name one platform, since a swarm runs one image; got {len(platforms)}."
        raise project.refuse(("services", name, "build", "platforms"), text)
    for key, place in build.get("additional_contexts", {}).items():
        if place.startswith("service:"):
            text = (
                "must be a folder or an address, since images are built apart from "
                f"each other; got {place}."
            )
            raise project.refuse(
                ("services", name, "build", "additional_contexts", key), text
            )
    if build.get("dockerfile") and build.get("dockerfile_inline"):
        raise project.refuse(
            ("services", name, "build", "dockerfile_inline"),
            "conflicts with dockerfile.",
        )
    options = {
        "additional_contexts": build.get("additional_contexts"),
        "cache_froms": build.get("cache_from"),
        "cache_tos": build.get("cache_to"),
        "extra_hosts": build.get("extra_hosts"),
        "label": build.get("labels"),
        "network_mode": build.get("network"),
        "no_cache": build.get("no_cache"),
        "platform": "".join(platforms),
        "provenance": build.get("provenance"),
        "pull_parent": build.get("pull"),
        "sbom": build.get("sbom"),
        "secrets": _make_build_secrets(project, name),
        "shm_size": build.get("shm_size"),
        "ulimits": [
            {"name": key, **limits}
            for key, limits in sorted(build.get("ulimits", {}).items())
        ],
    }
    return Build(
        context=pathlib.Path(build["context"]),
        dockerfile=build.get("dockerfile", "Dockerfile"),
        args={
            key: environment[key] if value is None else value
            for key, value in args
            if value is not None or key in environment
        },
        target=build.get("target", ""),
        dockerfile_inline=build.get("dockerfile_inline", ""),
        options=filled(options),
    )


def _make_build_secrets(project: model.Project, name: str) -> list[dict[str, str]]:
    secrets = []
    for index, secret in enumerate(project.services[name]["build"].get("secrets", [])):
        path: errors.Path = ("services", name, "build", "secrets", index)
        source = secret.get("source", "")
        if source not in project.secrets:
            raise project.refuse(
                path,
                f"must be declared under the top-level secrets; {errors.show(source)} is not.",
            )
        if "file" in project.secrets[source]:
            secrets.append(
                {
                    "id": secret.get("target") or source,
                    "src": project.secrets[source]["file"],
                }
            )
        else:
            project.ignore(path, "the builder reads secrets from files alone")
    return secrets


def _make_networks(project: model.Project) -> model.Section:
    """Return a `NetworkCreate` for every network that is used and not external."""
    networks = {}
    for key in project.list_used_networks():
        declaration = project.networks.get(key, {})
        if declaration.get("external"):
            continue
        ipam = declaration.get("ipam", {})
        pool_fields = {
            "subnet": "Subnet",
            "ip_range": "IPRange",
            "gateway": "Gateway",
            "aux_addresses": "AuxiliaryAddresses",
        }
        pools = [
            {pool_fields[name]: value for name, value in pool.items() if value}
            for pool in ipam.get("config", [])
        ]
        optional = {
            "Options": declaration.get("driver_opts"),
            "Internal": declaration.get("internal"),
            "Attachable": declaration.get("attachable"),
            "EnableIPv6": declaration.get("enable_ipv6"),
            "IPAM": filled(
                {
                    "Driver": ipam.get("driver"),
                    "Config": pools,
                    "Options": ipam.get("options"),
                }
            ),
        }
        networks[key] = {
            "Name": project.object_name("networks", key),
            "Driver": declaration.get("driver") or "overlay",
            "Labels": project.make_labels(declaration.get("labels")),
            **filled(optional),
        }
    return networks


def _make_volumes(project: model.Project) -> model.Section:
    """Return what the files declare about volumes.

    The engine creates a volume when a task needs it.
    """
    volumes: model.Section = {}
    for key, declaration in sorted(project.volumes.items()):
        name = project.object_name("volumes", key)
        optional = {
            "Driver": declaration.get("driver"),
            "DriverOpts": declaration.get("driver_opts"),
            "ClusterVolumeSpec": declaration.get("x-cluster-spec"),
        }
        if declaration.get("external"):
            volumes[key] = {"Name": name, "External": True}
        else:
            volumes[key] = {
                "Name": name,
                "Labels": project.make_labels(declaration.get("labels")),
                **filled(optional),
            }
    return volumes


def _make_files(project: model.Project, section: str) -> model.Section:
    """Return a spec with its data for every config or secret that is not external, used or not."""
    files: model.Section = {}
    for key, declaration in sorted(getattr(project, section).items()):
        if declaration.get("external"):
            continue
        driver = {
            "Name": declaration.get("driver"),
            "Options": declaration.get("driver_opts"),
        }
        template = {"Name": declaration.get("template_driver")}
        files[key] = {
            "Name": project.object_name(section, key),
            "Labels": project.make_labels(declaration.get("labels")),
            "Data": ""
            if driver["Name"]
            else base64.b64encode(_read_data(project, section, key)).decode(),
            **filled(
                {
                    "Driver": filled(driver) if driver["Name"] else None,
                    "Templating": filled(template),
                }
            ),
        }
    return files


def _read_data(project: model.Project, section: str, key: str) -> bytes:
    declaration = getattr(project, section)[key]
    sources = [
        source for source in ("file", "content", "environment") if source in declaration
    ]
    if len(sources) != 1:
        got = " and ".join(sources) or "none"
        text = f"must have one of file, content and environment, or be external; got {got}."
        raise project.refuse((section, key), text)
    if "content" in declaration:
        data = str(declaration["content"]).encode()
    elif "environment" in declaration:
        variable = declaration["environment"]
        if variable not in project.options.environment:
            text = f"names the environment variable {errors.show(variable)}, which is not set."
            raise project.refuse((section, key, "environment"), text)
        data = project.options.environment[variable].encode()
    else:
        try:
            data = user_files.read(pathlib.Path(declaration["file"]))
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", error)
            text = f"must be a readable file; got {declaration['file']}: {reason}."
            raise project.refuse((section, key, "file"), text) from error
    if not 1 <= len(data) <= MAXIMUM_DATA[section]:
        raise project.refuse(
            (section, key),
            f"must hold 1 to {MAXIMUM_DATA[section]} bytes; got {len(data)}.",
        )
    return data


def _list_warnings(project: model.Project) -> list[model.Notice]:
    """List what loading ignored, what the specs leave out, and what keeps tasks from starting."""
    for path, text in engine_rules.find_hindrances(project):
        project.warn(path, f"keeps its tasks from starting: {text}")
    for name, service in sorted(project.services.items()):
        for port in service.get("ports", []):
            if port.get("host_ip"):
                number = port.get("published") or port.get("target", 0)
                reason = (
                    f"a swarm publishes port {number} on every address, "
                    f"not only on {port['host_ip']}"
                )
                project.ignore(("services", name, "ports"), reason)
        if service.get("restart") and "restart_policy" in service.get("deploy", {}):
            project.ignore(
                ("services", name, "restart"), "deploy.restart_policy takes precedence"
            )
        for index, volume in enumerate(service.get("volumes", [])):
            for option in volume.get("ignored", []):
                project.ignore(
                    ("services", name, "volumes", index),
                    f"Docker does not know the option {option}",
                )
        for entry in service.get("extra_hosts", []):
            if ":" not in entry:
                project.ignore(
                    ("services", name, "extra_hosts"),
                    f"{errors.show(entry)} has no address",
                )
    for key in project.list_used_networks():
        declaration = project.networks.get(key, {})
        families = [
            ":" in pool.get("subnet", "")
            for pool in declaration.get("ipam", {}).get("config", [])
        ]
        if (declaration.get("enable_ipv6") or True in families) and (
            families[:1] != [False] or True not in families
        ):
            reason = (
                "may keep tasks from starting: IPv6 needs an IPv4 subnet and then an "
                "IPv6 one under ipam.config"
            )
            project.warn(("networks", key), reason)
    mounted = {
        volume.get("source")
        for service in project.services.values()
        for volume in service.get("volumes", [])
    }
    used: dict[str, Any] = {
        "networks": project.list_used_networks(),
        "volumes": mounted,
    }
    for section, verb in (("networks", "joins"), ("volumes", "mounts")):
        for key in getattr(project, section):
            if key not in used[section]:
                project.ignore((section, key), f"no service {verb} it")
    return sorted(set(project.notices))

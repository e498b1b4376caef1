"""Converts a loaded project into the specs that `docker stack deploy` would send."""

import base64
import dataclasses
import pathlib
from typing import Any

from azure_swarm import wording
from azure_swarm.compose import (
    aliases,
    engine_rules,
    errors,
    file_trees,
    labels,
    model,
    published_ports,
    secret_texts,
    service_specs,
    short_syntax,
    versions,
)
from azure_swarm.compose.container_specs import filled
from azure_swarm.engine_api import ApiObject, Service, names, one_off_jobs

MAXIMUM_DATA = {"secrets": 511_999, "configs": 1_023_999}
"""The engine's limits, in bytes."""

_DATA_SOURCES = ("file", "content", "environment")
# These options of a mount concern SELinux and Docker Desktop, which hosts do not have.
_HARMLESS_OPTIONS = ("z", "Z", "cached", "consistent", "delegated")
_POOL_FIELDS = {
    "subnet": "Subnet",
    "ip_range": "IPRange",
    "gateway": "Gateway",
    "aux_addresses": "AuxiliaryAddresses",
}


@dataclasses.dataclass(frozen=True)
class BuildSecret:
    """A build secret that is not a file."""

    variable: str
    """The environment variable that may have its value on the machine that builds."""
    value: str = dataclasses.field(repr=False)
    """Its value in the stack or in `.env`, or a placeholder; empty if neither has it."""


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
    """The builder's other options, named as in pulumi-docker.

    `additional_contexts` maps each name to its folder or address.
    """
    tree: file_trees.Tree = dataclasses.field(
        default_factory=file_trees.Tree, compare=False, repr=False
    )
    """The files that have the Dockerfile."""
    secrets: dict[str, BuildSecret] = dataclasses.field(default_factory=dict)
    """By id, the secrets that are not files. Those in files are among the `options`."""


@dataclasses.dataclass(frozen=True)
class ImageVolumes:
    """The `VOLUME` paths that the images of a stack declare, and their other properties."""

    by_service: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    by_image: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    """The paths of each pulled image and base image that has been read."""
    unchecked: list[str] = dataclasses.field(default_factory=list)
    """The services whose images could not be read, and so may have more paths."""
    health_checks: dict[str, dict[str, int]] = dataclasses.field(default_factory=dict)
    """The timings of the `HEALTHCHECK` of each such image, in nanoseconds by Docker's field."""
    named: list[tuple[str, str]] = dataclasses.field(default_factory=list)
    """The service and path of each anonymous volume that azure-swarm has named."""
    has_triggers: dict[str, bool] = dataclasses.field(default_factory=dict)
    """Whether each image that has been read has `ONBUILD` instructions."""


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
    published: list[published_ports.PublishedPort]
    warnings: list[model.Notice]
    """All notices, including the harmless ones."""
    built_by: dict[str, str] = dataclasses.field(default_factory=dict)
    """For each service that runs an image which another one builds, that builder."""
    reading: str = ""
    """Why a file with version 3 is read as Docker Compose reads it; otherwise empty."""
    needs: list[versions.Need] = dataclasses.field(default_factory=list)
    """The keys that need a newer engine than the oldest supported one."""
    outputs: dict[str, Any] = dataclasses.field(default_factory=dict, repr=False)
    """By name, what a deployment puts in place of each placeholder."""
    name: str = ""
    """The name of the stack."""
    env_entries: list[tuple[str, str, str]] = dataclasses.field(
        default_factory=list, compare=False
    )
    """The file, service and name of each entry that env files have supplied."""
    files: list[pathlib.Path] = dataclasses.field(default_factory=list, compare=False)
    """The compose files that were read."""
    image_volumes: ImageVolumes = dataclasses.field(
        default_factory=ImageVolumes, compare=False
    )
    """Empty until a deployment reads the images."""
    sample_secrets: frozenset[str] = frozenset()
    """The secrets whose file (`*.example`) is a template rather than a real value."""
    untracked_secrets: dict[str, str] = dataclasses.field(
        default_factory=dict, compare=False
    )
    """The error for each secret that needs a value, because git does not track its file."""
    written_deploy: dict[str, Any] = dataclasses.field(
        default_factory=dict, compare=False
    )
    """The `deploy` section of each service, which shows what a default must not override."""
    written_checks: dict[str, Any] = dataclasses.field(
        default_factory=dict, compare=False, repr=False
    )
    """The `Healthcheck` of each service before a deployment applies its defaults."""
    check_command: str = dataclasses.field(default="", compare=False)
    """The command that lists the notices, if a deployment has found one that can."""

    def list_too_new(self, engine: int) -> list[versions.Need]:
        """List the keys that need a newer engine than `engine`, a major version."""
        return [need for need in self.needs if need.engine > engine]


def convert(project: model.Project, engine: int | None = None) -> StackSpec:
    """Convert a project. Raise a `ComposeError` if a swarm cannot run it.

    With the major version of the hosts' engine, leave out what that would ignore.
    """
    labels.apply(project)
    aliases.add_container_names(project)
    needs = versions.list_engine_needs(project)
    if engine is not None:
        versions.refuse_ipv6(project, engine)
        versions.drop_too_new(project, engine)

    services = dict(sorted(project.services.items()))
    built = {name for name in services if "build" in services[name]}

    images = {}
    for name, service in project.services.items():
        if service.get("image"):
            try:
                images[name] = short_syntax.shorten_image(service["image"])
            except errors.Refusal as refusal:
                path: errors.Path = ("services", name, "image")
                raise project.refuse(path, refusal.text) from refusal
        elif name not in built:
            path = ("services", name, "image")
            if project.list_unset(path):
                raise project.refuse(path, "must name an image; got nothing.")
            raise project.refuse(
                ("services", name), _explain_missing_image(project, name)
            )
    for path, text in engine_rules.find_refusals(project):
        raise project.refuse(path, text)

    # As with Docker Compose, a service may only name an image that another one builds.
    builders = {images[name]: name for name in sorted(built) if name in images}
    built_by = {
        name: builders[image]
        for name, image in sorted(images.items())
        if name not in built and image in builders
    }

    published = []
    for name, service in services.items():
        published += published_ports.list_ports(name, service, "published")

    specs = {name: service_specs.make_service(project, name) for name in services}
    secrets = _make_files(project, "secrets")
    samples = [
        key
        for key in secrets
        if str(project.secrets[key].get("file", "")).endswith(".example")
    ]
    spec = StackSpec(
        services=specs,
        networks=_make_networks(project),
        configs=_make_files(project, "configs"),
        secrets=secrets,
        volumes=_make_volumes(project),
        builds={name: _make_build(project, name) for name in sorted(built)},
        built_by=built_by,
        depends_on=project.dependencies,
        published=published,
        warnings=_list_warnings(project, specs),
        reading=project.reading,
        needs=needs,
        outputs=project.outputs,
        name=project.stack,
        env_entries=project.list_env_entries(),
        files=[document.file for document in project.files],
        sample_secrets=frozenset(samples),
        written_deploy={name: services[name].get("deploy", {}) for name in services},
        written_checks={name: Service(specs[name]).health_check for name in services},
    )
    for error in list_invalid_names(project):
        raise error
    return spec


def _explain_missing_image(project: model.Project, name: str) -> str:
    """Return the refusal of a service without an image, which may be an outdated override."""
    path = ("services", name)
    named = list(dict.fromkeys(document.file for document in project.named_files))
    holding = {document.file for document in project.files if document.holds(path)}
    if not holding.issubset(named[1:]):
        return "must have an image."
    first = min(map(named.index, holding))
    earlier = ", ".join(map(str, named[:first]))
    return (
        f"has neither image nor build, since the earlier files ({earlier}) do not have "
        "this service. Remove or rename the entry in this file."
    )


def list_invalid_names(project: model.Project) -> list[errors.KeyRefused]:
    """List the refusals of names that no swarm accepts.

    The managers would refuse them too, but without naming the file and the key.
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
        kind = section.removesuffix("s")
        for key in keys:
            declaration = getattr(project, section).get(key, {})
            if declaration.get("external"):
                continue
            path: errors.Path = (section, key)
            if "name" in declaration:
                path = (*path, "name")
            objects.append((path, kind, project.object_name(section, key)))

    refusals = []
    for path, kind, name in objects:
        if rule := names.find_broken_rule(kind, name):
            text = f"must have a name on the swarm of {rule}; got {errors.show(name)}."
            if kind == "service":
                text += (
                    " Rename it in all compose files. If other services call it, add its "
                    "former name to the aliases under its networks."
                )
            refusals.append(project.refuse(path, text))
    return refusals


def _make_build(project: model.Project, name: str) -> Build:
    """Return how a service's image is built. Refuse what the builder cannot do."""
    build = project.services[name]["build"]
    path = ("services", name, "build")

    platforms = build.get("platforms", [])
    if len(platforms) > 1:
        text = (
            "must name one platform, since a swarm runs one image; "
            f"got {len(platforms)}."
        )
        raise project.refuse((*path, "platforms"), text)
    for key, place in build.get("additional_contexts", {}).items():
        if place.startswith("service:"):
            text = (
                "must be a folder or a URL, since images are built independently of each "
                f"other; got {place}."
            )
            raise project.refuse((*path, "additional_contexts", key), text)
    if (build.get("network") or "default") not in ("default", "host", "none"):
        text = (
            "must be default, host or none, since BuildKit has no other networks; "
            f"got {errors.show(build['network'])}."
        )
        raise project.refuse((*path, "network"), text)
    if build.get("dockerfile") and build.get("dockerfile_inline"):
        raise project.refuse((*path, "dockerfile_inline"), "conflicts with dockerfile.")

    files, values = _list_build_secrets(project, name)
    args = {}
    for key, value in build.get("args", {}).items():
        if value is not None:
            args[key] = value
        elif key in project.options.environment:
            args[key] = str(project.options.environment[key])
        for variable in secret_texts.list_placeholders(args.get(key, "")):
            text = secret_texts.describe_misplaced(variable)
            raise project.refuse((*path, "args"), text)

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
        "secrets": files,
        "shm_size": build.get("shm_size"),
    }
    return Build(
        context=pathlib.Path(build["context"]),
        dockerfile=project.tree.choose_dockerfile(build),
        args=args,
        target=build.get("target", ""),
        dockerfile_inline=build.get("dockerfile_inline", ""),
        options=filled(options),
        tree=project.tree,
        secrets=values,
    )


def _list_build_secrets(
    project: model.Project, name: str
) -> tuple[list[dict[str, str]], dict[str, BuildSecret]]:
    """Return the secret files of a service's build, and its other secrets by id."""
    files = []
    values = {}
    for index, secret in enumerate(project.services[name]["build"].get("secrets", [])):
        path = ("services", name, "build", "secrets", index)
        source = secret.get("source", "")
        project.require_declared(path, "secrets", source)
        declaration = project.secrets[source]
        target = secret.get("target") or source
        variable = declaration.get("environment") or declaration.get("build_variable")
        if file := declaration.get("file") or declaration.get("build_file"):
            files.append({"id": target, "src": file})
        elif "content" in declaration:
            values[target] = BuildSecret(variable or "", declaration["content"])
        elif variable:
            value = project.options.environment.get(variable, "")
            values[target] = BuildSecret(variable, value)
        else:
            project.ignore(path, "a build cannot read a secret of the swarm")
    return files, values


def _is_only_for_builds(project: model.Project, key: str) -> bool:
    """True if a secret comes from a variable, and builds use it but no service does."""

    def has_secret(keys: dict[str, Any]) -> bool:
        return any(secret.get("source") == key for secret in keys.get("secrets", []))

    declaration = project.secrets[key]
    services = project.services.values()
    return (
        bool(declaration.get("environment") or declaration.get("build_variable"))
        and any(has_secret(service.get("build", {})) for service in services)
        and not any(map(has_secret, services))
    )


def _make_networks(project: model.Project) -> model.Section:
    """Return a `NetworkCreate` for every network that is used and not external."""
    networks = {}
    for key in project.list_used_networks():
        declaration = project.networks.get(key, {})
        if declaration.get("external"):
            continue

        ipam = declaration.get("ipam", {})
        pools = []
        for pool in ipam.get("config", []):
            fields = {_POOL_FIELDS[name]: value for name, value in pool.items()}
            pools.append(filled(fields))
        addressing = {
            "Driver": ipam.get("driver"),
            "Config": pools,
            "Options": ipam.get("options"),
        }

        driver = declaration.get("driver") or "overlay"
        if driver == "bridge":
            reason = (
                "a bridge network does not connect nodes, "
                "so an overlay network is created instead"
            )
            project.ignore(("networks", key, "driver"), reason, is_harmless=True)
            driver = "overlay"

        optional = {
            "Options": declaration.get("driver_opts"),
            "Internal": declaration.get("internal"),
            "Attachable": declaration.get("attachable"),
            "EnableIPv6": declaration.get("enable_ipv6"),
            "IPAM": filled(addressing),
        }
        networks[key] = {
            "Name": project.object_name("networks", key),
            "Driver": driver,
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
    """Return a spec with data for each config or secret that the swarm stores, used or not."""
    files: model.Section = {}
    for key, declaration in sorted(getattr(project, section).items()):
        is_for_builds = section == "secrets" and _is_only_for_builds(project, key)
        if declaration.get("external") or is_for_builds:
            continue

        driver = {}
        data = ""
        if declaration.get("driver"):
            driver = {
                "Name": declaration["driver"],
                "Options": declaration.get("driver_opts"),
            }
        else:
            data = base64.b64encode(_read_data(project, section, key)).decode()
        if section == "configs" and _has_secret_source(project, declaration):
            # A rollback must not restore an old password in a config.
            data = secret_texts.SecretText(data)

        optional = {
            "Driver": filled(driver),
            "Templating": filled({"Name": declaration.get("template_driver")}),
        }
        files[key] = {
            "Name": project.object_name(section, key),
            "Labels": project.make_labels(declaration.get("labels")),
            "Data": data,
            **filled(optional),
        }
    return files


def _has_secret_source(project: model.Project, config: dict[str, Any]) -> bool:
    """True if a config is an env file, or contains the value of a secret variable."""
    if "file" in config:
        file = pathlib.Path(config["file"])
        return file in project.env_files or file in project.options.stored
    variable = project.options.environment.get(config.get("environment", ""))
    return secret_texts.is_secret(config.get("content", variable))


def _read_data(project: model.Project, section: str, key: str) -> bytes:
    """Return the data of a config or secret, from the one source that it names."""
    declaration = getattr(project, section)[key]
    sources = [source for source in _DATA_SOURCES if source in declaration]
    if len(sources) != 1:
        got = " and ".join(sources) or "none"
        text = (
            "must have one of file, content and environment, or be external; "
            f"got {got}."
        )
        raise project.refuse((section, key), text)

    if "content" in declaration:
        data = str(declaration["content"]).encode()
    elif "environment" in declaration:
        variable = declaration["environment"]
        if variable not in project.options.environment:
            shown = errors.show(variable)
            text = (
                f"names the environment variable {shown}, which is not set. "
                f"A deployment takes it from {wording.spell('the setting variables')} or "
                "from .env, never from the shell."
            )
            raise project.refuse(
                (section, key, "environment"), text, ("variable", variable)
            )
        data = project.options.environment[variable].encode()
    elif pathlib.Path(declaration["file"]) in project.options.stored:
        data = project.options.stored.read(pathlib.Path(declaration["file"]))
    else:
        try:
            data = project.tree.read(pathlib.Path(declaration["file"]))
        except (OSError, ValueError) as error:
            reason = getattr(error, "strerror", error)
            text = f"must be a readable file; got {declaration['file']}: {reason}."
            missing: errors.Missing = None
            if section == "secrets" and isinstance(error, FileNotFoundError):
                setting = wording.spell("setting secrets")
                text += f" Or give it a value with the encrypted {setting}.{key}."
                missing = ("secret", key)
            raise project.refuse((section, key, "file"), text, missing) from error

    limit = MAXIMUM_DATA[section]
    if not 1 <= len(data) <= limit:
        text = f"must hold 1 to {limit} bytes; got {len(data)}."
        raise project.refuse((section, key), text)
    return data


def _limits_restarts(policy: ApiObject) -> bool:
    """True if a policy restarts after every exit, but only a few times in a task's life."""
    is_always = policy.get("Condition", "any") == "any"
    return is_always and bool(policy.get("MaxAttempts")) and not policy.get("Window")


def _list_warnings(project: model.Project, specs: dict[str, Any]) -> list[model.Notice]:
    """List what loading ignored, what the specs leave out, and what stops tasks."""
    for path, text in engine_rules.find_hindrances(project):
        project.warn(path, f"keeps its tasks from starting: {text}")

    awaited = project.list_awaited("service_healthy")
    # In such a file, on-failure is no sign of a one-off job.
    lets_servers_end = any(
        spec.restart_condition == "on-failure"
        and one_off_jobs.guess(spec) is one_off_jobs.Kind.SERVER
        for spec in map(Service, specs.values())
    )
    mounted = set()
    for name, service in sorted(project.services.items()):
        path = ("services", name)
        published_ports.warn_of_addresses(project, name)
        deploy = service.get("deploy", {})
        spec = Service(specs[name])
        is_awaited = name in awaited and not spec.is_job
        is_server = is_awaited or one_off_jobs.looks_like_server(spec)
        kind = one_off_jobs.guess(spec)
        # The name and the command of a worker may reveal nothing.
        is_unclear = kind is one_off_jobs.Kind.UNKNOWN
        is_suspected = is_unclear and ("build" in service or lets_servers_end)
        may_serve = is_server or is_suspected or kind is one_off_jobs.Kind.SERVER
        if service.get("restart") and "restart_policy" in deploy:
            reason = "deploy.restart_policy takes precedence"
            project.ignore((*path, "restart"), reason, is_harmless=True)
        elif service.get("restart") == "no" and is_server:
            reason = (
                "leaves this server down after a crash, and after its host restarts or is "
                "replaced. Remove the key unless the service is a one-off job"
            )
            project.warn((*path, "restart"), reason)
        action = deploy.get("update_config", {}).get("failure_action")
        policy = spec.restart_policy
        if policy.get("Condition") == "on-failure" and may_serve:
            place: errors.Path = ("restart",)
            advice = "always"
            if "restart_policy" in deploy:
                place = ("deploy", "restart_policy", "condition")
                advice = "any"
            reason = (
                "leaves this server down if it exits with 0, as many do on a signal. "
                f"Use {advice} in place of on-failure, unless the service is a one-off job"
            )
            project.warn((*path, *place), reason)
        if _limits_restarts(policy) and may_serve:
            reason = (
                f"leaves this server down after {policy['MaxAttempts']} restarts, "
                "even if they are months apart. "
                "Remove the key, or add window to count only recent restarts"
            )
            project.warn((*path, "deploy", "restart_policy", "max_attempts"), reason)
        if action == "rollback" and policy.get("Condition") == "none":
            reason = (
                "rolls back an update whose task exits within the monitor period, "
                "even successfully. Remove the key if the service is a one-off job"
            )
            project.warn((*path, "deploy", "update_config", "failure_action"), reason)
        for index, volume in enumerate(service.get("volumes", [])):
            mounted.add(volume.get("source"))
            for option in volume.get("ignored", []):
                reason = f"is mounted without the option {option}, which a swarm does not support"
                is_harmless = option in _HARMLESS_OPTIONS
                project.warn((*path, "volumes", index), reason, is_harmless)
        for entry in service.get("extra_hosts", []):
            if ":" not in entry:
                reason = f"ignores {errors.show(entry)}, which has no IP address"
                project.warn((*path, "extra_hosts"), reason)

    joined = project.list_used_networks()
    for key in joined:
        declaration = project.networks.get(key, {})
        pools = declaration.get("ipam", {}).get("config", [])
        is_ipv6 = [":" in pool.get("subnet", "") for pool in pools]
        wants_ipv6 = declaration.get("enable_ipv6") or any(is_ipv6)
        has_ipv4_then_ipv6 = any(is_ipv6) and not is_ipv6[0]
        if wants_ipv6 and not has_ipv4_then_ipv6:
            reason = (
                "may keep tasks from starting: "
                "IPv6 needs an IPv4 subnet and then an IPv6 one under ipam.config"
            )
            project.warn(("networks", key), reason)

    for key in project.networks:
        if key not in joined:
            project.ignore(("networks", key), "no service joins it", is_harmless=True)
    for key in project.volumes:
        if key not in mounted:
            project.ignore(("volumes", key), "no service mounts it", is_harmless=True)
    aliases.warn_of_docker_host(project)
    return model.condense(aliases.list_notices(project))

"""Gives the merged services the form that `service_specs` reads.

Services without an active profile are dropped.
"""

import graphlib
import posixpath
from typing import Any

from azure_swarm.compose import errors, model, secret_texts, short_syntax

_DEPLOY_KEYS = {
    "cpus": ("resources", "limits", "cpus"),
    "mem_limit": ("resources", "limits", "memory"),
    "mem_reservation": ("resources", "reservations", "memory"),
    "pids_limit": ("resources", "limits", "pids"),
    "scale": ("replicas",),
}
"""Keys of a service that repeat one under `deploy`."""

_JOB_MODES = {"": "replicated-job", "global": "global-job"}

# A swarm follows these policies.
_PULL_POLICIES = frozenset(("always", "missing", "if_not_present"))


def give_secrets(project: model.Project) -> None:
    """Put a placeholder in place of the source of each secret that the options have."""
    given = project.options.secrets
    for key, declaration in project.secrets.items():
        names = [name for name in (f"{project.stack}_{key}", key) if name in given]
        if not names or declaration.get("external") or declaration.get("driver"):
            continue
        # No variable has a dot in its name.
        output = f"secrets.{names[0]}"
        project.outputs[output] = given[names[0]]
        # A build prefers these sources, which are on the machine that builds.
        declaration["build_file"] = declaration.pop("file", None)
        declaration["build_variable"] = declaration.pop("environment", None)
        declaration["content"] = secret_texts.make_placeholder(output)


def apply_profiles(project: model.Project) -> None:
    """Drop the services that have profiles, but no active one."""
    for service in project.services.values():
        project.profiles.update(service.get("profiles", []))

    active = project.options.profiles
    # A lookup counts as a use of the variable, so a file without profiles makes none.
    if project.profiles and not active:
        listed = project.options.environment.get("COMPOSE_PROFILES", "")
        if names := secret_texts.list_placeholders(listed):
            raise project.refuse(
                ("services",), secret_texts.describe_misplaced(names[0])
            )
        active = frozenset(profile.strip() for profile in listed.split(","))

    for name, service in list(project.services.items()):
        profiles = service.pop("profiles", [])
        if profiles and "*" not in active and active.isdisjoint(profiles):
            reason = f"none of its profiles {', '.join(profiles)} is active"
            project.ignore(("services", name), reason, is_harmless=True)
            del project.services[name]

    if project.profiles and not project.services:
        reason = (
            "has no active service. Set the variable COMPOSE_PROFILES to one or more of "
            f"{', '.join(sorted(project.profiles))}"
        )
        project.warn(("services",), reason)


def normalize(project: model.Project) -> None:
    """Normalize the services of a project."""
    is_stack = project.dialect is model.Dialect.STACK
    for name, service in project.services.items():
        _move_to_deploy(project, name, service)
        if scaling := project.find_scaling(name):
            replicas = project.options.replicas[scaling]
            service["deploy"] = {**service.get("deploy", {}), "replicas": replicas}
        # Services that extend each other share their mounts, so these are copied.
        volumes = [*service.pop("volumes", []), *service.pop("tmpfs", [])]
        service["volumes"] = [dict(volume) for volume in volumes]

        try:
            for key in ("command", "entrypoint"):
                line = service.get(key)
                if isinstance(line, str):
                    with errors.under(key):
                        words = short_syntax.split_command(line, comments=is_stack)
                    service[key] = words
            if not is_stack:
                for volume in service["volumes"]:
                    volume["target"] = posixpath.normpath(volume.get("target", ""))
        except errors.Refusal as refusal:
            path = ("services", name, *refusal.path)
            raise project.refuse(path, refusal.text) from refusal

        policy = service.pop("pull_policy", "missing")
        builds_as_asked = policy == "build" and "build" in service
        if policy not in _PULL_POLICIES and not builds_as_asked:
            reason = (
                "a swarm node pulls an image if, and only if, "
                "it does not have the digest"
            )
            # These policies expect an image that no registry may have.
            is_local = policy in ("never", "build") and not _is_built(project, service)
            path = ("services", name, "pull_policy")
            project.ignore(path, reason, is_harmless=not is_local)

    _resolve_dependencies(project)
    for name in project.list_awaited("service_completed_successfully"):
        _make_job(project, name)


def _is_built(project: model.Project, service: dict[str, Any]) -> bool:
    """True if a service builds its image, or another service does."""
    built = [
        other.get("image") for other in project.services.values() if "build" in other
    ]
    return service.get("image") in built


def _move_to_deploy(project: model.Project, name: str, service: dict[str, Any]) -> None:
    """Move limits, replicas and GPUs under `deploy`.

    Services may share that mapping, so it is copied.
    """
    deploy = {**service.get("deploy", {})}
    for key, (*parents, last) in _DEPLOY_KEYS.items():
        if key not in service:
            continue
        value = service.pop(key)
        group = deploy
        for parent in parents:
            group[parent] = {**group.get(parent, {})}
            group = group[parent]
        deployed = group.setdefault(last, value)
        if deployed != value:
            text = f"must agree with {last} under deploy; got {value} and {deployed}."
            raise project.refuse(("services", name, key), text)

    resources = deploy.get("resources", {})
    reservations = {**resources.get("reservations", {})}
    path = ("services", name, "deploy", "resources", "reservations", "devices")
    devices = _count_devices(project, path, reservations.pop("devices", []))
    gpus = _count_devices(project, ("services", name, "gpus"), service.pop("gpus", []))
    if devices or gpus:
        generic = reservations.get("generic_resources", [])
        reservations["generic_resources"] = [*generic, *devices, *gpus]
        deploy["resources"] = {**resources, "reservations": reservations}

    if deploy:
        service["deploy"] = deploy


def _count_devices(
    project: model.Project,
    path: errors.Path,
    requests: list[dict[str, Any]],
) -> list[dict[str, Any]]:
    """Return generic resources, by which a swarm counts devices.

    The kind is the name that the nodes' engines give the resource: NVIDIA-GPU for that
    driver, else the first capability.
    """
    resources = []
    for index, request in enumerate(requests):
        if request.get("driver") == "nvidia":
            kind = "NVIDIA-GPU"
        elif request.get("capabilities"):
            kind = request["capabilities"][0]
        else:
            kind = "gpu"

        count = request.get("count", "all")
        if request.get("device_ids"):
            # A swarm cannot choose devices by their ids, so only their number counts.
            count = len(request["device_ids"])
            if "count" in request:
                reason = f"the number of device_ids is used instead, which is {count}"
                project.ignore((*path, index, "count"), reason, is_harmless=True)
        if count == "all" or count < 0:
            text = (
                "must be a number, since a swarm cannot assign all devices of a node."
            )
            raise project.refuse((*path, index, "count"), text)
        resources.append({"discrete_resource_spec": {"kind": kind, "value": count}})
    return resources


def _resolve_dependencies(project: model.Project) -> None:
    """Move the `depends_on` of all services to `project.dependencies`.

    `docker stack deploy` accepts cycles and unknown names, and so does the stack dialect.
    """
    is_stack = project.dialect is model.Dialect.STACK
    dependencies: dict[str, dict[str, str]] = {}
    for name, service in project.services.items():
        conditions = {}
        for dependency, entry in service.pop("depends_on", {}).items():
            path = ("services", name, "depends_on", dependency)
            options = entry or {}
            if dependency in project.services:
                conditions[dependency] = options.get("condition", "service_started")
                if options.get("restart"):
                    reason = "a swarm does not restart a service because of another one"
                    project.ignore((*path, "restart"), reason, is_harmless=True)
            elif not is_stack and options.get("required", True):
                text = (
                    "must name a service with an active profile; "
                    f"{errors.show(dependency)} is not one."
                )
                raise project.refuse(path, text)
        dependencies[name] = conditions

    try:
        graphlib.TopologicalSorter(dependencies).prepare()
    except graphlib.CycleError as error:
        if is_stack:
            return
        # graphlib lists the cycle backwards, with its first service at both ends.
        backwards = error.args[1]
        cycle = list(reversed(backwards[1:]))
        # Start with the service that comes first in the file.
        first = min(cycle, key=list(dependencies).index)
        start = cycle.index(first)
        cycle = [*cycle[start:], *cycle[:start], first]
        text = f"must not form a cycle; got {' -> '.join(cycle)}."
        raise project.refuse(("services", first, "depends_on"), text) from error

    project.dependencies = {
        name: conditions for name, conditions in dependencies.items() if conditions
    }


def _make_job(project: model.Project, name: str) -> None:
    """Make a job of a service whose end others wait for, unless its keys contradict."""
    service = project.services[name]
    deploy = service.get("deploy", {})
    path = ("services", name)
    mode = deploy.get("mode") or ""
    if mode not in _JOB_MODES and mode != "replicated":
        # It is a job already, or its mode is refused later.
        return

    policy = deploy.get("restart_policy")
    restart = service.get("restart", "")
    contradiction: errors.Path = ()
    if mode == "replicated":
        contradiction = ("deploy", "mode")
    elif policy is not None and policy.get("condition") == "any":
        contradiction = ("deploy", "restart_policy", "condition")
    elif policy is None and restart.startswith(("always", "unless-stopped")):
        contradiction = ("restart",)
    if contradiction:
        reason = (
            "prevents the service from being a job, so services that wait for it to "
            "complete may start while it runs. Remove the key"
        )
        project.warn((*path, *contradiction), reason)
        return

    service["deploy"] = deploy | {"mode": _JOB_MODES[mode]}
    if service["deploy"].pop("update_config", None) is not None:
        reason = "the service is a job, since other services wait for it to complete"
        project.ignore((*path, "deploy", "update_config"), reason, is_harmless=True)
    # Docker Compose's default. With the swarm's, a job that fails would never end.
    if policy is None and not restart:
        service["restart"] = "no"

"""Gives the merged services of a project the form that `service_specs` reads, and drops those that are not active."""

import graphlib
import posixpath
from typing import Any

from azure_swarm.compose import env_files, errors, model, short_syntax

_DEPLOY_KEYS = {
    "cpus": ("resources", "limits", "cpus"),
    "mem_limit": ("resources", "limits", "memory"),
    "mem_reservation": ("resources", "reservations", "memory"),
    "pids_limit": ("resources", "limits", "pids"),
    "scale": ("replicas",),
}
"""Keys of a service that repeat one under `deploy`."""

# A swarm follows these policies.
_PULL_POLICIES = frozenset(("always", "missing", "if_not_present"))


def normalize(project: model.Project) -> None:
    """Normalize the services of a project."""
    _drop_inactive(project)
    for name, service in project.services.items():
        _move_to_deploy(project, name, service)
        service["volumes"] = [*service.get("volumes", []), *service.pop("tmpfs", [])]
        is_stack = project.dialect is model.Dialect.STACK
        try:
            for key in ("command", "entrypoint"):
                if isinstance(service.get(key), str):
                    with errors.under(key):
                        service[key] = short_syntax.split_command(
                            service[key], comments=is_stack
                        )
            if not is_stack:
                for volume in service["volumes"]:
                    volume["target"] = posixpath.normpath(volume.get("target", ""))
                env_files.resolve(service, project.options.environment, literal=False)
        except errors.Refusal as refusal:
            raise project.refuse(
                ("services", name, *refusal.path), refusal.text
            ) from refusal
        policy = service.pop("pull_policy", "missing")
        if policy not in _PULL_POLICIES and not (
            policy == "build" and "build" in service
        ):
            reason = "a swarm node pulls an image if, and only if, it does not have the digest"
            project.ignore(("services", name, "pull_policy"), reason)
    _order(project)


def _drop_inactive(project: model.Project) -> None:
    active = project.options.profiles
    for name, service in list(project.services.items()):
        profiles = service.pop("profiles", [])
        project.profiles.update(profiles)
        if profiles and not active.intersection(profiles) and "*" not in active:
            project.ignore(
                ("services", name),
                f"none of its profiles {', '.join(profiles)} is active",
            )
            del project.services[name]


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
        if group.setdefault(last, value) != value:
            text = (
                f"must agree with {last} under deploy; got {value} and {group[last]}."
            )
            raise project.refuse(("services", name, key), text)
    resources = deploy.get("resources", {})
    reservations = {**resources.get("reservations", {})}
    keys = ("deploy", "resources", "reservations", "devices")
    devices = _count_devices(
        project, ("services", name, *keys), reservations.pop("devices", [])
    )
    devices += _count_devices(
        project, ("services", name, "gpus"), service.pop("gpus", [])
    )
    if devices:
        reservations["generic_resources"] = [
            *reservations.get("generic_resources", []),
            *devices,
        ]
        deploy["resources"] = {**resources, "reservations": reservations}
    if deploy:
        service["deploy"] = deploy


def _count_devices(
    project: model.Project, path: errors.Path, requests: list[dict[str, Any]]
) -> list[dict[str, Any]]:
    """Return generic resources, by which a swarm counts devices.

    The kind is the name that the nodes' engines give the resource: NVIDIA-GPU for that
    driver, else the first capability.
    """
    resources = []
    for index, request in enumerate(requests):
        capabilities = request.get("capabilities") or ["gpu"]
        kind = "NVIDIA-GPU" if request.get("driver") == "nvidia" else capabilities[0]
        # A swarm cannot choose devices by their ids.
        count = len(request.get("device_ids", [])) or request.get("count", "all")
        if count == "all" or count < 0:
            text = (
                "must be a number, since a swarm cannot assign all devices of a node."
            )
            raise project.refuse((*path, index, "count"), text)
        resources.append({"discrete_resource_spec": {"kind": kind, "value": count}})
    return resources


def _order(project: model.Project) -> None:
    """Give each service the conditions of the services that it waits for.

    `docker stack deploy` accepts circles and unknown names, and so does the stack dialect.
    """
    is_stack = project.dialect is model.Dialect.STACK
    dependencies: dict[str, dict[str, str]] = {}
    for name, service in project.services.items():
        dependencies[name] = {}
        for dependency, entry in service.pop("depends_on", {}).items():
            path: errors.Path = ("services", name, "depends_on", dependency)
            if dependency in project.services:
                dependencies[name][dependency] = (entry or {}).get(
                    "condition", "service_started"
                )
                if entry and entry.get("restart"):
                    project.ignore(
                        (*path, "restart"),
                        "a swarm does not restart a service because of another one",
                    )
            elif not is_stack and (entry or {}).get("required", True):
                text = (
                    "must name a service with an active profile; "
                    f"{errors.show(dependency)} is not one."
                )
                raise project.refuse(path, text)
    try:
        graphlib.TopologicalSorter(dependencies).prepare()
    except graphlib.CycleError as error:
        if is_stack:
            return
        cycle = error.args[1][:0:-1]
        # Start with the service that comes first in the file.
        start = cycle.index(min(cycle, key=list(dependencies).index))
        cycle = [*cycle[start:], *cycle[: start + 1]]
        text = f"must not form a cycle; got {' -> '.join(cycle)}."
        raise project.refuse(("services", cycle[0], "depends_on"), text) from error
    project.dependencies = {
        name: conditions for name, conditions in dependencies.items() if conditions
    }

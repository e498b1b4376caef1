"""The disk that outlives its host. Pure.

This module knows which services can keep their volumes there, and how their specs say so.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, automation, constraints

LABEL = "azure-swarm.volumes"
"""The label of the node that has the disk. Only `AttachedDisk` sets it."""
FOLDER = "/var/lib/azure-swarm/volumes"
"""Where the disk is mounted. It has a folder for each volume."""
_CONSTRAINT = f"node.labels.{LABEL}==true"
_PAUSE = f"node.labels.{LABEL}==moving"
# Swarm fills in templates such as {{.Task.Slot}} when a task starts.
_PLAIN_NAME = re.compile(r"[\w.-]+", re.ASCII)


def list_mounts(spec: ApiObject) -> list[Any]:
    """List the mounts of a ServiceSpec."""
    container = spec["TaskTemplate"].get("ContainerSpec") or {}
    return container.get("Mounts") or []


def list_volumes(spec: ApiObject) -> list[str]:
    """List the volumes of a service that are on the disk, or could move there.

    The local driver keeps the latter in a folder of its own.
    """
    volumes = [mount["Source"] for mount in list_mounts(spec) if is_plain(mount)]
    return list(dict.fromkeys(volumes))


def collect_volumes(services: Mapping[str, Sequence[str]]) -> set[str]:
    """Return all volumes, given the volumes of each service."""
    return {volume for volumes in services.values() for volume in volumes}


def get_driver(mount: ApiObject) -> tuple[str, ApiObject]:
    """Return the driver of a mount's volume, and its options."""
    driver = (mount.get("VolumeOptions") or {}).get("DriverConfig") or {}
    return driver.get("Name") or "local", driver.get("Options") or {}


def is_plain(mount: ApiObject) -> bool:
    """True for a named volume of the local driver, without options or with the disk's."""
    name = str(mount.get("Source") or "")
    driver, options = get_driver(mount)
    return (
        driver == "local"
        and options in ({}, _make_options(name))
        and mount.get("Type") == "volume"
        and _PLAIN_NAME.fullmatch(name) is not None
    )


def _make_options(volume: str) -> dict[str, str]:
    """Return the options that make the local driver use a folder of the disk.

    Without the disk, no task starts.
    """
    return {"type": "none", "o": "bind", "device": f"{FOLDER}/{volume}"}


def find_obstacle(spec: ApiObject) -> str:
    """Return why the volumes of a service cannot be on the disk, or an empty string.

    The disk is on one host at a time, and nothing may write there while it moves.
    """
    mode = spec.get("Mode") or {}
    if "Global" in mode or "GlobalJob" in mode:
        return "it runs on every node"

    job = mode.get("ReplicatedJob") or {}
    at_once = job.get("MaxConcurrent", 1)
    if automation.awaits_schedule(spec):
        at_once = automation.get_run_size(spec)
    if at_once > 1:
        return f"it has {at_once} tasks at once"

    allowed = automation.find_range(spec)
    if allowed and allowed.high > 1:
        return f"it has up to {allowed.high} tasks"

    replicated = mode.get("Replicated") or {}
    replicas = replicated.get("Replicas", 1)
    if replicas > 1:
        return f"it has {replicas} tasks"

    for field in ("UpdateConfig", "RollbackConfig"):
        config = spec.get(field) or {}
        if config.get("Order") == "start-first":
            return "its updates start a second task before the first one ends"
    return ""


def explain_absence(spec: ApiObject) -> str:
    """Return why a service with volumes does not follow the disk."""
    if obstacle := find_obstacle(spec):
        return obstacle
    return (
        "it, or a service with the same volume, "
        "cannot run or does not fit where the disk is"
    )


def follow(spec: dict[str, Any]) -> None:
    """Put the volumes of a service on the disk, and the service on the disk's node."""
    container = spec["TaskTemplate"]["ContainerSpec"]
    for mount in container["Mounts"]:
        if is_plain(mount):
            driver = {"Name": "local", "Options": _make_options(mount["Source"])}
            options = mount.get("VolumeOptions") or {}
            mount["VolumeOptions"] = {**options, "DriverConfig": driver}
    constraints.replace_constraints(spec, (_CONSTRAINT, _PAUSE), [_CONSTRAINT])


def pause(spec: dict[str, Any]) -> None:
    """Put the volumes of a service on the disk, but let no node run it.

    A service that is new to the disk is also reduced to one task, which stops before
    its successor starts. Otherwise swarm would keep old tasks until a new one runs.
    """
    follow(spec)
    constraints.replace_constraints(spec, (), [_PAUSE])

    replicated = spec["Mode"].get("Replicated") or {}
    if (replicated.get("Replicas") or 0) > 1:
        replicated["Replicas"] = 1
    update = spec.get("UpdateConfig") or {}
    if update.get("Order") == "start-first":
        update["Order"] = "stop-first"


def follows(spec: ApiObject) -> bool:
    """True if a service runs where the disk is."""
    return _CONSTRAINT in constraints.list_constraints(spec)


def is_paused(spec: ApiObject) -> bool:
    """True if a service waits for its disk, also after an interrupted run."""
    return _PAUSE in constraints.list_constraints(spec)


def is_on(node: ApiObject) -> bool:
    """True if a node has the disk."""
    labels = node["Spec"].get("Labels") or {}
    return LABEL in labels


def set_label(spec: dict[str, Any], *, wanted: bool) -> None:
    """Say in a NodeSpec whether the node has the disk."""
    labels = drop_label(spec.get("Labels"))
    if wanted:
        labels[LABEL] = "true"
    spec["Labels"] = labels


def drop_label(labels: Mapping[str, str] | None) -> dict[str, str]:
    """Return the labels of a node without the disk's own."""
    others = dict(labels or {})
    others.pop(LABEL, None)
    return others


def keep_label(
    present: Mapping[str, str] | None,
    wanted: Mapping[str, str],
) -> dict[str, str]:
    """Return the wanted labels of a node, plus the disk's own if the node has it."""
    labels = dict(wanted)
    if present and LABEL in present:
        labels[LABEL] = present[LABEL]
    return labels

"""The disk that outlives its host. Pure.

This module knows how the specs of services and nodes say so.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, NodeFacts, Service, constraints

LABEL = "azure-swarm.volumes"
"""The label of the node that has the disk. Only `AttachedDisk` sets it."""
FOLDER = "/var/lib/azure-swarm/volumes"
"""Where the disk is mounted. It has a folder for each volume."""
FORMER_HOSTS = "formerHosts"
"""The input of `AttachedDisk` that lists the hosts that `recover` has taken the disk from."""
MOST_GROWN_GIB = 4095
"""Azure does not grow an attached disk past this size, unless it is larger already."""
_CONSTRAINT = f"node.labels.{LABEL}==true"
_PAUSE = f"node.labels.{LABEL}==moving"
# The value of this node label names another label, which leaves the node with the disk.
_DEFERRED = "azure-swarm.leaves-with-disk"
_REPLICAS = "azure-swarm.paused-replicas"
# Swarm fills in templates such as {{.Task.Slot}} when a task starts.
_PLAIN_NAME = re.compile(r"[\w.-]+", re.ASCII)


def list_volumes(spec: ApiObject) -> list[str]:
    """List the volumes of a service that are on the disk, or could move there.

    The local driver keeps the latter in a folder of its own.
    """
    volumes = [mount["Source"] for mount in Service(spec).mounts if is_plain(mount)]
    return list(dict.fromkeys(volumes))


def list_known_volumes(place: Mapping[str, Any]) -> list[str]:
    """List the volumes that the state of an `AttachedDisk` names, including some unused ones."""
    mounted = collect_volumes(place.get("services", {}))
    return sorted(mounted.union(place.get("addedAt") or ()))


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


def follow(spec: dict[str, Any]) -> None:
    """Put the volumes of a service on the disk, and the service on the disk's node."""
    for mount in Service(spec).mounts:
        if is_plain(mount):
            driver = {"Name": "local", "Options": _make_options(mount["Source"])}
            options = mount.get("VolumeOptions") or {}
            mount["VolumeOptions"] = {**options, "DriverConfig": driver}
    constraints.replace_constraints(spec, [_CONSTRAINT], [_CONSTRAINT])


def pause(spec: dict[str, Any]) -> None:
    """Stop all tasks of a service in a way that `resume` takes back.

    The constraint is one that no node satisfies. It alone would be a rolling update,
    which swarm never ends with several tasks, and to which it may roll back later.
    """
    if is_paused(spec):
        return
    constraints.replace_constraints(spec, (), [_PAUSE])
    service = Service(spec)
    if service.mode == "Replicated":
        spec["Labels"] = {**service.labels, _REPLICAS: str(service.replicas)}
        spec["Mode"] = {"Replicated": {"Replicas": 0}}


def resume(spec: dict[str, Any]) -> None:
    """Give a paused service the spec that it had before."""
    constraints.replace_constraints(spec, [_PAUSE], ())
    if replicas := (spec.get("Labels") or {}).pop(_REPLICAS, None):
        spec["Mode"] = {"Replicated": {"Replicas": int(replicas)}}


def follows(spec: ApiObject) -> bool:
    """True if a service runs where the disk is."""
    return _CONSTRAINT in Service(spec).constraints


def is_paused(spec: ApiObject) -> bool:
    """True if a service waits for its disk, also after an interrupted run."""
    return _PAUSE in Service(spec).constraints


def is_on(node: ApiObject) -> bool:
    """True if a node has the disk."""
    return LABEL in NodeFacts(node).labels


def set_label(spec: dict[str, Any], *, wanted: bool) -> None:
    """Say in a NodeSpec whether the node has the disk."""
    labels = drop_label(spec.get("Labels"))
    if wanted:
        labels[LABEL] = "true"
    spec["Labels"] = labels


def drop_label(labels: Mapping[str, str] | None) -> dict[str, str]:
    """Return the labels of a node without the disk's own, and without a deferred label."""
    others = dict(labels or {})
    for key in (LABEL, others.get(_DEFERRED, ""), _DEFERRED):
        others.pop(key, None)
    return others


def defer_removal(
    key: str, present: Mapping[str, str], wanted: Mapping[str, str]
) -> Mapping[str, str]:
    """Return the wanted labels of a node, which keeps the label `key` until the disk leaves."""
    if LABEL in present and key in present and key not in wanted:
        return {**wanted, key: present[key], _DEFERRED: key}
    return wanted


def keep_label(
    present: Mapping[str, str] | None,
    wanted: Mapping[str, str],
) -> dict[str, str]:
    """Return the wanted labels of a node, plus the disk's own if the node has it."""
    labels = dict(wanted)
    if present and LABEL in present:
        labels[LABEL] = present[LABEL]
    return labels

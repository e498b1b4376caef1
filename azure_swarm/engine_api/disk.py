"""The disk that outlives its host: which services can keep their volumes there, and how their specs say so.

Pure.
"""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import constraints

LABEL = "azure-swarm.volumes"
"""The label of the node that has the disk. Only `AttachedDisk` sets it."""
FOLDER = "/var/lib/azure-swarm/volumes"
"""Where the disk is mounted. It has a folder for each volume."""
_CONSTRAINT = f"node.labels.{LABEL}==true"
_PAUSE = f"node.labels.{LABEL}==moving"
# Swarm fills in templates such as {{.Task.Slot}} when a task starts.
_PLAIN_NAME = re.compile(r"[\w.-]+", re.ASCII)


def list_volumes(spec: Mapping[str, Any]) -> list[str]:
    """List the volumes of a service that the local driver keeps in a folder of its own, or on the disk."""
    mounts = (spec["TaskTemplate"].get("ContainerSpec") or {}).get("Mounts") or []
    return list(dict.fromkeys(mount["Source"] for mount in mounts if _is_plain(mount)))


def collect_volumes(services: Mapping[str, Sequence[str]]) -> set[str]:
    """Return all volumes of a map that has them by service."""
    return {volume for volumes in services.values() for volume in volumes}


def _is_plain(mount: Mapping[str, Any]) -> bool:
    name = str(mount.get("Source") or "")
    driver = (mount.get("VolumeOptions") or {}).get("DriverConfig") or {}
    is_local = driver.get("Name", "local") == "local" and driver.get("Options") in (
        None,
        {},
        _make_options(name),
    )
    return (
        mount.get("Type") == "volume"
        and is_local
        and _PLAIN_NAME.fullmatch(name) is not None
    )


def _make_options(volume: str) -> dict[str, str]:
    """Return the options by which the local driver takes a folder of the disk.

    Without the disk, no task starts.
    """
    return {"type": "none", "o": "bind", "device": f"{FOLDER}/{volume}"}


def find_obstacle(spec: Mapping[str, Any]) -> str:
    """Return why the volumes of a service cannot be on the disk, or an empty string.

    The disk is on one host at a time, and nothing may write there while it moves.
    """
    mode = spec.get("Mode") or {}
    if not set(mode) <= {"Replicated"}:
        return "it runs on every node" if "Global" in mode else "it is a job"
    replicas = (mode.get("Replicated") or {}).get("Replicas", 1)
    if replicas > 1:
        return f"it has {replicas} tasks"
    if any(
        (spec.get(config) or {}).get("Order") == "start-first"
        for config in ("UpdateConfig", "RollbackConfig")
    ):
        return "its updates start a second task before the first one ends"
    if (spec["TaskTemplate"].get("RestartPolicy") or {}).get("Condition") == "none":
        return "nothing starts it again when its disk has moved"
    return ""


def explain_absence(spec: Mapping[str, Any]) -> str:
    """Return why a service with volumes does not follow the disk."""
    return (
        find_obstacle(spec)
        or "it, or a service with the same volume, cannot run or does not fit where the disk is"
    )


def follow(spec: dict[str, Any]) -> None:
    """Put the volumes of a service on the disk, and the service where that is."""
    for mount in spec["TaskTemplate"]["ContainerSpec"]["Mounts"]:
        if _is_plain(mount):
            driver = {"Name": "local", "Options": _make_options(mount["Source"])}
            mount["VolumeOptions"] = {
                **(mount.get("VolumeOptions") or {}),
                "DriverConfig": driver,
            }
    constraints.replace_constraints(spec, (_CONSTRAINT, _PAUSE), [_CONSTRAINT])


def pause(spec: dict[str, Any]) -> None:
    """Put the volumes of a service on the disk, but let no node run it.

    One that is new to the disk gets one task that stops first: swarm would keep others
    running until a new one does.
    """
    follow(spec)
    constraints.replace_constraints(spec, (), [_PAUSE])
    if ((spec["Mode"].get("Replicated") or {}).get("Replicas") or 0) > 1:
        spec["Mode"]["Replicated"]["Replicas"] = 1
    if (spec.get("UpdateConfig") or {}).get("Order") == "start-first":
        spec["UpdateConfig"]["Order"] = "stop-first"


def follows(spec: Mapping[str, Any]) -> bool:
    """True if a service runs where the disk is."""
    return _CONSTRAINT in constraints.list_constraints(spec)


def is_paused(spec: Mapping[str, Any]) -> bool:
    """True if a service waits for its disk, also after an interrupted run."""
    return _PAUSE in constraints.list_constraints(spec)


def is_on(node: Mapping[str, Any]) -> bool:
    """True if a node has the disk."""
    return LABEL in (node["Spec"].get("Labels") or {})


def set_label(spec: dict[str, Any], *, wanted: bool) -> None:
    """Say in a NodeSpec whether the node has the disk."""
    spec["Labels"] = drop_label(spec.get("Labels")) | (
        {LABEL: "true"} if wanted else {}
    )


def drop_label(labels: Mapping[str, str] | None) -> dict[str, str]:
    """Return the labels of a node without the disk's own."""
    return {key: value for key, value in (labels or {}).items() if key != LABEL}


def keep_label(
    present: Mapping[str, str] | None, wanted: Mapping[str, str]
) -> dict[str, str]:
    """Return the labels that a node is to have, with the disk's own as it is."""
    return {
        **wanted,
        **{key: value for key, value in (present or {}).items() if key == LABEL},
    }

"""Makes the mounts of an ordinary compose file safe on a swarm, and warns of the rest.

A service that runs already keeps the data that it has: these rules leave its volumes
where the last update has put them.
"""

import hashlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import compose
from azure_swarm.components.host import present
from azure_swarm.engine_api import ApiObject, Service, disk, homes, names

_ORDERED = ("UpdateConfig", "RollbackConfig")


def name_volumes(model: compose.StackSpec) -> None:
    """Name the volumes without a name of services with one task, except caches.

    Swarm would give each task a new one, where Docker Compose keeps it.
    """
    for spec in model.services.values():
        deployed = {}
        for last in present.list_specs(spec["Name"]):
            for mount in Service(last).mounts:
                deployed[mount.get("Target")] = mount.get("Source") or ""

        for mount in Service(spec).mounts:
            if mount["Type"] != "volume" or mount.get("Source"):
                continue
            target = mount["Target"]
            name = _make_name(spec["Name"], target)
            if deployed.get(target) in ("", name):
                is_named = deployed[target] == name
            else:
                is_named = Service(spec).is_single and not homes.is_cache(target)
            if is_named:
                stack = names.get_stack(spec["Labels"])
                mount["Source"] = name
                mount["VolumeOptions"] = {"Labels": {names.STACK_LABEL: stack}}


def _make_name(service: str, target: str) -> str:
    """Return a name such as shop_db.var.lib.mysql, which no other path of it has."""
    parts = [part for part in target.split("/") if part]
    words = [re.sub(r"[^\w-]", "-", part, flags=re.ASCII) for part in parts]
    if words != parts:
        words.append(hashlib.sha256(target.encode()).hexdigest()[:8])
    return ".".join([service, *words])


def stop_first(spec: dict[str, Any]) -> bool:
    """Let the only task that writes to some data end before its successor starts.

    Return whether that changes the spec.
    """
    if not _starts_first(spec) or not homes.list_written(spec):
        return False
    for field in _ORDERED:
        if field in spec:
            spec[field] = {**spec[field], "Order": "stop-first"}
    return True


def _starts_first(spec: ApiObject) -> bool:
    """True if a service with one task has two while it is updated."""
    orders = [(spec.get(field) or {}).get("Order") for field in _ORDERED]
    return Service(spec).is_single and "start-first" in orders


def stays_on_hosts(spec: ApiObject) -> bool:
    """True if a service runs with `start-first` and its volumes on hosts.

    Its updates may have left files on several hosts, and only its owner knows which count.
    """
    if not _starts_first(spec) or homes.is_tied_to_storage(spec):
        return False
    return any(map(_has_volume_on_hosts, present.list_specs(spec["Name"])))


def _has_volume_on_hosts(spec: ApiObject) -> bool:
    return bool(disk.list_volumes(spec)) and not disk.follows(spec)


def has_used_hosts(models: Mapping[str, compose.StackSpec]) -> bool:
    """True if a service runs with a volume on hosts that it could have on the disk."""
    for model in models.values():
        for spec in model.services.values():
            for last in present.list_specs(spec["Name"]):
                if _has_volume_on_hosts(last) and homes.can_follow_disk(last):
                    return True
    return False


def changes_volumes(spec: ApiObject) -> bool:
    """True if a service gets other volumes than it had, or has them in another place."""

    def read(spec: ApiObject) -> set[tuple[str, homes.Kind]]:
        return {(home.data, home.kind) for home in homes.list_homes(spec) if home.data}

    before = [read(last) for last in present.list_specs(spec["Name"])] or [set()]
    return any(volumes != read(spec) for volumes in before)


def list_sharers(model: compose.StackSpec, spec: ApiObject) -> list[str] | None:
    """List the other services with a service's data on hosts; None if it has none there."""
    own = set(homes.list_data(spec, homes.Kind.HOST))
    if not own:
        return None
    return [
        other["Name"]
        for other in model.services.values()
        if other["Name"] != spec["Name"]
        and own.intersection(homes.list_data(other, homes.Kind.HOST))
    ]


def list_warnings(spec: ApiObject, missing_disk: str) -> Iterator[str]:
    """List the volumes of a service that are in no backup, as ends of sentences.

    If there can be no disk, `missing_disk` says how to get one. `compose` has warned of
    the hosts' folders already.
    """
    folders = {
        mount.get("Target")
        for mount in Service(spec).mounts
        if homes.find_folder(mount)
    }
    alike: dict[tuple[homes.Kind, str, str], list[str]] = {}
    for home in homes.list_homes(spec):
        if home.target in folders or not (home.kind is homes.Kind.HOST or home.advice):
            continue
        reason = home.reason
        advice = home.advice
        if home.data in disk.list_volumes(spec) and homes.can_follow_disk(spec):
            if missing_disk:
                reason = "there is no disk for volumes"
                advice = missing_disk
            elif stays_on_hosts(spec):
                reason = "it has run with 'order: start-first'"
                advice = "write 'order: stop-first'"
        what = f"'{home.data}'" if home.data else f"at {home.target}"
        alike.setdefault((home.kind, reason, advice), []).append(what)

    for (kind, reason, advice), found in alike.items():
        volumes = f"volume{'s' * (len(found) > 1)} {', '.join(found)}"
        if kind is homes.Kind.NOWHERE:
            risk = f"begins each task with empty {volumes}"
        elif not Service(spec).is_single:
            risk = f"has separate files in {volumes} on each host, in no backup"
        else:
            risk = f"keeps {volumes} on its host, in no backup"
        remedy = f"; to change that, {advice}" if advice else ""
        yield f"{risk}, since {reason}{remedy}."

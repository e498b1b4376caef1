"""Adapts a compose file's mounts to keep data safe on a swarm, and warns of remaining risks.

A service that is already deployed keeps its data: these rules leave its volumes where the
last update put them.
"""

from collections.abc import Iterator, Mapping

from azure_swarm import compose
from azure_swarm.components import last_update
from azure_swarm.components.swarm.services import update_order
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    automation,
    disk,
    homes,
    mounts,
)


def stays_on_hosts(spec: ApiObject) -> bool:
    """True if a deployed `start-first` service must keep its volumes on the hosts' local disks.

    Its updates may have left files on several hosts, and only the user knows which copy is
    valid.
    """
    if not update_order.doubles_task(spec) or homes.is_tied_to_storage(spec):
        return False
    return any(map(_has_volume_on_hosts, last_update.list_specs(spec["Name"])))


def _has_volume_on_hosts(spec: ApiObject) -> bool:
    return bool(disk.list_volumes(spec)) and not disk.follows(spec)


def has_used_hosts(models: Mapping[str, compose.StackSpec]) -> bool:
    """True if a deployed service has a host-local volume that could move to the data disk."""
    for model in models.values():
        for spec in model.services.values():
            for last in last_update.list_specs(spec["Name"]):
                if _has_volume_on_hosts(last) and homes.can_follow_disk(last):
                    return True
    return False


def changes_volumes(spec: ApiObject) -> bool:
    """True if a service's volumes or their storage locations differ from the last update."""

    def read(spec: ApiObject) -> set[tuple[str, homes.Kind]]:
        return {(home.data, home.kind) for home in homes.list_homes(spec) if home.data}

    before = [read(last) for last in last_update.list_specs(spec["Name"])] or [set()]
    return any(volumes != read(spec) for volumes in before)


def list_sharers(model: compose.StackSpec, spec: ApiObject) -> list[str] | None:
    """List the other services that share a service's host-local data.

    Return None if the service has no host-local data.
    """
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
    """List warnings about a service's volumes that are not backed up.

    Each warning is a sentence fragment that follows the service's name. If the cluster
    cannot have a data disk, `missing_disk` says how to enable it. Bind mounts are skipped,
    because the `compose` package has already warned about them.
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
                reason = "there is no data disk"
                advice = missing_disk
            elif stays_on_hosts(spec):
                reason = "it was deployed with 'order: start-first'"
                advice = "write 'order: stop-first'"
        what = f"'{home.data}'" if home.data else f"at {home.target}"
        alike.setdefault((home.kind, reason, advice), []).append(what)

    for (kind, reason, advice), found in alike.items():
        volumes = f"volume{'s' * (len(found) > 1)} {', '.join(found)}"
        if kind is homes.Kind.NOWHERE:
            risk = f"begins each task with empty {volumes}"
        elif not Service(spec).is_single:
            risk = f"has separate files in {volumes} on each host, without backups"
        else:
            risk = f"keeps {volumes} on its host, without backups"
        remedy = f". To change that, {advice}" if advice else ""
        yield f"{risk}, since {reason}{remedy}."

    for home in homes.list_off_disk(spec) if Service(spec).is_single else ():
        is_generated = mounts.has_generated_name(spec["Name"], home)
        if is_generated and not automation.find_schedule(spec):
            yield (
                f"is pinned to the host with its volume at {home.target}, so it cannot fail "
                f"over. If those files are disposable, {homes.advise_ephemeral(home.target)}."
            )

"""Selects the volumes that the data disk stores, and edits their services to use it."""

import dataclasses
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from azure_swarm import compose, wording
from azure_swarm.components import inputs, last_update
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.services import placement
from azure_swarm.components.swarm.volumes import storage
from azure_swarm.engine_api import Service, disk, homes


def find_host(hosts: Sequence[plans.HostPlan]) -> plans.HostPlan | None:
    """Return the host for the data disk, or None unless exactly one has the `storage` label."""
    labelled = [host for host in hosts if homes.STORAGE_LABEL in host.labels]
    return labelled[0] if len(labelled) == 1 else None


def label_host(hosts: Sequence[plans.HostPlan]) -> list[plans.HostPlan]:
    """Return the hosts with the data disk's node label added, for use in placement checks."""
    found = find_host(hosts)
    return [add_label(host, disk.LABEL) if host is found else host for host in hosts]


def add_label(host: plans.HostPlan, label: str) -> plans.HostPlan:
    """Return a host with a node label set to true."""
    return dataclasses.replace(host, labels={**host.labels, label: "true"})


def put_on_disk(
    models: Mapping[str, compose.StackSpec],
    hosts: Sequence[plans.HostPlan],
    fixed: Collection[str] = (),
) -> dict[str, list[str]]:
    """Edit eligible services' specs to use the data disk, and return their volumes by service.

    The other services keep host-local volumes, and the `storage` module warns about them. The
    `fixed` services have their deployed specs, and stay where they are.
    """
    found = find_host(hosts)
    if found is None:
        return {}
    host = dataclasses.replace(found, drained=False)

    specs = {}
    used = {}
    for model in models.values():
        for spec in model.services.values():
            specs[spec["Name"]] = spec
            if volumes := disk.list_volumes(spec):
                used[spec["Name"]] = volumes

    # The host's capacity minus the reservations of global services. An unknown VM size has
    # no limit.
    free = placement.find_offer(host)
    for spec in specs.values():
        if Service(spec).is_daemon and placement.can_run(spec, host):
            free = _reserve(free, spec)

    followers = []
    # Services that already use the data disk have priority for that capacity.
    for name in sorted(used, key=_is_new_to_disk):
        spec = specs[name]
        if name in fixed and not disk.follows(spec):
            continue
        if not homes.can_follow_disk(spec) or storage.stays_on_hosts(spec):
            continue
        if name not in fixed and not placement.can_run(spec, host):
            continue
        left = _reserve(free, spec)
        if all(amount >= 0 for amount in left.values()):
            free = left
            followers.append(name)

    # If one service must keep a volume host-local, every service that shares the volume
    # stays off the data disk too.
    while True:
        staying = set().union(*(used[name] for name in used if name not in followers))
        remaining = [name for name in followers if staying.isdisjoint(used[name])]
        if remaining == followers:
            break
        followers = remaining

    if followers and found.drained:
        raise inputs.ComponentError(
            f"Host '{found.name}' cannot be drained while it stores the volumes of "
            f"{', '.join(followers)}. "
            f"Choose another {wording.spell('storageHost')} in the same update."
        )
    for name in followers:
        disk.follow(specs[name])
    return index_volumes(models)


def index_volumes(models: Mapping[str, compose.StackSpec]) -> dict[str, list[str]]:
    """Return the volumes that the services mount from the data disk, by service name."""
    specs = [spec for model in models.values() for spec in model.services.values()]
    return {
        spec["Name"]: volumes
        for spec in filter(disk.follows, specs)
        if (volumes := homes.list_data(spec, homes.Kind.DISK))
    }


def _is_new_to_disk(service: str) -> bool:
    return not any(map(disk.follows, last_update.list_specs(service)))


def _reserve(
    free: Mapping[str, float],
    spec: Mapping[str, Any],
) -> dict[str, float]:
    """Return the CPU and memory that remain after subtracting a service's reservations."""
    service = Service(spec)
    tasks = max(service.tasks.high, 1)
    return {key: free[key] - tasks * service.get_reserved(key) for key in free}


def put_listed_on_disk(
    model: compose.StackSpec,
    listed: Mapping[str, Sequence[str]],
    host: plans.HostPlan,
) -> None:
    """Edit the services that `VolumeDisk` lists to use the data disk on `host`.

    Raise a `ComponentError` if a listed volume would stay on a host, or if a service would get
    a volume that nobody copies to the disk.
    """
    stored = disk.collect_volumes(listed)
    for key, spec in model.services.items():
        name = spec["Name"]
        used = disk.list_volumes(spec)
        is_meant = name in listed or key in listed or stored.intersection(used)
        if not used or not is_meant or disk.follows(spec):
            continue
        if not homes.can_follow_disk(spec) or not placement.can_run(spec, host):
            raise inputs.ComponentError(
                f"Service '{name}' cannot use the data disk, because its mode, replicas or "
                f"placement do not keep it on {host.name}. Change them, or remove "
                f"{', '.join(used)} from the input services of VolumeDisk."
            )
        if set(used) != set(listed.get(name, ())):
            raise inputs.ComponentError(
                f"The data disk stores all volumes of a service or none. Set services[{name!r}] "
                f"of VolumeDisk to {used}."
            )
        disk.follow(spec)

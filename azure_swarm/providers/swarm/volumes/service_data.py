"""Prevents a service from being separated from its data when it is created or updated.

Swarm may start a task on any suitable node. A single-task service with host-local data is
therefore pinned to that host by a placement constraint, which spec comparisons ignore.
"""

import functools
import math
from collections.abc import Collection

from azure_swarm.boot import host_names
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    automation,
    constraints,
    disk,
    homes,
    mounts,
    names,
    rollout_status,
)
from azure_swarm.engine_api.nodes import read_hostname
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import changes, convergence
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    ignore_missing,
)
from azure_swarm.providers.swarm.volumes import (
    anonymous_volumes,
    copies,
    data_loss,
    disk_services,
    empty_volumes,
    mount_changes,
)
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk


async def check(
    client: SwarmClient,
    context: kit.Context,
    inputs: kit.Plain,
    spec: ApiObject,
) -> None:
    """Raise a `ResourceError` if a new spec would separate a service from its data."""
    await check_paths(client, context, inputs["name"], spec, client.planned_mounts)
    if _is_off_disk(spec):
        await _judge(client, context, inputs, spec)


async def check_paths(
    client: SwarmClient,
    context: kit.Context,
    name: str,
    spec: ApiObject,
    awaiting_copies: Collection[str] = (),
) -> None:
    """Raise a `ResourceError` if a service's new spec would lose the files at a container path.

    In a preview, `awaiting_copies` names the services whose mount changes the `Swarm` resource
    has already checked. Their files need not be copied yet.
    """
    if kit.contains_unknown([name, Service(spec).mounts]):
        return
    facts = await _read_service(client, name)
    service = facts.find_service(name)
    if service is None:
        return
    if name not in awaiting_copies and not mounts.have_same_sources(service, spec):
        warn = data_loss.ignore if name in client.planned_mounts else context.warn
        facts = await copies.read_swarm(client)
        await mount_changes.refuse_uncopied(client, facts, service, spec, warn)

    if _ends_tasks(spec, service["Spec"]):
        discarded = [
            volume
            for volume in await anonymous_volumes.list_guarded(client, facts, [service])
            if not volume.is_replaced({name: spec})
            and not homes.is_ephemeral(spec, volume.path)
        ]
        await anonymous_volumes.refuse_loss(
            client, discarded, "this update", context.warn
        )


def _ends_tasks(spec: ApiObject, live: ApiObject) -> bool:
    """True if a new spec restarts a service's task, changes its mode, or scales it away from 1.

    Scaling up counts, because only single-task services have their anonymous volumes protected.
    """
    wanted = Service(spec)
    if wanted.mode != Service(live).mode or wanted.tasks.high != 1:
        return True
    return changes.restarts_tasks(spec, live)


async def _read_service(client: SwarmClient, name: str) -> copies.Facts:
    """Read a service, its tasks and the nodes, if it was in this run's first list of services."""
    for listed in await client.read_shared("/services", math.inf):
        if listed["Spec"]["Name"] == name:
            found = await ignore_missing(convergence.read_service(client, listed["ID"]))
            if found:
                service, tasks, nodes = found
                return copies.Facts([service], tasks, nodes)
    return copies.Facts([], [], [])


async def warn_of_anonymous(
    client: SwarmClient, context: kit.Context, service_id: str
) -> None:
    """Warn if a deployed task has an anonymous volume, for example from an unreadable image."""
    service, tasks, nodes = await convergence.poll_service(client, service_id)
    facts = copies.Facts([service], tasks, nodes)
    for volume in await anonymous_volumes.list_guarded(client, facts, [service]):
        context.warn(f"{volume.describe_loss('the next restart').text}.")


async def _set_owners(client: SwarmClient, spec: ApiObject) -> None:
    """Make a service's numeric `user` the owner of its empty `nocopy` volumes on the data disk.

    Without `nocopy`, Docker takes the owner from the image.
    """
    owner = mounts.find_owner(Service(spec).container.get("User"))
    for mount in Service(spec).volumes if owner and disk.follows(spec) else ():
        is_writable = disk.is_plain(mount) and not mount.get("ReadOnly")
        if is_writable and mount["VolumeOptions"].get("NoCopy"):
            for node in filter(disk.is_on, await client.list_node_objects()):
                await HostDisk(client, read_hostname(node)).set_owner(
                    mount["Source"], owner
                )


async def _judge(
    client: SwarmClient,
    context: kit.Context,
    inputs: kit.Plain,
    spec: ApiObject,
) -> tuple[copies.Facts, list[str]]:
    """Check a service's new spec, and raise a `ResourceError` if it would lose data.

    Returns the observed swarm state, and the volumes and bind mounts that the service will
    newly use outside the data disk.
    """
    facts = await copies.read_swarm(client)
    new = [home.data for home in data_loss.list_new_homes(facts, inputs["name"], spec)]
    facts = await copies.ask_hosts(client, facts, new)
    sharers = inputs.get("sharedWith", ())
    losses = data_loss.judge_service(facts, inputs["name"], spec, sharers)
    await empty_volumes.refuse_loss(client, facts, losses, context.warn)

    # `_leave_disk` cannot clean up an unreachable host. That host's volume would still
    # point to the data disk, whether or not the disk is attached there.
    followed = list(filter(facts.list_followers, new))
    for host in sorted(facts.silent):
        if followed and host_names.matches_any(host, client.planned_hosts):
            raise kit.ResourceError(
                f"Volume '{followed[0]}' cannot leave the data disk while host '{host}' is "
                "unreachable. Bring the host back, or replace it."
            )
    return facts, new


async def prepare(
    client: SwarmClient,
    context: kit.Context,
    inputs: kit.Plain,
    spec: ApiObject,
) -> str:
    """Check a service's new spec for data loss, and prepare its new volumes and bind mounts.

    Stops replaced services that still write to them, and unlinks volumes that move off the
    data disk. Returns the host to pin the service to, or an empty string if it needs no
    pinning.
    """
    await check_paths(client, context, inputs["name"], spec)
    await _set_owners(client, spec)
    if not _is_off_disk(spec):
        return ""
    # Services that share a volume move off the data disk together.
    async with client.data_lock:
        facts, new = await _judge(client, context, inputs, spec)
        await _stop_replaced(client, context, facts, inputs, new)
        for volume in new:
            await _leave_disk(client, context, facts, volume)
    return _choose_host(client, facts, facts.find_service(inputs["name"]), spec)


async def _stop_replaced(
    client: SwarmClient,
    context: kit.Context,
    facts: copies.Facts,
    inputs: kit.Plain,
    data: Collection[str],
) -> None:
    """Stop the application's other services that write to this data, except for `sharedWith`.

    This is needed after a rename, because Pulumi deletes the old service only after its
    replacement has started.
    """
    if "sharedWith" not in inputs:
        return
    written = set(data).intersection(homes.list_written(inputs["spec"]))
    meant = [inputs["name"], *inputs["sharedWith"]]
    stack = names.get_stack(inputs["spec"].get("Labels"))

    def writes(spec: ApiObject) -> bool:
        return not written.isdisjoint(homes.list_written(spec))

    replaced = [
        service
        for service in facts.services
        if service["Spec"]["Name"] not in meant
        and names.get_stack(service["Spec"].get("Labels")) == stack
        and writes(service["Spec"])
    ]
    await disk_services.stop(client, context, replaced, writes)


async def _leave_disk(
    client: SwarmClient,
    context: kit.Context,
    facts: copies.Facts,
    volume: str,
) -> None:
    """Remove a Docker volume from every host where it points to the data disk.

    Docker would otherwise ignore the volume's new options. Services that mount it from the
    disk are stopped first, and the files stay on the disk.
    """

    def follows(spec: ApiObject) -> bool:
        return volume in homes.list_data(spec, homes.Kind.DISK)

    hosts = facts.list_seen("link", volume)
    if hosts:
        await disk_services.stop(client, context, facts.list_followers(volume), follows)
    for host in hosts:
        await HostDisk(client, host).unlink([volume])


def _is_off_disk(spec: ApiObject) -> bool:
    """True if a service is known to have volumes or bind-mounted data outside the data disk."""
    service = Service(spec)
    if not service.has_known_placement or kit.contains_unknown(service.mounts):
        return False
    return bool(homes.list_off_disk(spec))


def _list_guarded(client: SwarmClient, spec: ApiObject) -> list[str]:
    """List the local volumes and bind mounts that require pinning a service to their host."""
    service = Service(spec)
    is_single = not service.is_on_every_node and service.tasks.high == 1
    if not is_single or disk.follows(spec) or automation.find_schedule(spec):
        return []
    allowed = client.options.allow_data_loss
    on_hosts = homes.list_data(spec, homes.Kind.HOST)
    return [data for data in on_hosts if not data_loss.is_allowed(data, allowed)]


async def may_leave(
    client: SwarmClient, facts: copies.Facts, service: ApiObject, host: str
) -> bool:
    """True if a single-task service has volumes that tie it to a host, but all are empty."""
    if host not in (constraints.find_pin(service), *facts.list_running(service)):
        return False
    results = [
        await empty_volumes.may_abandon(client, facts, data, host)
        for data in _list_guarded(client, service["Spec"])
    ]
    return bool(results) and all(results)


def _choose_host(
    client: SwarmClient,
    facts: copies.Facts,
    service: ApiObject | None,
    spec: ApiObject,
) -> str:
    """Return the host to pin a service to, so that it stays with its host-local data.

    Returns an empty string if swarm may choose freely, or if an unpinned service has at
    most one suitable host.
    """
    guarded = _list_guarded(client, spec)
    suitable = copies.list_suitable(spec, facts.nodes)
    pinned = constraints.find_pin(service["Spec"]) if service else ""
    if not guarded or (len(suitable) < 2 and not pinned):
        return ""

    hosts = []
    if service is not None and homes.list_data(service["Spec"], homes.Kind.HOST):
        hosts = [pinned, *facts.list_used(service)]
    for data in guarded:
        hosts += data_loss.list_candidates(facts, data)
    if facts.leaving.intersection(suitable):
        # Swarm might choose a host that this `up` deletes.
        hosts += [host for host in suitable if host not in facts.leaving]
    # An interrupted `up` may have begun to drain a host whose volumes are empty.
    active = map(read_hostname, filter(constraints.takes_tasks, facts.nodes))
    usable = set(suitable) - facts.leaving.difference(active)
    return next((host for host in hosts if host in usable), "")


async def find_drift(
    client: SwarmClient,
    context: kit.Context,
    service_id: str,
    spec: ApiObject,
    live: ApiObject,
) -> bool:
    """True if a service's live placement does not match where its data is stored.

    Either the constraint that pins it to a host must change, or it is still tied to the
    data disk although the desired spec does not use that disk, or an interrupted `up` has
    switched it to another volume.
    """
    if not mounts.have_same_sources(live, spec):
        return True
    if disk.is_paused(live) or disk.follows(live):
        return not disk.follows(spec)
    pinned = constraints.find_pin(live)
    if not pinned and not _list_guarded(client, spec):
        return False

    host = await _find_new_pin(client, service_id, spec)
    if host:
        context.info(
            f"Service '{live['Name']}' is pinned to {host}, which stores its data. "
            "This does not restart any task."
        )
    return host is not None


async def pin(client: SwarmClient, service_id: str, spec: ApiObject) -> None:
    """Pin a single-task service with host-local data to the host where swarm has placed it."""
    if not _list_guarded(client, spec):
        return
    if host := await _find_new_pin(client, service_id, spec):
        alter = functools.partial(constraints.pin, host=host)
        await client.change(f"/services/{service_id}", alter)


async def _find_new_pin(
    client: SwarmClient,
    service_id: str,
    spec: ApiObject,
) -> str | None:
    """Return the host that a live service must be pinned to, or None if no change is needed.

    An empty string means that the service must be unpinned.
    """
    service, tasks, nodes = await convergence.read_service(client, service_id)
    # A finished one-off job would run again after any update.
    if rollout_status.runs_once(service, tasks):
        return None
    facts = copies.Facts([service], tasks, nodes)
    host = _choose_host(client, facts, service, spec)
    return None if host == constraints.find_pin(service["Spec"]) else host

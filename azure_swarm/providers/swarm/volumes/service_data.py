"""Keeps a service with its data while it is created or updated.

Swarm may start any task on any suitable node. So the only task of a service with data
on a host is pinned there, by a constraint that no comparison of specs sees.
"""

import dataclasses
import functools
from collections.abc import Collection, Sequence

from azure_swarm.engine_api import (
    ApiObject,
    automation,
    constraints,
    disk,
    homes,
    names,
)
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence, judgement
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import copies, data_loss


@dataclasses.dataclass(frozen=True)
class Plan:
    """What a new spec needs, so that its service finds its data."""

    host: str = ""
    """The host that the service is pinned to; empty for none."""
    replaced: Sequence[ApiObject] = ()
    """The services that must stop first, since this one takes over their data."""


async def plan(
    client: SwarmClient,
    context: kit.Context,
    inputs: kit.Plain,
    spec: ApiObject,
) -> Plan:
    """Plan the write of a spec. Raise a `ResourceError` if it would lose data."""
    if not _is_off_disk(spec):
        return Plan()

    facts = await copies.read_swarm(client)
    service = facts.find_service(inputs["name"])
    new = data_loss.list_new_homes(spec, service and service["Spec"])
    facts = await copies.ask_hosts(client, facts, [home.data for home in new])
    sharers = inputs.get("sharedWith")
    losses = data_loss.judge_service(facts, inputs["name"], spec, sharers or ())
    data_loss.refuse(list(losses), client.options.allow_data_loss, context.warn)

    host = _choose_host(client, facts, service, spec)
    if sharers is None:
        return Plan(host)
    gained = {home.data for home in new} & {*homes.list_written(spec)}
    others = _list_writers(facts, spec, gained, [inputs["name"], *sharers])
    return Plan(host, others)


def _is_off_disk(spec: ApiObject) -> bool:
    """True if a service is known to have data on hosts or on a share."""
    parts = [
        disk.list_mounts(spec),
        spec["TaskTemplate"].get("Placement"),
        spec.get("Mode"),
    ]
    if kit.contains_unknown(parts):
        return False
    return bool(homes.list_data(spec, homes.Kind.HOST, homes.Kind.SHARE))


def _list_guarded(client: SwarmClient, spec: ApiObject) -> list[str]:
    """List the data on a host that a service is to be pinned to."""
    is_single = not homes.is_global(spec) and homes.count_tasks(spec) == 1
    if not is_single or disk.follows(spec) or automation.find_schedule(spec):
        return []
    allowed = client.options.allow_data_loss
    on_hosts = homes.list_data(spec, homes.Kind.HOST)
    return [data for data in on_hosts if not data_loss.is_allowed(data, allowed)]


def _choose_host(
    client: SwarmClient,
    facts: copies.Facts,
    service: ApiObject | None,
    spec: ApiObject,
) -> str:
    """Return the host to pin a service to; empty if swarm may choose, or has no choice."""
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
    return next((host for host in hosts if host in suitable), "")


def _list_writers(
    facts: copies.Facts,
    spec: ApiObject,
    data: Collection[str],
    known: Collection[str],
) -> list[ApiObject]:
    """List the other services of an application that write to some data, as before a renaming."""
    stack = names.get_stack(spec.get("Labels"))
    return [
        service
        for service in facts.services
        if service["Spec"]["Name"] not in known
        and names.get_stack(service["Spec"].get("Labels")) == stack
        and any(name in data for name in homes.list_written(service["Spec"]))
    ]


async def find_drift(
    client: SwarmClient,
    context: kit.Context,
    service_id: str,
    spec: ApiObject,
    live: ApiObject,
) -> bool:
    """True if a service has another pin than it needs, or waits for the disk in vain."""
    if disk.is_paused(live):
        return not disk.follows(spec)
    pinned = constraints.find_pin(live)
    if not pinned and not _list_guarded(client, spec):
        return False

    host = await _find_new_pin(client, service_id, spec)
    if host:
        context.info(
            f"Service '{live['Name']}' is pinned to {host}, which has its data; "
            "no task restarts for that."
        )
    return host is not None


async def pin(client: SwarmClient, service_id: str, spec: ApiObject) -> None:
    """Pin a service to the host that swarm has chosen for it."""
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
    """Return the host that a live service is to be pinned to; None if all is right."""
    service, tasks, nodes = await convergence.read_service(client, service_id)
    # What has done its work would run again after a write.
    if judgement.runs_once(service, tasks):
        return None
    facts = copies.Facts([service], tasks, nodes)
    host = _choose_host(client, facts, service, spec)
    return None if host == constraints.find_pin(service["Spec"]) else host

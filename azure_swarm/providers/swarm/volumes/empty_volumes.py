"""Lets a service leave a volume behind if the volume is empty or disposable.

Only a host's response proves that a volume is empty. An empty volume still pins its service,
which may write to it at any time.
"""

from collections.abc import Callable, Iterable

from azure_swarm.engine_api import Service, constraints, disk, homes, mounts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import copies, data_loss
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk


async def refuse_loss(
    client: SwarmClient,
    facts: copies.Facts,
    losses: Iterable[data_loss.Loss],
    warn: Callable[[str], None],
) -> None:
    """Refuse data losses as `data_loss.refuse` does, except for empty or disposable volumes."""
    disposable = _list_disposable(client, facts)
    remaining = [
        _add_advice(facts, loss)
        for loss in dict.fromkeys(losses)
        if loss.data not in disposable
        and not await may_abandon(client, facts, loss.data, loss.place)
    ]
    data_loss.refuse(remaining, client.options.allow_data_loss, warn)


async def may_abandon(
    client: SwarmClient, facts: copies.Facts, data: str, place: str
) -> bool:
    """True if a volume has no files on a host, or on `data_loss.DISK`, and its user can move.

    Services that share a volume could end up on different hosts, and a job would run again if
    its pin changed. A bind mount is never inspected.
    """
    users = [item for item in facts.services if data in homes.list_volumes(item)]
    jobs = [item for item in users if Service(item).is_job or facts.is_finished(item)]
    if data.startswith("/") or len(users) > 1 or any(map(constraints.find_pin, jobs)):
        return False
    if place == data_loss.DISK:
        place = min(facts.answering.intersection(facts.disk_hosts), default="")
        data = f"{disk.FOLDER}/{data}"
    # The managers list a host that has just left the swarm as down, but it still responds.
    return bool(place) and await HostDisk(client, place).is_empty(data)


def _list_disposable(client: SwarmClient, facts: copies.Facts) -> set[str]:
    """List the volumes that this update unmounts from paths that it declares ephemeral."""
    planned = client.planned_mounts
    declared = {
        home.data
        for service in facts.services
        for home in homes.list_homes(service)
        if homes.is_ephemeral(planned.get(service["Spec"]["Name"], {}), home.target)
    }
    mounted = (
        home.data for spec in planned.values() for home in homes.list_homes(spec)
    )
    return declared.difference(mounted)


def _add_advice(facts: copies.Facts, loss: data_loss.Loss) -> data_loss.Loss:
    """Mention the `ephemeral` label if it would remove the volume."""
    for service in map(Service, facts.services):
        for home in homes.list_homes(service.source):
            if home.data == loss.data and mounts.has_generated_name(service.name, home):
                label = homes.advise_ephemeral(home.target)
                advice = f"If its files are disposable, {label}"
                return data_loss.Loss(loss.data, f"{loss.text}. {advice}")
    return loss

"""Asks the hosts which files the old and the new storage of a container path contain."""

import asyncio
import contextlib
from collections.abc import Mapping, Sequence

from azure_swarm.engine_api import ApiObject, disk, homes, mounts
from azure_swarm.providers.swarm.transport.hosts import HostUnreachable
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import copies, data_loss
from azure_swarm.providers.swarm.volumes.host_disk import Content, HostDisk

UNKNOWN = Content(fingerprint="unknown")
"""Storage that cannot be inspected is assumed to have files."""
ELSEWHERE = "other storage"
"""Stands in for the host of a volume that cannot be inspected, such as a network share."""


async def find_sources(
    client: SwarmClient,
    facts: copies.Facts,
    location: mounts.Location,
    users: Sequence[ApiObject],
) -> dict[str, Content]:
    """Return the size and fingerprint of the files in the volume or folder that a mount used.

    The result is keyed by host name, or by `data_loss.DISK` for the data disk.
    """
    if location.kind is homes.Kind.DISK:
        return {data_loss.DISK: await _probe_disk(client, facts, location) or UNKNOWN}
    is_plain = disk.is_plain(location.mount)
    if not is_plain and not homes.find_folder(location.mount):
        return {ELSEWHERE: UNKNOWN}

    found = await _probe(client, facts, location.data, location.subpath)
    hosts = [host for service in users for host in facts.list_used(service)]
    used = {host: found.get(host, UNKNOWN) for host in sorted(hosts)}
    if _drop_empty(used) or any(map(facts.list_running, users)):
        return _drop_empty(used) or used
    # Swarm forgets where a stopped service ran.
    unreachable = sorted((facts.answering | facts.silent) - found.keys())
    if holders := _drop_empty(found) or dict.fromkeys(unreachable, UNKNOWN):
        return holders
    if is_plain and facts.list_paused(location.data):
        # An interrupted `up` may have moved the volume to the data disk.
        return {data_loss.DISK: await _probe_disk(client, facts, location) or UNKNOWN}
    return {}


async def find_targets(
    client: SwarmClient,
    facts: copies.Facts,
    location: mounts.Location,
) -> dict[str, Content]:
    """Check whether the destination volume of a file copy already contains files.

    Return their size and fingerprint, keyed by `data_loss.DISK` or by host name. A host's local
    volume of the same name counts, because `up` would move it to the data disk. The result is
    empty if the destination is not on the data disk.
    """
    if location.kind is not homes.Kind.DISK:
        return {}
    found = await _probe(client, facts, location.data, location.subpath)
    # If no host has mounted the disk yet, the check is repeated before the copy.
    found[data_loss.DISK] = await _probe_disk(client, facts, location) or Content()
    return _drop_empty(found)


def _drop_empty(contents: Mapping[str, Content]) -> dict[str, Content]:
    return {place: found for place, found in contents.items() if found.fingerprint}


async def _probe_disk(
    client: SwarmClient,
    facts: copies.Facts,
    location: mounts.Location,
) -> Content | None:
    """Inspect a volume on the data disk. Return None if no reachable host has mounted it."""
    root = f"{disk.FOLDER}/{location.data}"
    found = await _probe(client, facts, root, location.subpath)
    return next(iter(found.values()), None)


async def _probe(
    client: SwarmClient,
    facts: copies.Facts,
    root: str,
    subpath: str,
) -> dict[str, Content]:
    """Return the size and fingerprint of a folder's or volume's files on each reachable host."""
    found = {}

    async def ask(host: str) -> None:
        with contextlib.suppress(HostUnreachable):
            if content := await HostDisk(client, host).probe(root, subpath):
                found[host] = content

    await asyncio.gather(*map(ask, sorted(facts.answering)))
    return dict(sorted(found.items()))

"""Asks the hosts which of the volumes outside the data disk are empty, for `doctor`."""

import asyncio

from azure_swarm.engine_api import homes
from azure_swarm.operate.health.observations import Observation
from azure_swarm.providers.swarm.transport.hosts import CONNECT_SECONDS, Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes.host_disk import HostDisk


async def find(hosts: Hosts, observation: Observation) -> set[tuple[str, str]]:
    """Return the (service, container path) pairs at which every running task's volume is empty."""
    swarm = observation.swarm
    if swarm is None:
        return set()
    client = SwarmClient(hosts, [swarm.manager])
    reachable = {host.name for host in observation.hosts if host.membership}
    empty = set()

    async def check(name: str, home: homes.Home) -> None:
        volumes = [
            (host, home.data)
            for host, mount in swarm.list_volume_mounts(name)
            if mount["Source"] == home.data
        ]
        for volume in swarm.anonymous:
            if (volume.service, volume.path) == (name, home.target):
                volumes.append((volume.host, volume.name))
        results = [
            await HostDisk(client, host).is_empty(source, CONNECT_SECONDS)
            for host, source in volumes
            if host in reachable
        ]
        if all(results) and len(results) >= len(swarm.list_running(name)) > 0:
            empty.add((name, home.target))

    checks = [
        check(name, home)
        for name, spec in swarm.specs.items()
        for home in homes.list_at_risk(swarm.complete_mounts(spec))
    ]
    await asyncio.gather(*checks)
    return empty

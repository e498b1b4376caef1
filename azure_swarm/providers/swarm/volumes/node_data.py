"""Checks that prevent a host's removal until its data is stored elsewhere."""

import dataclasses
from collections.abc import Callable, Collection

from azure_swarm.boot import host_names
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.volumes import copies, data_loss


async def check_change(
    client: SwarmClient,
    before: data_loss.Specs,
    after: data_loss.Specs,
    moving: Collection[str],
    warn: Callable[[str], None],
) -> frozenset[str]:
    """Check a change of hosts for data loss, and return the hosts that it removes.

    Raises a `ResourceError` for any loss that `allowDataLoss` does not permit.
    """
    facts = await copies.read_swarm(client)
    leaving = frozenset(data_loss.list_leaving(facts.nodes, before, after))
    data = [name for service in facts.services for name in facts.list_mounted(service)]
    facts = await copies.ask_hosts(client, facts, data, leaving)
    facts = dataclasses.replace(facts, leaving=leaving)
    losses = list(data_loss.judge_nodes(facts, before, after, moving))
    data_loss.refuse(losses, client.options.allow_data_loss, warn)
    return leaving


async def check_departure(client: SwarmClient, host: str) -> None:
    """Check again for data loss just before `up` removes a host.

    Tasks may have written to the host since the `Swarm` resource's check, which may have
    happened in an earlier run.
    """
    planned = client.planned_hosts
    if planned and not host_names.matches_any(host, planned):
        await check_change(client, {host: {}}, {}, (), warn=lambda _text: None)

"""Calls the provider's functions that read the running swarm, before any service changes."""

from collections.abc import Mapping
from typing import Any, Protocol

import pulumi

from azure_swarm import failures
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import updates


class Cluster(Protocol):
    """The attributes of a `SwarmCluster` with which an application plans its services."""

    provider: sdk.Provider
    managers: list[sdk.SwarmNode]
    update: updates.Update
    platform: str
    follows_tags: bool
    pins_tags: bool


async def invoke(
    cluster: Cluster, token: str, arguments: pulumi.Inputs
) -> Mapping[str, Any]:
    """Query the swarm now, and after the managers' update if the first result is empty.

    That update may unlock the swarm or repair its SSH route. It may also remove nodes
    together with their tasks, so the first query must not wait for it.
    """
    options = pulumi.InvokeOptions(provider=cluster.provider)
    found = await pulumi.runtime.invoke_async(token, arguments, options) or {}
    if any(found.values()) or pulumi.runtime.is_dry_run():
        return found
    managers = await failures.list_succeeded(cluster.managers)
    arguments = {**arguments, "expectsManager": bool(managers)}
    return await pulumi.runtime.invoke_async(token, arguments, options) or {}

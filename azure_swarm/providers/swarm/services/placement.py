"""Keeps the tasks of a service on the nodes that can run its image."""

from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, Service, platforms, rollout_status
from azure_swarm.providers import kit
from azure_swarm.providers.kit import Plain
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


async def place(
    context: kit.Context,
    client: SwarmClient,
    name: str,
    spec: Plain,
    of_image: Sequence[ApiObject],
) -> Plain:
    """Return the ServiceSpec restricted to its declared platforms, or else its image's.

    If no node matches the image's platforms, warn and add no restriction, because the nodes may use
    emulation.
    """
    service = Service(spec)
    own = service.platforms
    wanted = own or of_image
    if not wanted or not service.has_known_placement:
        return spec

    nodes = await client.list_node_objects()
    present = _describe_misfits(spec, wanted, nodes)
    if present and not own:
        context.warn(
            f"Service '{name}' has an image for {platforms.describe(wanted)}, "
            f"but its nodes are {present}. It runs only if the nodes emulate that platform."
        )
        return spec
    return platforms.restrict(spec, wanted, nodes)


async def refuse_foreign(client: SwarmClient, name: str, spec: Plain) -> None:
    """Raise `ResourceError` if no eligible node has a platform that the ServiceSpec requests.

    A preview cannot check this, because the same `up` may add matching nodes.
    """
    service = Service(spec)
    wanted = service.platforms
    if not wanted or service.replicas == 0:
        return
    nodes = await client.list_node_objects()
    if present := _describe_misfits(spec, wanted, nodes):
        raise kit.ResourceError(
            f"Service '{name}' asks for the platform {platforms.describe(wanted)}, "
            f"but its nodes are {present}. Change or remove 'platform', or add such a node."
        )


def _describe_misfits(
    spec: Plain,
    wanted: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
) -> str:
    """Describe the platforms of a service's eligible nodes, or return "" if any is in `wanted`."""
    own = [node for node in nodes if rollout_status.meets_constraints(spec, node)]
    if any(platforms.supports(node, wanted) for node in own):
        return ""
    return platforms.describe_nodes(own)

"""Keeps the tasks of a service on the nodes that can run its image."""

from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, Service, judgement, platforms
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
    """Return the ServiceSpec for its own platforms, or else for those of its image.

    If no node has a platform of the image, the service gets none: nodes may emulate it.
    """
    service = Service(spec)
    own = service.platforms
    wanted = own or of_image
    if not wanted or not service.has_known_placement:
        return spec

    nodes = await client.request("GET", "/nodes")
    present = _describe_misfits(spec, wanted, nodes)
    if present and not own:
        context.warn(
            f"Service '{name}' has an image for {platforms.describe(wanted)}, but its "
            f"nodes are {present}, so it runs only if they emulate that."
        )
        return spec
    return platforms.restrict(spec, wanted, nodes)


async def refuse_foreign(client: SwarmClient, name: str, spec: Plain) -> None:
    """Raise a `ResourceError` if a ServiceSpec names platforms that no node has.

    A preview cannot tell: the same `up` may add such nodes.
    """
    service = Service(spec)
    wanted = service.platforms
    if not wanted or service.replicas == 0:
        return
    nodes = await client.request("GET", "/nodes")
    if present := _describe_misfits(spec, wanted, nodes):
        raise kit.ResourceError(
            f"Service '{name}' asks for the platform {platforms.describe(wanted)}, but "
            f"its nodes are {present}; change or remove 'platform', or add such a node."
        )


def _describe_misfits(
    spec: Plain,
    wanted: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
) -> str:
    """Return the platforms of a service's nodes; empty if one has a wanted platform."""
    own = [node for node in nodes if judgement.meets_constraints(spec, node)]
    if any(platforms.supports(node, wanted) for node in own):
        return ""
    return platforms.describe_nodes(own)

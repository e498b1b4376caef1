"""Finds services of a preview environment that cannot run, or that call the main stack."""

from collections.abc import Iterator, Mapping, Sequence

from azure_swarm import compose
from azure_swarm.boot import host_names
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.components.swarm.services import placement
from azure_swarm.compose import aliases
from azure_swarm.compose.model import Notice
from azure_swarm.engine_api import ApiObject, NodeFacts


def refuse_unplaceable(
    models: Mapping[str, compose.StackSpec],
    nodes: Sequence[ApiObject],
) -> None:
    """Raise a `ComponentError` if the swarm's nodes can never run a service."""
    hosts = [
        plans.HostPlan(
            name=host_names.strip_generation(NodeFacts(node).hostname),
            role=node["Spec"]["Role"],
            labels=NodeFacts(node).labels,
            drained=node["Spec"]["Availability"] != "active",
        )
        for node in nodes
    ]
    try:
        placement.refuse_unplaceable(models, hosts)
    except inputs.ComponentError as error:
        raise inputs.ComponentError(
            f"{error}\nIn a preview environment, a service with a volume must run on the "
            "host with the data disk. Change the service's placement, or deploy the stack "
            "with a storageHost that satisfies it."
        ) from error


def list_stack_calls(
    project: compose.Project,
    short_names: Mapping[str, str],
) -> Iterator[Notice]:
    """List warnings about preview services that mention a main stack service, such as shop_web.

    Routed services share the proxies' network, where that name resolves to the main stack.
    The full names of other services do not resolve.
    """
    for key, service in project.services.items():
        path = ("services", key)
        # Traefik's labels name networks and routers, which may be spelled like services.
        hosts = aliases.list_hosts(project, service | {"labels": {}, "deploy": {}})
        for name in sorted(short_names.keys() & hosts):
            reason = (
                f"mentions '{name}', which is the main stack's service. To call the preview "
                f"environment's copy, use '{short_names[name]}' on a network that both "
                "services join"
            )
            yield Notice.at(*project.locate(path), path, reason)

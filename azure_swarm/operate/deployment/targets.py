"""Limits a Pulumi run to the resources of one application."""

from azure_swarm import operate
from azure_swarm.operate.stack import release_state, state
from azure_swarm.operate.stacks import Stack
from azure_swarm.releases import record, requests

_COMPONENT = "azure-swarm:components:ComposeStack"
# Patterns also match the resources that are not in the state yet.
_PATTERNS = (
    f"**{_COMPONENT}::{{name}}",
    f"**{_COMPONENT}$**::{{name}}_*",
    f"**{_COMPONENT}$swarm:index:Config::{{name}}-restored-*",
    "**swarm:index:RandomToken::{name}_*",
)


def list_options(stack: Stack, request: requests.Request) -> list[str]:
    """List the options that limit `pulumi up` or `pulumi preview` to the requested application.

    Raise a `ToolError` if the application is not deployed, or cannot be released alone.
    """
    if not request.application:
        return []

    components = _index_components(stack)
    if request.application not in components:
        deployed = ", ".join(sorted(components)) or "none"
        raise operate.ToolError(
            f"Application '{request.application}' is not deployed in stack {stack.name} "
            f"(deployed applications: {deployed}). To deploy an application for the first "
            f"time, run '{stack.hints.make('up')}' without its name."
        )
    for cluster in stack.public.list_chosen():
        _require_separable(cluster, request.application)
    return [
        f"--target={pattern.format(name=name)}"
        for name in sorted(components[request.application])
        for pattern in _PATTERNS
    ]


def _require_separable(cluster: Stack, application: str) -> None:
    """Raise a `ToolError` if an application that a cluster runs cannot be deployed on its own.

    An earlier `up` of the whole stack must have recorded what the application needs from shared
    resources, such as the load balancer.
    """
    deployed = map(record.get_application, release_state.index_services(cluster.export))
    separable = release_state.find_outputs(cluster.export).get("separable", ())
    if application in deployed and application not in separable:
        raise operate.ToolError(
            f"Application '{application}' cannot be released alone. The last full update "
            "failed, is not recorded, or did not list it in a cluster's "
            f"applications. Deploy all applications with '{cluster.hints.make('up')}'."
        )


def _index_components(stack: Stack) -> dict[str, set[str]]:
    """Return the names of each application's `ComposeStack`s, one for each cluster."""
    components: dict[str, set[str]] = {}
    for cluster in stack.public.list_chosen():
        for service, entry in release_state.index_services(cluster.export).items():
            if _COMPONENT in entry["urn"]:
                names = components.setdefault(record.get_application(service), set())
                names.add(state.get_name(entry["parent"]))
    return components

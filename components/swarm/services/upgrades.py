"""Explains service changes that are caused by an azure-swarm upgrade, not by the user's edits."""

from collections.abc import Iterator, Mapping

from azure_swarm import compose, failures
from azure_swarm.components import last_update
from azure_swarm.compose import behavior_changes
from azure_swarm.engine_api import ApiObject, comparison, names
from azure_swarm.providers.swarm import sdk

_STACK = "azure-swarm:components:ComposeStack"
# For each resource type: the output that holds its ID, and the prefix of references to it.
_OBJECTS = {
    "swarm:index:Network": ("networkId", "net"),
    "swarm:index:Config": ("configId", "config"),
    "swarm:index:Secret": ("secretId", "secret"),
}


def explain(
    project: compose.Project,
    model: compose.StackSpec,
) -> Iterator[compose.Notice]:
    """Warn of services that change because a newer azure-swarm reads compose files differently.

    After a service has been deployed with the new behaviour, a similar change is attributed
    to the user and causes no warning.
    """
    counts: dict[str, float] = {}
    for state in last_update.list_states(_STACK):
        counts |= state.get("readings", {})

    behind = []
    for name, spec in model.services.items():
        count = int(counts.get(spec["Name"], 0))
        if new := behavior_changes.READINGS[count:]:
            behind += [
                (name, last, new) for last in last_update.list_specs(spec["Name"])
            ]
    if not behind:
        return

    dotenv = behavior_changes.find_dotenv_fields(project)
    for name, last, new in behind:
        running = flatten_running(last)
        wanted = behavior_changes.flatten(model, name)
        service = behavior_changes.Service(
            project, name, running, wanted, dotenv.get(name, {})
        )
        for reading in new:
            if reading.applies(service):
                file, line = project.locate(("services", name))
                cause = reading.cause.format(name=name, variables=service.variables)
                reason = f"with this version of azure-swarm, {cause}"
                yield compose.Notice(file, line, "", "", reason)


def flatten_running(spec: ApiObject) -> behavior_changes.Fields:
    """Flatten a deployed service's spec for comparison with `behavior_changes.flatten`."""
    return dict(comparison.flatten(names.replace_references(spec, _map_references())))


def _map_references() -> dict[str, str]:
    """Map the IDs of deployed networks, configs and secrets to their name-based references.

    The references have the format that `behavior_changes.Fields` uses.
    """
    references = {}
    for kind, (field, prefix) in _OBJECTS.items():
        for state in last_update.list_states(kind):
            data = state.get("data", "")
            references[state.get(field, "")] = f"{prefix}:{state.get('name')}{data}"
    return references


async def count_readings(
    model: compose.StackSpec,
    services: Mapping[str, sdk.Service],
) -> dict[str, int]:
    """Return how many compose behaviour changes (`READINGS`) each service was deployed with.

    The keys are swarm service names. A service whose deployment fails is omitted, so the
    next preview explains its change again.
    """
    counts = {}
    for name, service in services.items():
        if await failures.list_succeeded([service]):
            counts[model.services[name]["Name"]] = len(behavior_changes.READINGS)
    return counts

"""Says why a running service changes although only azure-swarm has changed."""

from collections.abc import Iterator, Mapping

from azure_swarm import compose, failures
from azure_swarm.components import last_update
from azure_swarm.components.host import present
from azure_swarm.compose import readings
from azure_swarm.engine_api import ApiObject, comparison, names
from azure_swarm.providers.swarm import sdk

_STACK = "azure-swarm:components:ComposeStack"
# The field with an object's id, and the prefix of references to it.
_OBJECTS = {
    "swarm:index:Network": ("networkId", "net"),
    "swarm:index:Config": ("configId", "config"),
    "swarm:index:Secret": ("secretId", "secret"),
}


def explain(
    project: compose.Project,
    model: compose.StackSpec,
) -> Iterator[compose.Notice]:
    """List the warnings about running services that a new reading of their files changes.

    Once a service was deployed with a reading, such a change is the user's own.
    """
    counts: dict[str, float] = {}
    for state in last_update.list_states(_STACK):
        counts |= state.get("readings", {})

    behind = []
    for name, spec in model.services.items():
        count = int(counts.get(spec["Name"], 0))
        if new := readings.READINGS[count:]:
            behind += [(name, last, new) for last in present.list_specs(spec["Name"])]
    if not behind:
        return

    dotenv = readings.find_dotenv_fields(project)
    for name, last, new in behind:
        running = flatten_running(last)
        wanted = readings.flatten(model, name)
        service = readings.Service(project, name, running, wanted, dotenv.get(name, {}))
        for reading in new:
            if reading.applies(service):
                file, line = project.locate(("services", name))
                cause = reading.cause.format(name=name, variables=service.variables)
                reason = f"with this version of azure-swarm, {cause}"
                yield compose.Notice(file, line, "", "", reason)


def flatten_running(spec: ApiObject) -> readings.Fields:
    """Return the fields of a deployed service, in the form of `readings.flatten`."""
    return dict(comparison.flatten(names.replace_references(spec, _map_references())))


def _map_references() -> dict[str, str]:
    """Return, by id, the references to the stack's objects as `readings.Fields` has them."""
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
    """Return, by name on the swarm, how many readings the deployed services have got.

    One that fails is left out, so the next preview explains its change again.
    """
    counts = {}
    for name, service in services.items():
        if await failures.list_succeeded([service]):
            counts[model.services[name]["Name"]] = len(readings.READINGS)
    return counts

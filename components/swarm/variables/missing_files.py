"""Refuses a deployment if a missing env file would remove values from running services.

Each `ComposeStack` records the names of the entries that it took from each file.
"""

import os
from collections.abc import Mapping

from azure_swarm import compose, failures
from azure_swarm.components import inputs, last_update
from azure_swarm.components.swarm.variables import env_values
from azure_swarm.compose import env_sources
from azure_swarm.engine_api import Service, names
from azure_swarm.migrations import format_3
from azure_swarm.providers.swarm import sdk

OUTPUT = "envEntries"
"""The output of a `ComposeStack` with the record, by application."""

_STACK = "azure-swarm:components:ComposeStack"
_SERVICE = "swarm:index:Service"
# The file, the service (empty for `${NAME}`), and the name of an entry.
_Entries = set[tuple[str, ...]]


def refuse_losses(project: compose.Project, model: compose.StackSpec) -> None:
    """Raise a `ComponentError` if the last update took values from a missing file."""
    recorded = _find_record(project.stack)
    for use in project.env_uses:
        if use.exists or (use.service and use.service not in model.services):
            continue
        if recorded is not None:
            lost = _list_recorded(project, use, recorded)
        else:
            resources = last_update.read_resources()
            lost = format_3.UnrecordedEntries(project, model, resources).list_lost(use)
        if not lost:
            continue

        path = env_sources.show(use.file)
        raise inputs.ComponentError(
            f"ComposeStack '{project.stack}': {path} is missing, so running services "
            f"would lose their values of {', '.join(sorted(lost))}. "
            f"{env_values.advise_on_missing(use.file)} To drop these values on purpose, "
            f"deploy once with an empty {path}."
        )


async def make_record(
    model: compose.StackSpec,
    services: Mapping[str, sdk.Service],
) -> dict[str, list[list[str]]]:
    """Wait for an application's services, then list the env file entries in use for the state.

    Each entry consists of the file, the service and the variable's name, without its value.
    """
    entries: _Entries = set(model.env_entries)
    succeeded = await failures.list_succeeded(list(services.values()))
    if len(succeeded) < len(services):
        # A service whose update failed may still run with its earlier values.
        earlier = _find_record(model.name)
        if earlier is None and _is_running(model.name):
            return {}
        entries |= earlier or set()
    return {model.name: [list(entry) for entry in sorted(entries)]}


def _find_record(application: str) -> _Entries | None:
    outputs = [state.get(OUTPUT) or {} for state in last_update.list_states(_STACK)]
    records = [output[application] for output in outputs if application in output]
    if not records:
        return None
    return {tuple(entry) for record in records for entry in record}


def _is_running(application: str) -> bool:
    """True if the previous state has a service of an application."""
    return any(
        Service(state.get("spec", {})).labels.get(names.STACK_LABEL) == application
        for state in last_update.list_states(_SERVICE)
    )


def _list_recorded(
    project: compose.Project,
    missing: env_sources.Use,
    recorded: _Entries,
) -> set[str]:
    """List the variables that the last update read from env files, and that are now missing."""
    # Removing an entry from a file that still exists is a deliberate change.
    existing = {
        os.path.relpath(use.file, project.directory)
        for use in project.env_uses
        if use.exists
    }
    return {
        name
        for file, service, name in recorded
        if file not in existing and service == missing.service and missing.needs(name)
    }

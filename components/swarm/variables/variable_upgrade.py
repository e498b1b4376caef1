"""Refuses the first update by 0.6.0 or later if the project's variables would change a service.

The result depends on the previous state. `migrations/hidden_variables.py` finds these variables.
"""

import shlex
from collections.abc import Sequence

from azure_swarm import compose
from azure_swarm.components import inputs, last_update, stack_hints
from azure_swarm.components.swarm.variables import secret_values, stack_variables
from azure_swarm.compose import pulumi_files
from azure_swarm.migrations import hidden_variables, older_defaults
from azure_swarm.releases import record, updates


def refuse_changes(
    projects: Sequence[compose.Project],
    variables: secret_values.Variables,
    update: updates.Update | None = None,
) -> None:
    """Raise a `ComponentError` with the commands that keep the deployed values.

    `read_compose_files` knows no swarm, and therefore has no `update`.
    """
    stored = update.record if update else record.Record()
    shared = sorted(
        name
        for name, value in variables.items()
        if isinstance(value, stack_variables.Shared)
    )
    state = last_update.read_by_urn()
    if not (shared and projects and older_defaults.is_first_update(state)):
        return

    environment = secret_values.make_environment(variables).data
    changing = hidden_variables.list_changing(
        projects, environment, shared, stored, last_update.list_specs
    )
    if changing:
        _refuse(changing)


def _refuse(names: Sequence[str]) -> None:
    hints = stack_hints.make()
    unset = shlex.quote(pulumi_files.UNSET)
    commands = [
        f"  {hints.pulumi(f'config set --path variables.{name} {unset}')}\n"
        for name in names
    ]
    raise inputs.ComponentError(
        f"The variables in Pulumi.{hints.stack}.yaml no longer hide those in Pulumi.yaml. This "
        f"stack would now get {', '.join(names)} from there, which would change the deployed "
        "services. Nothing was changed. To keep the deployed values, run:\n"
        f"{''.join(commands)}"
        "To accept a value, set that entry to the value in Pulumi.yaml instead. After the next "
        "update, you can remove the entry, and the project's value applies."
    )

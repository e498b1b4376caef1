"""The compose variables and secrets that a program passes to `stacks.main`."""

import dataclasses
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import pulumi

# Commands import this module, and must not wait for Azure's SDK.
if TYPE_CHECKING:
    from azure_swarm.components import cluster
    from azure_swarm.components.swarm import secret_values

REQUEST = "azure-swarm-cli:readValues"
"""The config key with which a command asks a program for its values, in a run against mocks."""


@dataclasses.dataclass(frozen=True)
class ProgramValues:
    """The arguments of `stacks.main`."""

    variables: "secret_values.Variables" = dataclasses.field(default_factory=dict)
    secrets: Mapping[str, pulumi.Input[str]] = dataclasses.field(default_factory=dict)

    @property
    def plain_variables(self) -> dict[str, str | int]:
        """The variables that are not outputs."""
        return {
            name: value
            for name, value in self.variables.items()
            if not isinstance(value, pulumi.Output)
        }

    @property
    def plain_secrets(self) -> dict[str, str]:
        """The secrets that are not outputs."""
        return {
            name: value
            for name, value in self.secrets.items()
            if isinstance(value, str)
        }

    def list_outputs(self) -> dict[str, pulumi.Output[Any]]:
        """List the values that are outputs, by a key such as `variables.DB_HOST`."""
        return {
            f"{setting}.{name}": value
            for setting, entries in vars(self).items()
            for name, value in entries.items()
            if isinstance(value, pulumi.Output)
        }

    def add_to(self, args: "cluster.ClusterArgs") -> None:
        """Add the values to a cluster's arguments, and warn of each overridden setting."""
        variables = args.get("variables", {})
        secrets = args.get("secrets", {})
        _warn_of_overridden("variables", variables, self.variables)
        _warn_of_overridden("secrets", secrets, self.secrets)
        args["variables"] = {**variables, **self.variables}
        args["secrets"] = {**secrets, **self.secrets}


class Stopped(BaseException):
    """Ends a program whose values a command has requested. Like `SystemExit`, it is no error."""

    def __init__(self, values: ProgramValues) -> None:
        self.values = values


def stop_if_requested(values: ProgramValues) -> None:
    """Raise `Stopped` if a command runs the program only to read its values."""
    if pulumi.runtime.get_config(REQUEST):
        raise Stopped(values)


def _warn_of_overridden(
    setting: str,
    entries: Mapping[str, object],
    overrides: Mapping[str, object],
) -> None:
    for name in sorted(entries.keys() & overrides.keys()):
        pulumi.warn(
            f"The setting {setting}.{name} has no effect, because the program passes "
            f"{name} to stacks.main(). Remove the setting."
        )

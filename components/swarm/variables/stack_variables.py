"""Restores what Pulumi leaves out when it passes the setting `variables` to a program.

A stack's map replaces the project's whole map (pulumi/pulumi#17948), and encrypted entries arrive
as plain strings (pulumi/pulumi#6531). To protect a team's own program too, this module reads the
stack's config, which components otherwise leave to stacks/settings.py.
"""

import pathlib
from collections.abc import Mapping
from typing import Any

import pulumi
import yaml

from azure_swarm import program_runs, user_files
from azure_swarm.components import inputs, validators
from azure_swarm.compose import pulumi_files, scalars

_SETTING = "variables"
# A shorter secret, such as 1 or true, may equal another variable's value by chance.
_SHORTEST_UNIQUE = 8


class Shared(str):
    """A value from Pulumi.yaml that Pulumi has left out, because the stack has `variables`."""


def add_shared(own: Mapping[str, Any]) -> dict[str, Any]:
    """Return a stack's variables with the project's. An invalid one raises a `ComponentError`."""
    shared = {}
    for name, value in _read_shared().items():
        if name in own:
            continue
        if expected := validators.variable_value(value):
            raise inputs.ComponentError(
                f"Pulumi.yaml: {_SETTING}[{name!r}] must be {expected}; "
                f"got {inputs.show(value)}."
            )
        shared[name] = Shared(scalars.format_scalar(value))
    return {**shared, **own}


def complete(given: Mapping[str, Any]) -> Mapping[str, Any]:
    """Return a cluster's variables, without those that the stack unsets.

    If the program has passed on all entries of the setting, add those of the project.
    """
    setting = _get_config().get(_qualify(_SETTING))
    is_passed = setting and _list_entries(setting) <= _list_entries(given)
    return pulumi_files.drop_unset(add_shared(given) if is_passed else given)


def hide_encrypted(variables: Mapping[str, Any]) -> dict[str, Any]:
    """Mark each variable as hidden whose value the stack stores encrypted, in any setting."""
    marked = dict(variables)
    keys = list(filter(pulumi.runtime.is_config_secret, _get_config()))
    if not keys:
        return marked

    written = _read_written()
    encrypted = set()
    for key in keys:
        # Pulumi only reports that a setting contains an encrypted entry, not which entry it is.
        entries = _list_entries(_get_config()[key])
        encrypted |= entries - _list_entries(written.get(key))
    unique = {text for _, text in encrypted if len(text) >= _SHORTEST_UNIQUE}
    plain = _list_entries(written.get(_qualify(_SETTING)))
    shared = _read_shared()

    for name, text in _list_entries(variables) - plain:
        is_copied = text in unique and shared.get(name) != text
        if (name, text) in encrypted or is_copied:
            marked[name] = inputs.Hidden(text)
    return marked


def _get_config() -> Mapping[str, str]:
    return pulumi.runtime.config.CONFIG.get()


def _qualify(key: str) -> str:
    return key if ":" in key else f"{pulumi.get_project()}:{key}"


@program_runs.once
def _read_shared() -> dict[str, Any]:
    project = user_files.find_project(pathlib.Path.cwd())
    return pulumi_files.read_shared_variables(project)


@program_runs.once
def _read_written() -> dict[str, object]:
    """Return the settings as the stack's file has them, by full key; none without that file."""
    project = user_files.find_project(pathlib.Path.cwd())
    folder = pathlib.Path()
    try:
        if project:
            subfolder = pulumi_files.read(project).get("stackConfigDir", "")
            folder = project.parent / subfolder
        file = folder / f"Pulumi.{pulumi.get_stack()}.yaml"
        config = dict(yaml.load(file.read_bytes(), yaml.BaseLoader)["config"])
    except OSError, yaml.YAMLError, LookupError, TypeError, ValueError:
        return {}
    return {_qualify(key): value for key, value in config.items()}


def _list_entries(setting: object) -> set[tuple[str, str]]:
    """List the names and texts of a map's entries. Any other setting is one unnamed entry."""
    parsed = pulumi_files.parse_variables(setting)
    entries = parsed if isinstance(parsed, Mapping) else {"": setting}
    return {
        (name, scalars.format_scalar(value))
        for name, value in entries.items()
        if not isinstance(value, pulumi.Output)
    }

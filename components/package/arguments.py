"""Converts the inputs that a program sends into a component's validated arguments."""

import dataclasses
import typing
from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import values
from azure_swarm.components import cluster_settings, inputs
from azure_swarm.components.package import component
from azure_swarm.compose import scalars

# The components mark these inputs as secret themselves, and messages never show them.
_SECRET_FIELDS = ("registry_accounts", "secrets", "env_files")
# Each value in this map is secret only if the program passed it as a secret.
_VARIABLES = "variables"
_NO_SECRET = "a value that is not a secret, since previews and the state show it"


def read(
    kind: type[component.Component],
    name: str,
    given: Mapping[str, Any],
) -> inputs.Options:
    """Validate a program's inputs and return them as the component's arguments object.

    Raise an `InputError` that names the invalid inputs in camelCase, as programs do.
    """
    try:
        return _make_arguments(kind, given)
    except inputs.InputError as error:
        conflicts = [
            conflict._replace(field=cluster_settings.make_key(conflict.field))
            for conflict in error.conflicts
        ]
        raise inputs.InputError(f"{kind.__name__} '{name}'", conflicts) from error


def _make_arguments(
    kind: type[component.Component],
    given: Mapping[str, Any],
) -> inputs.Options:
    args = component.get_args_class(kind)
    groups = component.find_groups(args)
    fields = component.list_inputs(kind)
    found: dict[type, dict[str, Any]] = {
        owner: {} for owner in (args, *groups.values())
    }

    # Validate all option groups together, so that one error reports every mistake.
    with inputs.Checks(kind.__name__) as checks:
        for key in sorted(given.keys() - fields.keys()):
            checks.require("every input", key, f"one of {', '.join(sorted(fields))}")
        for key, field in fields.items():
            may_be_secret = field.name in (*_SECRET_FIELDS, _VARIABLES)
            if key not in given:
                is_required = field.default is dataclasses.MISSING
                checks.require(field.name, None, "given" if is_required else None)
            elif not may_be_secret and values.contains(given[key], _is_secret):
                checks.require(field.name, given[key], _NO_SECRET)
            else:
                found[field.owner][field.name] = _convert(field, given[key])
        for owner, own in found.items():
            checks.check(owner, own)

    made = {name: group(**found[group]) for name, group in groups.items()}
    return args(**found[args], **made)


def _is_secret(value: object) -> bool:
    return isinstance(value, values.Secret)


def _convert(field: component.Field, value: object) -> object:
    """Convert an input value from the provider protocol to the form that components accept.

    An unknown value becomes a Pulumi output, which only a few inputs allow.
    """
    if isinstance(value, dict):
        return {key: _convert(field, item) for key, item in value.items()}
    if isinstance(value, tuple):
        return tuple(_convert(field, item) for item in value)
    if value is values.UNKNOWN:
        return pulumi.Output.from_input(pulumi.UNKNOWN)

    is_hidden = field.name in _SECRET_FIELDS
    if isinstance(value, values.Secret):
        is_hidden = True
        value = value.value
    # YAML programs send `zones: [1, 2]` as numbers, whatever the schema says.
    if isinstance(value, int) and _find_item_type(field.hint) is str:
        value = scalars.format_scalar(value)
    return inputs.Hidden(value) if is_hidden else value


def _find_item_type(hint: Any) -> Any:
    """Return the innermost type of a hint, unwrapping lists, maps, `Annotated` and unions."""
    while arguments := typing.get_args(hint):
        is_map = typing.get_origin(hint) in (dict, Mapping)
        hint = arguments[1] if is_map else arguments[0]
    return hint

"""The base class of the package's components, and helpers to list their inputs and outputs."""

import dataclasses
import inspect
import typing
from collections.abc import Mapping
from typing import Any, ClassVar

import pulumi

from azure_swarm import failures, transformations
from azure_swarm.components import inputs
from azure_swarm.providers import base

PACKAGE = "azure-swarm"


class Component(pulumi.ComponentResource):
    """Base class for components whose inputs and outputs are derived from type annotations.

    The inputs are the fields of the constructor's `args`, an `inputs.Options` class. A
    field that is an option group is expanded into the fields of that group. The outputs are
    the fields of `outputs`, which each subclass declares as a TypedDict.
    """

    left_out: ClassVar[tuple[str, ...]] = ()
    """Fields of the option groups that are not exposed as inputs and keep their defaults."""

    def __init__(
        self,
        name: str,
        tags: Mapping[str, str],
        opts: pulumi.ResourceOptions,
    ) -> None:
        changes = [
            transformations.without_version_aliases,
            transformations.make_tagger(tags),
        ]
        own = pulumi.ResourceOptions(transformations=changes)
        opts = pulumi.ResourceOptions.merge(opts, own)
        super().__init__(make_token(type(self)), name, None, opts)
        failures.prevent_later_deletes(self)
        self._child = pulumi.ResourceOptions(parent=self)


@dataclasses.dataclass(frozen=True)
class Field:
    """The description of one input or output of a component."""

    owner: type
    """The class that declares the field."""
    name: str
    hint: Any
    default: object
    """The default value, or `dataclasses.MISSING` if the field is required.

    It is None if the default is stated only in the field's docstring.
    """


def make_token(kind: type) -> str:
    """Return the Pulumi type token of a component or an object type."""
    return f"{PACKAGE}:index:{kind.__name__}"


def get_args_class(kind: type[Component]) -> type[inputs.Options]:
    """Return the class of a component's arguments."""
    args: type[inputs.Options] = typing.get_type_hints(kind.__init__)["args"]
    return args


def find_groups(args: type) -> dict[str, type]:
    """Return the fields of an arguments class that are nested option groups."""
    return {
        name: hint
        for name, hint in inputs.read_hints(args).items()
        if dataclasses.is_dataclass(hint) or typing.is_typeddict(hint)
    }


def list_inputs(kind: type[Component]) -> dict[str, Field]:
    """Return a component's inputs, keyed by the camelCase names that programs use."""
    args = get_args_class(kind)
    groups = find_groups(args)
    fields = {}
    for owner in (args, *groups.values()):
        skipped = groups if owner is args else kind.left_out
        for key, field in list_fields(owner).items():
            if field.name not in skipped:
                fields[key] = field
    return fields


def list_outputs(kind: type[Component]) -> dict[str, Field]:
    """Return a component's outputs, keyed by the camelCase names that programs use."""
    return list_fields(inspect.get_annotations(kind)["outputs"])


def list_fields(owner: type) -> dict[str, Field]:
    """Return the fields of a class, keyed by the camelCase names that programs use."""
    defaults: dict[str, object] = {}
    if dataclasses.is_dataclass(owner):
        for declared in dataclasses.fields(owner):
            defaults[declared.name] = declared.default
            if declared.default_factory is not dataclasses.MISSING:
                defaults[declared.name] = declared.default_factory()

    fields = {}
    for name, hint in inputs.read_hints(owner).items():
        field = Field(owner, name, hint, defaults.get(name))
        fields[base.make_wire_name(name)] = field
    return fields

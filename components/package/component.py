"""What the components of the package have in common: how they declare inputs and outputs."""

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
    """A component whose inputs are the fields of its `args`, which are `inputs.Options`.

    A field that is a group of options stands for all fields of that group. The outputs
    are the fields of `outputs`, which each class declares as a TypedDict.
    """

    left_out: ClassVar[tuple[str, ...]] = ()
    """The fields of its groups that are no inputs, and keep their defaults."""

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
    """An input or an output."""

    owner: type
    """The class that has it."""
    name: str
    hint: Any
    default: object
    """`dataclasses.MISSING` if it is required; None if only its docstring names a default."""


def make_token(kind: type) -> str:
    """Return the name of a component or an object type in Pulumi."""
    return f"{PACKAGE}:index:{kind.__name__}"


def get_args_class(kind: type[Component]) -> type[inputs.Options]:
    """Return the class of a component's arguments."""
    args: type[inputs.Options] = typing.get_type_hints(kind.__init__)["args"]
    return args


def find_groups(args: type) -> dict[str, type]:
    """Return the fields that are groups of options."""
    return {
        name: hint
        for name, hint in inputs.read_hints(args).items()
        if dataclasses.is_dataclass(hint) or typing.is_typeddict(hint)
    }


def list_inputs(kind: type[Component]) -> dict[str, Field]:
    """List the inputs of a component, by their names in programs."""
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
    """List the outputs of a component, by their names in programs."""
    return list_fields(inspect.get_annotations(kind)["outputs"])


def list_fields(owner: type) -> dict[str, Field]:
    """List the attributes that a class declares, by their names in programs."""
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

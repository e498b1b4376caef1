"""Builds the package's schema, which Pulumi uses to check YAML programs and generate SDKs."""

import ast
import dataclasses
import inspect
import itertools
import json
import operator
import typing
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.components.package import component

_SCALARS = {str: "string", int: "integer", bool: "boolean"}
_LANGUAGES = {
    "go": {
        # Pulumi uses this form of import path for every local SDK. The server is never
        # contacted.
        "importBasePath": "example.com/pulumi-azure-swarm/sdk/go/azureswarm",
        # Without this, there is no type for a list of hosts.
        "generateResourceContainerTypes": True,
    },
    "nodejs": {"respectSchemaVersion": True},
    "python": {"respectSchemaVersion": True, "pyproject": {"enabled": True}},
}


def make_schema(
    version: str,
    components: Sequence[type[component.Component]],
    objects: Sequence[type],
) -> dict[str, Any]:
    """Return the Pulumi schema for the components and the TypedDicts used in their outputs."""
    resources = {}
    for kind in components:
        taken = component.list_inputs(kind)
        required = [key for key in taken if taken[key].default is dataclasses.MISSING]
        resources[component.make_token(kind)] = {
            "isComponent": True,
            "inputProperties": _describe_fields(taken),
            "requiredInputs": required,
            **_describe_object(kind, component.list_outputs(kind)),
        }

    types = {}
    for owner in objects:
        fields = component.list_fields(owner)
        types[component.make_token(owner)] = _describe_object(owner, fields)

    return {
        "name": component.PACKAGE,
        "version": version,
        "description": "A Docker swarm on Azure, with its registry and applications.",
        "language": _LANGUAGES,
        "resources": resources,
        "types": types,
    }


def _describe_object(
    owner: type,
    fields: Mapping[str, component.Field],
) -> dict[str, Any]:
    return {
        "type": "object",
        "description": inspect.getdoc(owner),
        "properties": _describe_fields(fields),
        "required": list(fields),
    }


def _describe_fields(fields: Mapping[str, component.Field]) -> dict[str, Any]:
    owners = {field.owner for field in fields.values()}
    docstrings = {owner: _read_docstrings(owner) for owner in owners}
    described = {}
    for key, field in fields.items():
        text = " ".join(docstrings[field.owner].get(field.name, "").split())
        for other_key, other in fields.items():
            text = text.replace(f"`{other.name}`", f"`{other_key}`")
        # The default appears only in the description. If the schema declared it, an SDK
        # would keep sending the default of the release that it was generated from.
        if field.default and field.default is not dataclasses.MISSING:
            text += f" Default: {json.dumps(field.default)}."
        described[key] = {**_describe_type(field.hint), "description": text}
    return described


def _describe_type(hint: Any) -> dict[str, Any]:
    origin = typing.get_origin(hint)
    arguments = typing.get_args(hint)
    if origin in (tuple, list, Sequence):
        return {"type": "array", "items": _describe_type(arguments[0])}
    if origin in (dict, Mapping):
        return {"type": "object", "additionalProperties": _describe_type(arguments[1])}
    if origin is not None:
        # Unwrap `Annotated`, an optional type or an output. For a union, use the first
        # member.
        return _describe_type(arguments[0])
    if hint in _SCALARS:
        return {"type": _SCALARS[hint]}
    section = "types" if typing.is_typeddict(hint) else "resources"
    return {"$ref": f"#/{section}/{component.make_token(hint)}"}


def _read_docstrings(owner: type) -> dict[str, str]:
    """Return the attribute docstrings of a class and its bases, keyed by attribute name.

    They are parsed from the source, because Python does not keep them at runtime.
    """
    if not owner.__module__.startswith("azure_swarm."):
        return {}
    node = ast.parse(inspect.getsource(owner)).body[0]
    assert isinstance(node, ast.ClassDef)

    texts: dict[str, str] = {}
    # Read the base classes from the source, because a TypedDict does not keep them.
    for name in map(ast.unparse, node.bases):
        texts |= _read_docstrings(operator.attrgetter(name)(inspect.getmodule(owner)))
    for pair in itertools.pairwise(node.body):
        match pair:
            case ast.AnnAssign(ast.Name(name)), ast.Expr(ast.Constant(str(text))):
                texts[name] = text
    return texts

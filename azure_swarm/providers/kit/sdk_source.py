"""Writes the Python SDK of a provider from its schema."""

import re
import textwrap
from collections.abc import Iterator, Mapping
from typing import Any

_WIDTH = 120
_HEAD = '''"""The program side of the provider `{name}`: a class for each resource type, with its arguments and outputs.

`make goldens` writes this file from the provider's schema. `azure_swarm/providers/base.py` explains the names.
"""

from collections.abc import Mapping, Sequence
from typing import Any, NotRequired, TypedDict

import pulumi

from azure_swarm.providers import base
'''
_TYPES = {
    "string": "str",
    "integer": "int",
    "number": "float",
    "boolean": "bool",
    "array": "Sequence[Any]",
    "object": "Mapping[str, Any]",
}
_WORDS = {"True": "yes", "False": "no", "": "empty"}


def write_sdk(schema: Mapping[str, Any]) -> str:
    """Return the source of the SDK's module."""
    parts = [_HEAD.format(name=schema["name"])]
    parts += [_write_args("Provider", schema["provider"]), _write_provider(schema)]
    for token, shape in schema["resources"].items():
        kind = token.rpartition(":")[2]
        parts += [_write_args(kind, shape), _write_resource(token, kind, shape)]
    return "\n\n".join(parts)


def make_python_name(name: str) -> str:
    """Return `ca_private_key` for `caPrivateKey`."""
    return re.sub("([A-Z])", lambda match: f"_{match[1].lower()}", name)


def _write_args(kind: str, shape: Mapping[str, Any]) -> str:
    lines = [f"class {kind}Args(TypedDict):", *_quote(f"Arguments of `{kind}`."), ""]
    # Required ones first.
    for name, prop in sorted(
        shape["inputProperties"].items(),
        key=lambda item: item[0] not in shape["requiredInputs"],
    ):
        required = name in shape["requiredInputs"]
        type_ = (
            f"pulumi.Input[{_get_type(prop)}]"
            if required
            else f"NotRequired[pulumi.Input[{_get_type(prop)} | None]]"
        )
        lines += [
            f"    {make_python_name(name)}: {type_}",
            *_quote(_describe_input(prop, required=required)),
        ]
    return "\n".join(lines) + "\n"


def _write_provider(schema: Mapping[str, Any]) -> str:
    lines = [
        "class Provider(base.Provider):",
        *_quote("The connection to what the resources are in."),
        "",
    ]
    lines += _write_facts(schema["name"], schema["provider"]["inputProperties"], {})
    return "\n".join([*lines, *_write_constructor("Provider")]) + "\n"


def _write_resource(token: str, kind: str, shape: Mapping[str, Any]) -> str:
    outputs = {
        name: prop
        for name, prop in shape["properties"].items()
        if name not in shape["inputProperties"]
    }
    lines = [f"class {kind}(base.Resource):", *_quote(shape["description"]), ""]
    lines += _write_facts(token, shape["inputProperties"], outputs)
    for name, prop in outputs.items():
        lines += [
            f"    {make_python_name(name)}: pulumi.Output[{_get_type(prop)}]",
            *_quote(_end(prop["description"])),
        ]
    if outputs:
        lines.append("")
    return "\n".join([*lines, *_write_constructor(kind)]) + "\n"


def _write_facts(
    token: str, inputs: Mapping[str, Any], outputs: Mapping[str, Any]
) -> Iterator[str]:
    """Write the class attributes that `azure_swarm/providers/base.py` reads."""
    yield f'    token = "{token}"'
    for which, properties in (("inputs", inputs), ("outputs", outputs)):
        secrets = [
            f'"{make_python_name(name)}"'
            for name, prop in properties.items()
            if prop.get("secret")
        ]
        if secrets:
            yield f"    secret_{which} = [{', '.join(secrets)}]"
    yield ""


def _write_constructor(kind: str) -> Iterator[str]:
    yield (
        f"    def __init__(self, name: str, args: {kind}Args, opts: "
        "pulumi.ResourceOptions | None = None) -> None:"
    )
    yield "        super().__init__(name, args, opts)"


def _get_type(prop: Mapping[str, Any]) -> str:
    return _TYPES.get(prop.get("type", ""), "Any")


def _describe_input(prop: Mapping[str, Any], *, required: bool) -> str:
    """Return the description with what the schema says about secrets, defaults and replacements."""
    facts = [_end(prop["description"])]
    if "default" in prop:
        default = str(prop["default"])
        facts.append(f"Default {_WORDS.get(default, default)}.")
    if prop.get("secret"):
        facts.append("Always a secret.")
    if prop.get("willReplaceOnChanges"):
        facts.append("A change replaces the resource.")
    return " ".join(facts)


def _end(sentence: str) -> str:
    return sentence if sentence.endswith(".") else f"{sentence}."


def _quote(text: str) -> list[str]:
    """Return a docstring, indented and wrapped."""
    return textwrap.wrap(
        f'"""{text}"""', _WIDTH, initial_indent="    ", subsequent_indent="    "
    )

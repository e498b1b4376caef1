"""Writes the Python SDK of a provider from its schema."""

import re
import textwrap
from collections.abc import Iterator, Mapping
from typing import Any

_WIDTH = 120
_HEAD = '''"""The program side of the provider `{name}`: \
a class for each resource type, with its arguments and outputs.

`make goldens` writes this file from the provider's schema. \
`azure_swarm/providers/base.py` explains the names.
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

    provider = schema["provider"]
    parts.append(_write_args("Provider", provider))
    lines = [
        "class Provider(base.Provider):",
        *_quote("The connection to what the resources are in."),
        "",
        *_write_facts(schema["name"], provider["inputProperties"], {}),
        *_write_constructor("Provider"),
    ]
    parts.append("\n".join(lines) + "\n")

    for token, shape in schema["resources"].items():
        kind = token.rpartition(":")[2]
        inputs = shape["inputProperties"]
        outputs = {
            name: prop
            for name, prop in shape["properties"].items()
            if name not in inputs
        }
        parts.append(_write_args(kind, shape))

        lines = [
            f"class {kind}(base.Resource):",
            *_quote(shape["description"]),
            "",
            *_write_facts(token, inputs, outputs),
        ]
        for name, prop in outputs.items():
            type_ = f"pulumi.Output[{_get_type(prop)}]"
            lines.append(f"    {make_python_name(name)}: {type_}")
            lines += _quote(_end(prop["description"]))
        if outputs:
            lines.append("")
        lines += _write_constructor(kind)
        parts.append("\n".join(lines) + "\n")

    return "\n\n".join(parts)


def make_python_name(name: str) -> str:
    """Return `ca_private_key` for `caPrivateKey`."""
    return re.sub("([A-Z])", lambda match: f"_{match[1].lower()}", name)


def _write_args(kind: str, shape: Mapping[str, Any]) -> str:
    """Write the class of the arguments, the required ones first."""
    inputs = shape["inputProperties"]
    required = shape["requiredInputs"]
    lines = [
        f"class {kind}Args(TypedDict):",
        *_quote(f"Arguments of `{kind}`."),
        "",
    ]
    for name in sorted(inputs, key=lambda name: name not in required):
        prop = inputs[name]
        if name in required:
            type_ = f"pulumi.Input[{_get_type(prop)}]"
        else:
            type_ = f"NotRequired[pulumi.Input[{_get_type(prop)} | None]]"
        lines.append(f"    {make_python_name(name)}: {type_}")

        sentences = [_end(prop["description"])]
        if "default" in prop:
            default = str(prop["default"])
            sentences.append(f"Default {_WORDS.get(default, default)}.")
        if prop.get("secret"):
            sentences.append("Always a secret.")
        if prop.get("willReplaceOnChanges"):
            sentences.append("A change replaces the resource.")
        lines += _quote(" ".join(sentences))
    return "\n".join(lines) + "\n"


def _write_facts(
    token: str,
    inputs: Mapping[str, Any],
    outputs: Mapping[str, Any],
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
        f"    def __init__(self, name: str, args: {kind}Args, "
        "opts: pulumi.ResourceOptions | None = None) -> None:"
    )
    yield "        super().__init__(name, args, opts)"


def _get_type(prop: Mapping[str, Any]) -> str:
    return _TYPES.get(prop.get("type", ""), "Any")


def _end(sentence: str) -> str:
    return sentence if sentence.endswith(".") else f"{sentence}."


def _quote(text: str) -> list[str]:
    """Return a docstring, indented and wrapped."""
    return textwrap.wrap(
        f'"""{text}"""',
        _WIDTH,
        initial_indent="    ",
        subsequent_indent="    ",
    )

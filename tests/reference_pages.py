"""Writes docs/commands.md from the commands' help, and docs/api/resources.md from the schema
of the swarm provider.
"""

import pathlib
from collections.abc import Iterator

from azure_swarm.cli import commands, parsing, schema
from azure_swarm.providers.swarm import plugin
from tests import checkout

_COMMANDS = """\
# Commands

`make goldens` writes this page from `azure-swarm COMMAND --help`. A command that works on a deployed
stack also takes these options, before or after its name: `azure-swarm -s prod status`. Only commands
that change something accept `--yes`.
"""
_RESOURCES = """\
# Resources of the swarm provider

`make goldens` writes this page from the provider's schema. Programs get these types from
`azure_swarm.providers.swarm.sdk`, with names in snake_case. A service may refer to a network, config
or secret that the program does not own, as `net:NAME`, `config:NAME` or `secret:NAME`.

## Provider
"""


def list_pages() -> Iterator[tuple[pathlib.Path, str]]:
    """List both pages with their text."""
    yield checkout.ROOT / "docs/commands.md", _write_commands()
    yield checkout.ROOT / "docs/api/resources.md", _write_resources()


def _write_commands() -> str:
    shared = schema.Command(schema.Subject.START, announces_stack=True)
    parts = [_COMMANDS, _list_options(shared.list_options())]
    for name, _, command in parsing.summarize(commands.list_names()):
        if (heading := f"## {command.subject}\n") not in parts:
            parts.append(heading)
        examples = "".join(f"azure-swarm {line}\n" for line in command.examples)
        parts.append(f"### {name}\n{command.description}\n")
        if command.options:
            parts.append(_list_options(command.options))
        parts.append(f"```sh\n{examples}```\n")
    return "\n".join(parts)


def _list_options(options) -> str:
    rows = []
    for option in options:
        written = f"{option.flag} {option.variable}"
        if isinstance(option, schema.Switch):
            written = option.flag
        elif option.is_positional:
            written = option.variable
        short = f"`{option.short}`, " if option.short else ""
        rows.append([f"{short}`{written}`", option.help])
    return _make_table(["option", "meaning"], rows)


def _write_resources() -> str:
    schema = plugin.make_plugin().schema()
    parts = [_RESOURCES, _list_properties(schema["provider"])]
    for token, shape in sorted(schema["resources"].items()):
        parts.append(f"## {token.rpartition(':')[2]}\n{shape['description']}\n")
        parts.append(_list_properties(shape))
    return "\n".join(parts)


def _list_properties(shape) -> str:
    inputs = shape["inputProperties"]
    rows = []
    for name, field in (shape.get("properties", {}) | inputs).items():
        marks = {
            field.get("type", "any"): True,
            "output": name not in inputs,
            "required": name in shape["requiredInputs"],
            "secret": field.get("secret"),
            "replaces": field.get("willReplaceOnChanges"),
            f"default `{field.get('default')}`": field.get("default"),
        }
        kind = ", ".join(mark for mark in marks if marks[mark])
        rows.append([f"`{name}`", kind, field["description"]])
    return _make_table(["property", "kind", "meaning"], rows)


def _make_table(head, rows) -> str:
    lines = [head, ["---"] * len(head), *rows]
    return "".join(f"| {' | '.join(cells)} |\n" for cells in lines)

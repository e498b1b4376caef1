"""Formats the override file, which adapts a team's compose files without editing them."""

import dataclasses
import json
import pathlib
import re
import textwrap
from collections.abc import Iterator, Sequence

FILE = "compose.override.yaml"
REPLACE = "!override"
RESET = "!reset"
_WIDTH = 100
_PLAIN = re.compile(r"([A-Za-z_/]|\./)[\w./-]*(:[\w./-]+)*")
_NOT_TEXT = ("true", "false", "yes", "no", "on", "off", "y", "n", "null")


@dataclasses.dataclass(frozen=True)
class Entry:
    """A key of the override file, and the comment that explains it."""

    path: tuple[str, ...]
    value: object
    reason: str = ""
    tag: str = ""
    """`REPLACE` or `RESET` if the value must not be merged with the team's value."""
    is_active: bool = True
    """False for a suggestion, which is written as a comment."""


@dataclasses.dataclass
class Adaptation:
    """The entries of an override file, and the risks that remain despite them."""

    entries: list[Entry] = dataclasses.field(default_factory=list)
    pending: list[Entry] = dataclasses.field(default_factory=list)
    """The entries that the suggested answers about mounts would add."""
    placeholders: list[Entry] = dataclasses.field(default_factory=list)
    """The entries that let a trial run despite mounts without a suggestion."""
    open_choices: list[str] = dataclasses.field(default_factory=list)
    warnings: list[str] = dataclasses.field(default_factory=list)
    data_folders: list[pathlib.Path] = dataclasses.field(default_factory=list)
    """The local folders that volumes replace, whose files must not reach an image."""
    filled_folders: list[pathlib.Path] = dataclasses.field(default_factory=list)
    """The actual and suggested data folders with files that a service may need."""


def deactivate(entries: Sequence[Entry]) -> list[Entry]:
    """Return entries as suggestions."""
    return [dataclasses.replace(entry, is_active=False) for entry in entries]


def escape(text: str) -> str:
    """Return a text that Compose's interpolation turns into the given text."""
    return text.replace("$", "$$")


def describe(entries: Sequence[Entry]) -> Iterator[str]:
    """List the reasons of the active entries, each after the services that it applies to."""
    subjects: dict[str, list[str]] = {}
    for entry in entries:
        if entry.is_active and entry.reason:
            subjects.setdefault(entry.reason, []).append(entry.path[1])
    for reason, names in subjects.items():
        yield f"{', '.join(names)}: {reason}"


def format_entries(entries: Sequence[Entry], open_choices: Sequence[str] = ()) -> str:
    """Return entries as YAML. Deleting the `#` at the start of a line enables a suggestion."""
    lines = []
    for choice in open_choices:
        lines += _format_comment(f"Open choice: {choice}", "  ")
    lines += _format_level(entries, 0)
    if not any(entry.is_active for entry in entries):
        # Compose refuses an empty file, and also an empty `services`.
        lines.insert(0, "x-created-by: azure-swarm init")
    return "\n".join(lines)


def _format_level(entries: Sequence[Entry], depth: int) -> Iterator[str]:
    groups: dict[str, list[Entry]] = {}
    for entry in entries:
        groups.setdefault(entry.path[depth], []).append(entry)

    indent = "  " * depth
    for key, group in groups.items():
        first = group[0]
        mark = "" if any(item.is_active for item in group) else "#"
        # A reason stands above the highest key that only this reason's entries use.
        if depth >= min(2, len(first.path) - 1) and _has_one_reason(group):
            yield from _format_comment(first.reason, indent)
            group = [dataclasses.replace(item, reason="") for item in group]

        line = f"{mark}{indent}{_format_scalar(key)}:"
        if len(first.path) > depth + 1:
            yield line
            yield from _format_level(group, depth + 1)
            continue
        inline, *block = _format_value(first.value)
        yield " ".join(filter(None, [line, first.tag, inline]))
        yield from (f"{mark}{indent}  {text}".rstrip() for text in block)


def _format_comment(text: str, indent: str) -> list[str]:
    lines = textwrap.wrap(text, _WIDTH - len(indent) - 2, break_on_hyphens=False)
    return [f"{indent}# {line}" for line in lines]


def _has_one_reason(group: Sequence[Entry]) -> bool:
    return not any(entry.reason for entry in group[1:])


def _format_value(value: object) -> list[str]:
    """Return the text after a key, followed by the lines below that key."""
    if isinstance(value, str) and "\n" in value:
        return ["|", *value.strip().split("\n")]
    if isinstance(value, list) and value:
        return ["", *(f"- {_format_scalar(item)}" for item in value)]
    return [_format_scalar(value)]


def _format_scalar(value: object) -> str:
    """Return a value on one line. JSON is valid YAML, so it serves for any value."""
    is_word = isinstance(value, str) and _PLAIN.fullmatch(value)
    if is_word and str(value).lower() not in _NOT_TEXT:
        return str(value)
    return json.dumps(value, ensure_ascii=False)

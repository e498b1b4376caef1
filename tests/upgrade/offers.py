"""Reads the names that a manual shows: settings, commands, options, files and classes."""

import ast
import dataclasses
import importlib
import inspect
import pathlib
import re
import subprocess
from collections.abc import Iterator, Mapping
from typing import Any

import yaml

# What a user reads and copies. The other pages explain decisions and earlier releases.
_MANUAL = (
    "README.md",
    "docs/*.md",
    "docs/api/*.md",
    "examples/*/*.md",
    "examples/**/*.py",
)
_CODE = re.compile(r"```.*?```|`[^`]+`", re.DOTALL)
_TARGET = re.compile(r"^  ([a-z-]+) +(.*)$", re.MULTILINE)
_VARIABLE = re.compile(r"\b([A-Z][A-Z_]*)=")

Fields = Mapping[str, bool]
"""The fields of a class or the parameters of a function, and whether they are required."""


def read_code(root: pathlib.Path) -> str:
    """Return the code in the manual of a checkout, and the programs of its examples."""
    parts = []
    for pattern in _MANUAL:
        for file in root.glob(pattern):
            text = file.read_text()
            parts += _CODE.findall(text) if file.suffix == ".md" else [text]
    return "\n".join(parts)


def read_settings(root: pathlib.Path) -> dict[str, str]:
    """Return the types of the settings in a checkout's Pulumi.yaml."""
    settings = yaml.safe_load((root / "Pulumi.yaml").read_text())["config"]
    return {key: setting.get("type") for key, setting in settings.items()}


def read_help(root: pathlib.Path) -> dict[str, str]:
    """Return what `make help` says in a checkout, by target."""
    return dict(_TARGET.findall(_run_help(root)))


def _run_help(root: pathlib.Path) -> str:
    return subprocess.check_output(["make", "help"], cwd=root, encoding="utf-8")


def read_make_targets(root: pathlib.Path) -> dict[str, set[str]]:
    """Return the targets that `make help` offers to users, with their variables."""
    text = _run_help(root).partition("For developers")[0]
    shared = {*_VARIABLE.findall(text.partition("\n\n")[0])}
    return {
        target: shared | {*_VARIABLE.findall(summary)}
        for target, summary in _TARGET.findall(text)
    }


def list_commands(root: pathlib.Path) -> set[str]:
    """List the commands of docs/commands.md, alone and with each option, as in `logs -f`."""
    shared, *sections = re.split(r"(?m)^### ", (root / "docs/commands.md").read_text())
    commands = set()
    for section in [f"COMMAND\n{shared}", *sections]:
        name = section.partition("\n")[0]
        cells = "".join(re.findall(r"(?m)^\| (`.*?`) \|", section))
        flags = re.findall(r"`(-[\w-]+)", cells)
        commands |= {f"azure-swarm {name} {flag}".strip() for flag in ["", *flags]}
    return commands


def list_files(root: pathlib.Path) -> set[str]:
    """List the files of a checkout that its manual names with their folders."""
    paths = re.findall(r"(?<![\w./-])\w[\w.-]*(?:/[\w.-]+)+", read_code(root))
    return {path for path in paths if (root / path).is_file()}


def list_compose_keys(text: str) -> set[str]:
    """List the keys of compose files that have an effect, from the table that
    docs/api/compose-keys.md has.
    """
    return set(re.findall(r"^\| `([^`]+)` \| honoured", text, re.MULTILINE))


def read_page(text: str) -> dict[str, Fields]:
    """Return the classes in docs/api/components.md by their full names; inputs are fields
    of a class `…Args`.
    """
    found: dict[str, Fields] = {}
    for section in re.split(r"^## ", text, flags=re.MULTILINE)[1:]:
        name = re.findall(r"^`([\w.]+)`:", section, re.MULTILINE)[0]
        tables = re.findall(
            r"^\| (input|option|output) \|.*\n\|[-|]+\n((?:\|.*\n?)+)",
            section,
            re.MULTILINE,
        )
        for kind, table in tables:
            rows = re.findall(r"^\| `(\w+)`( \(required\))? ", table, re.MULTILINE)
            fields = {field: bool(required) for field, required in rows}
            found[f"{name}Args" if kind == "input" else name] = fields
    return found


def read_source(text: str, module: str) -> dict[str, Fields]:
    """Return the public classes and functions in a Python file by their full names."""
    nodes = [
        node
        for node in ast.parse(text).body
        if isinstance(node, ast.ClassDef | ast.FunctionDef)
    ]
    return {
        f"{module}.{node.name}": dict(_list_fields(node))
        for node in nodes
        if node.name[0] != "_"
    }


def _list_fields(node: ast.ClassDef | ast.FunctionDef) -> Iterator[tuple[str, bool]]:
    """Yield the attributes of a class, or the parameters of a function."""
    if isinstance(node, ast.FunctionDef):
        yield from (
            (parameter.arg, True)
            for parameter in (*node.args.args, *node.args.kwonlyargs)
        )
        return
    for field in node.body:
        if isinstance(field, ast.FunctionDef) and field.name[0] != "_":
            yield field.name, False
        elif isinstance(field, ast.AnnAssign) and isinstance(field.target, ast.Name):
            yield (
                field.target.id,
                node.name.endswith("Args")
                and "NotRequired" not in ast.unparse(field.annotation),
            )


def list_broken(offered: Mapping[str, Fields]) -> Iterator[str]:
    """Yield `Class.field` for each field that is gone, or that is required now."""
    for name, fields in offered.items():
        module, _, class_name = name.rpartition(".")
        found = _find_fields(
            getattr(importlib.import_module(module), class_name, object)
        )
        gone = fields.keys() - found.keys()
        required = {field for field in found if found[field] and not fields.get(field)}
        yield from (f"{class_name}.{field}" for field in gone | required)


def _find_fields(found: Any) -> Fields:
    """Return the attributes of a class, or the parameters of a function."""
    if inspect.isfunction(found):
        parameters = inspect.signature(found).parameters
        return {
            name: parameter.default is parameter.empty
            for name, parameter in parameters.items()
        }
    required = set(getattr(found, "__required_keys__", ()))
    if dataclasses.is_dataclass(found):
        defaults = {
            field.name: (field.default, field.default_factory)
            for field in dataclasses.fields(found)
        }
        required = {
            name
            for name, default in defaults.items()
            if default == (dataclasses.MISSING, dataclasses.MISSING)
        }
    annotations = [
        name for base in found.__mro__ for name in getattr(base, "__annotations__", {})
    ]
    return {name: name in required for name in [*dir(found), *annotations]}

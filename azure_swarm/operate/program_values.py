"""Reads the arguments of `stacks.main` for commands that load the compose files themselves."""

import ast
import pathlib
from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import operate, testing
from azure_swarm.stacks import values

_INVENTED = "from-the-program"


def read(
    folder: pathlib.Path,
    stack: str,
    settings: Mapping[str, Any],
) -> values.ProgramValues:
    """Run a project's program against mocks up to `stacks.main`, and return the arguments.

    Outputs among them never resolve. Raise a `ToolError` if the program fails.
    """
    try:
        if _passes_values(folder / "__main__.py"):
            config = testing.make_config(settings, {values.REQUEST: "true"})
            testing.deploy(folder, stack=stack, settings=config)
    except values.Stopped as stopped:
        return stopped.values
    except Exception as error:
        raise operate.ToolError(
            "The values that __main__.py passes to stacks.main() cannot be read, because "
            f"the program fails when it runs against mocks: {error}"
        ) from error
    return values.ProgramValues()


def add_to_settings(
    folder: pathlib.Path,
    stack: str,
    settings: Mapping[str, Any],
) -> dict[str, Any]:
    """Return a stack's settings with the program's values, and an invented text for each output."""
    merged = dict(settings)
    for setting, entries in vars(read(folder, stack, settings)).items():
        for name, value in entries.items():
            known = _INVENTED if isinstance(value, pulumi.Output) else value
            merged[setting] = {**merged.get(setting, {}), name: known}
    return merged


def _passes_values(program: pathlib.Path) -> bool:
    """Return whether a program calls `main` with keyword arguments."""
    if not program.exists():
        return False
    return any(
        isinstance(node, ast.Call)
        and node.keywords
        and ast.unparse(node.func).rpartition(".")[2] == "main"
        for node in ast.walk(ast.parse(program.read_bytes()))
    )

"""Implements each command in one module: `clean_registry.py` is `azure-swarm clean-registry`.

A module is imported only when its command runs. Its `run` function receives the project or
the stack, and each option by name. It returns the exit code. Its help and options are in
`cli/declarations`.
"""

import importlib
import types

from azure_swarm.cli import declarations
from azure_swarm.cli.schema import (
    CMD,
    HOST,
    IMAGE_OPTIONS,
    JSON,
    PLAN,
    SERVICE,
    STACK,
    Command,
    Option,
    Repeated,
    Scope,
    Subject,
    Switch,
)

__all__ = [
    "CMD",
    "HOST",
    "IMAGE_OPTIONS",
    "JSON",
    "PLAN",
    "SERVICE",
    "STACK",
    "Command",
    "Option",
    "Repeated",
    "Scope",
    "Subject",
    "Switch",
    "describe",
    "list_names",
    "load",
]


def list_names() -> list[str]:
    """List the commands in alphabetical order."""
    return sorted(declarations.COMMANDS)


def describe(name: str) -> tuple[str, Command]:
    """Return a command's help text and declaration, without importing its module."""
    command = declarations.COMMANDS[name]
    examples = "".join(f"\n    azure-swarm {example}" for example in command.examples)
    return f"{command.description}\n\nExamples:{examples}", command


def load(name: str) -> types.ModuleType:
    """Return the module of a command."""
    return importlib.import_module(f"{__name__}.{name.replace('-', '_')}")

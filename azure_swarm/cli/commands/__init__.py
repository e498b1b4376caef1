"""Implements each command in one module: `clean_registry.py` is `azure-swarm clean-registry`.

A module is imported only when its command runs. Its `run` function receives the project or
the stack, and each option by name. It returns the exit code. Its help and options are in
`cli/declarations`.
"""

import importlib
import types

from azure_swarm.cli import declarations


def list_names() -> list[str]:
    """List the commands in alphabetical order."""
    return sorted(declarations.COMMANDS)


def load(name: str) -> types.ModuleType:
    """Return the module of a command."""
    return importlib.import_module(f"{__name__}.{name.replace('-', '_')}")

"""Delegates the command line to the azure-swarm version that the project pins.

Two processes may run before the help appears, so each imports only the modules it
needs.
"""

import atexit
import gc
import itertools
import os
import pathlib
import sys
from collections.abc import Sequence

from azure_swarm import hints, operate
from azure_swarm.cli import global_options
from azure_swarm.operate import terminal

_OBJECTS_PER_COLLECTION = 200_000
_CALLED_AS = "AZURE_SWARM_CALLED_AS"
# These must respond immediately, so they skip installing the pinned version.
_QUICK = {"-h", "--help", "--version", "completion", "names"}


def main(program: str = hints.SCRIPT) -> int:
    """Run the command line of this process, and return its exit code."""
    # Imports create many objects and little garbage, and the exit frees all memory anyway.
    gc.set_threshold(_OBJECTS_PER_COLLECTION)
    atexit.register(gc.freeze)

    arguments = sys.argv[1:]
    called_as = os.environ.pop(_CALLED_AS, "")
    try:
        if not called_as:
            _refuse_unsupported_sandbox(arguments)
            _hand_over(program, arguments)
    except (operate.ToolError, OSError) as error:
        return terminal.report(
            error, as_json="--json" in arguments or "-j" in arguments
        )
    except KeyboardInterrupt:
        return 130

    from azure_swarm.cli import main

    return main.main(arguments, called_as or program)


def _refuse_unsupported_sandbox(arguments: Sequence[str]) -> None:
    """Raise a `ToolError` if a command needs the sandbox, and this machine cannot run it."""
    # Linux skips the imports, which would slow down every command.
    if os.uname().sysname == "Linux":
        return
    from azure_swarm import setup

    if not setup.is_sandbox_supported() and _needs_sandbox(arguments):
        raise operate.ToolError(setup.NO_SANDBOX)


def _needs_sandbox(arguments: Sequence[str]) -> bool:
    """Return whether a command line works on the sandbox.

    The arguments are not parsed, because the pinned version may accept other options.
    """
    from azure_swarm.cli import declarations, schema

    options, rest = global_options.split(arguments)
    name, *words = rest or [""]
    if "--" in words:
        words = words[: words.index("--")]
    if name not in declarations.COMMANDS or not _QUICK.isdisjoint([name, *words[:1]]):
        return False
    if name in ("sandbox", "sweep"):
        return True
    pairs = ["=".join(pair) for pair in itertools.pairwise(words)]
    is_on_azure = "--cloud=azure" in [*options, *words, *pairs]
    return declarations.COMMANDS[name].scope is schema.Scope.STACK and not is_on_azure


def _hand_over(program: str, arguments: Sequence[str]) -> None:
    """Re-execute the command with the project's pinned version, if necessary."""
    from azure_swarm.cli import pins
    from azure_swarm.operate import projects

    variables = {**os.environ, _CALLED_AS: program}
    python = None
    try:
        project = projects.find(pathlib.Path.cwd())
        environment = pins.find_environment(project)
    except operate.ToolError:
        # Commands that need a project report this error later.
        environment = None

    _, words = global_options.split(arguments)
    if environment and words[:1] != ["init"]:
        is_quick = not words or not _QUICK.isdisjoint(words[:2])
        is_new = not is_quick and pins.install(project, environment)
        package = pins.find_other_package(project, environment)
        if package or is_new:
            python = str(environment / "bin/python")
        if package and package.parent == project.folder:
            variables["PYTHONPATH"] = str(project.folder)

    if python:
        # With -P, the application's modules cannot shadow azure-swarm's.
        os.execve(python, [python, "-P", "-m", "azure_swarm", *arguments], variables)

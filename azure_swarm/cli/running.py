"""Runs a command on a stack: what must happen first, and how an error is told."""

import json
import os
import select
import sys
from collections.abc import Mapping
from typing import Any

from azure_swarm import hints, operate
from azure_swarm.cli import commands
from azure_swarm.operate import settings_files, terminal
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit


def run(name: str, stack: Stack, options: Mapping[str, Any]) -> int:
    """Run a command with its options, and return its exit code.

    1 means a problem or an error, which `--json` prints as `{"error": ...}`; 130 that
    the user pressed Ctrl-C.
    """
    module = commands.load(name)
    command: commands.Command = module.COMMAND
    folder = stack.project.folder
    try:
        stack.cloud.require_backend()
        if command.announces_stack:
            terminal.log(f"{stack.cloud.name}: {stack.name}")
        if command.needs_settings:
            settings_files.read(stack.name, folder)
        if command.deploys and not stack.cloud.is_real:
            # On Azure, the program checks this itself, and only for a new environment.
            settings_files.require_operator(stack.name, stack.cloud.name, folder)

        with power.explain_silence(stack):
            code: int = module.run(stack, **options)
        # Flush here, where a broken pipe is handled. At exit, Python would report it.
        sys.stdout.flush()
        return code
    except (operate.ToolError, kit.ResourceError, OSError, EOFError) as error:
        if isinstance(error, BrokenPipeError) and _lost_reader():
            # Otherwise Python would report at exit what it could not write.
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            return 0
        if options.get("as_json"):
            print(json.dumps({"error": _explain(error)}))
        print(f"azure-swarm: {_explain(error)}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        return 130


def _lost_reader() -> bool:
    """True if the reader of the output has seen enough, as in `logs | head`."""
    poll = select.poll()
    poll.register(sys.stdout, 0)
    return any(event & select.POLLERR for _, event in poll.poll(0))


def _explain(error: Exception) -> str:
    """Return an error as a sentence."""
    if isinstance(error, EOFError):
        return "This needs an answer: run it in a terminal."
    if isinstance(error, FileNotFoundError) and error.filename == "pulumi":
        setup = f"{hints.current().program} setup"
        return f"The program pulumi is missing: '{setup}' installs it."
    if isinstance(error, OSError) and error.strerror:
        if error.filename:
            return f"{error.filename}: {error.strerror}."
        return f"{error.strerror}."
    return str(error)

"""Runs one command and converts failures into an error message and an exit code.

Modules that `--help` does not need are imported lazily.
"""

import json
import os
import pathlib
import select
import signal
import sys
from collections.abc import Callable, Sequence
from typing import Any

import azure_swarm
from azure_swarm import hints, operate
from azure_swarm.cli import commands, declarations, global_options, parsing, schema
from azure_swarm.operate import terminal


def main(arguments: Sequence[str], program: str = hints.SCRIPT) -> int:
    """Run one command and return its exit code.

    `program` is how the user has called the command, which help and advice repeat.
    Exit code 1 means a problem or an error, which `--json` prints as `{"error": ...}`.
    Code 2 means an unknown command or option. Codes above 128 indicate a signal, such
    as 130 for Ctrl-C.
    """
    leading, words = global_options.split(arguments)
    if leading and not words:
        return _reject(f"A command must follow '{' '.join(arguments)}'.")
    word, *rest = words or ["--help"]
    if word == "help":
        word, *rest = [*rest[:1], "--help"]
    if word in ("-h", "--help") or [word, *rest] == ["--all", "--help"]:
        is_complete = "--all" in [word, *rest]
        listed = commands.list_names() if is_complete else parsing.EVERYDAY
        print(parsing.make_help(program, listed))
        return 0
    if word == "--version":
        print(f"azure-swarm {azure_swarm.__version__}{_describe_origin()}")
        return 0
    if word not in declarations.COMMANDS:
        return _reject(parsing.explain_unknown(program, word))
    if flags := global_options.list_unsupported(word, leading):
        return _reject(f"{flags[0]} cannot be used before the command '{word}'.")

    options = parsing.parse(program, word, [*leading, *rest])

    from azure_swarm.arm.catalogue import UncoveredTypeError
    from azure_swarm.providers.kit import ResourceError

    _end_on_signals()
    try:
        code = _run(word, options, program)
        # Flush here, where a broken pipe is handled. At exit, Python would report it.
        sys.stdout.flush()
        return code
    except (
        operate.ToolError,
        ResourceError,
        UncoveredTypeError,
        OSError,
        EOFError,
    ) as error:
        if isinstance(error, BrokenPipeError) and _lost_reader():
            # Otherwise Python would report the failed write again at exit.
            os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
            return 0
        return terminal.report(error, as_json=bool(options.get("as_json")))
    except KeyboardInterrupt:
        return 130


def _reject(message: str) -> int:
    """Print a usage error, and return its exit code."""
    terminal.log(f"azure-swarm: {message}")
    return 2


def _run(name: str, options: dict[str, Any], program: str) -> int:
    from azure_swarm.operate import projects

    hints.Hints(program=program).publish()
    command = declarations.COMMANDS[name]
    run: Callable[..., int] = commands.load(name).run
    if command.scope is schema.Scope.NOTHING:
        return run(**options)

    project = projects.find(pathlib.Path.cwd())
    if command.scope is schema.Scope.PROJECT:
        return run(project, **options)

    from azure_swarm.cli import running

    return running.run(name, project, options)


def _describe_origin() -> str:
    """Return the installed Git commit as a suffix for `--version`, or an empty string.

    Many commits share the same version number.
    """
    packages = pathlib.Path(azure_swarm.__file__).parents[1]
    for file in packages.glob("azure_swarm*.dist-info/direct_url.json"):
        if commit := json.loads(file.read_bytes()).get("vcs_info", {}).get("commit_id"):
            return f" ({commit[:12]})"
    return ""


def _lost_reader() -> bool:
    """Return whether the reader of stdout has closed the pipe, as in `logs | head`."""
    poll = select.poll()
    poll.register(sys.stdout, 0)
    return any(event & select.POLLERR for _, event in poll.poll(0))


def _end_on_signals() -> None:
    """Turn SIGHUP and SIGTERM into `SystemExit`, so that cleanup code runs.

    A closed terminal and `timeout` send these signals. Under `nohup`, SIGHUP stays
    ignored.
    """
    for ending in (signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(ending) is signal.SIG_DFL:
            signal.signal(ending, lambda number, _frame: sys.exit(128 + number))

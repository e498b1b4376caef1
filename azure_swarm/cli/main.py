"""The command line behind the Makefile.

For example: `python -m tools.operate up --stack dev --cloud azure`.
"""

import argparse
import os
import pathlib
import signal
import sys
from collections.abc import Mapping, Sequence

from azure_swarm.cli import commands, running
from azure_swarm.operate import clouds, projects, terminal
from azure_swarm.operate.stacks import Stack

# The Makefile ends its command lines with this. Without it, HOST or FORCE in somebody's
# environment mean nothing.
_MAKE_VARIABLES = "--make-variables"


def main(arguments: Sequence[str]) -> int:
    """Run one command and return its exit code.

    1 means a problem or an error, which `--json` prints as `{"error": ...}`; 2 an
    unknown command or option; 130 that the user pressed Ctrl-C. More than 128 stands
    for a signal.
    """
    # Each command has a parser of its own, which refuses the options of others.
    parser = argparse.ArgumentParser(
        prog="python -m tools.operate",
        description=__doc__,
    )
    parsers = parser.add_subparsers(
        dest="command",
        required=True,
        metavar="COMMAND",
    )
    for name in commands.list_names():
        module = commands.load(name)
        summary = (module.__doc__ or "").partition("\n")[0]
        own = parsers.add_parser(name, help=summary, description=summary)
        own.add_argument(
            "--stack",
            required=True,
            help="an environment with a Pulumi.<stack>.yaml",
        )
        own.add_argument(
            "--cloud",
            choices=["azure", "sandbox"],
            help="azure, or sandbox for a command that sandbox/run starts",
        )
        for option in module.COMMAND.options:
            option.add_to(own)

    options = vars(parser.parse_args(expand_variables(arguments, os.environ)))
    name = options.pop("command")
    command: commands.Command = commands.load(name).COMMAND
    project = projects.find(pathlib.Path.cwd())
    sandbox = clouds.Sandbox(project)
    named = options.pop("cloud")
    # Only somebody who names Azure changes a stack there.
    is_found = not (
        named or command.announces_stack or sandbox.home.is_backend(os.environ)
    )
    cloud = clouds.Azure(project) if named == "azure" or is_found else sandbox
    stack = Stack(project, options.pop("stack"), cloud)
    if is_found:
        terminal.log(f"azure: {stack.name}")
    return running.run(name, stack, options)


def expand_variables(
    arguments: Sequence[str],
    variables: Mapping[str, str],
) -> list[str]:
    """Replace a final `--make-variables` by options: JSON=1 becomes `--json`.

    Variables that the command does not take are ignored.
    """
    words = list(arguments)
    if len(words) < 2 or words[-1] != _MAKE_VARIABLES:
        return words

    words.pop()
    command: commands.Command = commands.load(words[0]).COMMAND
    for option in command.options:
        words += option.make_arguments(variables.get(option.variable, ""))
    return words


def end_on_signals() -> None:
    """Let a closed terminal and `timeout` end this process as an error does.

    So it leaves nothing behind. With `nohup`, it goes on without a terminal.
    """
    for ending in (signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(ending) is signal.SIG_DFL:
            signal.signal(ending, lambda number, _frame: sys.exit(128 + number))

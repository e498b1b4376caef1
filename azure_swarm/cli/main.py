"""The command line behind the Makefile.

For example: `python -m tools.operate up --stack dev --cloud azure`.
"""

import argparse
import json
import os
import select
import signal
import sys
from collections.abc import Mapping, Sequence

from azure_swarm import operate
from azure_swarm.cli import commands
from azure_swarm.operate import settings_files, terminal
from azure_swarm.operate.cloud import Cloud, find_cloud, require_cloud
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers import kit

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
            type=Cloud,
            help="azure, or sandbox for a command that sandbox/run starts",
        )
        for option in module.COMMAND.options:
            option.add_to(own)

    options = vars(parser.parse_args(expand_variables(arguments, os.environ)))
    module = commands.load(options.pop("command"))
    command: commands.Command = module.COMMAND
    stack = options.pop("stack")
    named = options.pop("cloud")
    # Only somebody who names Azure changes a stack there.
    default = Cloud.SANDBOX if command.announces_stack else find_cloud()
    cloud = named or default

    try:
        require_cloud(cloud)
        if command.announces_stack or (cloud is Cloud.AZURE and not named):
            terminal.log(f"{cloud}: {stack}")
        if command.needs_settings:
            settings_files.read(stack)
        if command.deploys and cloud is Cloud.SANDBOX:
            # On Azure, the program checks this itself, and only for a new environment.
            settings_files.require_operator(stack, cloud)

        pulumi = pulumi_cli.Cli(stack)
        with power.explain_silence(pulumi, cloud):
            code: int = module.run(pulumi, cloud, **options)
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


def _lost_reader() -> bool:
    """True if the reader of the output has seen enough, as in `make logs | head`."""
    poll = select.poll()
    poll.register(sys.stdout, 0)
    return any(event & select.POLLERR for _, event in poll.poll(0))


def _explain(error: Exception) -> str:
    """Return an error as a sentence."""
    if isinstance(error, EOFError):
        return "This needs an answer: run it in a terminal."
    if isinstance(error, FileNotFoundError) and error.filename == "pulumi":
        return (
            "The program pulumi is missing: 'make setup' installs it, "
            "and all other targets find it."
        )
    if isinstance(error, OSError) and error.strerror:
        if error.filename:
            return f"{error.filename}: {error.strerror}."
        return f"{error.strerror}."
    return str(error)


def end_on_signals() -> None:
    """Let a closed terminal and `timeout` end this process as an error does.

    So it leaves nothing behind. With `nohup`, it goes on without a terminal.
    """
    for ending in (signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(ending) is signal.SIG_DFL:
            signal.signal(ending, lambda number, _frame: sys.exit(128 + number))

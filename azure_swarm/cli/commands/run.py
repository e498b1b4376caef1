"""Run a one-off command with a service's image, secrets and networks.

The command does not receive traffic or stdin, and does not mount the service's volumes.
`run` exits with the command's exit code. With redirected input or binary output, `run`
fails: use `exec` to import or export a dump.

Examples:
    azure-swarm run web -- python manage.py migrate
    azure-swarm run db -s prod --cloud azure -- pg_isready --host db
"""

import shlex
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.cli.commands import SERVICE, Command, Option, Subject, exec
from azure_swarm.operate.hosts import one_off
from azure_swarm.operate.stacks import Stack

COMMAND = Command(
    Subject.ENTER,
    options=[SERVICE, Option("--cmd", "the command as one line; or write it after --")],
    words="SERVICE -- COMMAND...",
)


def run(stack: Stack, service: str, cmd: str, words: Sequence[str]) -> int:
    """Run a one-off job based on a service, using the command after `--` or in `--cmd`."""
    match list(words):
        case ["--", line] if not cmd:
            arguments = _split(line)
        case ["--", *arguments] if not cmd:
            pass
        case []:
            arguments = _split(cmd)
        case _:
            arguments = []
    if not arguments:
        example = stack.hints.make("run", SERVICE=service or "web", CMD="env")
        raise operate.ToolError(
            f"There must be one command, after -- or as in '{example}'; "
            f"got '{shlex.join(filter(None, [cmd, *words]))}'."
        )

    stack.require_swarm()
    return one_off.run(stack, service, arguments)


def _split(line: str) -> list[str]:
    """Split a command line into arguments, or wrap it in `sh -c` if it uses shell syntax."""
    if exec.NEEDS_SHELL.search(line):
        return ["sh", "-c", line]
    try:
        return shlex.split(line)
    except ValueError as error:
        raise operate.OptionError("CMD", "a line with closed quotes", line) from error

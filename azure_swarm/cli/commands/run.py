"""Run a one-off command with a service's image, secrets and networks."""

import itertools
import shlex
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.cli.commands import exec
from azure_swarm.operate.access import openssh
from azure_swarm.operate.hosts import one_off
from azure_swarm.operate.stacks import Stack

# These flags of `docker compose run` request the default behaviour.
_IMPLIED = ("--rm", "-i", "-t", "-it", "--interactive", "--no-deps")


def run(
    stack: Stack,
    service: str,
    cmd: str,
    words: Sequence[str],
    volumes: bool = False,
    write_volumes: bool = False,
    no_tty: bool = False,
) -> int:
    """Run a one-off job based on a service, using the command after `--` or in `--cmd`."""
    given = list(itertools.dropwhile(lambda word: word in _IMPLIED, words))
    match given:
        case ["--", line] if not cmd:
            arguments = _split(line)
        case ["--", *arguments] if not cmd:
            pass
        case []:
            arguments = _split(cmd)
        case [option, *_] if option.startswith("-") and option != "--":
            raise operate.ToolError(
                f"'run' has no option {option.partition('=')[0]}. "
                "To set an environment variable, start the command with 'env NAME=VALUE'. "
                "To mount the volumes, add --volumes."
            )
        case _:
            arguments = []
    if not arguments and (cmd or given):
        line = cmd or shlex.join(word for word in given if word != "--")
        example = stack.hints.make("run", SERVICE=service or "web", CMD=line or "env")
        raise operate.ToolError(
            f"Give exactly one command, either after -- or as in '{example}'; got "
            f"'{shlex.join(filter(None, [cmd, *words]))}'."
        )

    stack.require_swarm()
    access = one_off.Volumes.READ if volumes else one_off.Volumes.NONE
    if write_volumes:
        access = one_off.Volumes.WRITE
    has_terminal = openssh.has_terminal() and not no_tty
    return one_off.run(stack, service, arguments, access, has_terminal)


def _split(line: str) -> list[str]:
    """Split a command line into arguments, or wrap it in `sh -c` if it uses shell syntax."""
    if exec.NEEDS_SHELL.search(line):
        return ["sh", "-c", line]
    try:
        return shlex.split(line)
    except ValueError as error:
        raise operate.OptionError(
            "CMD", "a command line with balanced quotes", line
        ) from error

"""Reads the options that may precede the command, as in `azure-swarm -s prod status`."""

from collections.abc import Sequence

lazy from azure_swarm.cli import declarations

FLAGS = ("--stack", "--cloud", "--cluster", "--admit", "--yes")
_LONG_FLAGS = {"-s": "--stack", "-y": "--yes"}


def split(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Separate the leading global options from the rest of a command line.

    Each option becomes one word, such as `--stack=prod`.
    """
    options = []
    rest = list(arguments)
    while rest:
        flag, equals, value = rest[0].partition("=")
        flag = _LONG_FLAGS.get(flag, flag)
        if flag not in FLAGS:
            break
        if equals or flag == "--yes":
            options.append(f"{flag}{equals}{value}")
            del rest[0]
        elif len(rest) > 1 and not rest[1].startswith("-"):
            options.append(f"{flag}={rest[1]}")
            del rest[:2]
        else:
            break
    return options, rest


def list_unsupported(name: str, options: Sequence[str]) -> list[str]:
    """List the flags of the global options that a command does not accept."""
    if name not in declarations.COMMANDS:
        return []
    accepted = {option.flag for option in declarations.COMMANDS[name].list_options()}
    flags = [option.partition("=")[0] for option in options]
    return [flag for flag in flags if flag not in accepted]

"""Parses the command line and generates the help, without the cost of importing any command."""

import argparse
import difflib
import os
import shlex
import sys
from collections.abc import Collection
from typing import Any

from azure_swarm.cli import declarations, schema

# The help lists only these commands, unless it is given `--all`.
EVERYDAY = (
    *("init", "up", "preview", "promote", "rollback", "env", "down"),
    *("status", "doctor", "logs", "page", "releases"),
    *("cp", "exec", "run", "ssh"),
    *("backup", "backups", "restore", "recover", "restart", "pulumi"),
)
# These commands are listed first in their section of the help.
_FIRST = ("init", "up", "status")
_HEAD = """\
usage: {program} [-s STACK] [--cloud azure] COMMAND [OPTIONS]

Deploy and operate virtual machines, a Docker swarm, a registry and your containers.
By default, commands use the stack dev in the sandbox on this machine.
"""
_HELP_OPTIONS = """\
  -h, --help         show this help; '{program} COMMAND --help' explains a command
  --help --all       list all {count} commands
  --version          show the version
"""
_EXAMPLES = """\
  {program} init --location swedencentral
  {program} up
  {program} logs web --follow
  {program} up -s prod --cloud azure\
"""


def make_help(program: str, listed: Collection[str]) -> str:
    """Return the top-level help text, which lists the commands in `listed`."""
    sections: dict[str, str] = {}
    for name, summary, command in summarize(listed):
        row = f"    {name:<16}{summary}\n"
        sections[command.subject] = sections.get(command.subject, "") + row
    sections["Options, before or after the command"] = "".join(
        map(_describe_option, schema.GLOBAL_OPTIONS)
    )
    count = len(declarations.COMMANDS)
    sections["Help"] = _HELP_OPTIONS.format(program=program, count=count)
    sections["Examples"] = _EXAMPLES.format(program=program)
    parts = [f"{_emphasize(heading)}\n{text}" for heading, text in sections.items()]
    return "\n".join([_HEAD.format(program=program), *parts])


def summarize(names: Collection[str]) -> list[tuple[str, str, schema.Command]]:
    """List each command's name, one-line summary and declaration, in the order of the help."""
    rows = []
    for name in sorted(names, key=lambda name: name not in _FIRST):
        command = declarations.COMMANDS[name]
        rows.append((name, command.summary.removesuffix("."), command))
    subjects = list(schema.Subject)
    return sorted(rows, key=lambda row: subjects.index(row[2].subject))


def _describe_option(option: schema.Option) -> str:
    written = ", ".join(filter(None, [option.short, option.flag]))
    if not isinstance(option, schema.Switch):
        written += f" {option.variable}"
    return f"  {written:<19}{option.help}\n"


def _emphasize(heading: str) -> str:
    is_plain = os.environ.get("NO_COLOR") or os.environ.get("TERM") == "dumb"
    if is_plain or not sys.stdout.isatty():
        return f"{heading}:"
    return f"\033[1;34m{heading}:\033[0m"


def explain_unknown(program: str, word: str) -> str:
    """Return the error message for an unknown command, suggesting a close match if there is one."""
    if word.startswith("-"):
        return (
            f"Expected a command; got '{word}'. Only -s STACK, --cloud CLOUD, "
            "--cluster CLUSTER, --admit IP and -y may come before the command."
        )
    if guesses := difflib.get_close_matches(word, declarations.COMMANDS, n=1):
        return f"Unknown command '{word}'. Did you mean {guesses[0]}?"
    return (
        f"Unknown command '{word}'. Run '{program} --help --all' to list the commands."
    )


def parse(program: str, name: str, arguments: list[str]) -> dict[str, Any]:
    """Parse a command's arguments into keyword arguments for its `run` function.

    Exit the process on `--help` or a usage error.
    """
    command = declarations.COMMANDS[name]
    examples = "".join(f"\n  {program} {example}" for example in command.examples)
    # A command that wraps another program forwards `--help` unless it is the first argument.
    hands_on = command.words and not command.options
    parser = argparse.ArgumentParser(
        prog=f"{program} {name}",
        usage=f"%(prog)s [OPTIONS] {command.words}" if command.words else None,
        description=command.description,
        epilog=f"examples:{examples}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
        allow_abbrev=not command.words,
        add_help=not hands_on or arguments[:1] in (["-h"], ["--help"]),
    )
    for option in command.list_options():
        option.add_to(parser)

    end = arguments.index("--") if "--" in arguments else len(arguments)
    rest = arguments[end:]
    if command.words:
        found, words = parser.parse_known_args(arguments[:end])
        return {**vars(found), "words": words + rest}

    found, unknown = parser.parse_known_intermixed_args(arguments[:end])
    options = vars(found)
    if "cmd" not in options:
        unknown += rest
    if unknown and command.takes_secret:
        parser.error(
            "unrecognized arguments, which are not shown because they may be secret. "
            "Pass a value on standard input, or at the prompt."
        )
    if unknown:
        parser.error(f"unrecognized arguments: {shlex.join(unknown)}")
    if words := rest[1:]:
        # A single argument is treated as a shell command line, as in `-- 'ls | wc'`.
        options["cmd"] = words[0] if len(words) == 1 else shlex.join(words)
    return options

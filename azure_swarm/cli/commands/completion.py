"""Print a shell completion script for bash or zsh."""

import contextlib
import itertools
import pathlib
import re
import subprocess
import sys
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.cli import commands, declarations, global_options
from azure_swarm.operate import projects

_CLOUDS = ("sandbox", "azure")
# The scripts call azure-swarm for every completion, so they never become outdated.
_SCRIPTS = {
    "bash": """\
_azure_swarm_command() {
    COMPREPLY=($(azure-swarm completion --line "${COMP_LINE:0:COMP_POINT}" 2>/dev/null))
}
complete -o default -F _azure_swarm_command azure-swarm""",
    "zsh": """\
_azure_swarm_command() {
    compadd -- $(azure-swarm completion --line "${words[1,CURRENT]}" 2>/dev/null) || _files
}
(( $+functions[compdef] )) || { autoload -U compinit && compinit; }
compdef _azure_swarm_command azure-swarm""",
}


def run(shell: str, line: str) -> int:
    """Print the shell completion script, or the completions for a partial command line."""
    if line:
        _program, *before, typed = re.split(r"\s+", line)
        with contextlib.suppress(operate.ToolError):
            for word in _list_next(before, typed):
                if word.startswith(typed):
                    print(word)
        return 0

    if shell not in _SCRIPTS:
        raise operate.ToolError(f"The shell must be bash or zsh; got '{shell}'.")
    print(_SCRIPTS[shell])
    return 0


def _list_next(before: Sequence[str], typed: str) -> list[str]:
    """List the completion candidates that may follow the words already typed."""
    _, words = global_options.split(before)
    if not words or words[0] not in commands.list_names():
        return _list_before_command(words)

    name = words[0]
    options = declarations.COMMANDS[name].list_options()
    flags = [option.flag for option in options]
    flag = "--stack" if before[-1] == "-s" else before[-1]
    if flag in ("--stack", "--from") and name not in ("cp", "restore"):
        return projects.find(pathlib.Path.cwd()).list_stacks()
    if flag == "--cloud":
        return list(_CLOUDS)
    if flag in ("--host", "--service"):
        return _ask_names(flag, before)
    if flags[:1] in (["--host"], ["--service"]) and not typed.startswith("-"):
        return [*_ask_names(flags[0], before), *flags]
    return flags


def _list_before_command(words: Sequence[str]) -> list[str]:
    """List the candidates for a command line that does not name a command yet."""
    match words:
        case []:
            return [
                *commands.list_names(),
                *global_options.FLAGS,
                "--help",
                "--version",
            ]
        case ["-s" | "--stack"]:
            return projects.find(pathlib.Path.cwd()).list_stacks()
        case ["--cloud"]:
            return list(_CLOUDS)
    return []


def _ask_names(flag: str, before: Sequence[str]) -> list[str]:
    """List the host or service names of the stack that a partial command line selects."""
    command = [sys.executable, "-m", "azure_swarm", "names"]
    for option, value in itertools.pairwise(before):
        if option in ("-s", "--stack", "--cloud", "--cluster"):
            command += [option, value]
    # In the working directory, an application module could shadow one of azure-swarm's.
    folder = projects.find(pathlib.Path.cwd()).folder
    done = subprocess.run(command, cwd=folder, capture_output=True, encoding="utf-8")

    prefix = f"{flag.removeprefix('--').upper()}="
    lines = done.stdout.splitlines()
    return [line.removeprefix(prefix) for line in lines if line.startswith(prefix)]

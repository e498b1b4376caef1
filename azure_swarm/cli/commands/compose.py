"""Validate, convert or compare compose files.

The subcommands are check, convert and diff. `convert` shows the specs that would be
sent to the swarm. Each subcommand has its own --help.

Examples:
    azure-swarm compose check compose.yaml --as-deployed
    azure-swarm compose convert compose.yaml --stack notes
    azure-swarm compose diff old.yaml compose.yaml
"""

from collections.abc import Sequence

from azure_swarm import hints
from azure_swarm.cli.commands import Command, Scope, Subject
from azure_swarm.compose import __main__ as compose

COMMAND = Command(Subject.PLAN, scope=Scope.NOTHING, words="check|convert|diff FILE...")


def run(words: Sequence[str]) -> int:
    """Pass the arguments to the `azure_swarm.compose` CLI."""
    return compose.main(words, f"{hints.current().program} compose")

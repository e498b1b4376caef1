"""Check a compose file, or show what the swarm would get from it.

It has three commands: check, convert and diff. Each has its own --help.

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
    """Hand the words to the command line of `azure_swarm.compose`."""
    return compose.main(words, f"{hints.current().program} compose")

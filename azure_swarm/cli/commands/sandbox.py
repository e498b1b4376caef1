"""Open a shell or run a command with `pulumi` set up for the sandbox.

Examples:
    azure-swarm sandbox
    azure-swarm sandbox pulumi stack ls
"""

from collections.abc import Sequence

from azure_swarm import setup
from azure_swarm.cli.commands import Command, Scope, Subject
from azure_swarm.operate import projects
from azure_swarm.sandbox import environment

COMMAND = Command(Subject.TOOLS, scope=Scope.PROJECT, words="[COMMAND...]")


def run(project: projects.Project, words: Sequence[str]) -> int:
    """Replace this process with a shell or the given command, in the sandbox's environment."""
    if code := setup.provide(["toolchain", "images"]):
        return code
    return environment.run(project.folder, words[1:] if words[:1] == ["--"] else words)

"""Remove all that the sandbox has on this machine, backups too.

This also works when Pulumi's state is lost. The state and the keys stay.

Examples:
    azure-swarm sweep
"""

from azure_swarm.cli.commands import Command, Scope, Subject
from azure_swarm.operate import projects
from azure_swarm.sandbox import sweep

COMMAND = Command(Subject.MAINTAIN, scope=Scope.PROJECT)


def run(project: projects.Project) -> int:
    """Remove the containers, networks and volumes of all its stacks."""
    return sweep.run_for(project.folder)

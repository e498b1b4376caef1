"""Remove this project's sandbox from this machine, including its backups.

This works even if Pulumi's state is lost. The state and the keys are kept.

Examples:
    azure-swarm sweep
"""

from azure_swarm.cli.commands import Command, Scope, Subject
from azure_swarm.operate import projects
from azure_swarm.sandbox import sweep

COMMAND = Command(Subject.MAINTAIN, scope=Scope.PROJECT)


def run(project: projects.Project) -> int:
    """Remove the containers, networks and volumes of all stacks in the project's sandbox."""
    return sweep.run_for(project.folder)

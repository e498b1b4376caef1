"""Remove this project's sandbox from this machine, including its backups."""

from azure_swarm.operate import projects
from azure_swarm.sandbox import sweep


def run(project: projects.Project) -> int:
    """Remove the containers, networks and volumes of all stacks in the project's sandbox."""
    return sweep.run_for(project.folder)

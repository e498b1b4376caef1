"""Export the stack as an ARM template."""

from collections.abc import Sequence

from azure_swarm.arm import template
from azure_swarm.operate import environments, projects, terminal


def run(project: projects.Project, stack: str, words: Sequence[str]) -> int:
    """Print the Azure resources that the Pulumi program declares as an ARM template."""
    resources = environments.list_resources(project, stack, words)
    print(template.format_template(resources), end="")
    for line in template.make_commands(resources, f"{stack}.json"):
        terminal.log(line)
    return 0

"""Install missing prerequisites on this machine, without deploying.

Other commands also install the prerequisites that they need: the project's Python
packages, Pulumi, Docker, and the sandbox's images.

Examples:
    azure-swarm setup --cloud azure
"""

from azure_swarm.cli.commands import Command, Subject
from azure_swarm.operate.stacks import Stack

COMMAND = Command(Subject.START, needs_docker=True)


def run(stack: Stack) -> int:
    """Do nothing and return 0, because prerequisites are installed before any command runs."""
    return 0

"""Install what is missing on this machine, and do nothing else.

Every command installs what it needs: the project's Python packages, Pulumi, Docker, and
the images of the sandbox.

Examples:
    azure-swarm setup --cloud azure
"""

from azure_swarm.cli.commands import Command, Subject
from azure_swarm.operate.stacks import Stack

COMMAND = Command(Subject.START, needs_docker=True)


def run(stack: Stack) -> int:
    """Succeed: the set-up comes before every command."""
    return 0

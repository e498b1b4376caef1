"""Install missing prerequisites on this machine, without deploying."""

from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Do nothing and return 0, because prerequisites are installed before any command runs."""
    return 0

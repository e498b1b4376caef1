"""Start the stopped hosts, and show the stack's status."""

from azure_swarm.operate import terminal
from azure_swarm.operate.health import deployed
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stacks import Stack

# Longer than after `up`, because freshly booted hosts must first start their containers.
_ANSWER_SECONDS = 300.0


def run(stack: Stack) -> int:
    """Start the stopped VMs, managers first, and wait until the URLs respond."""
    if not power.wake(stack):
        terminal.log("All machines are already running.")
    return deployed.wait_and_show(stack, _ANSWER_SECONDS)

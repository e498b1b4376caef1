"""Start the hosts that are stopped, and show what runs."""

from azure_swarm.cli.commands import Command
from azure_swarm.operate import terminal
from azure_swarm.operate.health import deployed
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stacks import Stack

COMMAND = Command(announces_stack=True)

# Longer than after an `up`: hosts that wake must first start their containers.
_ANSWER_SECONDS = 300.0


def run(stack: Stack) -> int:
    """Start the stopped machines, managers first, and wait until addresses answer."""
    if not power.wake(stack):
        terminal.log("No machine was stopped.")
    return deployed.wait_and_show(stack, _ANSWER_SECONDS)

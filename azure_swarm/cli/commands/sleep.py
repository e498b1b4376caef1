"""Stop all hosts, keeping their data.

Examples:
    azure-swarm sleep -s test --cloud azure
"""

from azure_swarm.cli.commands import Command, Subject
from azure_swarm.operate import messages
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stacks import Stack

COMMAND = Command(Subject.MAINTAIN, announces_stack=True)


def run(stack: Stack) -> int:
    """Stop all machines, the managers last."""
    stopped = power.sleep(stack.public)
    if stopped:
        print(f"Stopped {messages.count(len(stopped), 'machine')}.")
    else:
        print("Nothing was stopped.")
    return 0

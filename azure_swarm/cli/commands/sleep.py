"""Stop all hosts, keeping their data.

Examples:
    azure-swarm sleep -s test --cloud azure
"""

import functools

from azure_swarm.cli.commands import Command, Subject
from azure_swarm.operate import messages
from azure_swarm.operate.hosts import data_guard, power
from azure_swarm.operate.stacks import Stack

COMMAND = Command(Subject.MAINTAIN, announces_stack=True)


def run(stack: Stack) -> int:
    """Stop all machines, the managers last."""
    for cluster in stack.list_chosen():
        # Only this check needs the passphrase and SSH access, so the state is asked first.
        if (
            cluster.public.swarm.has_anonymous_data
            and not power.find_stopped(cluster).blocks
        ):
            cluster.connect(
                functools.partial(
                    data_guard.refuse_loss, cluster, event="stopping its host"
                )
            )
    stopped = power.sleep(stack.public)
    if stopped:
        print(f"Stopped {messages.count(len(stopped), 'machine')}.")
    else:
        print("Nothing was stopped.")
    return 0

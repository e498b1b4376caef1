"""Stop all hosts, keeping their data."""

import functools

from azure_swarm.operate import messages
from azure_swarm.operate.hosts import data_guard, power
from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Stop all machines, the managers last."""
    # Only this check needs the passphrase and SSH access, so the state is asked first.
    if any(cluster.swarm.has_anonymous_data for cluster in stack.public.list_chosen()):
        _refuse_data_loss(stack)
    stopped = power.sleep(stack.public)
    if stopped:
        print(f"Stopped {messages.count(len(stopped), 'machine')}.")
    else:
        print("Nothing was stopped.")
    return 0


def _refuse_data_loss(stack: Stack) -> None:
    for cluster in stack.list_chosen():
        if not power.find_stopped(cluster).blocks:
            event = "stopping its host"
            cluster.connect(
                functools.partial(data_guard.refuse_loss, cluster, event=event)
            )

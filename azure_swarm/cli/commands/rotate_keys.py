"""Rotate the shared SSH key, the SSH CA and the host keys."""

from azure_swarm import operate
from azure_swarm.cli.commands import ssh_config
from azure_swarm.operate import terminal
from azure_swarm.operate.access import rotation
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stacks import Stack


def run(stack: Stack) -> int:
    """Rotate the stack's SSH keys, or resume a rotation that is already in progress."""
    stack.require_hosts()
    stopped = power.find_stopped(stack)
    if stopped.names:
        raise operate.ToolError(
            f"All hosts must be running to receive the new keys. {stopped.advice}."
        )
    # An interrupted `up` may have created a machine that the state does not have yet.
    if code := runs.prepare_stack(stack) or repairs.resolve_interruption(stack):
        return code

    if rotation.is_under_way(stack):
        terminal.log("Resuming the unfinished key rotation.")
    elif stack.cloud.confirm(f"Replace the SSH keys of stack {stack.name}?"):
        rotation.begin(stack)
    else:
        terminal.log("Nothing has changed.")
        return 1
    ssh_config.update(stack)
    rotation.finish(stack)
    ssh_config.update(stack)

    print(
        "Back up Pulumi's state again, because it contains the new keys. Teammates who "
        f"use ssh or docker directly must run '{stack.hints.make('ssh-config')}' again."
    )
    return 0


def resume(stack: Stack) -> None:
    """Finish any incomplete SSH key rotations after `up`, logging failures instead of raising."""
    for cluster in filter(rotation.is_under_way, stack.list_clusters()):
        try:
            rotation.finish(cluster)
        except operate.ToolError as error:
            terminal.log(str(error))

"""Open a shell or run a command on a host."""

from azure_swarm.operate import terminal
from azure_swarm.operate.access import openssh
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack

# The exit code with which ssh itself fails.
_NOT_CONNECTED = 255


def run(stack: Stack, host: str, cmd: str) -> int:
    """Connect to a host with the user's `ssh` client, passing stdin and stdout through."""
    environment = openssh.read(stack)
    name = state.require_host(host, environment.hosts)
    code = openssh.run(environment, name, cmd)

    if code == _NOT_CONNECTED:
        stopped = power.find_stopped(stack)
        if stopped.names:
            terminal.log(f"{stopped.advice}.")
    return code

"""Open a shell on a host: HOST=worker-0 (CMD='command': run it with this input and output)."""

from azure_swarm.cli.commands import Command, Option
from azure_swarm.operate import terminal
from azure_swarm.operate.access import openssh
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack

COMMAND = Command(
    options=[
        Option("--host", "the host, such as worker-0"),
        Option("--cmd", "the command to run there instead of a shell"),
    ]
)

# The exit code with which ssh itself fails.
_NOT_CONNECTED = 255


def run(stack: Stack, host: str, cmd: str) -> int:
    """Run the operator's own `ssh`, with the input and output of this process."""
    environment = openssh.read(stack)
    name = state.require_host(host, environment.hosts)
    code = openssh.run(environment, name, cmd)

    if code == _NOT_CONNECTED:
        stopped = power.find_stopped(stack)
        if stopped.names:
            terminal.log(f"{stopped.advice}.")
    return code

"""Open a shell on a host: HOST=worker-0 (CMD='command': run it with this input and output)."""

from tools.operate import messages, terminal
from tools.operate.access import openssh
from tools.operate.cloud import Cloud
from tools.operate.commands import Command, Option
from tools.operate.hosts import power
from tools.operate.stack import pulumi_cli, state

COMMAND = Command(
    options=[
        Option("--host", "the host, such as worker-0"),
        Option("--cmd", "the command to run there instead of a shell"),
    ]
)

# The exit code with which ssh itself fails.
_NOT_CONNECTED = 255


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, host: str, cmd: str) -> int:
    """Run the operator's own `ssh`, with the input and output of this process."""
    environment = openssh.read(pulumi)
    name = state.require_host(host, environment.hosts)
    code = openssh.run(environment, name, cmd)

    if code == _NOT_CONNECTED:
        make = messages.MakeCommands(pulumi.stack, cloud)
        stopped = power.find_stopped(pulumi.read("stack", "export"), make)
        if stopped.names:
            terminal.log(f"{stopped.advice}.")
    return code

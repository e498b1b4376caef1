"""Open a shell on a host: HOST=worker-0 (CMD='command': run it with this input and output)."""

from tools.operate.access import openssh
from tools.operate.cloud import Cloud
from tools.operate.commands import Command, Option
from tools.operate.stack import pulumi_cli, state

COMMAND = Command(
    options=[
        Option("--host", "the host, such as worker-0"),
        Option("--cmd", "the command to run there instead of a shell"),
    ]
)


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud, host: str, cmd: str) -> int:
    """Run the operator's own `ssh`, with the input and output of this process."""
    environment = openssh.read(pulumi)
    name = state.require_host(host, environment.hosts)
    return openssh.run(environment, name, cmd)

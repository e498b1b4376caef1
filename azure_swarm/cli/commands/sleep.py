"""Stop all hosts of the stack; their data stays."""

from azure_swarm.cli.commands import Command
from azure_swarm.hints import Hints
from azure_swarm.operate import messages, terminal
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import pulumi_cli

COMMAND = Command(announces_stack=True)


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Stop all machines, the managers last."""
    make = Hints(pulumi.stack, cloud)
    export = pulumi.read("stack", "export")

    stopped = power.sleep(export, make, terminal.log)
    if stopped:
        print(f"Stopped {messages.count(len(stopped), 'machine')}.")
    else:
        print("Nothing was stopped.")
    return 0

"""Stop all hosts of the stack; their data stays."""

from tools.operate import messages, terminal
from tools.operate.cloud import Cloud
from tools.operate.commands import Command
from tools.operate.hosts import power
from tools.operate.stack import pulumi_cli

COMMAND = Command(announces_stack=True)


def run(pulumi: pulumi_cli.Pulumi, cloud: Cloud) -> int:
    """Stop all machines, the managers last."""
    make = messages.MakeCommands(pulumi.stack, cloud)
    export = pulumi.read("stack", "export")

    stopped = power.sleep(export, make, terminal.log)
    if stopped:
        print(f"Stopped {messages.count(len(stopped), 'machine')}.")
    else:
        print("Nothing was stopped.")
    return 0

"""Start the hosts that are stopped, and show what runs."""

from azure_swarm.cli.commands import Command
from azure_swarm.hints import Hints
from azure_swarm.operate import terminal
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.health import deployed
from azure_swarm.operate.hosts import power
from azure_swarm.operate.stack import pulumi_cli, state

COMMAND = Command(announces_stack=True)

# Longer than after an `up`: hosts that wake must first start their containers.
_ANSWER_SECONDS = 300.0


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    connect: connections.Connect = connections.connect,
) -> int:
    """Start the stopped machines, managers first, and wait until addresses answer."""
    export = pulumi.read("stack", "export", "--show-secrets")
    make = Hints(pulumi.stack, cloud)
    unlock_key = state.find_unlock_key(pulumi_cli.read_outputs(pulumi), export)

    started = power.wake(export, make, unlock_key, terminal.log, connect)
    if not started:
        terminal.log("No machine was stopped.")
    return deployed.wait_and_show(pulumi, cloud, _ANSWER_SECONDS)

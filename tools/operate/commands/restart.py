"""Replace the tasks of a service by new ones, without losing a request: SERVICE=web."""

from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tools.operate import messages, terminal
from tools.operate.access import connections
from tools.operate.cloud import Cloud
from tools.operate.commands import Command, Option
from tools.operate.hosts import restarts
from tools.operate.stack import pulumi_cli, recorded_swarm, state

COMMAND = Command(options=[Option("--service", "the service, such as web")])


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    service: str,
    connect: connections.Connect = connections.connect,
) -> int:
    """Show the plan, and replace the tasks in the order of the service's updates."""
    swarm = recorded_swarm.read(pulumi)
    name = state.require_service(service, swarm.desired.services)

    async def plan(hosts: Hosts) -> str:
        client = SwarmClient(hosts, swarm.desired.managers)
        return await restarts.plan_service(client, swarm.desired, name)

    terminal.show(connect(swarm.access, plan))
    if cloud is Cloud.AZURE and not messages.confirm(f"Restart {name}?"):
        return 1

    async def restart(hosts: Hosts) -> None:
        client = SwarmClient(hosts, swarm.desired.managers)
        await restarts.restart_service(client, name, terminal.show)

    try:
        connect(swarm.access, restart)
    except KeyboardInterrupt:
        terminal.log("Interrupted: the swarm restarts the other tasks by itself.")
        return 130
    print(f"Restarted {name}.")
    return 0

"""Restart the hosts that need it after upgrades, drained and one at a time (HOST=name: only it)."""

from collections.abc import Sequence

from azure_swarm.cli.commands import Command, Option
from azure_swarm.operate import terminal
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.hosts import restarts
from azure_swarm.operate.stack import pulumi_cli, recorded_swarm, state
from azure_swarm.providers.swarm.transport.hosts import Hosts

COMMAND = Command(
    options=[Option("--host", "the host, such as worker-0")],
    announces_stack=True,
)


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    host: str = "",
    connect: connections.Connect = connections.connect,
) -> int:
    """Restart the named host, or all hosts that need it."""
    swarm = recorded_swarm.read(pulumi)
    only = state.require_host(host, swarm.desired.nodes) if host else ""

    async def restart(hosts: Hosts) -> Sequence[str]:
        return await restarts.restart_hosts(hosts, swarm.desired, only, terminal.show)

    try:
        restarted: Sequence[str] = connect(swarm.access, restart)
    except KeyboardInterrupt:
        terminal.log("Interrupted: the same command continues from here.")
        return 130

    if restarted:
        print(f"Restarted {', '.join(restarted)}.")
    else:
        print("No host needs a restart.")
    return 0

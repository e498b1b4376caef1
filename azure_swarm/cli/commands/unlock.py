"""Unlock the managers that have restarted with autolock."""

import getpass
from collections.abc import Callable

from azure_swarm.cli.commands import Command
from azure_swarm.operate.access import connections
from azure_swarm.operate.cloud import Cloud
from azure_swarm.operate.stack import pulumi_cli, recorded_swarm
from azure_swarm.providers.swarm.membership import quorum, unlocking
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

COMMAND = Command(announces_stack=True)


def run(
    pulumi: pulumi_cli.Pulumi,
    cloud: Cloud,
    connect: connections.Connect = connections.connect,
    ask: Callable[[str], str] = getpass.getpass,
) -> int:
    """Unlock them. Ask for the key if neither the state nor another manager has it."""
    swarm = recorded_swarm.read(pulumi)
    managers = swarm.desired.managers

    async def unlock(hosts: Hosts, key: str) -> list[str]:
        return await unlocking.unlock_all(SwarmClient(hosts, managers), managers, key)

    try:
        unlocked = connect(swarm.access, lambda hosts: unlock(hosts, swarm.unlock_key))
    except quorum.Locked:
        typed_key = ask("Unlock key: ").strip()
        unlocked = connect(swarm.access, lambda hosts: unlock(hosts, typed_key))

    if unlocked:
        print(f"Unlocked {', '.join(unlocked)}.")
    else:
        print("No manager is locked.")
    return 0

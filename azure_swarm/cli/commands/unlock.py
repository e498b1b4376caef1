"""Unlock the managers that have restarted with autolock."""

import getpass
from collections.abc import Callable

from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.membership import quorum, unlocking
from azure_swarm.providers.swarm.transport.hosts import Hosts
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient


def run(stack: Stack, ask: Callable[[str], str] = getpass.getpass) -> int:
    """Unlock the swarm managers that autolock has locked.

    Prompt for the unlock key if neither the Pulumi state nor another manager has it.
    """
    managers = stack.require_swarm().managers

    async def unlock(hosts: Hosts, key: str) -> list[str]:
        return await unlocking.unlock_all(SwarmClient(hosts, managers), managers, key)

    try:
        unlocked = stack.connect(lambda hosts: unlock(hosts, stack.unlock_key))
    except quorum.Locked:
        typed_key = ask("Unlock key: ").strip()
        unlocked = stack.connect(lambda hosts: unlock(hosts, typed_key))

    if unlocked:
        print(f"Unlocked {', '.join(unlocked)}.")
    else:
        print("No manager is locked.")
    return 0

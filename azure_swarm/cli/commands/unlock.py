"""Unlock the managers that have restarted with autolock."""

import getpass
from collections.abc import Callable

from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.membership import quorum, unlocking


def run(stack: Stack, ask: Callable[[str], str] = getpass.getpass) -> int:
    """Unlock the swarm managers that autolock has locked.

    Prompt for the unlock key if neither the Pulumi state nor another manager has it.
    """
    managers = stack.require_swarm().managers

    def unlock(key: str) -> list[str]:
        return stack.ask_swarm(
            lambda client: unlocking.unlock_all(client, managers, key)
        )

    try:
        unlocked = unlock(stack.unlock_key)
    except quorum.Locked:
        typed_key = ask("Unlock key: ").strip()
        unlocked = unlock(typed_key)

    if unlocked:
        print(f"Unlocked {', '.join(unlocked)}.")
    else:
        print("No manager is locked.")
    return 0

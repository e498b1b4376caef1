"""Unlocks managers. With autolock, each needs the swarm's unlock key after a restart.

https://docs.docker.com/engine/swarm/swarm_manager_locking/
"""

import asyncio
import contextlib
from collections.abc import Iterable, Sequence

from azure_swarm.boot import host_names
from azure_swarm.engine_api.nodes import LocalState
from azure_swarm.providers.swarm.membership import quorum
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.manager_errors import NoManager, QuorumLost
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_WRONG_KEY = "invalid key provided"
_RETURN_SECONDS = 30


async def read_key(client: SwarmClient) -> str:
    """Return the swarm's unlock key, or an empty string if autolock is off."""
    return str((await client.request("GET", "/swarm/unlockkey"))["UnlockKey"])


async def find_locked(client: SwarmClient, hosts: Iterable[str]) -> list[str]:
    """Return the hosts whose Docker engines are waiting for the swarm's unlock key."""
    engines = await client.inspect_all(hosts)
    return [
        host
        for host, engine in engines.items()
        if engine and engine.state is LocalState.LOCKED
    ]


async def find_keys(
    client: SwarmClient,
    locked: Sequence[str],
    recorded: str,
) -> list[str]:
    """Return the unlock keys to try: the swarm's current key, then the `recorded` key.

    Raises `Locked` if neither key is available.
    """
    present = ""
    with contextlib.suppress(NoManager, QuorumLost):
        present = await read_key(client)
    # A manager that was down during a key rotation needs the previous key.
    keys = [key for key in dict.fromkeys((present, recorded)) if key]
    if not keys:
        raise quorum.Locked(locked[0])
    return keys


async def unlock(client: SwarmClient, host: str, keys: Iterable[str]) -> None:
    """Unlock a manager by trying each key in turn. Raises `Locked` if no key works."""
    engine = await client.hosts.engine(host)
    for key in keys:
        try:
            await engine.request("POST", "/swarm/unlock", body={"UnlockKey": key})
        except EngineError as error:
            if _WRONG_KEY not in str(error):
                raise
        else:
            return
    raise quorum.Locked(host)


async def unlock_all(
    client: SwarmClient,
    hosts: Iterable[str],
    recorded: str,
) -> list[str]:
    """Unlock the locked hosts and return their names. Raises `Locked` if no key works."""
    locked = await find_locked(client, hosts)
    if locked:
        keys = await find_keys(client, locked, recorded)
        # Unlock concurrently: Docker responds only once there is a quorum, which may require the
        # other locked managers.
        await asyncio.gather(*(unlock(client, host, keys) for host in locked))
        client.expect_manager()
    return locked


async def await_managers(client: SwarmClient) -> None:
    """Wait for unreachable managers to return before the unlock key is changed.

    A manager that misses the change would need the old key after a restart. A manager whose machine
    has been replaced is skipped: the new machine joins after the change and does not need the old
    key.
    """
    what = (
        "all managers to be reachable, because a manager that misses a change of the "
        "unlock key stays locked"
    )
    waiter = waiting.Waiter(what, _RETURN_SECONDS)
    while True:
        managers = quorum.list_managers(await client.list_nodes())
        missing = [node.hostname for node in managers if not node.reachable]
        engines = await client.inspect_all(client.known_managers if missing else [])
        new_hosts = [
            host
            for host, engine in engines.items()
            if engine and engine.state is LocalState.INACTIVE
        ]
        missing = [
            name for name in missing if not host_names.matches_any(name, new_hosts)
        ]
        if not missing:
            return
        await waiter.pause(f"without {', '.join(missing)}")

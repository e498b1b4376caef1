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
from azure_swarm.providers.swarm.transport.absence import NoManager, QuorumLost
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_WRONG_KEY = "invalid key provided"
_RETURN_SECONDS = 30


async def read_key(client: SwarmClient) -> str:
    """Return the unlock key; empty without autolock."""
    return str((await client.request("GET", "/swarm/unlockkey"))["UnlockKey"])


async def find_locked(client: SwarmClient, hosts: Iterable[str]) -> list[str]:
    """Return those of the hosts that are locked."""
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
    """Return the keys that may fit: that of the other managers, and the recorded one.

    Raises `Locked` if there is neither.
    """
    present = ""
    with contextlib.suppress(NoManager, QuorumLost):
        present = await read_key(client)
    # A manager that was away while the key was rotated needs the one before.
    keys = [key for key in dict.fromkeys((present, recorded)) if key]
    if not keys:
        raise quorum.Locked(locked[0])
    return keys


async def unlock(client: SwarmClient, host: str, keys: Iterable[str]) -> None:
    """Unlock a manager with the key that fits. Raises `Locked` if none does."""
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
    """Unlock the hosts that are locked, and return them. Raises `Locked` if no key fits."""
    locked = await find_locked(client, hosts)
    if locked:
        keys = await find_keys(client, locked, recorded)
        # At once: an engine answers only when there is a quorum, which may need the others.
        await asyncio.gather(*(unlock(client, host, keys) for host in locked))
        client.expect_manager()
    return locked


async def await_managers(client: SwarmClient) -> None:
    """Wait for missing managers before the unlock key changes.

    After a restart, they would need the old key. A new machine does not need it, and
    joins in place of the dead manager only after the change.
    """
    what = (
        "all managers to be reachable, "
        "since one that misses a change of the unlock key stays locked"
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

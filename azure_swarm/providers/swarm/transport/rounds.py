"""Lets resources that poll at the same time share their requests."""

import asyncio
import math
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from azure_swarm.providers.swarm.transport import waiting

SECONDS = 0.25
"""The shortest time between the beginnings of two rounds."""


class Rounds:
    """Reads in one round all keys that were asked for since the round before."""

    def __init__(self, read: Callable[[Sequence[str]], Awaitable[Any]]) -> None:
        self._read = read
        self._keys: set[str] = set()
        self._next: asyncio.Task[Any] | None = None
        self._latest_start = -math.inf

    async def join(self, key: str) -> Any:
        """Return what the next round reads for this key and all others.

        It begins after this call, so it sees what the caller has written.
        """
        self._keys.add(key)
        if self._next is None:
            self._next = asyncio.ensure_future(self._run())
        # Shielded, since a caller that gives up must not cancel it for the others.
        return await asyncio.shield(self._next)

    async def _run(self) -> Any:
        await asyncio.sleep(self._latest_start + SECONDS - waiting.get_time())
        self._latest_start = waiting.get_time()
        keys = sorted(self._keys)
        self._keys.clear()
        self._next = None
        return await self._read(keys)

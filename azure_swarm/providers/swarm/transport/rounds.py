"""Lets resources that poll at the same time share their requests."""

import asyncio
import math
from collections.abc import Awaitable, Callable, Sequence
from typing import Any

from azure_swarm.providers.swarm.transport import waiting

SECONDS = 0.25
"""The minimum interval between the starts of two batched reads."""


class Rounds:
    """Batches reads: each round fetches all keys requested since the previous round."""

    def __init__(self, read: Callable[[Sequence[str]], Awaitable[Any]]) -> None:
        self._read = read
        self._keys: set[str] = set()
        self._next: asyncio.Task[Any] | None = None
        self._latest_start = -math.inf

    async def join(self, key: str) -> Any:
        """Add a key to the next batched read and return the result of the whole batch.

        The read starts after this call, so it reflects the caller's earlier writes.
        """
        self._keys.add(key)
        if self._next is None:
            self._next = asyncio.ensure_future(self._run())
        # Shield the shared read, so that one cancelled caller does not cancel it for all.
        return await asyncio.shield(self._next)

    async def _run(self) -> Any:
        await asyncio.sleep(self._latest_start + SECONDS - waiting.get_time())
        self._latest_start = waiting.get_time()
        keys = sorted(self._keys)
        self._keys.clear()
        self._next = None
        return await self._read(keys)

"""Waits for a condition with a deadline, never for a fixed time."""

import asyncio
import math
from collections.abc import Awaitable, Callable
from typing import TypeVar

from azure_swarm.providers import kit

_T = TypeVar("_T")

FIRST_INTERVAL = 0.1
LONGEST_INTERVAL = 1.0
_GROWTH = 1.25


class DeadlineReached(kit.ResourceError):
    """A condition was not met; the text names it, the time allowed and the last state."""


class Waiter:
    """What a probe tells the wait that calls it."""

    def __init__(self) -> None:
        self.last_seen = "nothing"
        """The last state that the probe found, for the text of the error."""
        self.next_look = math.inf
        """The seconds until the condition may be met, if the probe knows them."""


def get_time() -> float:
    """Return the event loop's time in seconds: deadlines and sleeps share this clock."""
    return asyncio.get_running_loop().time()


async def wait_for(
    what: str,
    probe: Callable[[Waiter], Awaitable[_T | None]],
    *,
    seconds: float,
) -> _T:
    """Call `probe` until it returns something other than None, at growing intervals.

    `what` completes the sentence "Waited 60 s for ...". Raises `DeadlineReached` after
    `seconds`, and what the probe raises.
    """
    waiter = Waiter()
    deadline = get_time() + seconds
    interval = FIRST_INTERVAL
    while True:
        result = await probe(waiter)
        if result is not None:
            return result
        remaining = deadline - get_time()
        if remaining <= 0:
            raise DeadlineReached(
                f"Waited {seconds:g} s for {what}; last seen: {waiter.last_seen}."
            )
        await asyncio.sleep(min(interval, remaining, waiter.next_look))
        interval = min(interval * _GROWTH, LONGEST_INTERVAL)

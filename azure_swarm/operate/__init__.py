"""What the commands do with a stack. Each command is a file in `cli/commands`.

Open stacks.py first: every command gets a `Stack`.
"""

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

from azure_swarm import hints

_T = TypeVar("_T")


class ToolError(Exception):
    """A command cannot continue. The message is a complete sentence for the user."""


class OptionError(ToolError):
    """An option, such as HOST, has a wrong value."""

    def __init__(self, name: str, expected: str, value: str) -> None:
        option = hints.current().option(name)
        super().__init__(f"{option} must be {expected}; got '{value}'.")


def run(coroutine: Coroutine[Any, Any, _T]) -> _T:
    """Run a coroutine to its end."""
    # asyncio.run would remove the thread's event loop, and loading the program's
    # settings needs that loop.
    with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
        return runner.run(coroutine)

"""What the commands do with a stack. Each command is a file in `cli/commands`.

Open stacks.py first: every command gets a `Stack`.
"""

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

_T = TypeVar("_T")


class ToolError(Exception):
    """A command cannot continue. The message is a complete sentence for the user."""


def run(coroutine: Coroutine[Any, Any, _T]) -> _T:
    """Run a coroutine to its end."""
    # asyncio.run would remove the thread's event loop, and loading the program's
    # settings needs that loop.
    with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
        return runner.run(coroutine)

"""The commands behind the Makefile, and the scripts that set up what they need.

Open operate/__main__.py first: the commands that work on a stack start there. setup/
installs what they need, record/ runs the program without a cloud, and policy/ has the
rules that its resources must keep. settings_files.py reads the settings for them.

ToolError   a command cannot continue; its message is one sentence for the user
"""

import asyncio
from collections.abc import Coroutine
from typing import Any, TypeVar

__all__ = ["ToolError", "run"]

_T = TypeVar("_T")


class ToolError(Exception):
    """A command cannot continue. The message is a complete sentence for the user."""


def run(coroutine: Coroutine[Any, Any, _T]) -> _T:
    """Run a coroutine to its end."""
    # asyncio.run would remove the thread's event loop, and loading the program's
    # settings needs that loop.
    with asyncio.Runner(loop_factory=asyncio.new_event_loop) as runner:
        return runner.run(coroutine)

"""Kills a command of the `fast_lab` as SIGKILL would, so that it cannot clean up."""

import asyncio
import contextlib
from unittest import mock

from tests.doubles import memory_swarm
from tests.team.model import cli, engine


class Kill(contextlib.ExitStack):
    """Kills the command in its `with` block at the first step of a swarm that meets a condition.

    A killed Pulumi leaves its pending operations, and a lock that `pulumi cancel` removes.
    """

    def __init__(self, condition):
        super().__init__()
        self.has_happened = False
        self._condition = condition

    def __enter__(self):
        super().__enter__()
        step = memory_swarm.Swarm.step

        def step_and_check(swarm):
            step(swarm)
            if not self.has_happened and self._condition():
                self.has_happened = True
                asyncio.get_running_loop().call_soon(self._kill)

        self.enter_context(contextlib.suppress(engine.Killed))
        self.enter_context(
            mock.patch.object(memory_swarm.Swarm, "step", step_and_check)
        )
        return self

    def _kill(self):
        # The command still unwinds in this process, but reaches neither hosts nor state.
        for owner, name, error in (
            (memory_swarm.Machines, "connect", asyncio.CancelledError),
            (cli.Command, "run", engine.Killed),
        ):
            self.enter_context(mock.patch.object(owner, name, side_effect=error))
        raise engine.Killed

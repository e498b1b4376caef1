"""An environment and its operators, who run the commands of the Makefile."""

import asyncio
import contextlib
import copy
import dataclasses
import functools
import os
import sys
import tempfile
import types
from collections.abc import Callable, Iterator
from typing import Any
from unittest import mock

from azure_swarm import operate
from azure_swarm.cli.commands import down, refresh, up, wake
from azure_swarm.operate import clouds, connections, settings_files
from azure_swarm.operate.deployment import repairs, runs
from azure_swarm.operate.health import deployed
from azure_swarm.operate.hosts import power
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import ssh_hosts
from tests.doubles import virtual_time
from tests.doubles.fake_pulumi import open_stack
from tests.simulation import model, program, world

_TRACED = {
    module.__file__
    for module in (up, refresh, wake, down, runs, repairs, deployed, power)
}
"""The files whose every line may be the last one of a command."""
# The project's files do not change, and parsing them takes a tenth of a command's time.
_read_settings = functools.cache(settings_files._read_map)

KILLED = -9
"""The exit code of a command that was killed."""


@dataclasses.dataclass
class Environment:
    """What is deployed, and what the commands have said."""

    world: world.World
    pulumi: model.Model
    deployed: program.Plan
    """The plan of the last `up` that succeeded."""
    swarm_id: str = ""
    """The swarm that the first `up` started."""
    kill_at: int | None = None
    """The step at which the next command is killed."""
    problems: list[str] = dataclasses.field(default_factory=list)
    """What a command has done wrong."""
    log: list[str] = dataclasses.field(default_factory=list)

    @property
    def plan(self) -> program.Plan:
        """What the program declares."""
        return self.pulumi.plan

    @plan.setter
    def plan(self, plan: program.Plan) -> None:
        changes = dict(vars(plan).items() - vars(self.plan).items())
        self.log.append(f"edit the program: {changes}")
        self.pulumi.plan = plan

    def up(self) -> int:
        """Run `up`."""
        # Hosts that the program does not want for a while may leave and join again.
        self.world.unsettled |= self.plan != self.deployed
        code = self._run("up", up.run)
        if code == 0:
            self.deployed = self.plan
            self.world.unsettled = False
        return code

    def refresh(self, *, force: bool = False) -> int:
        """Run `refresh`."""
        damaged = self.world.damaged
        self.world.damaged = False
        code = self._run("refresh", functools.partial(refresh.run, force=force))
        self.world.damaged |= damaged and code != 0
        return code

    def wake(self) -> int:
        """Run `wake`."""
        return self._run("wake", wake.run)

    def deploy_beside(self) -> None:
        """Let a colleague deploy and destroy a stack with the same names and a state of its own."""
        own = self.pulumi
        self.pulumi = type(self.pulumi)(self.world, self.plan)
        self._run("up by a colleague", up.run)
        self._run("down by a colleague", down.run)
        self.pulumi = own

    def _run(self, name: str, command: Callable[..., int]) -> int:
        """Run a command, and return its exit code."""
        code = KILLED
        stack = open_stack(self.pulumi, connect=connections.connect_over_ssh)
        self.world.begin(self.kill_at)
        with tempfile.TemporaryFile("w+") as output:
            with (
                _replace_outside(self.pulumi),
                contextlib.redirect_stdout(output),
                contextlib.redirect_stderr(output),
            ):
                try:
                    with (
                        _count_lines(self.world)
                        if self.kill_at
                        else contextlib.nullcontext()
                    ):
                        code = command(stack)
                except (operate.ToolError, kit.KitError) as error:
                    print(error)
                    code = 1
                except asyncio.CancelledError:
                    print("killed")
            output.seek(0)
            said = output.read().strip()
        self.kill_at = None
        self.world.end()
        errors = "; ".join(error.message for error in self.pulumi.errors)
        self.log.append(f"{name}: {code} {errors or said}")
        return code


@contextlib.contextmanager
def _replace_outside(pulumi: model.Model) -> Iterator[None]:
    """Let commands and providers find the world in place of real hosts, and no files of
    the user.
    """
    machines = pulumi.machines
    switch = world.Switch(machines)
    variables = {"HOME": "/nonexistent", "PATH": os.environ["PATH"], **pulumi.variables}
    with (
        mock.patch.object(ssh_hosts, "SshHosts", return_value=machines),
        mock.patch.multiple(
            clouds.Sandbox, list_stopped=switch.list_stopped, start=switch.start
        ),
        mock.patch.object(operate, "run", virtual_time.run),
        # Its event loop would run in real time.
        mock.patch.object(connections, "share", contextlib.nullcontext),
        mock.patch.object(settings_files, "_read_map", _read_settings),
        mock.patch.dict(os.environ, variables, clear=True),
    ):
        yield


@contextlib.contextmanager
def _count_lines(machines: world.World) -> Iterator[None]:
    """Count each line of a command as a step, too."""

    def count(_frame: types.FrameType, event: str, _argument: Any) -> Any:
        if event == "line":
            machines.tick()
        return count

    def choose(frame: types.FrameType, _event: str, _argument: Any) -> Any:
        return count if frame.f_code.co_filename in _TRACED else None

    before = sys.gettrace()
    sys.settrace(choose)
    try:
        yield
    finally:
        sys.settrace(before)


def deploy(plan: program.Plan, engine: type[model.Model]) -> Environment:
    """Return a new environment."""
    machines = world.World()
    environment = Environment(machines, engine(machines, plan), plan)
    assert environment.up() == 0, environment.log
    environment.swarm_id = machines.swarm.id
    return environment


@contextlib.contextmanager
def fork(environment: Environment) -> Iterator[Environment]:
    """Yield a copy.

    What happens to it meanwhile changes nothing in this one, and takes it no time.
    """
    now = virtual_time.get_time()
    yield copy.deepcopy(environment)
    virtual_time.set_time(now)

"""Environments that are too large for one machine, with the installed command.

Pulumi, the program and the provider's code are real. Azure only records, and hosts,
swarm and images are in this process, where no wait takes time.
"""

import contextlib
import functools
import itertools
import json
import os
from collections.abc import Iterator
from unittest import mock

from azure_swarm.engine_api import Service
from azure_swarm.sandbox import home
from tests.bench import commands
from tests.bench.bench import Bench
from tests.bench.figures import Figure, Result
from tests.doubles import memory_swarm, virtual_time
from tests.upgrade import world

_DEV = (2, 2)
_LARGE = (100, 300)
_LARGEST = (300, 1000)
# After this many steps without a change, the swarm has nothing left to do.
_SETTLING_STEPS = 30
_versions = itertools.count()


class _Machines(memory_swarm.Machines):
    """Hosts that exist once they are asked for.

    The double goes through all tasks at each request. Here that would be most of what
    is measured, so it does so only while time passes after a change.
    """

    _stepped_at = 0.0
    _steps_left = 0

    def _reach(self, host):
        if host not in self.all:
            self.boot(host)
        return super()._reach(host)

    def changed(self, what):
        self._steps_left = _SETTLING_STEPS
        return super().changed(what)

    def step(self):
        if self._steps_left and self._stepped_at != virtual_time.get_time():
            self._stepped_at = virtual_time.get_time()
            self._steps_left -= 1
            super().step()


class Stack:
    """A stack of the user's project with some hosts and services. One service is built."""

    def __init__(self, bench: Bench, hosts: int, services: int, name: str) -> None:
        self.size = f"{hosts} hosts and {services:,} services"
        self._name = f"{name}{hosts}"
        self._user = bench.user
        self._folder = self._user.repository / "deploy" / self._name
        self._machines = _Machines()
        self._variables = {
            **self._user.variables,
            "SANDBOX_HOME": str(bench.make_folder(self._name)),
            "SANDBOX_PREFIX": f"{bench.prefix}-{self._name}",
            "SANDBOX_RECORD_ONLY": "1",
        }

        self._folder.mkdir()
        self.change_line()
        compose = {"web": {"build": "."}}
        for index in range(1, services):
            compose[f"service-{index}"] = {
                "image": "debian:trixie-slim",
                "command": ["sleep", "infinity"],
                "environment": {"NUMBER": str(index)},
                "deploy": {"replicas": 2},
            }
        (self._folder / "compose.yaml").write_text(json.dumps({"services": compose}))
        settings = {
            "notes:managers": "1",
            "notes:workers": str(hosts - 1),
            # The default subnet has too few addresses for the tasks, services and nodes.
            "notes:swarmSubnetSize": 19,
            "notes:applications": [f"many={self._name}/compose.yaml"],
            "notes:publicPorts": [],
        }
        file = self._folder.with_name(f"Pulumi.{self._name}.yaml")
        file.write_text(json.dumps({"config": settings}, indent=2) + "\n")

    def change_line(self) -> None:
        """Edit the service that is built."""
        text = f"FROM debian:trixie-slim\nENV VERSION={next(_versions)}\n"
        (self._folder / "Dockerfile").write_text(text)

    def get_image(self) -> str:
        """Return the image that the built service has on the swarm."""
        specs = self._machines.swarm.objects.list_specs()
        (web,) = [spec for spec in specs if spec["Name"] == "many_web"]
        return Service(web).image

    def count_resources(self) -> int:
        """Return the number of resources in the Pulumi state."""
        place = home.find_home(self._variables, self._user.repository)
        file = place.folder / f"state/.pulumi/stacks/notes/{self._name}.json"
        return len(json.loads(file.read_text())["checkpoint"]["latest"]["resources"])

    def run(self, word: str, **variables: str) -> commands.Run:
        """Run a command on the stack."""
        with self._open_world() as opened:
            command = ["azure-swarm", word, "--stack", self._name]
            variables = {**self._variables, **opened.variables, **variables}
            return commands.run(command, self._user.repository, variables)

    def deploy(self) -> None:
        """Create the environment. Nothing interrupts that, so it needs no checkpoints."""
        commands.log(f"Deploying {self.size}")
        self.run("up", PULUMI_SKIP_CHECKPOINTS="true")

    @contextlib.contextmanager
    def _open_world(self) -> Iterator[world.World]:
        place = home.find_home(self._variables, self._user.repository)
        with (
            mock.patch.dict(os.environ, place.make_environment({})),
            world.World(self._machines) as opened,
        ):
            yield opened


class Scene:
    """The deployed stacks, by size."""

    def __init__(self, bench: Bench) -> None:
        self.bench = bench
        self.deploy = functools.cache(self._deploy)

    def _deploy(self, size: tuple[int, int]) -> Stack:
        stack = Stack(self.bench, *size, "deployed")
        stack.deploy()
        return stack


def open_scene(bench: Bench) -> contextlib.nullcontext[Scene]:
    """Return the scene. Nothing of it runs between two commands."""
    return contextlib.nullcontext(Scene(bench))


def measure_one_line(scene: Scene) -> list[Result]:
    """Compare the `up` after a changed line in a large environment and in a small one."""
    stacks = [scene.deploy(_LARGE), scene.deploy(_DEV)]
    commands.log("Measuring: a changed line in both")
    seconds = {stack: [] for stack in stacks}
    for stack in stacks * scene.bench.costly_runs:
        image = stack.get_image()
        stack.change_line()
        done = stack.run("up")
        assert stack.get_image() != image, done.output
        seconds[stack].append(done.seconds)

    large, small = [
        Figure(f"`up` after a changed line, {stack.size} in memory", seconds[stack])
        for stack in stacks
    ]
    return [Result("one-line-large", large, small, 3)]


def measure_preview(scene: Scene) -> list[Result]:
    """Compare the previews of a deployed and a new environment, and their memory."""
    deployed = scene.deploy(_LARGEST)
    new = Stack(scene.bench, *_LARGEST, "new")
    smaller = scene.deploy(_LARGE)
    commands.log("Measuring: previews")
    runs = {deployed: [], new: []}
    for stack in list(runs) * scene.bench.costly_runs:
        runs[stack].append(stack.run("preview"))

    what = f"`preview` of {deployed.size} in memory, deployed"
    first = Figure(what, [done.seconds for done in runs[deployed]])
    second = Figure("the same while it is new", [done.seconds for done in runs[new]])
    memory = _weigh(deployed, runs[deployed][0])
    less_memory = _weigh(smaller, smaller.run("preview"))
    return [
        Result("preview-deployed", first, second, 1.5),
        Result("preview-memory", memory, less_memory, 1),
    ]


def _weigh(stack: Stack, preview: commands.Run) -> Figure:
    resources = stack.count_resources()
    what = (
        f"the largest process of a preview, for 1,000 of the {resources:,} "
        f"resources of {stack.size}"
    )
    return Figure(what, [1000 * preview.megabytes / resources], "MB")

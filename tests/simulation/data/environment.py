"""An environment with data, whose program reads what the last update has left."""

import collections
import dataclasses
import functools
import json
import pathlib
import re
import tempfile
import traceback
from collections.abc import Callable, Iterable, Sequence
from unittest import mock

from azure_swarm.boot import host_names
from azure_swarm.components import inputs, last_update
from azure_swarm.components.swarm import image_volumes
from azure_swarm.operate.stack import pulumi_cli
from tests.simulation import environment, model, recording
from tests.simulation.data import program, world

_SETTING = re.compile(r"allowDataLoss\[\d+\]' ([^\s\"]+)")
_VOLUME = re.compile(r"Volume '([^']+)'.* allowDataLoss")
# What goes wrong on the way. Any other error says why an edit is not made.
_MISHAP = re.compile(
    r"^Service '\w+' (failed|did not|was interrupted)|^Waited |^A command on host "
    r"|^Azure |cannot be reached|does not answer: "
)


class Model(model.Model):
    """`pulumi` for the program with data."""

    def run(self, *command: str) -> int:
        """See `pulumi_cli.Cli`. A program that refuses its plan changes nothing."""
        try:
            with world.answer_provider(self.machines):
                return super().run(*command)
        except inputs.ComponentError as error:
            self.errors.append(pulumi_cli.Error(recording.ROOT, str(error)))
            return 1

    def record(self) -> Sequence[recording.Registration]:
        """Return what the program registers, given the present state."""
        present = [entry for entry in self.resources if not entry.get("delete")]
        present.sort(key=lambda entry: entry["urn"])
        state = [(entry["type"], entry["outputs"]) for entry in present]
        return _record(self.plan, json.dumps(state))


@functools.lru_cache(maxsize=256)
def _record(plan: program.Plan, state: str) -> Sequence[recording.Registration]:
    resources = json.loads(state)

    def look_up(images: Iterable[str], _access: object) -> dict[str, list[str]]:
        return {image: program.IMAGES[image] for image in images if plan.reads_images}

    with (
        tempfile.TemporaryDirectory() as folder,
        mock.patch.object(last_update, "read_resources", return_value=resources),
        mock.patch.object(image_volumes, "look_up", look_up),
    ):
        return recording.record(lambda: program.declare(plan, pathlib.Path(folder)))


@dataclasses.dataclass
class Environment(environment.Environment):
    """An environment with data."""

    earlier: program.Plan | None = None
    """The plan that was deployed before the present one."""
    ups: int = 0
    """How often `up` has run."""
    code: int = 0
    """How the last `up` has ended."""
    errors: Sequence[str] = ()
    """What it has said then."""
    outcomes: collections.Counter[str] = dataclasses.field(
        default_factory=collections.Counter
    )

    def up(self) -> int:
        """Run `make up`, while the tasks write."""
        before = self.deployed
        self.ups += 1
        self.world.volumes.begin(self.plan)
        self.pulumi.errors = []
        self.code = super().up()
        self.errors = [error.message for error in self.pulumi.errors]
        self.outcomes["updates"] += 1
        self.outcomes["refusals"] += any(map(_SETTING.search, self.errors))
        self.outcomes["copies to a new source"] = self.world.volumes.imports
        if self.code == 0:
            self.outcomes["successful updates"] += 1
            self.world.volumes.plans = [self.plan]
        if self.deployed != before:
            self.earlier = before
        return self.code

    def _run(self, name: str, command: Callable[..., int]) -> int:
        try:
            return super()._run(name, command)
        except Exception as error:
            place = traceback.extract_tb(error.__traceback__)[-1]
            self.problems.append(
                f"`make {name}` ends with {error!r} in {place.name} "
                f"({place.filename}:{place.lineno})"
            )
            return 1

    @property
    def is_refused(self) -> bool:
        """True if the last `up` has refused something."""
        return any(not _MISHAP.search(error) for error in self.errors)

    def follow_advice(self) -> bool:
        """Add to `allowDataLoss` what the last `up` has named. True if that is new."""
        said = "\n".join(self.errors)
        named = {*_SETTING.findall(said), *_VOLUME.findall(said)}
        if new := sorted(named.difference(self.plan.allowed)):
            allowed = (*self.plan.allowed, *new)
            self.plan = dataclasses.replace(self.plan, allowed=allowed)
        return bool(new)

    def take_back(self, plan: program.Plan) -> None:
        """Return to a plan, but not to a host that hangs, nor to an `allowDataLoss`."""
        self.plan = dataclasses.replace(plan, allowed=())
        self.replace_hung()

    def replace_hung(self) -> None:
        """Give each host that hangs another size, as the manual advises."""
        plan = self.plan
        for host in plan.hosts:
            sizes = {
                size
                for name, size in self.world.hung.items()
                if host_names.strip_generation(name) == host
            }
            for _ in sizes:
                if plan.get_size(host) in sizes:
                    plan = plan.resize(host)
        if plan != self.plan:
            self.plan = plan


def deploy(plan: program.Plan) -> Environment:
    """Return a new environment."""
    machines = world.World()
    deployed = Environment(machines, Model(machines, plan), plan)
    assert deployed.up() == 0, (deployed.problems, deployed.log)
    return deployed

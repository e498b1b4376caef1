"""An environment with data, whose program reads what the last update has left."""

import collections
import contextlib
import copy
import dataclasses
import functools
import json
import pathlib
import re
import tempfile
import traceback
from collections.abc import Callable, Iterable, Sequence
from unittest import mock

from azure_swarm import operate, testing
from azure_swarm.boot import host_names
from azure_swarm.cli.commands import recover, restore
from azure_swarm.components import inputs, last_update
from azure_swarm.components.swarm.volumes import image_volumes
from azure_swarm.operate.stack import pulumi_cli, state, takeover
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import managed_disk, snapshots
from azure_swarm.sandbox import topology
from tests.doubles import virtual_time
from tests.simulation import environment, model, recording
from tests.simulation.data import program, refusals, world

_SETTING = re.compile(r"allowDataLoss\[\d+\]' ([^\s\"]+)")
_VOLUME = re.compile(r"Volume '([^']+)'.* allowDataLoss")
_PUSH = "docker:index/registryImage:RegistryImage"
_BACKUP = "dev-20260105-010000"
# What goes wrong on the way. Any other error says why an edit is not made.
_MISHAP = re.compile(
    r"^Service '\w+' (failed|did not|was interrupted)|^Waited |^A command on host "
    r"|^Azure |cannot be reached|does not answer: |^These services have no running task"
    # `recover` first starts the host that should take the disk, which may then hang.
    r"|^(\S+) cannot take the data disk\. \2 is unreachable"
)


class Model(model.Model):
    """`pulumi` for the program with data."""

    def run(self, *command: str) -> int:
        """See `pulumi_cli.Cli`. A program that refuses its plan changes nothing."""
        try:
            with world.answer_provider(self.machines):
                if command[0] == "up" and self.plan.previews and self._preview():
                    return 1
                return super().run(*command)
        except inputs.ComponentError as error:
            self.errors.append(pulumi_cli.Error(recording.ROOT, str(error)))
            return 1

    def _preview(self) -> int:
        """Run a preview. The mishaps that wait for a step are left for the update."""
        with mock.patch.multiple(self.machines, steps=0, armed=[], kill_at=None):
            return super().run("preview")

    def record(self) -> Sequence[recording.Registration]:
        """Return what the program registers, given the present state."""
        present = [entry for entry in self.resources if not entry.get("delete")]
        present.sort(key=lambda entry: entry["urn"])
        entries = [(entry["type"], entry["urn"], entry["outputs"]) for entry in present]
        return _record(self.plan, json.dumps(entries))


@functools.lru_cache(maxsize=256)
def _record(plan: program.Plan, previous: str) -> Sequence[recording.Registration]:
    entries = state.reveal(json.loads(previous))
    resources = [(kind, outputs) for kind, _, outputs in entries]
    named = {(kind, urn.rpartition("::")[2]): outputs for kind, urn, outputs in entries}
    pushed = {_PUSH: lambda *_: {"sha256Digest": plan.site.digest}}

    def look_up(images: Iterable[str], _access: object) -> dict[str, dict]:
        return {
            image: {
                "volumes": program.IMAGES[image],
                "healthCheck": {},
                "hasTriggers": False,
            }
            for image in images
            if plan.reads_images
        }

    with (
        tempfile.TemporaryDirectory() as folder,
        contextlib.chdir(folder),
        mock.patch.dict(testing._OUTPUTS, pushed),
        mock.patch.object(last_update, "find", lambda *key: named.get(key, {})),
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
        """Run `up`, while the tasks write."""
        before = self.deployed
        self.ups += 1
        self.world.volumes.begin(self.plan)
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

    def recover(self, to: str) -> int:
        """Run `recover`, perhaps with a new host for the data disk."""
        return self._operate("recover", functools.partial(recover.run, to=to))

    def back_up(self) -> None:
        """Replace the backup with the current files of the data disk, if there is a disk."""
        if record := self.world.find_record(topology.DISK, "volumes"):
            group = snapshots.get_group(record.id)
            snapshot = f"{group}/providers/Microsoft.Compute/snapshots/{_BACKUP}"
            with world.answer_provider(self.world):
                azure = resource_manager.ResourceManager()
                disk = managed_disk.ManagedDisk(azure, record.id)
                virtual_time.run(disk.take_snapshot(snapshot))
            self.world.volumes.read_backup = copy.deepcopy(self.world.volumes.disk).copy

    def restore(self, volume: str) -> int:
        """Run `restore`."""
        command = functools.partial(restore.run, names=[volume], source=_BACKUP)
        return self._operate("restore", command)

    def _operate(self, name: str, command: Callable[..., int]) -> int:
        """Run a command that works without Pulumi's engine, and note its error."""

        def run(stack: Stack) -> int:
            try:
                with world.answer_provider(self.world):
                    return command(stack)
            except (operate.ToolError, kit.KitError) as error:
                self.pulumi.errors = [pulumi_cli.Error(recording.ROOT, str(error))]
                raise

        code = self._run(name, run)
        self.outcomes[f"successful {name}"] += code == 0
        return code

    def _run(self, name: str, command: Callable[..., int]) -> int:
        """Run a command, and check that it has changed nothing if it was refused."""
        self.pulumi.errors = []
        # An outage during the command may cause both a refusal and changes.
        if name == "refresh" or self.world.armed or self.world.timers or self.kill_at:
            return self._run_guarded(name, command)
        was_interrupted = takeover.was_interrupted(self.pulumi.read())
        before = refusals.observe(self.world, self.pulumi)
        filled = refusals.list_filled(self.world)
        unobservable = refusals.list_unobservable(self.world)
        code = self._run_guarded(name, command)
        errors = [error.message for error in self.pulumi.errors]
        if not errors or any(map(_MISHAP.search, errors)):
            return code

        changes = refusals.list_changes(
            before, refusals.observe(self.world, self.pulumi)
        )
        if was_interrupted:
            # The command first records what the interrupted run has done.
            changes = [item for item in changes if not item.startswith("the state")]
        new_files = refusals.list_filled(self.world).items() - filled.items()
        said = "\n".join(errors)
        if not changes:
            self.outcomes[f"refused {name} without a change"] += 1
        elif name == "up" and not self.plan.previews:
            self.outcomes["late refusals without a preview"] += 1
        elif any(description in said for _, description in new_files):
            self.outcomes["late refusals of new files"] += 1
        elif name == "up" and refusals.is_about(errors, unobservable):
            self.outcomes["late refusals of an unreadable disk's unused files"] += 1
        else:
            self.problems.append(f"a refused `{name}` has changed {', '.join(changes)}")
        return code

    def _run_guarded(self, name: str, command: Callable[..., int]) -> int:
        try:
            return super()._run(name, command)
        except Exception as error:
            place = traceback.extract_tb(error.__traceback__)[-1]
            self.problems.append(
                f"`{name}` ends with {error!r} in {place.name} "
                f"({place.filename}:{place.lineno})"
            )
            return 1

    @property
    def is_refused(self) -> bool:
        """True if the last `up` has refused something."""
        return any(not _MISHAP.search(error) for error in self.errors)

    def follow_advice(self) -> bool:
        """Edit the site or `allowDataLoss` as the last `up` has advised. True if that is new."""
        said = "\n".join(self.errors)
        site = self.plan.site and self.plan.site.follow_advice(said, f"site{self.ups}")
        if site != self.plan.site:
            self.outcomes["advice about hidden code"] += 1
            self.plan = dataclasses.replace(self.plan, site=site)
            return True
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
    if plan.starts_empty:
        machines.volumes.unwritten.update(program.TARGETS)
    deployed = Environment(machines, Model(machines, plan), plan)
    assert deployed.up() == 0, (deployed.problems, deployed.log)
    return deployed

"""A small model of Pulumi's engine: what it does with a state, the program's resources
and the providers.

It follows the engine's source (pkg/resource/deploy): resources are created and updated
after those that they depend on, all others in parallel; replacements come first,
deletions last, in the reverse order; what fails leaves the state as it was. Each
provider in the state has a process of its own in each run. `test_model.py` holds it to
the real engine.

What it leaves out: previews of single values, secrets, protection, and programs that
react to a failed resource.
"""

import asyncio
import copy
import functools
import os
import pathlib
import tempfile
import zlib
from collections.abc import Awaitable, Mapping, Sequence
from typing import Any
from unittest import mock

import pulumi.provider.experimental.provider as experimental

from azure_swarm.operate.stack import pulumi_cli
from azure_swarm.providers import kit
from azure_swarm.providers.kit import server, wire
from azure_swarm.providers.swarm import plugin
from azure_swarm.providers.swarm.transport import tags
from tests.doubles import virtual_time
from tests.simulation import program, recording, world
from tests.simulation.recording import Registration

Entry = dict[str, Any]
# Their outputs are the mocks', since the inputs of other resources contain them.
_KEYS = (
    "swarm:index:SshAuthority",
    "swarm:index:HostIdentity",
    "swarm:index:RandomToken",
    "swarm:index:Anchor",
    "swarm:index:FixedOutput",
    "swarm:index:MachineSettings",
    "swarm:index:SnapshotOnDelete",
)
_PROVIDERS = "pulumi:providers:"
_EMPTY = {"outputs": {}, "parent": "", "provider": "", "dependencies": ()}


class Model:
    """`pulumi` for one stack, whose program declares `plan`."""

    stack = recording.STACK
    variables: Mapping[str, str] = {tags.ONLY_MANAGERS: "1"}
    """What the commands need in their environment."""

    def __init__(self, machines: world.World, plan: program.Plan) -> None:
        self.machines = machines
        self.plan = plan
        self.resources: list[Entry] = []
        self.pending: list[Entry] = []
        self.errors: list[pulumi_cli.Error] = []
        self.changes: list[pulumi_cli.Change] = []

    def run(self, *command: str) -> int:
        """See `pulumi_cli.Cli`."""
        self.errors = []
        self.changes = []
        if command[0] == "stack":
            return 0
        targets = {
            word.removeprefix("--target=")
            for word in command
            if word.startswith("--target=")
        }
        run = _Run(self)
        if command[0] == "preview":
            work = _Preview(self).update(self.record())
        elif command[0] == "refresh":
            work = run.refresh(targets)
        else:
            work = run.update(self.record() if command[0] == "up" else [])
        # The processes of one run share files there.
        with (
            tempfile.TemporaryDirectory() as home,
            mock.patch.dict(os.environ, PULUMI_HOME=home),
        ):
            virtual_time.run(work)
        return 1 if self.errors else 0

    def record(self) -> Sequence[Registration]:
        """Return what the program registers."""
        return _record(self.plan)

    def run_with_report(self, *command: str, listener=None) -> pulumi_cli.Report:
        """See `pulumi_cli.Cli`."""
        return pulumi_cli.Report(self.run(*command), self.errors, self.changes)

    def read(self, *command: str) -> Any:
        """See `pulumi_cli.Cli`. The model has no history."""
        if "history" in command:
            return []
        deployment = {"resources": self.resources, "pending_operations": self.pending}
        return copy.deepcopy({"version": 3, "deployment": deployment})

    def read_plan(self) -> Any:
        """See `pulumi_cli.Cli`."""
        plans = {}
        for item in self.record():
            goal = {
                "type": item.token,
                "custom": item.custom,
                "parent": item.parent,
                "provider": item.provider,
            }
            plans[item.urn] = {
                "goal": {
                    **goal,
                    "dependencies": item.dependencies,
                    "inputDiff": {"adds": item.inputs},
                }
            }
        return {"resourcePlans": copy.deepcopy(plans)}

    def write(self, data: Any, *command: str) -> None:
        """See `pulumi_cli.Cli`."""
        deployment = copy.deepcopy(data)["deployment"]
        self.resources = [{**_EMPTY, **entry} for entry in deployment["resources"]]
        self.pending = deployment.get("pending_operations") or []


@functools.cache
def _record(plan: program.Plan) -> Sequence[Registration]:
    with tempfile.TemporaryDirectory() as folder:
        return recording.record(lambda: program.declare(plan, pathlib.Path(folder)))


class _Run:
    """One run of the engine."""

    def __init__(self, model: Model) -> None:
        self._model = model
        self._processes: dict[str, experimental.Provider] = {}
        self._steps: dict[str, asyncio.Task[None]] = {}
        self._nodes: list[Registration] = []
        self._failed: set[str] = set()
        self._known: dict[str, Any] = {}
        """By output of the mocks, the real one."""

    async def update(self, program: Sequence[Registration]) -> None:
        """Create and update what the program registers, then delete the rest unless
        something has failed.
        """
        self._nodes = [item for item in program if item.token.endswith(":SwarmNode")]
        for item in program:
            self._steps[item.urn] = asyncio.ensure_future(self._register(item))
        await asyncio.gather(*self._steps.values())
        if not self._failed:
            await self._delete_all(
                [
                    entry
                    for entry in self._model.resources
                    if entry.get("delete") or entry["urn"] not in self._steps
                ]
            )

    async def _delete_all(self, condemned: list[Entry]) -> None:
        """Delete resources, each after those that need it (step_generator.go: ScheduleDeletes)."""
        urns = {entry["urn"] for entry in condemned}
        chains = list[list[Entry]]()
        while condemned:
            rest = {entry["urn"] for entry in condemned}
            free = [
                entry
                for entry in condemned
                if not self._list_earlier(entry) & rest - {entry["urn"]}
            ]
            chains.append(free or condemned)
            condemned = [entry for entry in condemned if entry not in chains[-1]]
        for chain in reversed(chains):
            needed = self._find_needed(self._failed)
            await asyncio.gather(
                *(
                    self._delete(entry, urns)
                    for entry in chain
                    if entry["urn"] not in needed
                )
            )

    def _list_earlier(self, entry: Entry) -> set[str]:
        """Return what a resource needs, and the children of the components among its
        dependencies (dependency_graph.go: DependenciesOf).
        """
        children = {
            other["urn"]
            for other in self._model.resources
            if other["parent"] in entry["dependencies"]
        }
        return _list_needed(entry) | children

    def _find_needed(self, urns: set[str]) -> set[str]:
        """Return resources with all that they depend on."""
        found = set[str]()
        more = urns
        while more:
            found |= more
            more = {
                urn
                for entry in self._model.resources
                if entry["urn"] in more
                for urn in _list_needed(entry)
            }
            more -= found
        return found

    async def refresh(self, targets: set[str]) -> None:
        """Read resources, all or those that are targets, in no particular order."""
        entries = [
            entry
            for entry in self._model.resources
            if not targets or entry["urn"] in targets
        ]
        entries.sort(key=lambda entry: zlib.crc32(entry["urn"].encode()))
        await asyncio.gather(
            *(self._read(entry) for entry in entries if entry["custom"])
        )
        known = {entry["urn"] for entry in self._model.resources}
        for entry in self._model.resources:
            entry["dependencies"] = [
                urn for urn in entry["dependencies"] if urn in known
            ]

    async def _register(self, item: Registration) -> None:
        needed = [urn for urn in (*item.dependencies, item.provider) if urn]
        # The program registers what depends on a swarm once its nodes have joined.
        needed += [node.urn for node in self._nodes if node.parent in item.dependencies]
        await asyncio.gather(*(self._steps[urn] for urn in needed))
        if self._failed.intersection(needed):
            self._failed.add(item.urn)
            return
        entry = self._find(item)
        wanted = _make_entry(item, self._resolve(item.inputs))
        if not item.custom or _has_no_process(wanted):
            self._replace(entry, wanted)
            if wanted["type"] == f"{_PROVIDERS}swarm":
                await self._check_provider(entry, wanted)
            if entry is None or entry["inputs"] != wanted["inputs"]:
                self._note("update" if entry else "create", wanted)
            return
        try:
            await self._apply(item, entry, wanted)
        except kit.KitError as error:
            self._fail(item.urn, error)
        self._learn(item)

    def _find(self, item: Registration) -> Entry | None:
        """Return the resource in the state.

        One with an alias gets the new URN, also where others refer to it.
        """
        known = {
            entry["urn"]: entry
            for entry in self._model.resources
            if not entry.get("delete")
        }
        urn = next((urn for urn in (item.urn, *item.aliases) if urn in known), None)
        if urn is not None and urn != item.urn:
            for entry in self._model.resources:
                for key in ("urn", "provider", "parent"):
                    entry[key] = item.urn if entry.get(key) == urn else entry.get(key)
                entry["dependencies"] = [
                    item.urn if other == urn else other
                    for other in entry["dependencies"]
                ]
        return known.get(urn or "")

    async def _apply(
        self, item: Registration, entry: Entry | None, wanted: Entry
    ) -> None:
        process = self._start(item.provider, item.token)
        old = wire.to_wire_map(entry["inputs"]) if entry else {}
        check = experimental.CheckRequest(
            item.urn, old, wire.to_wire_map(wanted["inputs"]), b""
        )
        checked = await process.check(check)
        if checked.failures:
            raise kit.ResourceError(f"{item.urn}: {checked.failures[0].reason}")
        wanted["inputs"] = wire.to_plain_map(checked.inputs)
        if entry is None:
            await self._create(process, wanted)
            return
        if entry["provider"] != wanted["provider"]:
            await process.diff(self._compare_providers(entry, wanted))
        if "*" in item.ignored:
            wanted["inputs"] = dict(entry["inputs"])
        for key in wanted["inputs"].keys() & item.ignored:
            wanted["inputs"][key] = entry["inputs"].get(key)
        state = wire.to_wire_map(entry["outputs"]) | {
            wire.OLD_INPUTS: wire.to_wire(entry["inputs"])
        }
        inputs = wire.to_wire_map(wanted["inputs"])
        diff = await process.diff(
            experimental.DiffRequest(
                item.urn, entry["id"], state, inputs, list(item.ignored)
            )
        )
        first = (
            diff.delete_before_replace
            if item.deletes_first is None
            else item.deletes_first
        )
        if diff.replaces and first:
            await self._delete(entry, set())
            if item.urn not in self._failed:
                await self._create(process, wanted)
        elif diff.replaces:
            await self._create(process, wanted, replaced=entry)
        elif diff.changes or entry.get("initErrors"):
            await self._update(process, entry, wanted, old)
        else:
            wanted |= {key: entry[key] for key in ("id", "outputs")}
            self._replace(entry, wanted)

    async def _check_provider(self, entry: Entry | None, wanted: Entry) -> None:
        process = self._start(wanted["urn"], "swarm:")
        inputs = wire.to_wire_map(wanted["inputs"])
        old = wire.to_wire_map(entry["inputs"]) if entry else {}
        await process.check_config(
            experimental.CheckRequest(wanted["urn"], old, inputs, b"")
        )
        if entry:
            await process.diff(
                experimental.DiffRequest(wanted["urn"], "id", old, inputs, [])
            )

    def _compare_providers(
        self, entry: Entry, wanted: Entry
    ) -> experimental.DiffRequest:
        """Ask the new provider of a resource how its configuration differs
        (step_generator.go: providerChanged).
        """
        urns = [item["provider"].rpartition("::")[0] for item in (entry, wanted)]
        # The first entry of a URN is the present one.
        inputs = {
            item["urn"]: item["inputs"] for item in reversed(self._model.resources)
        }
        old, new = [inputs[urn] for urn in urns]
        return experimental.DiffRequest(
            urns[1], "id", wire.to_wire_map(old), wire.to_wire_map(new), []
        )

    async def _create(
        self,
        process: experimental.Provider,
        wanted: Entry,
        replaced: Entry | None = None,
    ) -> None:
        request = experimental.CreateRequest(
            wanted["urn"], wire.to_wire_map(wanted["inputs"]), 0, False
        )
        try:
            created = await self._change("creating", wanted, process.create(request))
        except kit.InitializationFailed as error:
            wanted |= {
                "id": error.resource_id,
                "outputs": wire.to_plain_map(wire.to_wire_map(error.outputs)),
                "initErrors": [str(error)],
            }
            self._fail(wanted["urn"], error)
        else:
            wanted |= {
                "id": created.resource_id,
                "outputs": wire.to_plain_map(created.properties),
            }
        self._replace(None, wanted)
        if replaced is not None:
            replaced["delete"] = True
        self._note("create", wanted)

    async def _update(
        self, process: experimental.Provider, entry: Entry, wanted: Entry, old: Any
    ) -> None:
        outputs = wire.to_wire_map(entry["outputs"])
        inputs = wire.to_wire_map(wanted["inputs"])
        request = experimental.UpdateRequest(
            wanted["urn"], entry["id"], outputs, inputs, 0, [], False
        )
        wanted["id"] = entry["id"]
        try:
            updated = await self._change("updating", wanted, process.update(request))
        except kit.InitializationFailed as error:
            wanted |= {
                "outputs": wire.to_plain_map(wire.to_wire_map(error.outputs)),
                "initErrors": [str(error)],
            }
            self._fail(wanted["urn"], error)
        else:
            wanted["outputs"] = wire.to_plain_map(updated.properties)
        self._replace(entry, wanted)
        self._note("update", wanted)

    async def _delete(self, entry: Entry, others: set[str]) -> None:
        """Delete a resource, unless the deletion of another one deletes it."""
        if (
            entry["custom"]
            and entry.get("deletedWith") not in others
            and not _has_no_process(entry)
        ):
            process = self._start(
                entry.get("provider", "").rpartition("::")[0],
                recording.get_token(entry["urn"]),
            )
            request = experimental.DeleteRequest(
                entry["urn"], entry["id"], wire.to_wire_map(entry["outputs"]), 0
            )
            try:
                await self._change("deleting", entry, process.delete(request))
            except kit.KitError as error:
                self._fail(entry["urn"], error)
                return
        self._replace(entry, None)
        self._note("delete", entry)

    async def _read(self, entry: Entry) -> None:
        if _has_no_process(entry):
            return
        process = self._start(
            entry.get("provider", "").rpartition("::")[0],
            recording.get_token(entry["urn"]),
        )
        inputs = wire.to_wire_map(entry["inputs"])
        outputs = wire.to_wire_map(entry["outputs"])
        present = {**entry, "initErrors": []}
        try:
            found = await process.read(
                experimental.ReadRequest(entry["urn"], entry["id"], outputs, inputs)
            )
        except kit.InitializationFailed as error:
            present |= {
                "id": error.resource_id,
                "outputs": wire.to_plain_map(wire.to_wire_map(error.outputs)),
                "inputs": error.inputs,
            }
            present["initErrors"] = [str(error)]
        except kit.KitError as error:
            self._fail(entry["urn"], error)
            return
        else:
            present |= {
                "id": found.resource_id,
                "outputs": wire.to_plain_map(found.properties),
            }
            present["inputs"] = wire.to_plain_map(found.inputs)
        self._replace(entry, present if present["id"] else None)

    async def _change(self, operation: str, entry: Entry, work: Awaitable[Any]) -> Any:
        """Do what may be interrupted. The state then has the operation as pending."""
        pending = {"type": operation, "resource": copy.deepcopy(entry)}
        self._model.pending.append(pending)
        try:
            return await work
        finally:
            if not self._model.machines.dead:
                self._model.pending.remove(pending)

    def _start(self, urn: str, token: str) -> experimental.Provider:
        """Return the process of a provider, which runs until this run ends."""
        if urn not in self._processes:
            made = world.make_azure(self._model.machines)
            if not token.startswith("azure-native:"):
                made = plugin.make_plugin()
                config = next(
                    entry["inputs"]
                    for entry in self._model.resources
                    if entry["urn"] == urn
                )
                made.configure(config)
            self._processes[urn] = server._Servicer(made, "")._provider
        return self._processes[urn]

    def _resolve(self, value: Any) -> Any:
        """Replace the outputs of mocks by the real ones."""
        if isinstance(value, dict):
            return {key: self._resolve(item) for key, item in value.items()}
        if isinstance(value, list):
            return [self._resolve(item) for item in value]
        return self._known.get(value, value) if isinstance(value, str) else value

    def _learn(self, item: Registration) -> None:
        entries = [
            entry
            for entry in self._model.resources
            if entry["urn"] == item.urn and not entry.get("delete")
        ]
        if entries and item.token.startswith("swarm:"):
            names = item.outputs.keys() - item.inputs.keys() - {"id", "name"}
            outputs = entries[0]["outputs"]
            self._known |= {
                item.outputs[name]: outputs.get(name)
                for name in names
                if _is_text(item.outputs[name])
            }

    def _replace(self, entry: Entry | None, wanted: Entry | None) -> None:
        """Write the state. An engine that was killed learns of no result."""
        if self._model.machines.dead:
            raise asyncio.CancelledError
        resources = self._model.resources
        place = len(resources)
        if entry is not None:
            place = next(
                index for index, other in enumerate(resources) if other is entry
            )
        resources[place : place + 1] = [] if wanted is None else [wanted]

    def _fail(self, urn: str, error: Exception) -> None:
        self._failed.add(urn)
        self._model.errors.append(pulumi_cli.Error(urn, str(error)))

    def _note(self, verb: str, entry: Entry) -> None:
        self._model.changes.append(pulumi_cli.Change(f"{verb}d", entry["urn"]))


class _Preview(_Run):
    """A preview of the swarm's resources, on a copy of the state."""

    def __init__(self, model: Model) -> None:
        trial = copy.copy(model)
        trial.resources = [dict(entry) for entry in model.resources]
        trial.changes = []
        super().__init__(trial)

    async def _apply(
        self, item: Registration, entry: Entry | None, wanted: Entry
    ) -> None:
        if item.token.startswith("swarm:"):
            await super()._apply(item, entry, wanted)
        elif entry is None:
            self._known[item.outputs["id"]] = kit.UNKNOWN

    async def _create(
        self,
        process: experimental.Provider,
        wanted: Entry,
        replaced: Entry | None = None,
    ) -> None:
        inputs = wire.to_wire_map(wanted["inputs"])
        await process.create(experimental.CreateRequest(wanted["urn"], inputs, 0, True))

    async def _update(
        self, process: experimental.Provider, entry: Entry, wanted: Entry, old: Any
    ) -> None:
        outputs = wire.to_wire_map(entry["outputs"])
        inputs = wire.to_wire_map(wanted["inputs"])
        await process.update(
            experimental.UpdateRequest(
                wanted["urn"], entry["id"], outputs, inputs, 0, [], True
            )
        )

    async def _delete(self, entry: Entry, others: set[str]) -> None:
        """Do nothing: a preview does not ask providers about deletions."""


def _make_entry(item: Registration, inputs: Any) -> Entry:
    return {
        "urn": item.urn,
        "custom": item.custom,
        "type": item.token,
        "id": item.outputs["id"] if item.custom else "",
        "inputs": inputs,
        "outputs": dict(item.outputs),
        "parent": item.parent,
        "provider": f"{item.provider}::id" if item.provider else "",
        "dependencies": list(item.dependencies),
        "deletedWith": item.deleted_with,
    }


def _list_needed(entry: Entry) -> set[str]:
    return {
        entry["parent"],
        entry["provider"].rpartition("::")[0],
        *entry["dependencies"],
    }


def _has_no_process(entry: Entry) -> bool:
    return entry["type"].startswith((_PROVIDERS, "docker:")) or entry["type"] in _KEYS


def _is_text(value: Any) -> bool:
    return isinstance(value, str) and len(value) > 3

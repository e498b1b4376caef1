"""A model of Pulumi's engine, after pkg/resource/deploy in its source.

Unlike tests/simulation/model.py, it answers a running program, which can therefore read
the previous state and react to failures. It does not model Ctrl-C, hooks, imports or
`replace_on_changes`. tests/team/test_model.py compares it with the real engine.
"""

import asyncio
import contextlib
import copy
import datetime

import pulumi.provider.experimental.provider as protocol

from azure_swarm.providers import kit
from tests.team.model import providers, values

STACK = "pulumi:pulumi:Stack"
PROVIDER = "pulumi:providers:"
PROVIDER_ID = "00000000-0000-0000-0000-000000000001"


class Killed(KeyboardInterrupt):
    """The process is killed. Unlike other exceptions, this one leaves an event loop."""


class Run:
    """One preview, update or refresh. It does not modify the state that it is given."""

    def __init__(
        self, resources, make_plugin, report, *, continues, is_target, excludes
    ):
        self.report = report
        self.is_cancelled = False
        self.on_cancel = lambda: None
        """Called after an error that ends the run."""
        self.checkpoint = resources, []
        """The resources and the pending operations that remain if the run is killed."""
        self._pending = []
        self._make_plugin = make_plugin
        self._continues = continues
        self._is_target = is_target
        self._excludes = excludes
        self._kept = []
        """The declared resources that `--target` leaves as they were."""
        self._uncreated = set()
        self._old = [dict(entry) for entry in resources]
        self._new = []
        self._declared = set()
        self._failed = set()
        self._stack_outputs = None
        self._instances = {}
        self._claims = providers.Claims()

    @property
    def resources(self):
        """The state: this run's resources in order of completion, then the older ones."""
        entries = self._new + self._old
        # A kept resource may depend on resources that the program has not declared.
        return _sort(entries) if self._kept else entries

    def save_checkpoint(self):
        self.checkpoint = copy.deepcopy((self.resources, self._pending))

    async def register(self, goal, aliases=(), deletes_first=None):
        """Return a declared resource's new entry; None if it failed or was skipped."""
        urn = goal["urn"]
        try:
            if urn in self._declared:
                raise kit.ResourceError(f"Duplicate resource URN '{urn}'")
            self._declared.add(urn)
            old = self._find_old(urn, aliases)
            if not (self._is_target(urn) or goal["type"].startswith((STACK, PROVIDER))):
                return self._keep(old, goal)
            if missing := self._uncreated & list_needed(goal):
                raise kit.ResourceError(f"--target omits {sorted(missing)}")
            new, diff = await self._plan(old, goal)
        except kit.KitError as error:
            # Not even --continue-on-error continues after a failed check or diff.
            self.report.error(urn, str(error))
            self._cancel()
            return None

        if self.is_cancelled or self._failed & list_needed(new):
            self._failed.add(urn)
            return None
        if deletes_first is not None:
            diff.delete_before_replace = deletes_first
        try:
            return await self._apply(old, new, diff)
        except kit.KitError as error:
            self._fail(urn, error)
            return None

    def register_outputs(self, urn, outputs):
        entry = _find(self._new, urn)
        if urn in self._uncreated:
            return
        if entry is None:
            self.report.error(urn, f"cannot complete a resource '{urn}'")
            self._cancel()
        elif entry["type"] == STACK:
            self._stack_outputs = entry, outputs
        else:
            entry["outputs"] = outputs

    def put(self, entry):
        """Store an entry that needs no step: a default provider or a stack reference."""
        if entry["urn"] not in self._declared:
            self._declared.add(entry["urn"])
            self._store(_find(self._old, entry["urn"]), entry)

    def finish_outputs(self):
        """Store the stack's outputs. A failed run keeps the outputs that it did not set."""
        if self._stack_outputs:
            stack, outputs = self._stack_outputs
            kept = stack["outputs"] if self.report.has_failed else {}
            stack["outputs"] = kept | outputs

    async def delete_rest(self):
        """Delete the replaced and the undeclared resources, dependents first."""
        condemned = self._list_condemned()
        for entry in condemned:
            if not self._is_target(entry["urn"]):
                self.report.error(entry["urn"], "--target omits a deleted resource")
                return
            if entry.get("protect") and not entry.get("delete"):
                self.report.error(
                    entry["urn"], "a protected resource cannot be deleted"
                )
                return

        urns = {entry["urn"] for entry in condemned}
        for entry in condemned:
            if self.is_cancelled or entry["urn"] in self._list_blocked():
                continue
            try:
                if entry.get("deletedWith") not in urns:
                    await self._delete(entry)
            except kit.KitError as error:
                self._fail(entry["urn"], error)
                continue
            self._old.remove(entry)
            operation = "delete-replaced" if entry.get("delete") else "delete"
            self.report.add_step(operation, entry, None)

    async def refresh(self):
        entries = [
            entry
            for entry in self._old
            if _is_managed(entry)
            and self._is_target(entry["urn"])
            and not entry.get("pendingReplacement")
        ]
        await asyncio.gather(*map(self._refresh, entries))

        known = {entry["urn"] for entry in self._old}

        def keep(urns):
            return [urn for urn in urns if urn in known]

        for entry in self._old:
            entry["dependencies"] = keep(entry.get("dependencies", []))
            by_property = entry.get("propertyDependencies", {})
            entry["propertyDependencies"] = values.map_children(keep, by_property)
            if entry.get("deletedWith") not in known:
                entry.pop("deletedWith", None)

    async def open_provider(self, reference):
        """Return the instance of a provider, and start it from the state if necessary."""
        urn = reference.rpartition("::")[0]
        if urn not in self._instances:
            entry = _find(self.resources, urn)
            await self._start(entry).configure(entry["inputs"])
        return self._instances[urn]

    def _keep(self, old, goal):
        """Return a resource that is no target, with its previous inputs and dependencies."""
        if old is None:
            self._uncreated.add(goal["urn"])
            return goal | {"id": ""}
        self._store(old, old)
        self._kept.append(old)
        return old

    def _list_condemned(self):
        """List the obsolete targets and their dependents, unless a kept resource needs them."""
        needed = set().union(*map(list_needed, self._kept))
        for entry in reversed(self._old):
            if entry["urn"] in needed:
                needed |= list_needed(entry)
        affected = set()
        for entry in self.resources:
            # Only `--target` extends a deletion to the dependents.
            follows = not self._excludes and affected & list_needed(entry)
            if self._is_target(entry["urn"]) or follows:
                affected.add(entry["urn"])
        obsolete = affected - needed - self._declared
        return [
            entry
            for entry in reversed(self._old)
            if entry["urn"] in (affected if entry.get("delete") else obsolete)
        ]

    def _start(self, entry):
        plugin = self._make_plugin(entry["type"].removeprefix(PROVIDER))
        instance = providers.Instance(plugin, self.report, self._claims)
        self._instances[entry["urn"]] = instance
        return instance

    def _find_old(self, urn, aliases):
        old = _find(self._old, urn)
        if old is None and any(_find(self._old, alias) for alias in aliases):
            raise NotImplementedError(f"The model cannot rename a resource to {urn}.")
        return old

    async def _plan(self, old, goal):
        """Return the entry with its checked inputs, and how it differs from the old one."""
        urn = goal["urn"]
        # A resource that was deleted for another's replacement is checked as a new one.
        is_new = old is None or old.get("pendingReplacement")
        old_inputs = {} if is_new else old["inputs"]
        inputs = goal["inputs"]
        for path in [] if is_new else goal["ignoreChanges"]:
            inputs = values.reset_path(inputs, old_inputs, values.split_path(path))
        if not goal["custom"]:
            return goal, protocol.DiffResponse(changes=inputs != old_inputs)

        if _is_managed(goal):
            instance = await self.open_provider(goal["provider"])
            check = instance.check
        else:
            instance = self._start(goal)
            check = instance.check_config
        new = goal | {"inputs": await check(urn, old_inputs, inputs)}
        if is_new:
            return new, protocol.DiffResponse(
                replaces=["id"], delete_before_replace=True
            )

        triggers = {old.get("replacementTrigger"), new["replacementTrigger"]} - {None}
        if len(triggers) > 1:
            diff = protocol.DiffResponse(replaces=["replacementTrigger"])
        else:
            diff = await instance.diff(old, new)
        if diff.replaces:
            if old.get("protect") and new["protect"]:
                raise kit.ResourceError("unable to replace a protected resource")
            new["inputs"] = await check(urn, {}, goal["inputs"])
        return new, diff

    async def _apply(self, old, new, diff):
        if old is None:
            operation = "create"
        elif diff.replaces:
            operation = "create-replacement"
        else:
            operation = "update" if diff.changes or old.get("initErrors") else "same"
            new |= {
                key: old[key] for key in ("id", "created", "modified") if key in old
            }

        if new["type"].startswith(PROVIDER):
            await self._instances[new["urn"]].configure(new["inputs"])
            new |= {"id": PROVIDER_ID, "outputs": new["inputs"]}
        elif operation == "same":
            # So a component keeps its outputs until the program registers others.
            new["outputs"] = old["outputs"]
        elif operation == "update" and new["custom"]:
            instance = await self.open_provider(new["provider"])
            with self._mark_pending("updating", new):
                new |= await instance.update(old, new) | {"modified": format_time()}
            if new.get("initErrors"):
                new["inputs"] = old["inputs"]
        elif new["custom"]:
            if old and diff.delete_before_replace:
                await self._delete_for_replacement(old)
            instance = await self.open_provider(new["provider"])
            with self._mark_pending("creating", new):
                new |= await instance.create(new)
            new["created"] = new["modified"] = format_time()

        secret = new["outputs"].keys() & new["additionalSecretOutputs"]
        marked = {key: values.make_secret(new["outputs"][key]) for key in secret}
        new["outputs"] = new["outputs"] | marked
        if operation == "create-replacement" and not old.get("pendingReplacement"):
            old["delete"] = True
        self._store(old, new)
        if new.get("initErrors"):
            raise kit.ResourceError(*new["initErrors"])
        self.report.add_step(operation, old, new, diff.detailed_diff or ())
        return new

    @contextlib.contextmanager
    def _mark_pending(self, kind, entry):
        operation = {"type": kind, "resource": entry}
        self._pending.append(operation)
        try:
            yield
        finally:
            self._pending.remove(operation)

    def _store(self, old, new):
        if old and not old.get("delete"):
            self._old.remove(old)
        self._new.append(new)

    async def _delete_for_replacement(self, root):
        """Delete a resource, after the dependents that its replacement replaces, too."""
        replaced = {root["urn"]: root}
        for entry in list(self._old):
            unknown = {
                key: values.UNKNOWN
                for key, urns in entry.get("propertyDependencies", {}).items()
                if replaced.keys() & urns
            }
            if unknown and _is_managed(entry) and entry["urn"] not in self._declared:
                instance = await self.open_provider(entry["provider"])
                changed = entry | {"inputs": entry["inputs"] | unknown}
                if (await instance.diff(entry, changed)).replaces:
                    replaced[entry["urn"]] = entry

        for entry in reversed(replaced.values()):
            await self._delete(entry)
            entry["pendingReplacement"] = True

    async def _delete(self, entry):
        is_exempt = entry.get("retainOnDelete") or entry.get("pendingReplacement")
        if _is_managed(entry) and not is_exempt and not self.report.is_preview:
            instance = await self.open_provider(entry["provider"])
            with self._mark_pending("deleting", entry):
                await instance.delete(entry)

    async def _refresh(self, entry):
        instance = await self.open_provider(entry["provider"])
        try:
            found = await instance.read(entry)
            if not found["id"]:
                self.report.add_step("delete", entry, None)
                self._old.remove(entry)
                return
            diff = await instance.diff(found, entry)
            operation = "update" if diff.changes else "same"
            self.report.add_step(
                operation, dict(entry), found, diff.detailed_diff or ()
            )
        except kit.KitError as error:
            self.report.error(entry["urn"], str(error))
            return
        for reason in found["initErrors"]:
            self.report.warn(entry["urn"], reason)
        entry.update(found)

    def _fail(self, urn, error):
        self._failed.add(urn)
        self.report.error(urn, str(error))
        if not self._continues:
            self._cancel()

    def _cancel(self):
        self.is_cancelled = True
        self.on_cancel()

    def _list_blocked(self):
        """Return the URNs of the failed resources, and of everything that they need."""
        blocked = set(self._failed)
        for entry in reversed(self.resources):
            if entry["urn"] in blocked:
                blocked |= list_needed(entry)
        return blocked


def list_needed(entry):
    """Return the URNs that an entry refers to."""
    provider = entry.get("provider", "").rpartition("::")[0]
    urns = {provider, entry.get("parent"), entry.get("deletedWith")}
    urns.update(entry.get("dependencies", ()))
    urns.update(*entry.get("propertyDependencies", {}).values())
    return urns - {"", None}


def get_outputs(resources):
    """Return the outputs of the stack in a state."""
    return next((item["outputs"] for item in resources if item["type"] == STACK), {})


def format_time():
    return f"{datetime.datetime.now(datetime.UTC):%Y-%m-%dT%H:%M:%S}.000Z"


def _sort(entries):
    """Return the entries in their order, but each after the entries that it needs."""
    ordered = {}

    def add(entry):
        if entry and id(entry) not in ordered:
            for urn in sorted(list_needed(entry)):
                add(_find(entries, urn))
            ordered[id(entry)] = entry

    for entry in entries:
        add(entry)
    return list(ordered.values())


def _find(entries, urn):
    found = (item for item in entries if item["urn"] == urn and not item.get("delete"))
    return next(found, None)


def _is_managed(entry):
    """True for a resource that a provider creates and deletes."""
    return entry["custom"] and not entry["type"].startswith("pulumi:")

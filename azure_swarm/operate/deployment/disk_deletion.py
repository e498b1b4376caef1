"""Decides and says what a command keeps of the data disks that it deletes."""

import json

from azure_swarm import operate
from azure_swarm.arm import shares
from azure_swarm.engine_api import disk
from azure_swarm.operate import settings_files, terminal
from azure_swarm.operate.display import tokens
from azure_swarm.operate.stack import state
from azure_swarm.operate.stacks import Stack
from azure_swarm.providers.swarm.volumes import last_snapshot

_GUARD = "swarm:index:SnapshotOnDelete"


class DiskDeletion:
    """The data disks that `down` is about to delete."""

    def __init__(self, stack: Stack) -> None:
        self._stack = stack
        export = stack.public.whole_export
        self._volumes: dict[str, list[str]] = {}
        """The volumes that each disk has stored, by its id."""
        for entry in state.list_current(export, tokens.DISK):
            place = {**entry.get("outputs", {}), **entry["inputs"]}
            disk_id = place["diskId"]
            if state.is_owned(export, shares.find_holder(disk_id)):
                known = disk.list_known_volumes(place)
                self._volumes[disk_id] = known or [disk_id.rpartition("/")[2]]
        guards = [entry["inputs"] for entry in state.list_current(export, _GUARD)]
        self._volumes |= {guard["diskId"]: guard["volumes"] for guard in guards}
        self._guarded = {guard["diskId"] for guard in guards if not guard["trial"]}

        self.allowed: list[str] | None = None
        """The volumes that need no copy; None if only the last update of a program knows."""
        if not stack.cloud.is_real:
            self.allowed = [name for names in self._volumes.values() for name in names]
        elif self._volumes and settings_files.runs_our_program(stack.project.folder):
            self.allowed = settings_files.parse(stack.settings["allowDataLoss"])
        self._expendable = {guard["diskId"] for guard in guards if guard["expendable"]}
        if self.allowed is not None:
            allows = set(self.allowed).issuperset
            self._expendable = {
                one for one in self._volumes if allows(self._volumes[one])
            }

    def announce(self) -> None:
        """Name the volumes of each disk, and say whether a snapshot keeps them."""
        for disk_id, volumes in self._volumes.items():
            fate = "A last snapshot of it stays, like its backups."
            if disk_id in self._expendable:
                backup = self._stack.hints.make("backup")
                fate = f"Only its backups stay. To keep the current data, first run '{backup}'."
            if shares.find_suffix(disk_id):
                fate += " The existing resource group stays, with any Backup vault."
            if volumes:
                terminal.log(
                    f"Destroying the stack deletes the data disk with its volumes "
                    f"({', '.join(volumes)}) and its before-up snapshots. {fate}"
                )

    def prepare(self) -> None:
        """Try out the last snapshots, and save the secrets that their data needs.

        Take the snapshots for which 0.5.0 has left no resource.
        """
        if state.list_protected(self._stack.public.whole_export):
            # Pulumi is going to refuse the deletion.
            return
        azure = self._stack.cloud.make_manager()
        kept = sorted(self._volumes.keys() - self._expendable)
        for disk_id in kept:
            volumes = self._volumes[disk_id]
            if disk_id in self._guarded:
                operate.run(last_snapshot.try_out(azure, disk_id, volumes))
            elif text := operate.run(last_snapshot.keep(azure, disk_id, volumes)):
                terminal.log(text)
        if kept and settings_files.runs_our_program(self._stack.project.folder):
            _save_generated_secrets(self._stack)


def _save_generated_secrets(stack: Stack) -> None:
    """Copy the generated secrets from the state, which is about to go, into the settings."""
    applications = state.list_ours(stack.whole_export, "ComposeStack")
    prefixes = tuple(f"{state.get_name(one['urn'])}_" for one in applications)
    saved = []
    for token in state.list_current(stack.whole_export, "swarm:index:RandomToken"):
        name = state.get_name(token["urn"])
        if name.startswith(prefixes):
            value = state.reveal(token["outputs"]["value"])
            key = f"secrets[{json.dumps(name)}]"
            stack.pulumi.write_text(value, "config", "set", "--secret", "--path", key)
            saved.append(name)
    if saved:
        terminal.log(
            f"Saved the generated secrets ({', '.join(saved)}), encrypted, in "
            f"Pulumi.{stack.name}.yaml. Commit that file, because the data in the last "
            "snapshot needs them."
        )


def refuse_unguarded(stack: Stack) -> None:
    """Raise a `ToolError` if the first update after 0.5.0 would delete a disk without a copy."""
    export = stack.public.whole_export
    places = state.list_current(export, tokens.DISK)
    if not places or state.list_current(export, _GUARD):
        return
    # The standard program never drops its disk.
    if settings_files.runs_our_program(stack.project.folder):
        return
    try:
        plans = stack.pulumi.read_plan()["resourcePlans"]
    except operate.ToolError:
        # The update reports the same error in its own way.
        return
    holders = {shares.find_holder(place["inputs"]["diskId"]) for place in places}
    urns = [
        one["urn"] for one in state.list_entries(export) if one.get("id") in holders
    ]
    if any("delete" in plans.get(urn, {}).get("steps", ()) for urn in urns):
        raise operate.ToolError(
            "This update would delete a data disk without a last snapshot, because an earlier "
            "release deployed it. Deploy the program once with that cluster, and remove it then."
        )

"""Chooses between an application's deployed files and the checkout.

The result depends on the previous state (docs/adr/releases.md).
"""

import dataclasses
import os
import pathlib
from collections.abc import Mapping, Sequence

import pulumi

from azure_swarm import compose, hints, wording
from azure_swarm.components import inputs, stack_hints
from azure_swarm.compose import env_sources, file_trees
from azure_swarm.migrations import format_4
from azure_swarm.releases import (
    deployed_files,
    file_changes,
    origins,
    record,
    requests,
    updates,
)

Paths = Mapping[str, Sequence[str]]
"""The compose files of each application."""


def choose_applications(listed: Paths, update: updates.Update) -> Paths:
    """Return the applications to deploy. If the update releases nothing, their list stays too.

    An application that is no longer listed has no paths, so it is read from its deployed files.
    """
    stored = update.record
    if update.request.application:
        return {name: listed[name] for name in listed if not update.skips(name)}
    if not (update.releases_nothing and stored.files):
        return listed

    chosen = dict(listed)
    setting = wording.spell("the setting applications")
    way = _advise_using_checkout(update)
    known = record.list_applications(stored.list_known())
    for name in sorted(listed.keys() - {*stored.files, *known, *record.BUILT_IN}):
        del chosen[name]
        pulumi.warn(
            f"In this checkout, {setting} also lists '{name}', which waits for the next "
            f"release. If it needs no build, you can deploy it now: {way}."
        )
    for name in sorted(stored.files.keys() - listed.keys()):
        if stored.files[name].archive:
            chosen[name] = ()
            pulumi.warn(
                f"In this checkout, {setting} no longer lists '{name}', which stays until "
                f"the next release. To delete it now, {way}."
            )
    return chosen


def _advise_using_checkout(update: updates.Update) -> str:
    """Return a clause on how to deploy the checkout's files with the running images."""
    if hints.VARIABLE not in os.environ:
        return f"{_advise_using_tags(update)}, unless the files name other image tags"
    return update.request.advise_using_checkout(stack_hints.make())


def _advise_using_tags(update: updates.Update) -> str:
    """Return a clause on how to deploy the checkout's files with their image tags."""
    if hints.VARIABLE not in os.environ:
        return f"run '{requests.USE_CHECKOUT}=1 pulumi up -s {pulumi.get_stack()}'"
    repeated = dataclasses.replace(update.request, use_checkout=True)
    return f"run '{repeated.make_command(stack_hints.make())}'"


class ApplicationFiles:
    """The files from which one update reads an application.

    If the update releases nothing, edits cause a warning, or a `ComponentError` if the deployed
    files are needed and unavailable.
    """

    def __init__(
        self,
        name: str,
        paths: Sequence[str],
        update: updates.Update,
        env_files: Mapping[str, str] | None,
    ) -> None:
        self._name = name
        self._update = update
        self._env_files = env_files
        self._here = pathlib.Path.cwd()
        self._deployed = update.record.files.get(name)
        self.listed = paths
        """The compose files that the program lists."""
        self.paths = paths
        """The compose files to read."""
        self.stored = env_sources.StoredFiles(env_files)
        """The stack's env files, and the tree that has all other files."""
        self.waiting: list[str] = []
        """The checkout's edited files, which this update does not deploy."""
        self.origin = origins.Origin()
        """The commit of the deployed files, if edits wait."""
        if self._deployed and update.releases_nothing:
            self._choose(self._deployed)

    def _choose(self, deployed: deployed_files.DeployedFiles) -> None:
        changed = file_changes.list_changed(deployed.origin, self._here)
        # An env file that the stack stores now has become a setting.
        imported = [one for one in changed if pathlib.Path(one) in self.stored]
        edited = [one for one in changed if one not in imported]
        if deployed.is_mixed:
            self._refuse_mixture(deployed.origin, edited)
            return
        if not deployed.origin.files:
            self._warn_of_unknown()
            return

        named = list(map(os.path.relpath, self.listed))
        if named != list(deployed.named):
            edited = sorted({*edited, *({*named} ^ {*deployed.named} or named)})
        if not deployed.archive:
            cause = f"they have more than {deployed_files.MOST_MIB} MiB"
            self._refuse_edits(deployed.origin, edited, cause)
            return

        # An env file that was committed since must not be read from the checkout.
        added = [
            one
            for one in changed
            if deployed.origin.mounted.get(one) == file_changes.UNCOMMITTED
        ]
        self._refuse_imported(
            deployed.origin, [one for one in imported if one not in added]
        )
        tree = file_trees.Tree(deployed.archive, hidden=added)
        self.stored = env_sources.StoredFiles(self._env_files, tree=tree)
        if edited:
            self.paths = deployed.named
            self.origin = deployed.origin
            self.waiting = file_changes.show(edited, self._here)
            kept = dataclasses.replace(deployed, waiting=self.waiting)
            if self.listed:
                way = self.advise_using_checkout()
                pulumi.warn(kept.describe_waiting(self._name, way))

    def keep_tags(self, project: compose.Project) -> None:
        """Give a loaded project its deployed images, unless the update releases something.

        With `image: app:${VERSION}`, a setting selects code, and must wait like a compose file.
        """
        if not (self._deployed and self._update.releases_nothing):
            return

        services = project.services
        built = {one.get("image") for one in services.values() if "build" in one}
        selected = set()
        for key, image in self._deployed.images.items():
            if (requested := services.get(key, {}).get("image", image)) != image:
                services[key]["image"] = image
                selected.add(requested)
        if (waiting := sorted(selected - built)) and not self._update.keeps_images:
            pulumi.warn(
                f"Application '{self._name}' keeps its deployed image tags, and "
                f"{', '.join(waiting)} waits for the next release. To deploy it now, with the "
                f"checkout's files, {_advise_using_tags(self._update)}."
            )

    def check_unrecorded(self, project: compose.Project) -> None:
        """Report the edits of a loaded project whose deployed files the record does not have."""
        stored = self._update.record
        is_deployed = self._name in record.list_applications(stored.services)
        if self._deployed or not (is_deployed and self._update.releases_nothing):
            return
        origin, edited = format_4.estimate_edits(stored, project)
        if edited is None:
            self._warn_of_unknown()
        else:
            self._refuse_edits(origin, edited, "their last update did not record them")

    def _refuse_edits(
        self, origin: origins.Origin, edited: Sequence[str], cause: str
    ) -> None:
        """Refuse edits that cannot wait because of a `cause`."""
        if not edited:
            return
        fact = (
            f"This checkout differs from the deployed files of application '{self._name}' "
            f"in {', '.join(file_changes.show(edited, self._here))}."
        )
        restore = file_changes.advise_restoring(origin, edited, self._here)
        raise inputs.ComponentError(
            f"{fact} The deployed files are not stored, because {cause}. To change only "
            f"settings, first {restore}. To deploy these edits with the running images, "
            f"{self.advise_using_checkout()}."
        )

    def _refuse_mixture(self, origin: origins.Origin, edited: Sequence[str]) -> None:
        """Let the user choose the files, because no set suits all services."""
        text = (
            f"An unfinished update has changed only some services of application '{self._name}', "
            "so no set of its files suits all of them."
        )
        if edited:
            restore = file_changes.advise_restoring(origin, edited, self._here)
            text += f" For the files from before that update, first {restore}."
        raise inputs.ComponentError(
            f"{text} To deploy the checkout's files with the running images, "
            f"{self.advise_using_checkout()}, and check its preview."
        )

    def _refuse_imported(self, origin: origins.Origin, imported: Sequence[str]) -> None:
        """Refuse committed env files that the stack may have imported with unreleased entries."""
        if edited := list(filter(os.path.isfile, imported)):
            restore = file_changes.advise_restoring(origin, edited, self._here)
            raise inputs.ComponentError(
                f"The stack now stores {', '.join(file_changes.show(edited, self._here))}, whose "
                f"committed version has changed since application '{self._name}' was deployed. "
                f"To leave out these unreleased entries, first {restore}. Then repeat "
                f"'{stack_hints.make().env('import')}' and your own changes."
            )

    def _warn_of_unknown(self) -> None:
        pulumi.warn(
            f"The deployed files of application '{self._name}' are unknown, so this update "
            "deploys the checkout's compose files and mounted files with the running "
            "images. Check that the preview changes only what you expect."
        )

    def advise_using_checkout(self) -> str:
        """Return a clause on how to repeat this update with the checkout's files."""
        return _advise_using_checkout(self._update)

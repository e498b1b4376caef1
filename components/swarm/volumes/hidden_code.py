"""Refuses a release whose code would be hidden by a volume that `volume_names` has named.

Docker fills a volume only from its first image. The result depends on the previous state,
which has a hash of the files of that image (docs/adr/volumes.md).
"""

import pathlib
import posixpath
from collections.abc import Mapping, Sequence
from typing import Any, TypedDict

import pulumi

from azure_swarm import compose, failures
from azure_swarm.components import inputs, last_update
from azure_swarm.components.swarm.releases import service_images, service_plans
from azure_swarm.components.swarm.volumes import volume_files
from azure_swarm.engine_api import Service, homes, mounts
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import origins, updates

OUTPUT = "firstFiles"
"""The output of a `ComposeStack` that stores `Guard.record`."""
_STACK = "azure-swarm:components:ComposeStack"


class FirstFiles(TypedDict):
    """The files that a volume got from its first image."""

    hash: str
    """Empty if the files are unknown."""
    mounts: list[str]
    """The service's mount paths at that time. Later hashes must leave out the same files."""
    filled: bool
    """Whether a later run has seen the volume deployed. A failed build does not fill it."""


class Guard:
    """Checks an application's built images against its volumes, or raises a `ComponentError`."""

    def __init__(
        self,
        stack: pulumi.Resource,
        model: compose.StackSpec,
        update: updates.Update,
        planned: Mapping[str, service_plans.Planned],
        sources: Sequence[pathlib.Path],
    ) -> None:
        self._stack = stack
        self._model = model
        self._update = update
        self._sources = sources
        self._held = {key for key in planned if planned[key].first.hold}
        previous = last_update.find(_STACK, stack.pulumi_resource_name)
        self.record = _mark_filled(previous.get(OUTPUT, {}))
        """By volume. An entry outlives its service, as the volume does."""
        self._pending: list[pulumi.Output[None]] = []
        refusals = [
            self._check(key, path, planned[key].requested)
            for key, path in model.image_volumes.named
            if _has_context(model, key)
        ]
        if any(refusals):
            raise inputs.ComponentError("\n".join(filter(None, refusals)))
        for key in model.services:
            self._warn_of_unmounted(key)

    def delay(self, value: pulumi.Output[Any]) -> pulumi.Output[Any]:
        """Delay a value until the images of `imagesFrom`, which arrive later, are checked."""
        if not self._pending:
            return value
        return pulumi.Output.all(*self._pending).apply(lambda _: value)

    def _check(self, key: str, path: str, requested: service_images.Requested) -> str:
        """Warn about a volume that hides files. Return the refusal, or an empty string."""
        spec = self._model.services[key]
        by_path = mounts.index(spec)
        volume = by_path[path]["Source"]
        first = self.record[volume] = self._recall(key, volume)
        files = compared = volume_files.VolumeFiles(self._model, key, path, by_path)
        if (mounted := by_path.keys() & first["mounts"]) != by_path.keys():
            compared = volume_files.VolumeFiles(self._model, key, path, mounted)
        current = compared.hash() if self._is_from_checkout(requested) else ""

        is_new = first["filled"] and self._is_new(key, requested, first)
        is_hidden = is_new and not (current and current == first["hash"])
        is_unknown = first["filled"] and not first["hash"]
        others = self._list_other_releases(spec["Name"]) if is_unknown else []
        # An unchanged image is the first one only if no release had another image.
        if not (files.is_code and (is_new or others)):
            first["hash"] = first["hash"] or current

        fact = (
            f"Service '{spec['Name']}' has the volume '{volume}' at {path}, which keeps "
            "the files of its first image."
        )
        if not files.is_code:
            if (is_hidden and files.names) or (is_new and files.may_be_generated):
                self._warn(
                    f"{fact} Newer files of the image have no effect there. If it has only "
                    f"data, mount a named volume at {path}: 'up' copies the files there. If "
                    f"it has only build output, such as assets, {homes.advise_ephemeral(path)}."
                )
            return ""

        verb = "would" if first["hash"] and current else "may"
        refusal = f"{fact} It {verb} hide the code of this release. {_advise(path)}"
        if is_hidden and requested.source:
            return refusal
        if is_hidden:
            check = _require_digest(requested, self._get_deployed(key).image, refusal)
            self._pending.append(pulumi.Output.from_input(check))
        if others:
            fact += (
                " The service may already run outdated code, because release "
                f"{others[0]} had another image."
            )
        self._warn(f"{fact} A release cannot replace the code there. {_advise(path)}")
        return ""

    def _recall(self, key: str, volume: str) -> FirstFiles:
        """Return a volume's record, or a new record without a hash."""
        if volume in self.record:
            return self.record[volume]
        is_deployed = volume in homes.list_volumes(self._get_deployed(key).source)
        mounted = sorted(mounts.index(self._model.services[key]))
        return {"hash": "", "mounts": mounted, "filled": is_deployed}

    def _get_deployed(self, key: str) -> Service:
        resource = f"{self._stack.pulumi_resource_name}_{key}"
        return Service(last_update.find(sdk.Service.token, resource).get("spec", {}))

    def _warn_of_unmounted(self, key: str) -> None:
        """Warn if a new `ephemeral` label takes a volume away from a service."""
        spec = self._model.services[key]
        for home in homes.list_homes(self._get_deployed(key).source):
            path = posixpath.normpath(home.target)
            is_generated = mounts.has_generated_name(spec["Name"], home)
            is_removed = is_generated and not mounts.has_source(spec, path)
            if is_removed and homes.is_ephemeral(spec, path):
                self._warn(
                    f"Service '{spec['Name']}' no longer has the files of volume '{home.data}' "
                    f"at {path}, except in folders that have their own volume. The files are "
                    "not deleted; docs/data.md#code-in-a-volume says how to get them back."
                )

    def _warn(self, text: str) -> None:
        pulumi.warn(text, self._stack)

    def _is_from_checkout(self, requested: service_images.Requested) -> bool:
        """True if an image is built from this checkout, or promoted from the same commit."""
        promotion = self._update.record.promotion
        digest = requested.source.partition(" ")[0]
        if promotion is None or digest not in promotion.digests.values():
            return requested.is_reusable
        built = promotion.applications.get(self._model.name)
        own = origins.read_application(self._sources)
        return bool(own.commit) and not own.dirty and built == own

    def _is_new(
        self, key: str, requested: service_images.Requested, first: FirstFiles
    ) -> bool:
        """True unless a service keeps its image, or gets another build of the same source."""
        stored = self._update.record
        name = self._model.services[key]["Name"]
        if key in self._held or self._update.keeps_images:
            return False
        digest = requested.pushed_digest or requested.source.partition(" ")[0]
        if self._get_deployed(key).image.endswith(f"@{digest}"):
            return False
        working = stored.list_working(name)
        if first["hash"]:
            return not any(one.has_content(requested.source) for one in working)
        # Without a hash to compare, an untracked file alone must not cause a refusal.
        return not any(one.has_source(requested.source) for one in working)

    def _list_other_releases(self, name: str) -> list[int]:
        """List the releases in which a service's image had another source than it has now."""
        stored = self._update.record
        running = stored.find_working(name)
        if running is None:
            return []
        return [
            release.number
            for release in stored.releases
            if not release.services.get(name, running).has_source(running.source)
        ]


def _has_context(model: compose.StackSpec, key: str) -> bool:
    """True if a service is built. Deployed files may name a context that has moved since."""
    build = model.builds.get(model.built_by.get(key, key))
    return build is not None and build.context.is_dir()


def _mark_filled(record: Mapping[str, FirstFiles]) -> dict[str, FirstFiles]:
    """Mark the volumes that a service has mounted, and forget the others."""
    mounted = set()
    for state in last_update.list_states(sdk.Service.token) if record else ():
        mounted.update(homes.list_volumes(state.get("spec", {})))
    return {
        volume: {**first, "filled": True}
        for volume, first in record.items()
        if first["filled"] or volume in mounted
    }


async def _require_digest(
    requested: service_images.Requested, image: str, refusal: str
) -> None:
    """End the program if another stack supplies a different image than the running one."""
    digest = await pulumi.Output.from_input(requested.actual_source).future()
    if digest and not image.endswith(f"@{digest}"):
        failures.explain(refusal)


def _advise(path: str) -> str:
    return (
        f"If {path} has only data, or to keep the old code, mount a named volume there. "
        f"To use each release's files, {homes.advise_ephemeral(path)}. In the same update, "
        f"mount a new named volume at each folder inside {path} where this service has "
        "stored data, such as uploads: 'up' copies the files there. The service loses all "
        f"other data in {path}, such as an SQLite file."
    )

"""Refuses a new image whose files would be hidden by a volume that `volume_names` has named.

Docker fills a volume only from its first image, and only the user knows whether it has code. The
result depends on the previous state (docs/adr/volumes.md).
"""

import posixpath
from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import compose, failures
from azure_swarm.components import inputs
from azure_swarm.components.swarm.releases import service_plans
from azure_swarm.compose import dockerfiles
from azure_swarm.engine_api import databases, homes, mounts
from azure_swarm.releases import updates


class Guard:
    """Checks an application's built images against its volumes, or raises a `ComponentError`."""

    def __init__(
        self,
        stack: pulumi.Resource,
        model: compose.StackSpec,
        update: updates.Update,
        planned: Mapping[str, service_plans.Planned],
    ) -> None:
        self._stack = stack
        self._update = update
        self._pending: list[pulumi.Output[None]] = []
        refusals = [
            self._check(planned[key], path)
            for key, path in model.image_volumes.named
            if _may_hide_code(model, key, path)
        ]
        if any(refusals):
            raise inputs.ComponentError("\n".join(filter(None, refusals)))
        for service in planned.values():
            self._warn_of_unmounted(service)

    def delay(self, value: pulumi.Output[Any]) -> pulumi.Output[Any]:
        """Delay a value until the images of `imagesFrom`, which arrive later, are checked."""
        if not self._pending:
            return value
        return pulumi.Output.all(*self._pending).apply(lambda _: value)

    def _check(self, planned: service_plans.Planned, path: str) -> str:
        """Return the refusal if a service gets a new image. Otherwise, announce that refusal."""
        service = planned.candidate
        volume = mounts.index(service.spec.source)[path]["Source"]
        fact = (
            f"Service '{service.name}' has the volume '{volume}' at {path}, which keeps the "
            "files of its first image."
        )
        releases = self._update.record.releases
        has_run = any(service.name in release.services for release in releases)
        is_filled = has_run or volume in homes.list_volumes(service.deployed.source)
        if is_filled and self._is_new(planned):
            refusal = (
                f"{fact} It may hide the code of this release. {_advise(path, volume)}"
            )
            if planned.requested.source:
                return refusal
            check = _require_digest(planned, refusal)
            self._pending.append(pulumi.Output.from_input(check))
        pulumi.warn(
            f"{fact} Its next image will be refused. {_advise(path, volume)}",
            self._stack,
        )
        return ""

    def _is_new(self, planned: service_plans.Planned) -> bool:
        """True unless a service keeps its image, or gets another build of the same source."""
        requested = planned.requested
        digest = requested.pushed_digest or requested.source.partition(" ")[0]
        is_same = planned.candidate.deployed.image.endswith(f"@{digest}")
        if planned.first.hold or self._update.keeps_images or is_same:
            return False
        working = self._update.record.list_working(planned.candidate.name)
        return not any(one.has_source(requested.source) for one in working)

    def _warn_of_unmounted(self, planned: service_plans.Planned) -> None:
        """Warn if a new `ephemeral` label takes a volume away from a service."""
        spec = planned.candidate.spec.source
        for home in homes.list_homes(planned.candidate.deployed.source):
            path = posixpath.normpath(home.target)
            is_generated = mounts.has_generated_name(spec["Name"], home)
            is_removed = is_generated and not mounts.has_source(spec, path)
            if is_removed and homes.is_ephemeral(spec, path):
                pulumi.warn(
                    f"Service '{spec['Name']}' no longer has the files of volume '{home.data}' "
                    f"at {path}, except in folders that have their own volume. The files are "
                    "not deleted; docs/data.md#code-in-a-volume says how to get them back.",
                    self._stack,
                )


def _may_hide_code(model: compose.StackSpec, key: str, path: str) -> bool:
    """True for a built service, except for a database, and for temporary files, caches or logs."""
    if model.built_by.get(key, key) not in model.builds:
        return False
    base = dockerfiles.read_service_stage(model, key).base
    if databases.is_server(model.services[key]) or databases.is_database_image(base):
        return False
    return {"cache", "log", "logs", "tmp"}.isdisjoint(path.split("/"))


async def _require_digest(planned: service_plans.Planned, refusal: str) -> None:
    """End the program if another stack supplies a different image than the running one."""
    digest = await pulumi.Output.from_input(planned.requested.actual_source).future()
    if digest and not planned.candidate.deployed.image.endswith(f"@{digest}"):
        failures.explain(refusal)


def _advise(path: str, volume: str) -> str:
    name = volume.partition("_")[2]
    return (
        f"If {path} has only data, or to keep the old code, add '{name}:{path}' to the service's "
        f"volumes, and '{name}: {{name: {volume}}}' to the top-level volumes. "
        f"To use each release's files, {homes.advise_ephemeral(path)}. In the same update, "
        f"mount a new named volume at each folder inside {path} where this service has "
        "stored data, such as uploads: 'up' copies the files there. The service loses all "
        f"other data in {path}, such as an SQLite file."
    )

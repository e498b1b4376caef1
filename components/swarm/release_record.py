"""Reads the release record at the start of an update, and writes it at the end."""

import dataclasses
import pathlib
from collections.abc import Collection
from typing import Any

import pulumi

from azure_swarm import failures, plugins
from azure_swarm.components import inputs, last_update
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import origins, record, requests, storage, versions

# In `Update`, a field hides the name of the module.
_Promotion = record.Promotion


@dataclasses.dataclass(frozen=True)
class DeclaredService:
    """A service of this update, with the facts that its outputs do not show."""

    resource: sdk.Service
    image: pulumi.Input[str]
    """The image that the checkout asks for. The service may keep another one."""
    source: pulumi.Input[str]
    """The source of that image."""
    secret_parts: Collection[str]
    is_held: pulumi.Output[bool]


@dataclasses.dataclass
class Update:
    """One update of a cluster: the record that it follows, and what it declares."""

    record: record.Record
    request: requests.Request = dataclasses.field(default_factory=requests.Request)
    ended_promotion: _Promotion | None = None
    """The promotion that `up --build` ends if it succeeds."""
    services: dict[str, DeclaredService] = dataclasses.field(default_factory=dict)
    configs: list[sdk.Config] = dataclasses.field(default_factory=list)
    config_inputs: dict[str, Any] = dataclasses.field(default_factory=dict)
    """The configs as the compose files have them, by reference such as `config:shop_a`."""

    @property
    def keeps_images(self) -> bool:
        """True if services keep their running images: on request, or after a failed promotion."""
        promotion = self.record.promotion
        if promotion and not promotion.is_complete and not self.request.promotion:
            return True
        return self.request.keep_images


def begin_update(swarm: str) -> Update:
    """Read the record that the previous update has left. Raise a `ComponentError`."""
    try:
        stored = storage.decode(
            last_update.find(storage.TYPE, storage.make_name(swarm))
        )
    except storage.FormatError as error:
        raise inputs.ComponentError(str(error)) from error

    request = requests.read()
    if request.cluster and swarm not in (request.cluster, f"{request.cluster}-swarm"):
        request = dataclasses.replace(request, promotion=None)
    ended = stored.promotion if request.build else None
    if request.promotion or request.build:
        stored.promotion = request.promotion
    _warn_of_old_checkout(stored)
    return Update(stored, request, ended)


def _warn_of_old_checkout(stored: record.Record) -> None:
    applications = map(record.get_application, stored.services)
    release = stored.find(max(map(stored.get_current, applications), default=0))
    commits = [release.origin.commit if release else "", stored.checkout]
    for commit in dict.fromkeys(commits):
        if origins.is_commit_missing(pathlib.Path.cwd(), commit):
            pulumi.warn(
                f"This checkout does not contain commit {commit[:10]}, which was deployed "
                "to this stack. This update may undo newer changes. To keep them, pull or "
                "merge that commit first."
            )
            return


class ReleaseRecord(pulumi.ComponentResource):
    """Stores the record in its outputs, once every service has succeeded or failed.

    If the update is killed before that, Pulumi keeps the previous outputs.
    """

    def __init__(
        self,
        swarm: pulumi.Resource,
        update: Update,
        platform: str,
        joined: pulumi.Output[Any],
    ) -> None:
        name = storage.make_name(swarm.pulumi_resource_name)
        super().__init__(storage.TYPE, name, None, pulumi.ResourceOptions(parent=swarm))
        self._update = update
        self._platform = platform
        if pulumi.runtime.is_dry_run() or not plugins.is_run_by_pulumi():
            return

        checkout = origins.read_checkout(pathlib.Path.cwd())
        update.record.checkout = checkout.commit
        self._origin = _make_origin(update, checkout)
        # Pulumi waits for every output.
        self._written: pulumi.Output[None] = pulumi.Output.from_input(
            self._write(joined)
        )

    async def _write(self, joined: pulumi.Output[Any]) -> None:
        # By the time the hosts have joined, the program has declared its services.
        await joined.is_known()
        stored = self._update.record
        declared = dict(self._update.services)
        deployed = {}
        configs = await self._read_configs()
        for name, service in declared.items():
            if await failures.list_succeeded([service.resource]):
                deployed[name] = await self._read_version(name, configs)

        if not declared:
            # Programs in other languages declare their applications later.
            stored.declared = []
        elif deployed.keys() == declared.keys():
            await self._add_release(deployed)
        else:
            self._note_failure(deployed)
        self.register_outputs(storage.encode(stored, pulumi.Output.secret))

    def _note_failure(self, deployed: record.Services) -> None:
        stored = self._update.record
        stored.failed = sorted(self._update.services.keys() - deployed.keys())
        if promotion := self._update.ended_promotion:
            stored.promotion = dataclasses.replace(promotion, is_complete=False)
        # `platform` must describe every image that a later update may reuse.
        if stored.platform in ("", self._platform):
            stored.platform = self._platform
            stored.unreleased |= deployed

    async def _add_release(self, deployed: record.Services) -> None:
        stored = self._update.record
        undeclared = stored.services.keys() - {*stored.declared}
        others = {name: stored.services[name] for name in sorted(undeclared)}
        stored.add(self._origin, {**others, **deployed})
        stored.declared = sorted(deployed)
        stored.platform = self._platform
        for name in deployed:
            if await self._update.services[name].is_held.future() is False:
                stored.holds.pop(name, None)
        if promotion := self._update.request.promotion:
            stored.promotion = dataclasses.replace(promotion, is_complete=True)

    async def _read_configs(self) -> versions.Configs:
        configs = {}
        for config in self._update.configs:
            keys = ("name", "data", "templating")
            outputs = {key: await _read_output(config, key) for key in keys}
            configs[await _read_output(config, "configId")] = outputs
        return configs

    async def _read_version(
        self, name: str, configs: versions.Configs
    ) -> versions.Version:
        """Describe a service by its outputs, since `--target` may have skipped its inputs."""
        stored = self._update.record
        service = self._update.services[name]
        spec = await _read_output(service.resource, "spec") or {}
        version = versions.make_version(spec, configs, service.secret_parts)

        # A state of format 3 does not have the digests of tags.
        known = stored.services.get(name, version).image
        image = known if versions.is_same_image(known, version.image) else version.image
        image = await service.resource.image.future() or image

        source = stored.find_source(name, image)
        wanted = await pulumi.Output.all(service.image, service.source).future()
        is_kept = source and self._update.keeps_images
        if wanted and not is_kept and versions.is_same_image(wanted[0], image):
            source = wanted[1] or source
        return dataclasses.replace(version, image=image, source=source)


def _make_origin(update: Update, origin: origins.Origin) -> origins.Origin:
    """Return the origin of this update, with the commit that its images were built from."""
    built: origins.Origin | record.Promotion = update.record.promotion or origin
    if update.keeps_images and (running := update.record.find_running()):
        built = running.origin
    return dataclasses.replace(origin, commit=built.commit, dirty=built.dirty)


async def _read_output(resource: pulumi.Resource, key: str) -> Any:
    """Return an output by its wire name. Pulumi makes an output of each given input."""
    output = vars(resource).get(key)
    return None if output is None else await output.future()

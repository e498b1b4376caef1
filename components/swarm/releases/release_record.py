"""Writes the release record at the end of an update."""

import dataclasses
import pathlib
from collections.abc import Mapping, Sequence
from typing import Any

import pulumi

import azure_swarm
from azure_swarm import failures, plugins
from azure_swarm.components import stack_hints
from azure_swarm.components.swarm.releases import declarations, shared_settings
from azure_swarm.releases import (
    deployed_files,
    origins,
    outcomes,
    storage,
    updates,
    versions,
)


class ReleaseRecord(pulumi.ComponentResource):
    """Stores the record in its outputs, once every service has succeeded or failed.

    If the update is killed before that, Pulumi keeps the previous outputs.
    """

    def __init__(
        self,
        swarm: pulumi.Resource,
        update: updates.Update,
        declared: declarations.Declarations,
        platform: str,
        joined: pulumi.Output[Any],
    ) -> None:
        name = storage.make_name(swarm.pulumi_resource_name)
        super().__init__(storage.TYPE, name, None, pulumi.ResourceOptions(parent=swarm))
        self._update = update
        self._declared = declared
        self._platform = platform
        self._settings: Mapping[str, str] = {}
        self._shared: list[pulumi.Resource] = []
        self._files: Mapping[str, deployed_files.DeployedFiles] = {}
        self._written: pulumi.Output[None] = pulumi.Output.from_input(None)
        self.as_dependency = self.urn.apply(pulumi.resource.DependencyResource)
        """For `depends_on`, which otherwise ignores a component without children."""
        if pulumi.runtime.is_dry_run() or not plugins.is_run_by_pulumi():
            return

        self._checkout = origins.read_checkout(pathlib.Path.cwd())
        # Pulumi waits for every output.
        self._written = pulumi.Output.from_input(self._write(joined))

    def expect(
        self,
        settings: Mapping[str, str],
        shared: Sequence[pulumi.Resource],
        files: Mapping[str, deployed_files.DeployedFiles],
    ) -> None:
        """Record `settings` if the `shared` resources succeed, and the files that were read."""
        self._settings = settings
        self._shared = list(shared)
        self._files = files

    async def _write(self, joined: pulumi.Output[Any]) -> None:
        # Read git early, because the user may continue to edit while hosts boot.
        await self.urn.future()
        checkouts = {
            application.name: origins.read_application(application.sources)
            for application in self._declared.applications
            if application.sources
        }
        files = {name: self._files[name] for name in checkouts if name in self._files}
        for name, read in files.items():
            if read.waiting:
                checkouts[name] = read.origin
            own = checkouts[name]
            checkouts[name] = dataclasses.replace(own, mounted=read.origin.mounted)
            origin = dataclasses.replace(
                read.origin, commit=own.commit, dirty=own.dirty
            )
            files[name] = dataclasses.replace(read, origin=origin)
        await joined.is_known()
        if self._update.request.application and not self._declared.services:
            # The application belongs to another cluster.
            return

        configs = await self._read_configs()
        results = {
            name: await self._read_result(service, configs)
            for name, service in self._declared.services.items()
        }
        outcome = outcomes.Outcome(
            self._update, results, self._platform, self._checkout, checkouts, files
        )
        if not outcome.failed and (unreleased := outcome.list_unreleased()):
            command = self._update.record.suggest_deployment(stack_hints.make())
            pulumi.warn(
                f"This update is not a release, because it keeps unreleased images: "
                f"{', '.join(unreleased)}. The services may run mixed versions. To deploy "
                f"one complete release, run '{command}'."
            )
        stored = outcomes.make_record(outcome)
        stored.settings = await self._choose_settings()
        stored.deployed_with = azure_swarm.__version__
        self.register_outputs(storage.encode(stored, pulumi.Output.secret))

    async def _choose_settings(self) -> Mapping[str, str]:
        """Return the applied settings. After any failure, Pulumi keeps the hosts that should go."""
        previous = self._update.record.settings
        shared = self._shared
        if (
            self._settings == previous
            or await failures.list_succeeded(shared) == shared
        ):
            return self._settings
        return {**previous, shared_settings.UNFINISHED: ""}

    async def _read_result(
        self, service: declarations.Service, configs: versions.Configs
    ) -> outcomes.Result:
        """Wait until a service has succeeded, has failed or was skipped."""
        planned = service.planned
        sent = deployed = None
        spec: pulumi.Output[Any] = pulumi.Output.from_input(service.spec)
        if await failures.list_succeeded([service.resource]):
            deployed = await self._read_version(service, configs)
        elif await spec.is_known():
            known = await spec.future() or {}
            sent = versions.make_version(known, configs, planned.secret_parts)
        plan = await planned.get_plan()
        return outcomes.Result(planned.candidate, plan, sent, deployed)

    async def _read_configs(self) -> versions.Configs:
        given = self._declared.config_inputs.values()
        configs = {
            config["configId"]: config for config in given if "configId" in config
        }
        for application in self._declared.applications:
            for config in application.configs:
                keys = ("name", "data", "templating")
                outputs = {key: await _read_output(config, key) for key in keys}
                configs[await _read_output(config, "configId")] = outputs
        return configs

    async def _read_version(
        self, service: declarations.Service, configs: versions.Configs
    ) -> versions.Version:
        """Read a service's deployed image and configuration from its Pulumi outputs.

        Its inputs may not have been applied, because `--target` can skip the service.
        """
        stored = self._update.record
        name = service.planned.candidate.name
        spec = await _read_output(service.resource, "spec") or {}
        version = versions.make_version(spec, configs, service.planned.secret_parts)

        # A spec has only the tag. The record has its digest if the service's outputs do not.
        known = stored.services.get(name, version).image
        image = known if versions.is_same_image(known, version.image) else version.image
        image = await service.resource.image.future() or image

        plan = await service.planned.get_plan()
        if plan.is_suspended and name in stored.services and known == image:
            # Removing the replicas of a suspended job is not a new release.
            return stored.services[name]

        recorded = stored.find_build(name, image)
        hold = service.planned.first.hold
        if hold and hold.target.image == image and not recorded.source:
            recorded = hold.target
        source = recorded.source
        untracked = recorded.untracked
        requested = service.planned.requested
        wanted = await pulumi.Output.all(
            requested.image, requested.actual_source
        ).future()
        is_kept = source and self._update.keeps_images
        # A reused image was built from the requested files, whose hash may have a new alias.
        is_reused = requested.files and image == service.planned.first.reusable
        is_requested = wanted and versions.is_same_image(wanted[0], image)
        if wanted and not is_kept and (is_requested or is_reused):
            source = wanted[1] or source
            untracked = requested.files.list_folders() if requested.files else ()
        return dataclasses.replace(
            version, image=image, source=source, untracked=untracked
        )


async def _read_output(resource: pulumi.Resource, key: str) -> Any:
    """Await a resource's output by its provider name, such as `configId`; None if it is missing.

    Pulumi also creates an output for each input that was given.
    """
    output = vars(resource).get(key)
    return None if output is None else await output.future()

"""Writes the release record at the end of an update."""

import asyncio
import dataclasses
import pathlib
from collections.abc import Collection, Mapping, Sequence
from typing import Any

import pulumi

import azure_swarm
from azure_swarm import failures, plugins, wording
from azure_swarm.components.swarm import declarations, env_values
from azure_swarm.releases import (
    baselines,
    origins,
    plans,
    record,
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
        self._next = update.record.copy()
        self._declared = declared
        self._platform = platform
        self._baseline: baselines.Baseline | None = None
        self._shared: list[pulumi.Resource] = []
        self._written: pulumi.Output[None] = pulumi.Output.from_input(None)
        self.as_dependency = self.urn.apply(pulumi.resource.DependencyResource)
        """For `depends_on`, which otherwise ignores a component without children."""
        if pulumi.runtime.is_dry_run() or not plugins.is_run_by_pulumi():
            return

        self._checkout = origins.read_checkout(pathlib.Path.cwd())
        # Pulumi waits for every output.
        self._written = pulumi.Output.from_input(self._write(joined))

    def expect(
        self, baseline: baselines.Baseline, shared: Sequence[pulumi.Resource]
    ) -> None:
        """Record the baseline of a full update, provided that the `shared` resources succeed."""
        self._baseline = baseline
        self._shared = list(shared)

    async def stop_after_failure(
        self, resources: Sequence[pulumi.Resource]
    ) -> Sequence[pulumi.Resource]:
        """Return resources once they have succeeded, or record the failure and end the program.

        With `--target`, Pulumi crashes if it must keep an undeclared resource whose dependency
        has failed.
        """
        has_failed = len(await failures.list_succeeded(resources)) < len(resources)
        for service in self._declared.services.values():
            # In a preview, a service's name is unknown only if the provider has refused it.
            has_failed |= await _read_output(service.resource, "name") is None
        if has_failed:
            await self._written.future()
            failures.explain(wording.NOTHING_DELETED)
        return resources

    async def _write(self, joined: pulumi.Output[Any]) -> None:
        # Read git early, because the user may continue to edit while hosts boot.
        await self.urn.future()
        checkouts = self._record_checkouts()
        await joined.is_known()
        stored = self._next
        declared = self._declared.services
        is_partial = bool(self._update.request.application)
        if is_partial and not declared:
            return

        deployed = {}
        configs = await self._read_configs()
        for name, service in declared.items():
            if await failures.list_succeeded([service.resource]):
                deployed[name] = await self._read_version(name, configs)
                if (
                    not service.planned.candidate.deployed.source
                    and name in stored.services
                ):
                    stored.renew_ids(name, deployed[name])

        await self._note_newer_code(deployed, configs)
        if not is_partial:
            self._note_commit(deployed)
        if not declared:
            # Programs in other languages declare their applications later.
            stored.declared = []
        elif deployed.keys() == declared.keys():
            final = {name: await declared[name].get_plan() for name in declared}
            self._add_release(deployed, final, checkouts)
        else:
            self._note_failure(deployed)
        if not is_partial:
            stored.baseline = await self._choose_baseline()
        stored.deployed_with = azure_swarm.__version__
        earlier_tasks = asyncio.all_tasks()
        self.register_outputs(storage.encode(stored, pulumi.Output.secret))
        if is_partial:
            # `stop_after_failure` must not end the program before the outputs are sent.
            await asyncio.wait(asyncio.all_tasks() - earlier_tasks)

    def _is_kept(self, name: str) -> bool:
        deployed = self._declared.services[name].planned.candidate.deployed
        return bool(self._update.find_kept(name, deployed))

    async def _note_newer_code(
        self, deployed: record.Services, configs: versions.Configs
    ) -> None:
        """Record the services that may have run a newer version, until they succeed."""
        stored = self._next
        names = set(stored.tried_newer)
        for name, service in self._declared.services.items():
            if name not in deployed:
                if await self._may_have_run_newer(name, configs):
                    names.add(name)
            elif (await service.get_plan()).is_suspended:
                names.add(name)
            else:
                names.discard(name)
        stored.tried_newer = sorted(names)

    async def _may_have_run_newer(self, name: str, configs: versions.Configs) -> bool:
        """True if a failed or skipped service had inputs other than its last successful version."""
        service = self._declared.services[name]
        spec: pulumi.Output[Any] = pulumi.Output.from_input(service.spec)
        if not await spec.is_known():
            # Its build, network or config has failed, so Pulumi has skipped it.
            return False
        working = self._next.list_working(name)
        if not working:
            return True
        last = working[0]
        planned = service.planned
        sent = versions.make_version(
            await spec.future() or {}, configs, planned.secret_parts
        )
        if (
            planned.candidate.follows_tag
            and not self._is_kept(name)
            and not sent.digest
        ):
            return True
        if not planned.candidate.deployed.source:
            last = last.renew_ids(last, sent)
        return not last.is_same(sent)

    def _note_commit(self, deployed: record.Services) -> None:
        """Record the commits that a repair needs. Ignore a failure that changed only jobs."""
        stored = self._next
        services = self._declared.services
        has_succeeded = deployed.keys() == services.keys()
        has_effect = any(
            not any(map(version.is_same, stored.list_working(name)[:1]))
            for name, version in deployed.items()
            if not services[name].planned.candidate.spec.is_job
        )
        if has_succeeded and not self._update.keeps_images:
            stored.complete_checkout = self._checkout.commit
        elif stored.releases and not stored.complete_checkout:
            stored.complete_checkout = stored.releases[-1].origin.commit
        if has_succeeded or has_effect or not stored.checkout:
            stored.checkout = self._checkout.commit

    def _record_checkouts(self) -> record.Origins:
        """Record and return the commit that each application's files are read from."""
        checkouts = {}
        for application in self._declared.applications:
            if application.sources:
                own = checkouts[application.name] = origins.read_application(
                    application.sources
                )
                self._next.checkouts[application.name] = [
                    self._checkout.commit,
                    own.commit,
                ]
        return checkouts

    async def _choose_baseline(self) -> baselines.Baseline | None:
        """Return the inputs of shared resources that a later `up APPLICATION` is checked against.

        After a failure, keep only those previous inputs that this update did not try to change.
        """
        previous = self._next.baseline
        planned = self._baseline
        if planned is None or planned == previous:
            return planned
        if (
            not self._next.failed
            and await failures.list_succeeded(self._shared) == self._shared
        ):
            return planned
        return previous.keep_unaffected(planned) if previous else None

    def _list_skipped(self, services: Collection[str]) -> list[str]:
        """List the given services that belong to applications that `up APPLICATION` skips."""
        only = self._update.request.application
        return [
            name for name in services if only not in ("", record.get_application(name))
        ]

    def _note_failure(self, deployed: record.Services) -> None:
        stored = self._next
        failed = self._declared.services.keys() - deployed.keys()
        stored.failed = sorted([*failed, *self._list_skipped(stored.failed)])
        stored.released_alone = ""
        stored.promotion = self._update.ended_promotion or stored.promotion
        # `platform` must describe every image that a later update may reuse.
        if stored.platform in ("", self._platform):
            stored.platform = self._platform
            stored.unreleased |= deployed

    def _add_release(
        self,
        deployed: record.Services,
        final: Mapping[str, plans.Plan],
        checkouts: record.Origins,
    ) -> None:
        """Add a release of the deployed versions, and store the rollbacks that continue."""
        stored = self._next
        unfinished = self._list_unfinished(deployed, final)
        unreleased = {
            name: version
            for application in unfinished
            for name, version in record.select(deployed, application).items()
        }
        kept = stored.services.keys() - {*stored.declared}
        kept.update(self._list_skipped(stored.services))
        for application in unfinished:
            kept.update(record.select(stored.services, application))
        services = {name: stored.services[name] for name in sorted(kept)}
        for name, plan in final.items():
            if name not in unreleased:
                services[name] = deployed[name]
                stored.holds.pop(name, None)
                if plan.hold:
                    stored.holds[name] = plan.hold
                    if name in stored.services and plan.is_suspended:
                        # This completes a rollback of 0.3.0, which did not hold jobs.
                        stored.services[name] = services[name] = plan.hold.target

        update = dataclasses.replace(self._update, record=stored)
        applications = _choose_origins(update, services, checkouts)
        origin = _make_origin(update, self._checkout, applications)
        declared = kept.intersection(stored.declared).union(deployed)
        only = self._update.request.application
        older = [name for name in final if final[name].has_older_code]
        untested = [name for name in older if self._is_untested(name, checkouts)]
        stored.add(origin, services, applications, only, unfinished, untested)
        if not (self._update.keeps_images or older):
            for application, checkout in checkouts.items():
                stored.confirm(application, checkout)
        stored.unreleased |= unreleased
        stored.declared = sorted(declared)
        stored.platform = self._platform
        if promotion := self._update.request.promotion:
            stored.promotion = dataclasses.replace(promotion, is_complete=True)

    def _is_untested(self, name: str, checkouts: record.Origins) -> bool:
        """True if a service's promoted code was not released with these compose files."""
        promotion = self._next.promotion
        application = record.get_application(name)
        if not promotion or not (origin := promotion.applications.get(application)):
            return False
        is_edited = origin.files != checkouts.get(application, origin).files
        return is_edited or name in promotion.tested_ports

    def _list_unfinished(
        self, deployed: record.Services, final: Mapping[str, plans.Plan]
    ) -> set[str]:
        """List and report the applications in which this update has kept an unreleased image."""
        stored = self._next
        names = []
        for name, version in deployed.items():
            plan = final[name]
            released = plan.hold.target if plan.hold else stored.services.get(name)
            # A new service is expected to have the tag of the compose files.
            expected = released.image if released else version.source
            is_other = not versions.is_same_image(expected, version.image)
            has_never_run = not released and plan.is_suspended
            if self._is_kept(name) and (is_other or has_never_run):
                names.append(name)
        if names:
            pulumi.warn(
                f"This update is not a release, because it keeps unreleased images: "
                f"{', '.join(sorted(names))}. The services may run mixed versions. To deploy "
                f"one complete release, run '{stored.suggest_deployment(env_values.make_hints())}'."
            )
        return set(map(record.get_application, names))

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
        self, name: str, configs: versions.Configs
    ) -> versions.Version:
        """Read a service's deployed image and configuration from its Pulumi outputs.

        Its inputs may not have been applied, because `--target` can skip the service.
        """
        stored = self._next
        service = self._declared.services[name]
        spec = await _read_output(service.resource, "spec") or {}
        version = versions.make_version(spec, configs, service.planned.secret_parts)

        # A state of format 3 does not have the digests of tags.
        known = stored.services.get(name, version).image
        image = known if versions.is_same_image(known, version.image) else version.image
        image = await service.resource.image.future() or image

        if (
            (await service.get_plan()).is_suspended
            and name in stored.services
            and known == image
        ):
            # Removing the replicas of a held job is not a new release.
            return stored.services[name]

        source = stored.find_source(name, image)
        hold = service.planned.first.hold
        if hold and hold.target.image == image:
            source = source or hold.target.source
        requested = service.planned.requested
        wanted = await pulumi.Output.all(
            requested.image, requested.actual_source
        ).future()
        is_kept = source and self._update.keeps_images
        if wanted and not is_kept and versions.is_same_image(wanted[0], image):
            source = wanted[1] or source
        return dataclasses.replace(version, image=image, source=source)


def _make_origin(
    update: updates.Update,
    origin: origins.Origin,
    applications: record.Origins,
) -> origins.Origin:
    """Return this update's time and author, with the commit that its images were built from."""
    if any(application.dirty for application in applications.values()):
        origin = dataclasses.replace(origin, dirty=True)
    built: origins.Origin | record.Promotion = update.record.promotion or origin
    if update.keeps_images and (running := update.record.find_running()):
        built = running.origin
    return dataclasses.replace(origin, commit=built.commit, dirty=built.dirty)


def _choose_origins(
    update: updates.Update,
    services: record.Services,
    checkouts: record.Origins,
) -> record.Origins:
    """Return the commit that each application's images come from, if it is known."""
    stored = update.record
    held = set(map(record.get_application, stored.holds))
    built = stored.promotion.applications if stored.promotion else checkouts
    chosen = {}
    for name in sorted(set(map(record.get_application, services))):
        is_kept = name not in checkouts or name in held or update.keeps_images
        if origin := stored.find_origin(name) if is_kept else built.get(name):
            if name in checkouts and not update.keeps_images:
                own = checkouts[name]
                origin = dataclasses.replace(
                    origin, files=own.files, files_commit=own.commit
                )
            chosen[name] = origin
    return chosen


async def _read_output(resource: pulumi.Resource, key: str) -> Any:
    """Await a resource's output by its provider name, such as `configId`; None if it is missing.

    Pulumi also creates an output for each input that was given.
    """
    output = vars(resource).get(key)
    return None if output is None else await output.future()

"""Decides what the release record says after an update (docs/adr/releases.md)."""

import dataclasses
import functools
from collections.abc import Mapping

from azure_swarm.releases import deployed_files, origins, record, updates, versions
from azure_swarm.releases.plans import Candidate, Plan


@dataclasses.dataclass(frozen=True)
class Result:
    """How an update has ended for one service."""

    service: Candidate
    plan: Plan
    sent: versions.Version | None
    """The version that it was to get, if it has failed after its build, networks and configs."""
    deployed: versions.Version | None
    """The version that it has now; None if it has failed or was skipped."""


@dataclasses.dataclass(frozen=True)
class Outcome:
    """An update that has ended, and the checkout that it has deployed."""

    update: updates.Update
    results: Mapping[str, Result]
    platform: str
    checkout: origins.Origin
    checkouts: record.Origins
    """The commit that each application's files were read from."""
    files: Mapping[str, deployed_files.DeployedFiles]
    """The files that each application of a `Cluster` was read from."""

    @functools.cached_property
    def deployed(self) -> dict[str, versions.Version]:
        """The versions of the services that have succeeded."""
        return {
            name: one.deployed for name, one in self.results.items() if one.deployed
        }

    @property
    def failed(self) -> set[str]:
        """The services that have failed or were skipped."""
        return self.results.keys() - self.deployed.keys()

    def is_untouched(self, name: str) -> bool:
        """True if a service belongs to an application that `up APPLICATION` leaves alone."""
        return self.update.skips(record.get_application(name))

    def list_unreleased(self) -> list[str]:
        """List the services that have kept an image which no release has."""
        names = []
        for name, version in sorted(self.deployed.items()):
            plan = self.results[name].plan
            released = self.update.record.services.get(name)
            released = plan.hold.target if plan.hold else released
            # A new service is expected to have the tag of the compose files.
            expected = released.image if released else version.source
            is_other = not versions.is_same_image(expected, version.image)
            has_never_run = not released and plan.is_suspended
            is_kept = self.update.find_kept(name, self.results[name].service.deployed)
            if is_kept and (is_other or has_never_run):
                names.append(name)
        return names


def make_record(outcome: Outcome) -> record.Record:
    """Return the record with a new release, or with the failure that has prevented one."""
    stored = outcome.update.record.copy()
    for name, own in outcome.checkouts.items():
        stored.checkouts[name] = [outcome.checkout.commit, own.commit]
    for name, version in outcome.deployed.items():
        is_lost = not outcome.results[name].service.deployed.source
        if is_lost and name in stored.services:
            stored.renew_ids(name, version)
    stored.tried_newer = [
        name
        for name in sorted({*stored.tried_newer, *outcome.results})
        if _has_tried_newer(outcome, stored, name)
    ]
    _note_files(outcome, stored)
    has_waiting_edits = any(files.waiting for files in outcome.files.values())
    if not (outcome.update.request.application or has_waiting_edits):
        _note_commit(outcome, stored)

    if not outcome.results:
        # Programs in other languages declare their applications later.
        stored.declared = []
    elif outcome.failed:
        _note_failure(outcome, stored)
    else:
        _add_release(outcome, stored)
    return stored


def _has_tried_newer(outcome: Outcome, stored: record.Record, name: str) -> bool:
    """True if a service may have run a version that is newer than its last successful one."""
    result = outcome.results.get(name)
    if result and result.deployed:
        return result.plan.is_suspended
    if not result or not result.sent:
        return name in stored.tried_newer
    working = stored.find_working(name)
    if not working or name in stored.tried_newer:
        return True

    service = result.service
    is_kept = outcome.update.find_kept(name, service.deployed)
    may_have_moved = service.follows_tag and not (is_kept or result.sent.digest)
    if not service.deployed.source:
        working = working.renew_ids(working, result.sent)
    return may_have_moved or not working.is_same(result.sent)


def _has_other_spec(outcome: Outcome, stored: record.Record, name: str) -> bool:
    """True if a long-running service has succeeded with a change that is more than new code."""
    service = outcome.results[name].service
    version = outcome.deployed[name]
    working = stored.find_working(name)
    if service.spec.is_job or working is None:
        return not service.spec.is_job
    if service.is_built:
        return bool(working.list_changes(version))
    return not working.is_same(version)


def _note_files(outcome: Outcome, stored: record.Record) -> None:
    """Store the files that each application runs with.

    After a partial failure with other files, neither set suits all of its services.
    """
    stored.files = {
        name: dataclasses.replace(files, waiting=())
        for name, files in stored.files.items()
        if name in outcome.files or outcome.failed or outcome.is_untouched(name)
    }
    failed = record.list_applications(outcome.failed)
    changed = [one for one in outcome.deployed if _has_other_spec(outcome, stored, one)]
    # A first deployment has no earlier files.
    affected = set(record.list_applications(changed))
    affected &= set(record.list_applications(stored.services))
    for name in outcome.files:
        files = _find_commit(outcome, name)
        is_same = name in stored.files and files.origin.has_files_of(
            stored.files[name].origin
        )
        if name not in failed:
            stored.files[name] = _keep_tags(outcome, name, files)
        elif name in affected and not is_same:
            stored.mark_files(name, is_mixed=True)


def _keep_tags(
    outcome: Outcome, application: str, files: deployed_files.DeployedFiles
) -> deployed_files.DeployedFiles:
    """Return the files with the earlier tag of each service that has kept another pulled image."""
    earlier = outcome.update.record.files.get(application)
    if not (earlier and outcome.update.keeps_images):
        return files
    images = dict(files.images)
    for key in images.keys() & earlier.images.keys():
        result = outcome.results.get(f"{application}_{key}")
        pulled = result and not result.service.is_built and result.deployed
        if pulled and not pulled.has_source(images[key]):
            images[key] = earlier.images[key]
    return dataclasses.replace(files, images=images)


def _find_commit(outcome: Outcome, application: str) -> deployed_files.DeployedFiles:
    """Return the files that were read, with a commit that has them if the checkout's may not.

    After `git restore`, they are those of the promoted release or of the last update.
    """
    files = outcome.files[application]
    before = outcome.update.record
    known = []
    if before.promotion and application in before.promotion.applications:
        known.append(before.promotion.applications[application])
    if application in before.files:
        known.append(before.files[application].origin)
    for origin in known:
        is_committed = not origin.dirty and files.origin.has_files_of(origin)
        if files.origin.dirty and is_committed:
            commit = origin.files_commit or origin.commit
            committed = dataclasses.replace(files.origin, commit=commit, dirty=False)
            return dataclasses.replace(files, origin=committed)
    return files


def _note_commit(outcome: Outcome, stored: record.Record) -> None:
    """Record the commits that a repair needs. Ignore a failure that changed only jobs."""
    has_effect = any(
        not any(map(version.is_same, stored.list_working(name)[:1]))
        and not outcome.results[name].service.spec.is_job
        for name, version in outcome.deployed.items()
    )
    if not (outcome.failed or outcome.update.keeps_images):
        stored.complete_checkout = outcome.checkout.commit
    elif stored.releases and not stored.complete_checkout:
        stored.complete_checkout = stored.releases[-1].origin.commit
    if has_effect or not (outcome.failed and stored.checkout):
        stored.checkout = outcome.checkout.commit


def _note_failure(outcome: Outcome, stored: record.Record) -> None:
    stored.failed = sorted(
        [*outcome.failed, *filter(outcome.is_untouched, stored.failed)]
    )
    stored.released_alone = ""
    for name in outcome.failed & stored.services.keys():
        result = outcome.results[name]
        if result.sent and not result.plan.image:
            attempts = [result.service.version, *stored.attempted.get(name, ())]
            stored.attempted[name] = versions.list_distinct(attempts)
    stored.promotion = outcome.update.ended_promotion or stored.promotion
    # `platform` must describe every image that a later update may reuse.
    if stored.platform in ("", outcome.platform):
        stored.platform = outcome.platform
        stored.unreleased |= outcome.deployed


def _add_release(outcome: Outcome, stored: record.Record) -> None:
    """Record the deployed versions as a release, and the rollbacks that continue.

    An application that has kept an unreleased image may run mixed versions, so it stays at its
    last release. So do the services that this update has not declared, unless it has removed them.
    """
    update = outcome.update
    mixed = record.list_applications(outcome.list_unreleased())
    services = {
        name: version
        for name, version in sorted(stored.services.items())
        if name not in stored.declared
        or outcome.is_untouched(name)
        or record.get_application(name) in mixed
    }
    # All other services are released or removed now.
    for name in stored.attempted.keys() - services.keys():
        del stored.attempted[name]
    stored.declared = sorted(services.keys() & stored.declared | outcome.results.keys())
    unreleased = {}
    for name, version in outcome.deployed.items():
        if record.get_application(name) in mixed:
            unreleased[name] = version
            continue
        plan = outcome.results[name].plan
        services[name] = version
        stored.holds.pop(name, None)
        if plan.hold:
            stored.holds[name] = plan.hold
            if plan.is_suspended and name in stored.services:
                # A job that joins a rollback in this update counts as restored, without a release.
                stored.services[name] = services[name] = plan.hold.target

    applications = _choose_origins(outcome, stored, services)
    origin = _make_origin(outcome, stored, applications)
    older = [name for name, one in outcome.results.items() if one.plan.has_older_code]
    untested = [name for name in older if _is_untested(outcome, name)]
    stored.add(
        origin, services, applications, update.request.application, mixed, untested
    )
    if not (update.keeps_images or older):
        for application, checkout in outcome.checkouts.items():
            stored.confirm(application, checkout)
    stored.unreleased |= unreleased
    stored.platform = outcome.platform
    if promotion := update.request.promotion:
        stored.promotion = dataclasses.replace(promotion, is_complete=True)


def _is_untested(outcome: Outcome, name: str) -> bool:
    """True if a service's promoted code was not released with these compose files."""
    promotion = outcome.update.record.promotion
    application = record.get_application(name)
    if not promotion or not (origin := promotion.applications.get(application)):
        return False
    is_edited = origin.files != outcome.checkouts.get(application, origin).files
    return is_edited or promotion.has_newer_files(name)


def _make_origin(
    outcome: Outcome, stored: record.Record, applications: record.Origins
) -> origins.Origin:
    """Return this update's time and author, with the commit that its images were built from."""
    is_dirty = any(one.dirty for one in (outcome.checkout, *applications.values()))
    origin = dataclasses.replace(outcome.checkout, dirty=is_dirty)
    built: origins.Origin | record.Promotion = stored.promotion or origin
    if outcome.update.keeps_images and (running := stored.find_running()):
        built = running.origin
    return dataclasses.replace(origin, commit=built.commit, dirty=built.dirty)


def _choose_origins(
    outcome: Outcome, stored: record.Record, services: record.Services
) -> record.Origins:
    """Return the commit that each application's images come from, if it is known."""
    read = {} if outcome.update.keeps_images else outcome.checkouts
    built = stored.promotion.applications if stored.promotion else read
    held = record.list_applications(stored.holds)
    chosen = {}
    for name in record.list_applications(services):
        is_new = name in read and name not in held
        if origin := built.get(name) if is_new else stored.find_origin(name):
            if own := read.get(name):
                origin = dataclasses.replace(
                    origin,
                    files=own.files,
                    files_commit=own.commit,
                    mounted=own.mounted,
                )
            chosen[name] = origin
    return chosen

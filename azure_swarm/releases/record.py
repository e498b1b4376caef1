"""The record of what a cluster should run: its releases, rollbacks and promotion."""

import copy
import dataclasses
import pathlib
from collections.abc import Collection, Iterable, Mapping, Sequence

from azure_swarm import hints
from azure_swarm.engine_api import Service, automation, comparison, one_off_jobs
from azure_swarm.releases import deployed_files, origins, versions

Services = Mapping[str, versions.Version]
"""Versions by service, such as `shop_web`."""
Origins = Mapping[str, origins.Origin]
"""The commit of each application in its own repository. It may be unknown."""

BUILT_IN = ("monitoring", "sites")
"""These applications belong to the version of azure-swarm, and are in no release."""
_KEPT = 30


@dataclasses.dataclass(frozen=True)
class Release:
    """A numbered snapshot of the services' images and configuration after a successful update."""

    number: int
    origin: origins.Origin
    services: Services
    previous: Mapping[str, int] = dataclasses.field(default_factory=dict)
    """For each application that it changed, the release that ran before; 0 for none."""
    applications: Origins = dataclasses.field(default_factory=dict)
    held: Sequence[str] = dataclasses.field(default_factory=list)
    """The services whose rolled-back or promoted code was older than their compose files."""
    later_files: Mapping[str, Mapping[str, str]] = dataclasses.field(
        default_factory=dict
    )
    """For each application, the `Origin.files` of the last update that changed no service."""
    later_mounted: Mapping[str, Mapping[str, str]] = dataclasses.field(
        default_factory=dict
    )
    """The `Origin.mounted` of the same updates."""

    @property
    def title(self) -> str:
        """The project's short commit, followed by the applications that have another commit."""
        others = [
            f"{name} at {origin.title}"
            for name, origin in self.applications.items()
            if origin.commit and origin.commit != self.origin.commit
        ]
        return self.origin.title + (f" ({', '.join(others)})" if others else "")

    def get_origin(self, application: str) -> origins.Origin:
        """Return an application's commit, or the project's commit if it was not recorded."""
        return self.applications.get(application, self.origin)

    def list_file_sets(self, application: str) -> list[origins.Origin]:
        """List the sets of files with which an application of this release has been deployed."""
        sets = [self.get_origin(application)]
        if later := self.later_files.get(application):
            mounted = self.later_mounted.get(application, {})
            sets.append(origins.Origin(files=later, mounted=mounted))
        return sets

    def matches_files(self, application: str, project: pathlib.Path) -> bool:
        """True if a checkout has compose files with which this release has been deployed."""
        return any(
            one.matches_files(project) for one in self.list_file_sets(application)
        )

    @property
    def images(self) -> dict[str, str]:
        """The image of each service."""
        return {name: version.image for name, version in self.services.items()}


@dataclasses.dataclass(frozen=True)
class Hold:
    """A record that keeps a service rolled back in later updates, until its source changes."""

    release: int
    target: versions.Version
    rejected: Sequence[versions.Version]
    """The versions that were rolled back."""
    is_suspended: bool = False
    """Whether the service is a one-off job, which each update that continues this hold suspends."""

    @property
    def replaces_image(self) -> bool:
        """True if the rollback restored another image, and not only values."""
        image = self.target.image
        return not all(
            versions.is_same_image(image, one.image) for one in self.rejected
        )

    @property
    def restores_values(self) -> bool:
        """True if the rollback restored a command, variable, config or port."""
        return any(map(self.target.list_restorable, self.rejected))

    @property
    def is_retriable(self) -> bool:
        """True if the last rollback only undid a failed promotion."""
        newest = self.rejected[0]
        return all(one.is_retriable for one in self.rejected if one.is_same(newest))

    def rejects(self, source: str) -> bool:
        """True if a rejected version has this image source, whatever its values."""
        return any(version.has_source(source) for version in self.rejected)

    def spares(self, restored: versions.Version, source: str) -> bool:
        """True if another service had a source already in the release that this hold restores."""
        return restored.has_source(source) and not self.target.has_source(source)

    def applies_to_source(self, source: str) -> bool:
        """True if this hold applies to an image source, provided that no value was edited."""
        return self.applies_to(versions.Version("", source))

    def applies_to(self, wanted: versions.Version) -> bool:
        """True if the project's files would deploy a version that was rolled back.

        Such a version has the same image source, and the same values in all spec fields that
        the rollback restored. An empty source means that the files do not choose the image.
        """
        source = wanted.source
        for rejected in self.rejected:
            restored = self.target.list_restorable(rejected)
            is_unchanged = restored.keys().isdisjoint(wanted.list_edits(rejected))
            # A revert of an untracked or compose file leaves the hash of the source code the same.
            is_reverted = not restored and self.target.has_content(source)
            is_fixed = is_reverted and not rejected.has_content(source)
            has_source = not source or (rejected.has_source(source) and not is_fixed)
            if is_unchanged and has_source:
                return True
        return False

    def list_parts(self, wanted: versions.Version) -> versions.Parts:
        """Return the restored commands, variables and configs that override the compose files.

        A value that the user has edited since the rollback is not overridden.
        """
        parts = {}
        for rejected in self.rejected:
            edited = wanted.list_edits(rejected)
            for part, value in self.target.list_restorable(rejected).items():
                if part not in edited:
                    parts[part] = value
        return parts


@dataclasses.dataclass(frozen=True)
class Promotion:
    """A release of another stack, whose images this stack deploys instead of building its own."""

    stack: str
    release: int
    """Its number in that stack; 0 if the state has missed a later promotion."""
    commit: str
    dirty: bool
    digests: Mapping[str, str]
    """The digests of built images, by service."""
    pulled: Mapping[str, str]
    """Other images as tag and digest, by service."""
    superseded: Sequence[str]
    """The values of the setting `imageDigests` that are older than this promotion."""
    is_complete: bool = False
    """Whether every service was deployed successfully."""
    has_failed_build: bool = False
    """Whether it is incomplete because of an `up --build` that was to end it."""
    is_detached: bool = False
    """Whether the other stack has another passphrase, so that updates cannot read it."""
    applications: Origins = dataclasses.field(default_factory=dict)
    sources: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The `Version.source` of each digest. It may be unknown."""
    tested_ports: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """The release's backend ports, for each service whose compose files have changed since."""

    def has_newer_files(self, service: str) -> bool:
        """True if the checkout's compose files for a service differ from those of the release."""
        return service in self.tested_ports


@dataclasses.dataclass
class Record:
    """A cluster's releases, rollbacks and promotion, which determine what it should run."""

    releases: list[Release] = dataclasses.field(default_factory=list)
    """The oldest release comes first."""
    services: dict[str, versions.Version] = dataclasses.field(default_factory=dict)
    """The versions that the last successful update or rollback has set."""
    unreleased: dict[str, versions.Version] = dataclasses.field(default_factory=dict)
    """The versions that have succeeded since then, in updates that made no release."""
    failed: list[str] = dataclasses.field(default_factory=list)
    """The services that the last update failed to deploy."""
    attempted: dict[str, list[versions.Version]] = dataclasses.field(
        default_factory=dict
    )
    """The versions that each service has failed to get since its release, the newest first."""
    tried_newer: list[str] = dataclasses.field(default_factory=list)
    """The services that may have run newer code than their last successful version."""
    rolled_back: dict[str, int] = dataclasses.field(default_factory=dict)
    """For each application that was rolled back since its last change, the target."""
    holds: dict[str, Hold] = dataclasses.field(default_factory=dict)
    promotion: Promotion | None = None
    checkout: str = ""
    """The commit whose files were deployed last. The images may be from another one."""
    complete_checkout: str = ""
    """The commit of the last update that neither failed nor kept the images, if any."""
    deployed_with: str = ""
    """The version of azure-swarm that ran the last update; empty if that is unknown."""
    platform: str = ""
    """The platform that the images in `services` were built for."""
    declared: list[str] = dataclasses.field(default_factory=list)
    """The services that the program records itself. The commands record all others."""
    checkouts: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    """For each application, the project's commit and its own commit when it was last deployed."""
    settings: Mapping[str, str] = dataclasses.field(default_factory=dict)
    """A hash of each setting that the applications of a `Cluster` share."""
    released_alone: str = ""
    """The application, if `up APPLICATION` made the newest release and no update failed since."""
    files: dict[str, deployed_files.DeployedFiles] = dataclasses.field(
        default_factory=dict
    )
    """The files that each application was last deployed from."""

    @property
    def newest(self) -> int:
        """The number of the newest release; 0 if there is no release."""
        return self.releases[-1].number if self.releases else 0

    def copy(self) -> Record:
        """Return a record whose changes do not affect this one."""
        return Record(**{key: copy.copy(value) for key, value in vars(self).items()})

    def find(self, number: int) -> Release | None:
        """Return the release with a number."""
        return next((one for one in self.releases if one.number == number), None)

    def get_restored(self, hold: Hold) -> Services:
        """Return the services of a hold's release, or the current ones if it is no longer kept."""
        return (self.find(hold.release) or self).services

    def get_current(self, application: str) -> int:
        """Return the number of the release that an application should run."""
        return self.rolled_back.get(application, self.newest)

    def find_current(self, application: str) -> Release | None:
        """Return the release that an application should run."""
        return self.find(self.get_current(application))

    def find_origin(self, application: str) -> origins.Origin | None:
        """Return the commit of an application in the release that it should run."""
        release = self.find_current(application)
        return release.applications.get(application) if release else None

    def find_last_change(self, application: str) -> Release | None:
        """Return the newest release that changed an application."""
        newest_first = reversed(self.releases)
        return next((one for one in newest_first if application in one.previous), None)

    def find_running(self) -> Release | None:
        """Return the release that should run; None if the applications are at different ones."""
        newest = self.find(self.newest)
        if newest and not list_changed(newest.services, self.services):
            return newest

        # A rollback leaves some parts alone, so compare with its targets instead.
        expected: dict[str, versions.Version] = {}
        applications = list_applications(self.services)
        for application in applications:
            if release := self.find_current(application):
                expected |= select(release.services, application)
        for number in sorted(map(self.get_current, applications), reverse=True):
            release = self.find(number)
            if release and not list_changed(release.services, expected):
                return release
        return None

    def suggest_deployment(
        self, commands: hints.Hints, release: int = 0, application: str = ""
    ) -> str:
        """Return the command that deploys a complete release after a failure.

        `release` applies only to a promotion, and `application` only to an ordinary `up`.
        """
        if not self.promotion or self.promotion.is_complete:
            return commands.up(APPLICATION=application)
        if self.promotion.has_failed_build:
            return commands.up(BUILD=True)
        return commands.promote(self.promotion.stack, release)

    def suggest_release(self, commands: hints.Hints) -> str:
        """Return a clause on how to release a change of the checkout, such as a revert."""
        if not self.promotion or self.promotion.has_failed_build:
            return f"run '{self.suggest_deployment(commands)}'"
        source = dataclasses.replace(commands, stack=self.promotion.stack, cluster="")
        return f"release it with '{source.up()}', then run '{commands.promote(source.stack)}'"

    def suggest_rerun(self, commands: hints.Hints, job: Service) -> str:
        """Return the command that runs the released version of a one-off job; empty if none."""
        application = get_application(job.name)
        release = self.find_current(application)
        recorded = self.services.get(job.name)
        is_held = job.name in self.list_suspended() or one_off_jobs.is_idle(job)
        is_released = not recorded or versions.is_same_image(recorded.image, job.image)
        has_failed = job.name in self.failed and automation.is_ended(job.source)
        if is_released and not (is_held or has_failed):
            return commands.make("restart", SERVICE=job.name)
        if not release or job.name not in release.services:
            return ""
        return commands.make(
            "rollback",
            RELEASE=str(release.number),
            APPLICATION=application,
            SERVICE=job.name,
        )

    def list_unreleased(self) -> list[str]:
        """List the services whose unreleased image has outlasted its update's failure."""
        return [
            name
            for name, version in sorted(self.unreleased.items())
            if not self.failed
            and version.image != self.services.get(name, versions.Version("")).image
        ]

    def list_known(self) -> set[str]:
        """List the services of the last successful update, and of the updates since then."""
        return {*self.services, *self.unreleased, *self.failed}

    def list_suspended(self) -> list[str]:
        """List the one-off jobs that are rolled back, and so may have zero replicas."""
        return [name for name, hold in self.holds.items() if hold.is_suspended]

    def list_working(self, name: str) -> list[versions.Version]:
        """List the last successful version of a service, and then its released version."""
        return [
            known[name] for known in (self.unreleased, self.services) if name in known
        ]

    def find_working(self, name: str) -> versions.Version | None:
        """Return the last successful version of a service."""
        return self.unreleased.get(name) or self.services.get(name)

    def find_build(self, name: str, image: str) -> versions.Version:
        """Return a version that says where a service's image came from; empty if none does."""
        history = [release.services for release in reversed(self.releases)]
        for services in (self.unreleased, self.services, *history):
            version = services.get(name)
            if version and version.source and version.image == image:
                return version
        return versions.Version("")

    def add(
        self,
        origin: origins.Origin,
        services: Services,
        applications: Origins | None = None,
        only: str = "",
        unfinished: Collection[str] = (),
        older: Collection[str] = (),
    ) -> None:
        """Record the deployed services, and add a release if any of them has changed.

        If `only` names an application, the failures of the others stay on record. The release
        repeats the last release of each `unfinished` application, which may run mixed versions.
        The `older` services have promoted code that predates their compose files.
        """
        changed = list_applications(list_changed(self.services, services))
        self.services = dict(services)
        self.holds = {name: self.holds[name] for name in services if name in self.holds}
        known = map(get_application, [*self.failed, *self.unreleased])
        for application in [only] if only else {*known, *self.rolled_back}:
            self._forget_failure(application)
        if not changed:
            return

        released = dict(services)
        for application in unfinished:
            if last := self.find_current(application):
                for name in select(services, application):
                    del released[name]
                released |= select(last.services, application)
        previous = {name: self.get_current(name) for name in changed}
        held = sorted({*self.holds, *older})
        number = self.newest + 1
        release = Release(number, origin, released, previous, applications or {}, held)
        self.released_alone = only
        self.releases = [*self.releases, release][-_KEPT:]
        for application in changed:
            self.rolled_back.pop(application, None)

    def complete_current(self) -> None:
        """Add the deployed services' configuration to a current release that lists only images."""
        for name, version in self.services.items():
            release = self.find_current(get_application(name))
            known = release and release.services.get(name)
            if release and known and not known.hashes and known.is_same(version):
                services = {**release.services, name: version}
                index = self.releases.index(release)
                self.releases[index] = dataclasses.replace(release, services=services)

    def renew_ids(self, name: str, recreated: versions.Version) -> None:
        """Record that a lost service has been recreated, which is not a change of it."""
        lost = self.services[name]
        self.services[name] = lost.renew_ids(lost, recreated)
        for index, release in enumerate(self.releases):
            if version := release.services.get(name):
                services = {
                    **release.services,
                    name: version.renew_ids(lost, recreated),
                }
                self.releases[index] = dataclasses.replace(release, services=services)

    def confirm(self, application: str, checkout: origins.Origin) -> None:
        """Record that a checkout gives an application the services of the running release."""
        release = self.find_running()
        if not release or select(self.holds, application):
            return
        files = dict(release.later_files)
        mounted = dict(release.later_mounted)
        if not checkout.has_files_of(release.get_origin(application)):
            files[application] = checkout.files
            mounted[application] = checkout.mounted
        held = [name for name in release.held if get_application(name) != application]
        confirmed = dataclasses.replace(
            release, held=held, later_files=files, later_mounted=mounted
        )
        self.releases[self.releases.index(release)] = confirmed

    def mark_files(self, application: str, *, is_mixed: bool) -> None:
        """Record whether some services of an application have other files than the stored ones."""
        files = self.files.get(application, deployed_files.DeployedFiles())
        self.files[application] = dataclasses.replace(files, is_mixed=is_mixed)

    def mark_mixed_files(self, deployed: Services) -> None:
        """Mark each application that an unrecorded update has given new code and other specs.

        `deployed` has the long-running services in Pulumi's state.
        """
        released = self.releases[-1].services if self.releases else {}
        for application in list_applications(self.services):
            has_new_code = has_other_spec = False
            for name, version in select(deployed, application).items():
                if name in released and released[name].is_same(version):
                    # An unfinished rollback has left the version that the files belong to.
                    continue
                if working := self.find_working(name):
                    has_new_code |= not versions.is_same_image(
                        working.image, version.image
                    )
                    has_other_spec |= bool(
                        {*working.list_changes(version)} - {"replicas"}
                    )
                else:
                    has_other_spec = True
            if has_new_code and has_other_spec:
                self.mark_files(application, is_mixed=True)

    def _forget_failure(self, application: str) -> None:
        """Clear an application's failed update, and any rollback that only undid that update."""
        failed = [name for name in self.failed if get_application(name) == application]
        # Other applications may have been released since the failure.
        last_change = self.find_last_change(application) if failed else None
        last_good = last_change.number if last_change else self.newest
        if self.get_current(application) >= last_good:
            self.rolled_back.pop(application, None)

        self.failed = [name for name in self.failed if name not in failed]
        for name in select(self.unreleased, application):
            del self.unreleased[name]

    def allow_retry(self) -> None:
        """Stop rejecting the versions that were rolled back only because their promotion failed."""
        for name, hold in list(self.holds.items()):
            rejected = [
                version for version in hold.rejected if not version.is_retriable
            ]
            self.holds[name] = dataclasses.replace(hold, rejected=rejected)
            if not rejected:
                del self.holds[name]

    def roll_back(
        self,
        name: str,
        running: versions.Version,
        release: Release,
        also_rejected: Sequence[versions.Version] = (),
        *,
        is_suspended: bool = False,
    ) -> None:
        """Record a service's rollback to a release, so that later updates do not undo it."""
        is_unfinished = self.promotion is not None and not self.promotion.is_complete
        attempted = dataclasses.replace(running, is_retriable=is_unfinished)
        target = release.services.get(name)
        if target is None:
            self.holds.setdefault(
                name, Hold(release.number, running, [attempted], True)
            )
            return

        candidates = [attempted, self.services.get(name, attempted), *also_rejected]
        if earlier := self.holds.pop(name, None):
            # Going forward again does not reject the release that ran in between.
            if earlier.release < release.number:
                candidates = [
                    one for one in candidates if one.differs_from(earlier.target)
                ]
            candidates += earlier.rejected

        distinct = versions.list_distinct(candidates)
        if rejected := [one for one in distinct if one.differs_from(target)]:
            self.holds[name] = Hold(release.number, target, rejected, is_suspended)
        self.services[name] = target if is_suspended else running.roll_back(target)
        self.unreleased.pop(name, None)

    def reject_attempts(
        self, name: str, release: Release, *, is_suspended: bool
    ) -> None:
        """Hold a service against its failed attempts with a source that a rollback has rejected.

        A failed or skipped service has nothing to restore. Without this hold, a later update
        could not tell its rejected values from later edits.
        """
        target = release.services[name]
        own = select(self.holds, get_application(name)).values()
        for attempt in reversed(self.attempted[name]):
            images = [
                version
                for hold in own
                if hold.replaces_image and not hold.spares(target, attempt.source)
                for version in hold.rejected
                if version.has_source(attempt.source)
            ]
            if images:
                first = Hold(release.number, target, [], is_suspended)
                hold = self.holds.get(name, first)
                rejected = [images[0].take_values(attempt), *hold.rejected]
                distinct = versions.list_distinct(rejected)
                self.holds[name] = dataclasses.replace(hold, rejected=distinct)


def get_application(service: str) -> str:
    """Return `shop` for `shop_web`. The name of an application has no underscore."""
    return service.partition("_")[0]


def list_applications(services: Iterable[str]) -> list[str]:
    """List the applications of the given services, in alphabetical order."""
    return sorted(set(map(get_application, services)))


def select[T](services: Mapping[str, T], application: str) -> dict[str, T]:
    """Return the entries for the services of one application."""
    names = [name for name in services if get_application(name) == application]
    return {name: services[name] for name in names}


def list_changed(before: Services, after: Services) -> list[str]:
    """List the services that were added, removed or changed."""
    shared = before.keys() & after.keys()
    unchanged = {name for name in shared if before[name].is_same(after[name])}
    return sorted({*before, *after} - unchanged)


def add_digests(services: Services, pinned: Mapping[str, str]) -> Services:
    """Add a digest to each service's image tag, if its image in `pinned` has the same tag."""
    completed = dict(services)
    for name, version in services.items():
        if comparison.is_pinned(version.image, pinned.get(name)):
            completed[name] = dataclasses.replace(version, image=pinned[name])
    return completed

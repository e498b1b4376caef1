"""Decides what each service of an application runs: its image, values, replicas and port.

`plan` is the first step, and decides before any resource is declared. `settle` and `choose_build`
are the second step, for the answers that exist only after a repair of the swarm or a build.

A service requests what its compose files say. In a release, those are the checkout's files. An
update that releases nothing, which is `up --keep-images` or `up` in a promoted stack, reads the
deployed files instead, and takes only the settings from the checkout. The planner then never sees
the checkout's compose edits, unless there is `--use-checkout`.

A service restarts, and a one-off job runs, only if its planned spec differs from its deployed
spec. A job whose last run has failed runs again too, and a suspended job does not run. `rollback`
leaves a job's spec alone unless it uses the data disk, and only a later update suspends it. So if a
fix directly follows the rollback, a job that has completed with the same spec does not run again.

The spec has the image's digest, which changes with any file that its build reads. That may include
a compose file, although only a change of source code ends a rollback.

docs/adr/releases.md defines the terms, and tests/unit/releases/planner has a file for each case.
"""

import collections
import dataclasses
from collections.abc import Collection, Mapping

from azure_swarm.engine_api import automation, one_off_jobs
from azure_swarm.releases import backend_ports, holds, record, updates, versions
from azure_swarm.releases.plans import (
    Answers,
    Candidate,
    Plan,
    Questions,
    Reason,
    Reasons,
    State,
    Supply,
    Tags,
)


@dataclasses.dataclass(frozen=True)
class Situation:
    """The record, the request, and the requested and deployed services of one application."""

    update: updates.Update
    services: Mapping[str, Candidate]
    platform: str = ""
    """The platform of the hosts."""
    configs: versions.Configs = dataclasses.field(default_factory=dict)
    """The requested configs, by reference such as `config:shop_a`."""
    secrets: Mapping[str, str] = dataclasses.field(default_factory=dict, repr=False)
    """The known values of the placeholders in specs and configs."""

    def find_kept(self, name: str) -> str:
        """Return the image that a service would keep; empty unless the update keeps the images."""
        return self.update.find_kept(name, self.services[name].deployed)


def plan(situation: Situation) -> dict[str, Plan]:
    """Return the plan of each service.

    A service gets what it requests, unless it is rolled back or the update keeps the images.
    """
    held = holds.decide(situation.update, situation.services.values())
    tags = {} if situation.update.keeps_images else _index_ending_tags(situation, held)
    return {
        name: _plan_service(situation, service, held, tags.get(name, {}))
        for name, service in situation.services.items()
    }


def _plan_service(
    situation: Situation, service: Candidate, held: holds.Holds, tags: Tags
) -> Plan:
    update = situation.update
    hold = held.get(service.name)
    state, image, running = _choose_image(situation, service, hold)
    restored = hold if state is State.ROLLED_BACK else None
    is_older = _has_older_code(update, service)

    values, reasons = _choose_values(update, service, restored)
    has_other_code = is_older or (restored and restored.replaces_image)
    # A moved tag would bring the requested code, which needs the requested port.
    may_keep_port = has_other_code and not tags and versions.BACKEND_PORT not in values
    if may_keep_port and (port := _find_older_port(situation, service, restored)):
        values = {**values, versions.BACKEND_PORT: port}
        reasons[Reason.PORT_KEPT] = ""

    if restored:
        reasons[Reason.ROLLBACK_CONTINUES] = ""
    elif hold:
        reasons[Reason.ROLLBACK_UNFINISHED] = ""
    elif service.name in update.record.holds:
        reasons[Reason.ROLLBACK_ENDS] = ""

    # A job's rollback may have been lifted, but the job still has the older image.
    stays_suspended = update.keeps_images and _is_suspended_now(update.record, service)
    waiting = _find_waiting(situation, service, held)
    if stays_suspended and not hold:
        reasons |= _explain_suspension(Reason.STILL_SUSPENDED, waiting)
    is_kept_job = running == service.name and _is_unscheduled_job(service)
    return Plan(
        state=state,
        image=image,
        values=values,
        is_suspended=stays_suspended or bool(hold and hold.is_suspended),
        reasons=_list_refusals(situation, service, held) | reasons,
        hold=hold,
        has_older_code=is_older and not restored,
        reusable=_find_reusable(situation, service),
        questions=Questions(
            running=running,
            job_versions=is_kept_job and not (stays_suspended or hold),
            waiting=waiting,
            tags=tags,
        ),
    )


def _choose_image(
    situation: Situation, service: Candidate, hold: record.Hold | None
) -> tuple[State, str, str]:
    """Return a service's state, its image, and the service whose running image that is.

    The image is empty if the service gets the image that it requests.
    """
    kept = situation.find_kept(service.name)
    # A rollback leaves the rejected image in a job's spec, so a job must not keep it.
    if hold and (not kept or service.spec.is_job or hold.is_suspended):
        return State.ROLLED_BACK, hold.target.image, ""
    if hold and versions.is_same_image(kept, hold.target.image):
        return State.ROLLED_BACK, kept, service.name
    # A new service without a `build` may name the `image` that another service builds.
    for name in (service.name, service.image_owner):
        if kept := situation.find_kept(name):
            return State.KEPT, kept, name
    is_older = _has_older_code(situation.update, service)
    return State.OLDER if is_older else State.REQUESTED, "", ""


def _has_older_code(update: updates.Update, service: Candidate) -> bool:
    """True if a service keeps code that has worked, but may be older than its compose file."""
    working = update.record.find_working(service.name)
    if not working:
        return False
    if promotion := update.request.promotion:
        return service.is_built and promotion.has_newer_files(service.name)
    is_unchanged = working.has_source(service.version.source)
    return update.keeps_images or (
        service.is_built and update.was_promoted and is_unchanged
    )


def _choose_values(
    update: updates.Update, service: Candidate, restored: record.Hold | None
) -> tuple[versions.Parts, Reasons]:
    """Return the commands, variables and configs that replace the requested ones."""
    if restored:
        return restored.list_parts(service.version), {}
    working = update.record.find_working(service.name)
    has_failed = update.keeps_images and service.name in update.record.failed
    changed = working and has_failed and working.list_restorable(service.version)
    if not changed:
        return {}, {}
    names = ", ".join(sorted(changed))
    if service.deployed.image:
        # A service that still exists gets the requested values, which may be its fix.
        return {}, {Reason.UNTESTED_VALUES: names}
    return changed, {Reason.WORKING_VALUES: names}


def _find_older_port(
    situation: Situation, service: Candidate, hold: record.Hold | None
) -> str:
    """Return the deployed backend port if older code needs it instead of the requested port."""
    update = situation.update
    port = service.deployed.backend_ports
    # After the loss of the swarm, only the release record has the port.
    for version in update.record.list_working(service.name):
        port = port or version.backend_ports
    tested = port
    requested = versions.split(service.spec.source, situation.configs)
    if hold:
        tested = hold.target.backend_ports
        requested |= hold.list_parts(service.version)
    elif update.request.promotion:
        tested = update.request.promotion.tested_ports[service.name]
    working = update.record.find_working(service.name) or versions.Version("")
    deployed = versions.split(service.deployed.source, {}) | dict(working.values)

    before = backend_ports.Listener(port, deployed)
    after = backend_ports.Listener(service.version.backend_ports, requested)
    return backend_ports.find_kept(before, after, tested, situation.secrets)


def _find_reusable(situation: Situation, service: Candidate) -> str:
    """Return the last working image whose source and platform are the requested ones."""
    stored = situation.update.record
    if service.is_reusable and stored.platform in ("", situation.platform):
        for version in stored.list_working(service.name):
            if version.has_content(service.version.source):
                return version.image
    return service.unrecorded


def _is_unscheduled_job(service: Candidate) -> bool:
    """True for a one-off job that an update starts, unless it is suspended."""
    is_job = one_off_jobs.is_declared(service.spec) and not service.spec.backend_ports
    return is_job and not automation.find_schedule(service.spec.source)


def _is_suspended_now(stored: record.Record, service: Candidate) -> bool:
    """True for a job that has zero replicas, although the user has not changed their number."""
    recorded = stored.services.get(service.name)
    if recorded and "replicas" in recorded.list_changes(service.version):
        return False
    return service.spec.may_end and one_off_jobs.has_no_replicas(service.deployed)


def _find_waiting(situation: Situation, job: Candidate, held: holds.Holds) -> str:
    """Return a service that depends on a job, and starts with a new, pulled image."""
    for name, service in situation.services.items():
        if job.name in service.needs and not (
            service.is_built or name in held or situation.find_kept(name)
        ):
            return name
    return ""


def _explain_suspension(reason: Reason, waiting: str) -> Reasons:
    """Return the reason for suspending a job, or a refusal if a new service is waiting for it."""
    return {Reason.NEEDED_BY_NEW_SERVICE: waiting} if waiting else {reason: ""}


def _list_refusals(
    situation: Situation, service: Candidate, held: holds.Holds
) -> Reasons:
    """List the reasons why a service has no image that it may run."""
    update = situation.update
    stored = update.record
    source = service.version.source
    # The owner of a borrowed image is refused instead. A new service with its own `build` has no
    # image to keep, even if another service has the same build inputs.
    borrows_image = service.image_owner != service.name
    has_image = borrows_image or situation.find_kept(service.name)
    if service.supply is Supply.COPY and stored.promotion:
        if not source:
            return {Reason.NOT_IN_PROMOTION: service.image_owner}
        is_new = stored.services and service.name not in stored.services
        is_unfinished = update.keeps_images and not stored.promotion.is_complete
        if is_new and is_unfinished and not has_image:
            return {Reason.PROMOTION_UNFINISHED: ""}
    # The record does not have the images of our own applications, so a new swarm builds them.
    is_own = record.get_application(service.name) in record.BUILT_IN
    needs_build = service.supply is Supply.BUILD and not (has_image or is_own)
    if needs_build and update.request.keep_images:
        return {Reason.NO_IMAGE_TO_KEEP: ""}

    is_known = any(one.has_source(source) for one in stored.list_working(service.name))
    if source and not (update.keeps_images or is_known or service.name in held):
        # New code must not start without a migration that has never succeeded.
        for job in held.keys() & service.needs:
            hold = held[job]
            if hold.is_suspended and not holds.has_succeeded(stored, job, hold):
                return {Reason.NEEDS_ROLLED_BACK_JOB: job}
    return {}


def _index_ending_tags(situation: Situation, held: holds.Holds) -> dict[str, Tags]:
    """Return, for each rolled-back service, the tags that would end its rollback if they moved.

    A pulled service watches its own tag, unless the rollback has also restored its values. A job
    that ends with any fix watches all tags of its application.
    """
    by_source: dict[str, holds.Holds] = collections.defaultdict(dict)
    for name, hold in held.items():
        by_source[situation.services[name].group][name] = hold

    rejected_digests: dict[str, set[str]] = {}
    watch_all: list[str] = []
    for group in by_source.values():
        # Restored values are declared before any tag is resolved, so a moved tag cannot end them.
        has_values = any(hold.restores_values for hold in group.values())
        if holds.ends_with_any_fix(group):
            if has_values:
                # This job would stay suspended, and no new code may start without its job.
                return {}
            watch_all += group
        for name, hold in group.items():
            if situation.services[name].follows_tag and not has_values:
                rejected_digests[name] = {one.digest for one in hold.rejected}

    own: dict[str, Tags] = {
        name: {name: digests} for name, digests in rejected_digests.items()
    }
    return own | dict.fromkeys(watch_all, rejected_digests)


def settle(situation: Situation, name: str, first: Plan, answers: Answers) -> Plan:
    """Return a service's final plan, given the answers to the questions of its first plan."""
    stored = situation.update.record
    service = situation.services[name]
    questions = first.questions
    final = dataclasses.replace(first, questions=Questions())

    if any(
        _has_moved(answers.digests[one], questions.tags[one]) for one in questions.tags
    ):
        reasons = {Reason.ROLLBACK_ENDS: ""} if name in stored.holds else {}
        return dataclasses.replace(
            final,
            state=State.REQUESTED,
            image="",
            is_suspended=False,
            reasons=reasons,
            hold=None,
        )

    # A killed update and plain Pulumi record no outcome, so the swarm may correct the state.
    final = dataclasses.replace(final, image=answers.image or first.image)
    is_corrected = not versions.is_same_image(final.image, first.image)
    if is_corrected and questions.running in stored.holds:
        # The service's values and port were chosen for the image in the state.
        return dataclasses.replace(
            final, reasons={Reason.STATE_OUTDATED: questions.running}
        )

    # An older migration may fail on the schema that a newer one has left.
    if questions.job_versions and (
        _may_have_run_newer_image(stored, service, final.image, answers)
        or _may_have_run_newer_values(stored, service, answers)
    ):
        reasons = _explain_suspension(Reason.MAY_HAVE_RUN_NEWER, questions.waiting)
        return dataclasses.replace(
            final, is_suspended=True, reasons=first.reasons | reasons
        )
    return final


def _has_moved(digest: str, rejected: Collection[str]) -> bool:
    """True if a tag is known to have another digest than those that were rolled back."""
    return bool(digest) and digest not in rejected and "" not in rejected


def _find_failed_image(stored: record.Record, job: Candidate, answers: Answers) -> str:
    """Return the image of a job's last run if it has failed. The swarm overrules the record."""
    if answers.failed_image is None and job.name in stored.failed:
        return job.deployed.image
    return answers.failed_image or ""


def _may_have_run_newer_image(
    stored: record.Record, job: Candidate, kept: str, answers: Answers
) -> bool:
    """True if, for example, a migration has failed halfway with v2, and the kept image is v1."""
    if not job.deployed.image:
        # A lost swarm has no tasks to ask.
        return job.name in stored.tried_newer
    failed = _find_failed_image(stored, job, answers)
    has_never_worked = bool(stored.releases) and not stored.find_working(job.name)
    return bool(failed) and (
        has_never_worked or not versions.is_same_image(kept, failed)
    )


def _may_have_run_newer_values(
    stored: record.Record, job: Candidate, answers: Answers
) -> bool:
    """True if the checkout changes a job's value that an unfinished update has changed too.

    Nothing shows whether the unreleased or the requested value is newer.
    """
    working = stored.find_working(job.name)
    if not working:
        return False
    released = stored.services.get(job.name, working)
    # Only the state has the values of a killed update. The values of a failed run may be corrected.
    has_failed = _find_failed_image(stored, job, answers)
    last_run = working if has_failed else answers.deployed or working
    edited = last_run.list_changed_values(answers.requested or job.version)
    return bool(edited & last_run.list_changed_values(released))


def choose_build(final: Plan, built: str, *, is_forced: bool, is_missing: bool) -> str:
    """Return the image of a requested build, once it exists.

    Another machine builds the same source to another digest, which is no reason for a restart. So
    the reusable image stays, unless the user has forced the build or the registry has lost it.
    """
    return built if is_forced or is_missing else final.reusable

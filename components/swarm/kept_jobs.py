"""Decides which one-off jobs get zero replicas in an update that keeps the running images."""

import functools
from collections.abc import Mapping, Sequence

import pulumi

from azure_swarm import compose, failures
from azure_swarm.components.swarm import (
    env_values,
    job_values,
    release_record,
    service_images,
)
from azure_swarm.engine_api import Service, automation, one_off_jobs
from azure_swarm.releases import holds, record


def suspend(
    model: compose.StackSpec,
    update: release_record.Update,
    images: service_images.ServiceImages,
    services: Mapping[str, holds.Candidate],
    held: holds.Holds,
) -> dict[str, pulumi.Input[bool]]:
    """Return whether each job is suspended. The result depends on the previous state."""
    new_pulled = {
        key: one.name
        for key, one in services.items()
        if not (one.is_built or one.name in held or images.find_kept(key))
    }
    suspended: dict[str, pulumi.Input[bool]] = {}
    for key, job in services.items():
        is_held = job.name in held
        if _is_idle_job(update.record, job, images.get_deployed(key)):
            # Its rollback may be lifted, but it still has the older image.
            suspended[key] = True
            reason = "it has no replicas now, and this update keeps the images"
        elif not is_held and images.find_kept(key) and _can_suspend(job.spec):
            # An older migration may fail on the schema that a newer one has left.
            is_outdated = job_values.may_be_outdated(model, update, images, key)
            causes = pulumi.Output.all(images.has_failed_image(key), is_outdated)
            suspended[key] = causes.apply(any)
            reason = "an unfinished update may have run an unreleased version of it"
        if key in suspended and not is_held:
            waiting = [
                new_pulled[one]
                for one in new_pulled
                if key in model.depends_on.get(one, {})
            ]
            checked = _refuse_waiting(job.name, waiting, suspended[key])
            report = functools.partial(_report, update, job, reason)
            suspended[key] = checked.apply(report)
    return suspended


def _report(
    update: release_record.Update, job: holds.Candidate, reason: str, is_suspended: bool
) -> bool:
    """Return `is_suspended`, after a warning with its reason and the command that runs the job."""
    if not is_suspended or one_off_jobs.has_no_replicas(job.spec):
        return is_suspended
    if job.spec.is_on_every_node:
        pulumi.warn(
            f"Job '{job.name}' is global, so it cannot get zero replicas, although {reason}."
        )
    else:
        advice = _advise(update)
        pulumi.warn(f"Job '{job.name}' gets zero replicas, because {reason}. {advice}")
    return True


def _advise(update: release_record.Update) -> str:
    """Return the sentences on how to run a suspended job."""
    stored = update.record
    release = stored.promotion.release if stored.promotion else 0
    command = stored.suggest_deployment(
        env_values.make_hints(), release, update.request.application
    )
    return (
        f"To run the job, run '{command}'. First check that the version that this "
        "command deploys is not older than your data."
    )


def _refuse_waiting(
    job: str, new_services: Sequence[str], is_suspended: pulumi.Input[bool]
) -> pulumi.Output[bool]:
    """Return whether a job is suspended, or end the update if new services wait for it."""

    def check(is_known_suspended: bool) -> bool:
        if is_known_suspended and new_services:
            failures.explain(
                f"Service '{new_services[0]}' would start without the job '{job}', which does "
                "not run in this update. For a repair, leave that service out of the compose file."
            )
        return is_known_suspended

    suspension: pulumi.Output[bool] = pulumi.Output.from_input(is_suspended)
    return suspension.apply(check)


def _can_suspend(spec: Service) -> bool:
    """True for a job that runs in an update, unless it gets zero replicas."""
    is_job = one_off_jobs.is_declared(spec) and not spec.backend_ports
    return is_job and not automation.find_schedule(spec.source)


def _is_idle_job(
    stored: record.Record, service: holds.Candidate, deployed: Service
) -> bool:
    """True for a job that has zero replicas, although the user has not changed their number."""
    recorded = stored.services.get(service.name)
    if recorded and "replicas" in recorded.list_changes(service.version):
        return False
    is_idle = bool(deployed.image) and one_off_jobs.has_no_replicas(deployed)
    return service.spec.may_end and is_idle

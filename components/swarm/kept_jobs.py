"""Decides which one-off jobs get zero replicas in an update that keeps the running images."""

import functools
from collections.abc import Mapping, Sequence

import pulumi

from azure_swarm import compose, failures
from azure_swarm.components import last_update
from azure_swarm.components.host import present
from azure_swarm.components.swarm import env_values, service_images
from azure_swarm.engine_api import Service, automation, one_off_jobs
from azure_swarm.providers.swarm import sdk
from azure_swarm.releases import holds, record, versions


def suspend(
    model: compose.StackSpec,
    stored: record.Record,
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
        if _is_idle_job(stored, job):
            # Its rollback may be lifted, but it still has the older image.
            suspended[key] = True
            reason = "it has no replicas now, and this update keeps the images"
        elif not is_held and images.find_kept(key) and _can_suspend(job.spec):
            # An older migration may fail on the schema that a newer one has left.
            suspended[key] = _may_be_outdated(stored, images, key, job)
            reason = "an unfinished update may have run an unreleased version of it"
        if key in suspended and not is_held:
            waiting = [
                new_pulled[one]
                for one in new_pulled
                if key in model.depends_on.get(one, {})
            ]
            checked = _refuse_waiting(job.name, waiting, suspended[key])
            report = functools.partial(_report, stored, job, reason)
            suspended[key] = checked.apply(report)
    return suspended


def _report(
    stored: record.Record, job: holds.Candidate, reason: str, is_suspended: bool
) -> bool:
    """Return `is_suspended`, after a warning with its reason and the command that runs the job."""
    if not is_suspended or one_off_jobs.has_no_replicas(job.spec):
        return is_suspended
    if job.spec.is_on_every_node:
        pulumi.warn(
            f"Job '{job.name}' is global, so it cannot get zero replicas, although {reason}."
        )
    else:
        command = stored.suggest_deployment(env_values.make_hints())
        pulumi.warn(
            f"Job '{job.name}' gets zero replicas, because {reason}. To run the job, check "
            f"out a commit that matches the current data, and run '{command}'."
        )
    return True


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


def _may_be_outdated(
    stored: record.Record,
    images: service_images.ServiceImages,
    key: str,
    job: holds.Candidate,
) -> pulumi.Input[bool]:
    """True if the job could get an older image or older values than it has last run with."""
    has_failed_image = images.has_failed_image(key)
    working = stored.list_working(job.name)
    if not working:
        return has_failed_image
    deployed = _read_version(images.get_deployed(key))

    def compare(failed: Mapping[str, bool]) -> bool:
        # Only the state has the values of a killed update. Failed values may be corrected.
        last = deployed if deployed and not failed["run"] else working[0]
        unreleased = last.list_changed_values(working[-1])
        # Nothing shows whether the checkout's other value is older or newer.
        edited = last.list_changed_values(job.version)
        return failed["image"] or bool(unreleased & edited)

    failed = pulumi.Output.all(image=has_failed_image, run=images.has_failed_run(key))
    return failed.apply(compare)


def _read_version(deployed: Service) -> versions.Version | None:
    """Return the version of a spec in the state; None if it is lost, or one of its configs is."""
    configs = {
        state.get("configId", ""): state
        for state in last_update.list_states(sdk.Config.token)
    }
    has_configs = all(mount.get("ConfigID") in configs for mount in deployed.configs)
    if deployed.image and has_configs:
        return versions.make_version(deployed.source, configs, ())
    return None


def _is_idle_job(stored: record.Record, service: holds.Candidate) -> bool:
    """True for a job that has zero replicas, although the user has not changed their number."""
    recorded = stored.services.get(service.name)
    if recorded and "replicas" in recorded.list_changes(service.version):
        return False
    deployed = map(Service, present.list_specs(service.name))
    return service.spec.may_end and any(map(one_off_jobs.has_no_replicas, deployed))

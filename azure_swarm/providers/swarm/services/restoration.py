"""Restores the previous version of a service whose update has failed.

docs/adr/services.md explains why swarm's own rollback is not enough.
"""

import asyncio
import contextlib
import dataclasses
import math
from collections.abc import Sequence

from azure_swarm import hints
from azure_swarm.engine_api import (
    ApiObject,
    Service,
    Task,
    comparison,
    constraints,
    databases,
    disk,
    homes,
    names,
    one_off_jobs,
    rollout_status,
    task_history,
)
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.services import convergence
from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient

_START_SECONDS = 30


@dataclasses.dataclass(frozen=True)
class Previous:
    """The version of a service to restore, as read before the update."""

    spec: ApiObject | None = None
    """None if no version is known to have worked."""
    is_one_off: bool = False
    history: task_history.TaskHistory | None = None
    """The tasks of a database, to be followed during the update."""


async def read_previous(
    client: SwarmClient,
    service_id: str,
    recorded: ApiObject | None,
) -> Previous:
    """Choose the version to restore. `recorded` is the last spec that Pulumi completed."""
    service, tasks, nodes = await convergence.read_service(client, service_id)
    result = rollout_status.judge({**service, "UpdateStatus": None}, tasks, nodes)
    spec = service["Spec"]
    if _is_unfinished(service) or result.verdict is not rollout_status.Verdict.DONE:
        if earlier := _find_earlier_spec(service, tasks, recorded):
            spec = earlier
        elif result.failed and not result.running:
            return Previous()
    own = [task for task in tasks if rollout_status.runs_wanted(spec, task)]
    is_one_off = (
        one_off_jobs.is_declared(Service(spec))
        or one_off_jobs.is_observed(spec, own)
        or rollout_status.runs_once(service, tasks)
    )
    # Swarm may have pruned tasks of an earlier update that started beside the old task.
    may_have_gap = spec is not service["Spec"] and Service(service).starts_first
    if may_have_gap or not databases.is_database(spec):
        return Previous(spec, is_one_off)
    history = task_history.TaskHistory()
    history.note(tasks, nodes)
    return Previous(spec, is_one_off, history)


def _is_unfinished(service: ApiObject) -> bool:
    return rollout_status.get_update_state(service) in ("updating", "paused")


def _find_earlier_spec(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    recorded: ApiObject | None,
) -> ApiObject | None:
    """Return the spec from before an update that was interrupted or not restored."""
    replaced: ApiObject | None = service.get("PreviousSpec")
    if recorded is None or has_same_tasks(recorded, service):
        # A refresh also records the spec of an unfinished update. If that update was
        # itself a restoration, the spec that it replaced is the broken one.
        if replaced is None or not _is_unfinished(service):
            return None
        own = [task for task in tasks if rollout_status.runs_wanted(replaced, task)]
        has_failed = rollout_status.list_in(
            own, "complete", *rollout_status.FAILED_STATES
        )
        return (
            replaced
            if rollout_status.list_in(own, "running") or not has_failed
            else None
        )

    # Swarm compares templates literally, and only its own copies have resolved digests.
    running = [Task(task).spec for task in rollout_status.list_in(tasks, "running")]
    copies = [spec for spec in (*running, replaced) if has_same_tasks(recorded, spec)]
    template = Service(copies[0] if copies else recorded).template
    spec = {**recorded, "Name": Service(service).name, "TaskTemplate": template}
    return constraints.pin_copy(spec, constraints.find_pin(service["Spec"]))


def has_same_tasks(wanted: ApiObject, live: ApiObject | None) -> bool:
    """True if the task templates of two services or specs have the same meaning."""
    template = Service(constraints.pin_copy(Service(wanted).source, "")).template
    live_template = Service(live).template
    template = comparison.defer_defaults(template, live_template)
    return not comparison.find_drift(template, live_template, "TaskTemplate")


async def restore(
    client: SwarmClient,
    context: kit.Context,
    inputs: kit.Plain,
    service_id: str,
    previous: Previous,
) -> str:
    """Restore a service if that is safe. Return one line that says what serves now."""
    name = inputs["name"]
    try:
        obstacle = await _attempt(client, context, inputs, service_id, previous)
        running = await _describe_running(client, service_id)
    except (kit.ResourceError, asyncio.CancelledError) as error:
        cause = " ".join(str(error).split()) or "the update was interrupted."
        return (
            f"Service '{name}' may not be restored, and its state is unknown: {cause}"
        )

    outcome = "was restored to its previous version"
    if obstacle:
        outcome = f"was not restored, because {obstacle}"
    return f"Service '{name}' {outcome}. It now runs {running}."


async def _attempt(
    client: SwarmClient,
    context: kit.Context,
    inputs: kit.Plain,
    service_id: str,
    previous: Previous,
) -> str:
    """Wait until the previous version runs again, or else return the obstacle."""
    name = inputs["name"]
    seconds = context.timeout or inputs["timeoutSeconds"]
    service = await _wait_for_swarm_rollback(client, service_id, seconds)
    if previous.history:
        _, tasks, nodes = await convergence.read_service(client, service_id)
        previous.history.note(tasks, nodes)
    obstacle = _find_obstacle(previous, service, inputs["spec"])
    if previous.spec and not obstacle:
        try:
            baseline = await _write(client, context, inputs, service_id, previous.spec)
            await _wait_for_update_to_start(client, service_id)
            await convergence.wait_until_complete(
                client,
                name,
                service_id,
                baseline,
                seconds=seconds,
                limit=context.timeout or math.inf,
                progress=lambda text: context.progress(f"restoring: {text}"),
            )
        except kit.ResourceError as error:
            cause = str(error).partition("\n")[0].rstrip(".")
            obstacle = f"its previous version failed too ({cause})"
    return obstacle


async def _wait_for_swarm_rollback(
    client: SwarmClient,
    service_id: str,
    seconds: float,
) -> ApiObject:
    """Return the service once swarm's own rollback has ended, or the time is up."""
    waiter = waiting.Waiter("swarm's rollback", seconds)
    service, _, _ = await convergence.read_service(client, service_id)
    with contextlib.suppress(waiting.DeadlineReached):
        while rollout_status.get_update_state(service) == "rollback_started":
            await waiter.pause()
            service, _, _ = await convergence.poll_service(client, service_id)
    return service


async def _wait_for_update_to_start(client: SwarmClient, service_id: str) -> None:
    """Wait until swarm acts on a write, unless no task is waiting to start.

    Before that, healthy old tasks make the service look converged, although tasks of the
    failed version may still start.
    """

    async def probe(_waiter: waiting.Waiter) -> bool | None:
        service, tasks, nodes = await convergence.poll_service(client, service_id)
        alive = rollout_status.list_alive(tasks, nodes)
        is_settled = all(Task(task).keeps_running for task in alive)
        return True if is_settled or rollout_status.get_update_state(service) else None

    with contextlib.suppress(waiting.DeadlineReached):
        await waiting.wait_for("the update to start", probe, seconds=_START_SECONDS)


def _find_obstacle(previous: Previous, service: ApiObject, wanted: ApiObject) -> str:
    """Return why the previous version must not be restored; empty if it may be."""
    # The engine fills in `pause`, so only the program's spec shows an explicit action.
    action = Service(wanted).update.get("FailureAction")
    if action and action != "rollback":
        return f"its failure_action is {action}"
    if previous.is_one_off:
        verb = "is" if Service(service).is_job else "may be"
        return f"it {verb} a one-off job, which must not run again"
    if previous.spec is None:
        return "it has no previous version that is known to work"

    live = service["Spec"]
    keeps_data = _list_storage(previous.spec) <= _list_storage(live)
    if not keeps_data or disk.is_paused(previous.spec):
        return "the update changed where it stores its data"

    is_database = databases.is_database(live) or databases.is_database(previous.spec)
    image = Service(previous.spec).image
    is_untouched = previous.history and previous.history.has_only_rejections_since(
        image
    )
    if (
        is_database
        and not is_untouched
        and _get_digest(previous.spec) != _get_digest(live)
    ):
        command = hints.current().make("rollback", SERVICE=live["Name"])
        return (
            "it is a database, and the new image may have upgraded its data. "
            f"If the previous image can still use that data, run '{command}'"
        )
    return ""


def _list_storage(spec: ApiObject) -> set[tuple[str, homes.Kind]]:
    """List the volumes and bind mounts that a service writes to, with their locations."""
    written = homes.list_written(spec)
    locations = homes.list_homes(spec)
    return {(home.data, home.kind) for home in locations if home.data in written}


def _get_digest(spec: ApiObject) -> str:
    """Return the digest of a service's image, or the whole reference if it has none."""
    return Service(spec).image.rpartition("@")[2]


async def _write(
    client: SwarmClient,
    context: kit.Context,
    inputs: kit.Plain,
    service_id: str,
    spec: ApiObject,
) -> rollout_status.Baseline:
    """Write a spec literally, so that its running tasks stay. Return the prior tasks."""
    # The new credentials are preferred, since this update may have rotated the password.
    old_registry = names.get_registry(Service(spec).image)
    new_registry = names.get_registry(Service(inputs["spec"]).image)
    source = inputs if old_registry == new_registry else context.inputs

    def overwrite(live: kit.Plain) -> None:
        live.clear()
        live.update(spec)

    tasks = await client.list_tasks({"service": [service_id]})
    path = f"/services/{service_id}"
    await client.change(path, overwrite, registry_auth=source.get("registryAuth"))
    return rollout_status.make_baseline(tasks)


async def _describe_running(client: SwarmClient, service_id: str) -> str:
    """Return the number of running tasks for each image, such as "2 tasks of web:1"."""
    _, tasks, nodes = await convergence.read_service(client, service_id)
    running = rollout_status.list_in(rollout_status.list_alive(tasks, nodes), "running")
    images = [Service(Task(task).spec).image for task in running]
    parts = []
    for image in sorted(set(images)):
        count = images.count(image)
        noun = "task" if count == 1 else "tasks"
        parts.append(f"{count} {noun} of {image}")
    return " and ".join(parts) or "no tasks"

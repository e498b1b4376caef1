"""Tells one-off jobs from long-running services. A scheduled job counts as a job too."""

from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import ApiObject, Service, Task, rollout_status


def is_declared(spec: Service) -> bool:
    """True for a job mode, and for a service that never restarts and publishes no port."""
    return spec.is_job or (spec.restart_condition == "none" and not spec.published)


def has_no_replicas(spec: Service) -> bool:
    """True for zero replicas, but not for a job whose failed run was stopped."""
    is_stopped = spec.is_job and spec.job.get("TotalCompletions", 1)
    return not (spec.tasks.high or is_stopped)


def is_idle(spec: Service) -> bool:
    """True for a one-off job with zero replicas."""
    return is_declared(spec) and has_no_replicas(spec)


def is_observed(service: ApiObject, tasks: Sequence[ApiObject]) -> bool:
    """True for a job mode, and for a service that may end, unless it has acted as a server.

    A server publishes a port, is running, or ran its earlier versions until swarm stopped them.
    """
    spec = Service(service)
    earlier = [task for task in tasks if not rollout_status.runs_wanted(service, task)]
    has_served = {Task(task).state for task in earlier} == {"shutdown"}
    is_running = any(Task(task).keeps_running for task in tasks)
    is_server = spec.published or is_running or has_served
    return spec.is_job or (spec.may_end and not is_server)


def is_unfinished(
    service: ApiObject, tasks: Sequence[ApiObject], nodes: Sequence[ApiObject]
) -> bool:
    """True if the tasks show that the run of a service in a job mode continues or has failed.

    Missing tasks show nothing, because swarm deletes the tasks of a node that has left.
    """
    verdict = rollout_status.judge(service, tasks, nodes).verdict
    if not Service(service).is_job or verdict is rollout_status.Verdict.DONE:
        return False
    failed = rollout_status.list_in(tasks, *rollout_status.FAILED_STATES)
    # Swarm changes a failed task's desired state when it creates the next attempt.
    is_retrying = any(task["DesiredState"] == "complete" for task in failed)
    is_active = is_retrying or bool(rollout_status.list_alive(tasks, nodes))
    return is_active or verdict is rollout_status.Verdict.FAILED


def get_last_success(tasks: Sequence[ApiObject]) -> Service:
    """Return the spec of a job's newest complete task, which is empty if there is no such task."""
    complete = map(Task, rollout_status.list_in(tasks, "complete"))
    newest = max(complete, key=lambda task: task.run, default=None)
    return Service(newest.spec if newest else None)


def scale(mode: Mapping[str, Any], replicas: int) -> Mapping[str, Any]:
    """Return a service's `Mode` with a number of replicas. A global mode stays unchanged."""
    if "ReplicatedJob" in mode:
        return {
            "ReplicatedJob": {"MaxConcurrent": replicas, "TotalCompletions": replicas}
        }
    return {"Replicated": {"Replicas": replicas}} if "Replicated" in mode else mode

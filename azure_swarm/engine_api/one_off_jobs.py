"""Tells one-off jobs from long-running services. A scheduled job counts as a job too."""

from collections.abc import Sequence

from azure_swarm.engine_api import ApiObject, Service, Task, rollout_status


def is_declared(spec: Service) -> bool:
    """True for a job mode, and for a service that never restarts and publishes no port."""
    return spec.is_job or (spec.restart_condition == "none" and not spec.published)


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

"""How many tasks a ServiceSpec has at once."""

from azure_swarm.engine_api import ApiObject, automation


def is_global(spec: ApiObject) -> bool:
    """True if a service or job has a task on every node."""
    return any(mode.startswith("Global") for mode in spec.get("Mode") or ())


def is_single(spec: ApiObject) -> bool:
    """True if a service or job has at most one task, except while it is updated."""
    return not is_global(spec) and count_tasks(spec).high <= 1


def count_tasks(spec: ApiObject) -> automation.Range:
    """Return the fewest and the most tasks of a service that is not global."""
    job = (spec.get("Mode") or {}).get("ReplicatedJob") or {}
    if automation.awaits_schedule(spec):
        tasks = automation.get_run_size(spec)
    elif allowed := automation.find_range(spec):
        return allowed
    elif (replicas := automation.find_replicas(spec)) is not None:
        tasks = replicas
    else:
        tasks = int(job.get("MaxConcurrent", 1))
    return automation.Range(tasks, tasks)

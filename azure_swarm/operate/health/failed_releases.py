"""Finds services whose failed update is still deployed, for `status` and `doctor`. Pure."""

from azure_swarm.engine_api import Service, databases, judgement
from azure_swarm.operate.health.observations import Observation, Plain, Swarm
from azure_swarm.operate.messages import Finding
from azure_swarm.providers.swarm.services import restoration


def list_names(observation: Observation) -> list[str]:
    """List the stack's services that still have the spec of a failed update."""
    swarm = observation.swarm
    if swarm is None:
        return []
    failed = [one for one in swarm.services if _has_failed(observation, swarm, one)]
    return sorted(Service(service).name for service in failed)


def _has_failed(observation: Observation, swarm: Swarm, service: Plain) -> bool:
    spec = Service(service)
    recorded = observation.desired.services.get(spec.name)
    # A rollback would run a one-off job again, so other checks report failed jobs.
    is_one_off = spec.is_job or (
        spec.restart_condition == "none" and not spec.published
    )
    if recorded is None or is_one_off:
        return False

    result = swarm.judge(service)
    is_incomplete = spec.name in observation.desired.incomplete
    # After `restart`, the previous spec has the same meaning as the current spec.
    previous = service.get("PreviousSpec")
    was_changed = previous is not None and not restoration.has_same_tasks(
        previous, service
    )
    if judgement.get_update_state(service) == "paused":
        is_failed = result.verdict is judgement.Verdict.FAILED
        return is_failed and (was_changed or is_incomplete)

    # Swarm does not pause for a late crash, or for a task that never starts. The state
    # then keeps the inputs of the last successful update.
    if not is_incomplete or restoration.has_same_tasks(recorded, service):
        return False
    loops = swarm.list_restart_loops(observation.now or swarm.read_at).values()
    is_looping = any(ended[0]["ServiceID"] == service["ID"] for ended in loops)
    return is_looping or result.verdict is not judgement.Verdict.DONE


def check_releases(observation: Observation) -> list[Finding]:
    """Find failed releases that are still deployed, and quote their last output."""
    if observation.swarm is None:
        return []
    findings = []
    for name in list_names(observation):
        tasks = observation.swarm.list_tasks(name)
        what = f"The failed release of service {name} is still deployed."
        why = (
            f"Every new task uses the failed version{judgement.quote_errors(tasks)}. "
            "Roll back, or deploy a fix."
        )
        command = observation.commands.make("rollback")
        if databases.is_database(observation.swarm.specs[name]):
            command = observation.commands.make("rollback", SERVICE=name)
            why += (
                " It is a database: first check that the older image can read its data."
            )
        logs = (observation.logs.get(task["ID"], ()) for task in tasks)
        latest_log = tuple(next((log for log in logs if log), ()))
        findings.append(Finding(what, why, command, latest_log))
    return findings

"""Decides whether a service is complete: every task runs the wanted spec.

These are pure functions on objects of the Engine API.
"""

import dataclasses
import enum
import math
import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from azure_swarm.engine_api import (
    ApiObject,
    automation,
    comparison,
    constraints,
    platforms,
)

# A service fails once nodes have rejected the tasks of a slot this often, for example
# because the image is missing.
_MOST_REJECTIONS = 3
FAILED_STATES = ("failed", "rejected")
"""The states of a task that ended by itself, not because swarm stopped it."""
_UPDATE_FAILED = ("paused", "rollback_started", "rollback_paused", "rollback_completed")
_ENDED = ("complete", "shutdown", "failed", "rejected", "remove", "orphaned")
_MOST_ERRORS = 3
NO_IMAGE = "No such image"
"""All that a task says about a failed pull before Docker 29.6."""
# Newer engines pass on the error of the pull.
_PULL_ERROR = re.compile(
    f"{NO_IMAGE}|error from registry|pull access denied|no matching manifest"
    "|failed to (resolve reference|copy|extract layer|authorize)|short read"
)
_NANO = 1e9
_STOPPED = (*FAILED_STATES, "complete")
# swarmkit's default.
_MONITOR_SECONDS = 5.0
# The engine's defaults: the interval and the timeout of a health check, and its retries.
_CHECK_NANOSECONDS = 30 * _NANO
_CHECK_RETRIES = 3


class Verdict(enum.Enum):
    """The state of a service."""

    DONE = "done"
    PENDING = "pending"
    FAILED = "failed"


@dataclasses.dataclass(frozen=True)
class Judgement:
    """A verdict, and its reason as text."""

    verdict: Verdict
    text: str
    running: frozenset[str] = frozenset()
    """The tasks that run the wanted spec."""
    failures: int = 0
    """How often tasks with the wanted spec have ended although they should run."""
    failed: frozenset[str] = frozenset()
    """These tasks."""
    left: int = 0
    """How many tasks have yet to start, to stop or to complete."""
    lacks_image: bool = False
    """Whether swarm tries again, and nothing has failed but pulls of the image."""
    is_well: bool = False
    """Whether every slot that has got the wanted spec so far runs it or is complete."""


@dataclasses.dataclass(frozen=True)
class Baseline:
    """The tasks of a service before a write: those that had ended or were running."""

    failed: frozenset[str] = frozenset()
    running: frozenset[str] = frozenset()
    complete: frozenset[str] = frozenset()


def make_baseline(tasks: Iterable[ApiObject]) -> Baseline:
    """Return the tasks of a service before a write."""
    states = {str(task["ID"]): task["Status"]["State"] for task in tasks}
    running = frozenset(task for task, state in states.items() if state == "running")
    failed = frozenset(task for task, state in states.items() if state in FAILED_STATES)
    complete = frozenset(task for task, state in states.items() if state == "complete")
    return Baseline(failed, running, complete)


def judge(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
    baseline: Baseline = Baseline(),
) -> Judgement:
    """Judge a service by its tasks and the swarm's nodes.

    Failures before the baseline do not count, nor do the runs of a scheduled job.
    """
    if automation.find_schedule(service["Spec"]):
        return Judgement(Verdict.DONE, "the job runs by its schedule")

    tasks = [task for task in tasks if task.get("ID") not in baseline.failed]
    state = get_update_state(service)
    if state in _UPDATE_FAILED and not _is_false_alarm(service, tasks, baseline):
        text = f"the update is {state}: {service['UpdateStatus'].get('Message', '')}"
        ended = [task for task in tasks if task["Status"]["State"] in _STOPPED]
        text += quote_errors(tasks)
        failed = _list_ids(ended) - baseline.complete
        return Judgement(Verdict.FAILED, text, failed=failed)
    if is_job(service["Spec"]):
        return _judge_job(service, tasks, nodes)
    return _judge_tasks(service, tasks, nodes)


def get_update_state(service: ApiObject) -> str:
    """Return how far the latest update of a service is; empty if there was none."""
    return str((service.get("UpdateStatus") or {}).get("State", ""))


def is_job(spec: ApiObject) -> bool:
    """True if the tasks of a ServiceSpec run to their end, again after every write."""
    return any(mode.endswith("Job") for mode in spec.get("Mode") or ())


def may_end(spec: ApiObject) -> bool:
    """True if a task of a ServiceSpec that ends with 0 is done, and not restarted."""
    if is_job(spec):
        return True
    return get_policy({"Spec": spec}).get("Condition") in ("none", "on-failure")


def runs_once(service: ApiObject, tasks: Sequence[ApiObject]) -> bool:
    """True for a job, and for a service whose tasks have ended for good, and well."""
    if is_job(service["Spec"]):
        return True
    in_order = sorted(tasks, key=lambda task: str(task.get("CreatedAt", "")))
    latest = {get_slot(task): task for task in in_order}
    return bool(latest) and all(_is_complete(service, task) for task in latest.values())


def _is_false_alarm(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    baseline: Baseline,
) -> bool:
    """True if swarm has paused an update for what says nothing against the new version.

    It pauses for every new task that ends early: also for one that got no image, and
    for one that has done its work.
    """
    if get_update_state(service) != "paused":
        return False
    new = [task for task in tasks if runs_wanted(service, task)]
    ended = [task for task in new if task["Status"]["State"] in _STOPPED]
    if _lack_image(ended):
        return True

    # A server, too, may exit with success: if it is unhealthy, or has no work.
    old = [task for task in tasks if not runs_wanted(service, task)]
    if any(task["Status"]["State"] == "running" for task in old):
        return False
    if baseline.running and get_policy(service).get("Condition") != "none":
        return False
    return bool(ended) and all(_is_complete(service, task) for task in ended)


def _judge_tasks(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
) -> Judgement:
    """Judge a service that is not a job."""
    alive = list_alive(tasks, nodes)
    if "Global" in service["Spec"]["Mode"]:
        # Swarm updates no global service on a paused node.
        paused = {
            node["ID"] for node in nodes if node["Spec"].get("Availability") == "pause"
        }
        alive = [task for task in alive if task.get("NodeID") not in paused]
    running = [task for task in alive if task["Status"]["State"] == "running"]

    # The running tasks that swarm will keep.
    current = []
    nodes_by_id = {node["ID"]: node for node in nodes}
    for task in running:
        if task["DesiredState"] != "running":
            continue
        node = nodes_by_id.get(task.get("NodeID"))
        # Platforms count only when a task starts.
        may_stay = node is None or meets_constraints(service, node)
        if runs_wanted(service, task) and may_stay:
            current.append(task)

    busy_slots = {get_slot(task) for task in alive}
    attempts = [task for task in tasks if runs_wanted(service, task)]
    complete = {
        get_slot(task): task
        for task in attempts
        if get_slot(task) not in busy_slots and _is_complete(service, task)
    }

    # Count the tasks that are missing or superfluous.
    counted = [*current, *complete.values()]
    mode = service["Spec"]["Mode"]
    enough = find_enough(service["Spec"])
    if "Replicated" in mode:
        replicas = (mode["Replicated"] or {}).get("Replicas")
        wanted = 1 if replicas is None else int(replicas)
        missing = abs(wanted - len(counted))
        if enough is not None:
            missing = max(enough - len(counted), 0)
    else:
        # A global service needs one on every node that takes tasks.
        eligible = set(list_eligible(service, nodes))
        served = {task.get("NodeID") for task in counted}
        wanted = len(eligible)
        missing = len(eligible - served)
    outdated = len(running) - len(current)

    text = f"{len(current)} of {wanted} tasks run the wanted spec"
    if complete:
        text += f", {len(complete)} complete"
    if outdated:
        text += f", {outdated} outdated"

    begun = {get_slot(task) for task in attempts}
    well = {get_slot(task) for task in counted}
    failures = [
        task
        for task in attempts
        if task["Status"]["State"] in _STOPPED and not _is_complete(service, task)
    ]
    result = Judgement(
        Verdict.DONE,
        text,
        running=_list_ids(current),
        failures=_count_most(failures),
        failed=_list_ids(failures),
        left=missing + outdated,
        is_well=begun <= well,
    )
    # An update never ends while one of its tasks finds no node.
    is_full = enough is not None and finds_no_node(alive)
    if not result.left and (is_full or get_update_state(service) != "updating"):
        return result

    unreplaced = [task for task in failures if get_slot(task) not in busy_slots]
    given_up = _has_given_up(service, unreplaced)
    rejected = not current and _is_rejected(failures)
    return dataclasses.replace(
        result,
        verdict=Verdict.FAILED if given_up or rejected else Verdict.PENDING,
        text=text + quote_errors(tasks),
        lacks_image=not given_up and _lack_image(failures),
    )


def find_enough(spec: ApiObject) -> int | None:
    """Return how many tasks make a service with a range complete.

    That is its lower number, but one if that is 0: a version that never starts must fail.
    """
    allowed = automation.find_range(spec)
    replicas = automation.find_replicas(spec)
    if allowed is None or replicas is None:
        return None
    return min(replicas, max(allowed.low, 1))


def _list_ids(tasks: Iterable[ApiObject]) -> frozenset[str]:
    return frozenset(str(task.get("ID")) for task in tasks)


def _is_complete(service: ApiObject, task: ApiObject) -> bool:
    """True if a task has ended with success and its restart policy leaves it so."""
    return task["Status"]["State"] == "complete" and may_end(service["Spec"])


def _has_given_up(service: ApiObject, failures: Sequence[ApiObject]) -> bool:
    """True if the restart policy allows no more tasks in one of the slots."""
    policy = get_policy(service)
    if policy.get("Condition") == "none":
        return bool(failures)
    most_restarts = policy.get("MaxAttempts") or math.inf
    return _count_most(failures) > most_restarts


def _is_rejected(failures: Sequence[ApiObject]) -> bool:
    rejections = [task for task in failures if task["Status"]["State"] == "rejected"]
    return _count_most(rejections) >= _MOST_REJECTIONS


def lacks_image(task: ApiObject) -> bool:
    """True if a task was rejected since its node could not pull the image."""
    status = task["Status"]
    error = str(status.get("Err") or "")
    return status["State"] == "rejected" and bool(_PULL_ERROR.search(error))


def _lack_image(tasks: Sequence[ApiObject]) -> bool:
    return bool(tasks) and all(lacks_image(task) for task in tasks)


def get_policy(service: ApiObject) -> ApiObject:
    """Return the restart policy of a service."""
    return service["Spec"]["TaskTemplate"].get("RestartPolicy") or {}


def list_eligible(service: ApiObject, nodes: Sequence[ApiObject]) -> list[str]:
    """List the ids of the nodes that take tasks of a service."""
    return [
        node["ID"]
        for node in nodes
        if constraints.takes_tasks(node) and suits(service, node)
    ]


def suits(service: ApiObject, node: ApiObject) -> bool:
    """True if a node could start a service's tasks, whatever its availability."""
    wanted = platforms.list_platforms(service["Spec"])
    return meets_constraints(service, node) and platforms.supports(node, wanted)


def meets_constraints(service: ApiObject, node: ApiObject) -> bool:
    """True if a node satisfies a service's constraints."""
    texts = constraints.list_constraints(service["Spec"])
    return all(constraints.satisfies(node, text) for text in texts)


def list_alive(
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
) -> list[ApiObject]:
    """List the tasks that have not ended. On a node that is down, all tasks have."""
    ready = {node["ID"] for node in nodes if constraints.is_ready(node)}
    return [
        task
        for task in tasks
        if task["Status"]["State"] not in _ENDED
        and (not task.get("NodeID") or task["NodeID"] in ready)
    ]


def _judge_job(
    service: ApiObject,
    tasks: Sequence[ApiObject],
    nodes: Sequence[ApiObject],
) -> Judgement:
    """Judge a job by the tasks of its latest run."""
    status = service.get("JobStatus") or {}
    iteration = (status.get("JobIteration") or {}).get("Index", 0)
    current = [
        task
        for task in tasks
        if (task.get("JobIteration") or {}).get("Index", 0) == iteration
    ]
    complete = sum(task["Status"]["State"] == "complete" for task in current)

    mode = service["Spec"]["Mode"]
    if "GlobalJob" in mode:
        wanted = len(list_eligible(service, nodes))
    else:
        job = mode["ReplicatedJob"] or {}
        # A job that is scaled to 0 is complete.
        counts = (job.get("TotalCompletions"), job.get("MaxConcurrent"), 1)
        wanted = int(next(count for count in counts if count is not None))
    text = f"{complete} of {wanted} tasks of the job are complete"
    if complete >= wanted:
        return Judgement(Verdict.DONE, text)

    failures = [task for task in current if task["Status"]["State"] in FAILED_STATES]
    running = [task for task in current if task["Status"]["State"] == "running"]
    given_up = _has_given_up(service, failures)
    return Judgement(
        Verdict.FAILED if given_up or _is_rejected(failures) else Verdict.PENDING,
        text + quote_errors(current),
        running=_list_ids(running),
        failures=_count_most(failures),
        failed=_list_ids(failures),
        left=wanted - complete,
        lacks_image=not given_up and _lack_image(failures),
    )


def runs_wanted(service: ApiObject, task: ApiObject) -> bool:
    """True if a task comes from the service's present template.

    Placement does not count, since swarm keeps a task that satisfies changed
    constraints. Nor does the runtime, which the engine writes into services but not
    into their tasks (seen on 20.10).
    """
    wanted = service["Spec"]["TaskTemplate"]
    actual = task["Spec"]
    keys = (set(wanted) | set(actual)) - {"Placement", "Runtime"}
    return all(
        _strip_empty(wanted.get(key)) == _strip_empty(actual.get(key)) for key in keys
    )


def has_moved_tasks(service: ApiObject, tasks: Sequence[ApiObject]) -> bool:
    """True if a running task was placed by other constraints than the service has now.

    A drain, for example, adds constraints for a while.
    """
    placement = _strip_empty(service["Spec"]["TaskTemplate"].get("Placement"))
    running = [
        task
        for task in tasks
        if task["Status"]["State"] == task["DesiredState"] == "running"
    ]
    return any(
        _strip_empty(task["Spec"].get("Placement")) != placement for task in running
    )


def _strip_empty(value: Any) -> Any:
    """Return a value without its empty parts, which the engine may write or omit."""
    if isinstance(value, Mapping):
        stripped = {key: _strip_empty(item) for key, item in value.items()}
        return {key: item for key, item in stripped.items() if item is not None} or None
    if isinstance(value, list):
        return [_strip_empty(item) for item in value] or None
    return value or None


def _count_most(tasks: Sequence[ApiObject]) -> int:
    """Return how many of the tasks are in the slot that has the most."""
    slots = [get_slot(task) for task in tasks]
    return max((slots.count(slot) for slot in slots), default=0)


def get_slot(task: ApiObject) -> Any:
    """Return a task's slot; that of a global service is its node."""
    return task.get("Slot") or task.get("NodeID")


def has_health_check(service: ApiObject) -> bool:
    """True if the spec of a service has a health check; that of its image is unknown."""
    container = service["Spec"]["TaskTemplate"].get("ContainerSpec") or {}
    check = container.get("Healthcheck") or {}
    return bool(check.get("Test")) and check["Test"] != ["NONE"]


def get_monitor_seconds(service: ApiObject) -> float:
    """Return how long a new task must run to count as up.

    With a health check, it runs only once it is healthy.
    """
    if has_health_check(service):
        return 0
    monitor = (service["Spec"].get("UpdateConfig") or {}).get("Monitor")
    return float(monitor) / _NANO if monitor else _MONITOR_SECONDS


def finds_no_node(tasks: Sequence[ApiObject]) -> bool:
    """True if one of the tasks waits because no node can take it."""
    return any(
        task["Status"]["State"] == "pending" and task["Status"].get("Err")
        for task in tasks
    )


def quote_errors(tasks: Sequence[ApiObject]) -> str:
    """Quote the latest errors of tasks, each once."""
    latest = sorted(
        tasks,
        key=lambda task: str(task.get("UpdatedAt", "")),
        reverse=True,
    )
    errors = []
    for task in latest:
        error = str(task["Status"].get("Err") or "")
        if error and error not in errors:
            errors.append(error)
    if not errors:
        return ""
    return f"; its tasks say: {'; '.join(errors[:_MOST_ERRORS])}"


def find_grace_seconds(tasks: Iterable[ApiObject]) -> float:
    """Return the longest time that one of the tasks may take to stop; 0 for none."""
    return max((_get_grace_seconds(task["Spec"]) for task in tasks), default=0.0)


def get_step_seconds(service: ApiObject) -> float:
    """Return how long a service's own settings may keep an update from its next task."""
    template = service["Spec"]["TaskTemplate"]
    update = service["Spec"].get("UpdateConfig") or {}
    delay = update.get("Delay") or 0
    waits = [
        get_policy(service).get("Delay") or 0,
        delay,
        # After the last task, swarm watches it for at least one more delay.
        max(delay, update.get("Monitor") or 0),
    ]

    if check := (template.get("ContainerSpec") or {}).get("Healthcheck"):
        interval = check.get("Interval") or _CHECK_NANOSECONDS
        timeout = check.get("Timeout") or _CHECK_NANOSECONDS
        retries = check.get("Retries") or _CHECK_RETRIES
        waits += [check.get("StartPeriod") or 0, retries * (interval + timeout)]
    return _get_grace_seconds(template) + float(sum(waits)) / _NANO


def _get_grace_seconds(template: ApiObject) -> float:
    grace = (template.get("ContainerSpec") or {}).get("StopGracePeriod")
    if grace is None:
        grace = comparison.DEFAULTS["ContainerSpec"]["StopGracePeriod"]
    return float(grace) / _NANO

"""Determines the last and next run of scheduled jobs and reports problems, without I/O.

Runs are derived from tasks only. Docker's `LastExecution` is the time at which the job's spec was
last written, which may have been its creation or an `up` rather than a run.
"""

import dataclasses
import datetime
import enum
from collections.abc import Sequence

from azure_swarm.engine_api import automation, cron, rollout_status
from azure_swarm.operate.health import causes
from azure_swarm.operate.health.observations import (
    Observation,
    Plain,
    Swarm,
    needs_swarm,
)
from azure_swarm.operate.messages import Finding

# The managers check schedules once a minute, and may have to boot and elect a leader first.
_PATIENCE = datetime.timedelta(minutes=5)
_read_time = datetime.datetime.fromisoformat
_DAYS = {-1: "yesterday", 0: "today", 1: "tomorrow"}
_READ_LOG = "sudo journalctl --unit swarm-automation --lines 20 --no-pager"


class Result(enum.Enum):
    """The status of one run of a scheduled job."""

    WAITING = "waiting for a host"
    RUNNING = "running"
    SUCCEEDED = "succeeded"
    FAILED = "failed"


@dataclasses.dataclass(frozen=True)
class Run:
    """One run of a scheduled job. If the run failed, `failure` is a task that did not complete."""

    result: Result
    started: datetime.datetime
    ended: datetime.datetime | None = None
    failure: Plain | None = None


@dataclasses.dataclass(frozen=True)
class Job:
    """A snapshot of a scheduled job and its last run, taken at the time `now`."""

    name: str
    schedule: cron.Schedule
    written: datetime.datetime
    last_run: Run | None
    now: datetime.datetime

    def describe(self, time: datetime.datetime) -> str:
        """Format a time in the schedule's time zone, such as `03:00 today`."""
        clock = time.astimezone(self.schedule.zone)
        today = self.now.astimezone(self.schedule.zone).date()
        days = (clock.date() - today).days
        day = _DAYS.get(days, f"on {clock.date()}")
        return f"{clock:%H:%M} {day}"

    def find_overdue(self) -> datetime.datetime | None:
        """Return the scheduled start of a run that is over five minutes late, or None."""
        since = self.written
        # The managers do not start a run while the previous run is in progress.
        if self.last_run and self.last_run.ended:
            since = max(since, self.last_run.ended)
        due = self.schedule.find_next(since)
        return due if due and due + _PATIENCE < self.now else None


def list_jobs(swarm: Swarm) -> list[Job]:
    """List the scheduled jobs, sorted by name."""
    now = datetime.datetime.fromtimestamp(swarm.read_at, datetime.UTC)
    jobs = []
    for service in swarm.services:
        if schedule := automation.find_schedule(service["Spec"]):
            name = service["Spec"]["Name"]
            written = _read_time(service["JobStatus"]["LastExecution"])
            run = _find_last_run(swarm.list_tasks(name), swarm.nodes)
            jobs.append(Job(name, schedule, written, run, now))
    return sorted(jobs, key=lambda job: job.name)


def _find_last_run(tasks: Sequence[Plain], nodes: Sequence[Plain]) -> Run | None:
    """Derive a job's most recent run from its tasks, or return None if there is no run."""
    # Updating the job's spec ends the current run, and swarm then removes that run's tasks.
    tasks = [task for task in tasks if task["DesiredState"] != "remove"]
    if not tasks:
        return None
    newest = max(map(automation.get_run, tasks))
    tasks = [task for task in tasks if automation.get_run(task) == newest]
    tasks.sort(key=lambda task: _read_time(task["CreatedAt"]))
    started = _read_time(tasks[0]["CreatedAt"])

    alive = rollout_status.list_alive(tasks, nodes)
    if rollout_status.finds_no_node(alive):
        return Run(Result.WAITING, started)
    if alive:
        return Run(Result.RUNNING, started)

    ended = max(_read_time(task["Status"]["Timestamp"]) for task in tasks)
    last_attempts = {task.get("Slot"): task for task in tasks}
    for task in last_attempts.values():
        if task["Status"]["State"] != "complete":
            return Run(Result.FAILED, started, ended, task)
    return Run(Result.SUCCEEDED, started, ended)


@needs_swarm
def check_runs(observation: Observation, swarm: Swarm) -> list[Finding]:
    """Find jobs whose last run has failed, or whose next run is overdue."""
    commands = observation.commands
    findings = []
    for job in list_jobs(swarm):
        # check_waiting reports these.
        if job.name in observation.paused:
            continue
        run = job.last_run
        zone = job.schedule.zone
        restart = commands.make("restart", SERVICE=job.name)
        logs = ""
        if run:
            since = f"{run.started:%Y-%m-%dT%H:%M:%SZ}"
            logs = commands.make("logs", SERVICE=job.name, SINCE=since)

        if run and run.failure:
            when = job.describe(run.started)
            what = f"The last run of job {job.name} has failed, at {when} ({zone})."
            why = f"{_explain(run.failure)}. '{restart}' runs it now."
            lines = observation.logs.get(run.failure["ID"], ())
            about = [causes.health(job.name)]
            findings.append(Finding(what, why, logs, tuple(lines), about))

        due = job.find_overdue()
        # check_pending_tasks reports a run that is waiting for a host.
        if not due or (run and run.result is Result.WAITING):
            continue
        what = f"The run of job {job.name} at {job.describe(due)} ({zone}) is overdue."
        if run and run.result is Result.RUNNING:
            why = (
                f"The run of {job.describe(run.started)} has not ended. "
                f"If it hangs, '{restart}' stops it and begins a new one."
            )
            findings.append(Finding(what, why, logs))
        else:
            read_log = commands.on(swarm.quorum.leader or swarm.manager, _READ_LOG)
            why = (
                "The managers start a missed run up to an hour late. If they were "
                f"running and had a quorum, their log shows the reason: {read_log}"
            )
            findings.append(Finding(what, why, restart))
    return findings


def _explain(task: Plain) -> str:
    """Return why a task did not complete."""
    status = task["Status"]
    if status["State"] in rollout_status.FAILED_STATES:
        return f"It ended with: {status.get('Err', 'no error').rstrip('.')}"
    if status["State"] == "shutdown":
        return "Swarm stopped it"
    return "Its host went down"

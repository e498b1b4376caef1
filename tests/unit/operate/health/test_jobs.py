"""What `status` and `doctor` say of scheduled jobs.

It is 16:00 UTC on November 24. tests/sandbox/compose/test_commands.py has real tasks.
"""

import dataclasses

import pytest

from azure_swarm.operate.health import doctor, status
from tests.unit.operate import samples

TODAY = "2025-11-24T03:00"
YESTERDAY = "2025-11-23T03:00"


def make_spec(schedule="0 3 * * *", count=0):
    return {
        "Labels": {"swarm.cronjob.enable": "true", "swarm.cronjob.schedule": schedule},
        "Mode": {"ReplicatedJob": {"MaxConcurrent": count, "TotalCompletions": count}},
        "TaskTemplate": {
            "ContainerSpec": {"Image": samples.IMAGE},
            "RestartPolicy": {"Condition": "none"},
        },
    }


def make_job(schedule="0 3 * * *", written=TODAY):
    job = {"JobIteration": {"Index": 9}, "LastExecution": f"{written}:00.123456789Z"}
    return samples.make_service(make_spec(schedule, 1), "shop_cleanup", JobStatus=job)


def make_task(state, time=TODAY, iteration=9, ended=None, **rest):
    errors = {"failed": "task: non-zero exit (3)", "pending": "no suitable node"}
    return {
        "ID": f"task-{time}",
        "ServiceID": "id-shop_cleanup",
        "NodeID": "" if state == "pending" else "id-worker-0",
        "JobIteration": {"Index": iteration},
        "CreatedAt": f"{time}:00.2Z",
        "Spec": make_spec()["TaskTemplate"],
        "DesiredState": "shutdown" if state == "failed" else "complete",
        "Status": {
            "State": state,
            "Timestamp": f"{ended or time}:30Z",
            "Err": errors.get(state),
        },
        **rest,
    }


def observe(*tasks, schedule="0 3 * * *", written=TODAY):
    """Return the healthy stack of the samples, with a job that has these tasks."""
    healthy = samples.make_observation()
    swarm = samples.make_swarm(
        services=[*healthy.swarm.services, make_job(schedule, written)],
        tasks=[*healthy.swarm.tasks, *tasks],
        read_at=samples.NOW,
    )
    services = {**healthy.desired.services, "shop_cleanup": make_spec(schedule)}
    desired = dataclasses.replace(healthy.desired, services=services)
    return samples.make_observation(swarm=swarm, desired=desired)


def show(make, seen):
    return make(status.make_status("dev", {}), seen)


def read_line(seen):
    return show(status.make_text, seen).partition("TIME ZONE\n")[2].partition("\n")[0]


def test_the_status_has_the_last_and_the_next_run():
    seen = observe(make_task("complete", YESTERDAY, 8), make_task("failed"))

    assert (
        "JOB           LAST RUN             NEXT RUN        TIME ZONE\n"
        "shop_cleanup  03:00 today, failed  03:00 tomorrow  UTC\n"
    ) in show(status.make_text, seen)
    assert show(status.make_report, seen)["swarm"]["jobs"] == [
        {
            "job": "shop_cleanup",
            "zone": "UTC",
            "last": "03:00 today",
            "last_at": "2025-11-24T03:00:00Z",
            "result": "failed",
            "next": "03:00 tomorrow",
            "next_at": "2025-11-25T03:00:00Z",
        }
    ]


@pytest.mark.parametrize(
    ("schedule", "expected"),
    [
        # In Tokyo it is 01:00 on the next day.
        ("CRON_TZ=Asia/Tokyo 0 12 * * *", "12:00 yesterday, succeeded  12:00 today"),
        ("CRON_TZ=Asia/Tokyo 0 12 * * *", "Asia/Tokyo"),
        ("0 3 1 * *", "03:00 on 2025-12-01"),
        ("0 3 30 2 *", "succeeded  never"),
    ],
)
def test_times_are_by_the_clock_of_the_schedule(schedule, expected):
    assert expected in read_line(observe(make_task("complete"), schedule=schedule))


@pytest.mark.parametrize(
    ("tasks", "expected"),
    [
        ([], "never"),
        ([make_task("running", DesiredState="remove")], "never"),
        ([make_task("preparing")], "03:00 today, running"),
        ([make_task("pending")], "03:00 today, waiting for a host"),
        ([make_task("running", NodeID="id-gone")], "03:00 today, failed"),
        # A second attempt, and a second task.
        (
            [make_task("failed"), make_task("complete", "2025-11-24T03:01")],
            "03:00 today, succeeded",
        ),
        ([make_task("failed"), make_task("complete", Slot=1)], "03:00 today, failed"),
        # An `up` has written the job since.
        ([make_task("failed", YESTERDAY, 8)], "03:00 yesterday, failed"),
    ],
)
def test_only_tasks_tell_of_a_run(tasks, expected):
    assert read_line(observe(*tasks)).split("  ")[1] == expected


@pytest.mark.parametrize(("state", "count"), [("complete", 0), ("running", 1)])
def test_earlier_runs_are_neither_missing_tasks_nor_a_restart_loop(state, count):
    failures = [make_task("failed", f"2025-11-1{day}T03:00", day) for day in range(4)]
    seen = observe(*failures, make_task("complete", YESTERDAY, 8), make_task(state))

    report = show(status.make_report, seen)["swarm"]

    job = report["services"][0]
    assert (job["mode"], job["running"]) == ("scheduled job", f"{count}/{count}")
    assert len(report["tasks"]) == 1 + count
    assert doctor.examine(seen) == []


def test_a_stack_without_jobs_and_ranges_hears_of_neither():
    report = show(status.make_report, samples.make_observation())["swarm"]

    assert list(report) == ["nodes", "services", "tasks", "mounts", "quorum", "drift"]
    assert "range" not in report["services"][0]


def test_failed_runs_are_one_finding_with_the_output_of_the_last():
    failures = [make_task("failed", f"2025-11-1{day}T03:00", day) for day in range(4)]
    seen = observe(*failures, make_task("failed"))
    seen = dataclasses.replace(seen, logs={f"task-{TODAY}": ["no such table"]})

    assert doctor.make_text(seen, doctor.examine(seen)).startswith(
        "1. The last run of job shop_cleanup has failed, at 03:00 today (UTC).\n"
        "   It ended with: task: non-zero exit (3). "
        "'./azure-swarm restart --service shop_cleanup' runs it now.\n"
        "   | no such table\n"
        "   > ./azure-swarm logs --service shop_cleanup --since 2025-11-24T03:00:00Z\n\n1 finding"
    )


def test_a_run_that_has_lost_its_host_has_failed():
    (finding,) = doctor.examine(observe(make_task("orphaned")))

    assert finding.why.startswith("Its host went down.")


@pytest.mark.parametrize("tasks", [[], [make_task("complete", YESTERDAY)]])
def test_a_run_that_nobody_has_started_is_overdue(tasks):
    (finding,) = doctor.examine(observe(*tasks, written=YESTERDAY))

    assert (
        finding.what == "The run of job shop_cleanup at 03:00 today (UTC) is overdue."
    )
    assert (
        "--host manager-0 --cmd 'sudo journalctl --unit swarm-automation" in finding.why
    )
    assert finding.command == "./azure-swarm restart --service shop_cleanup"


@pytest.mark.parametrize(("minute", "findings"), [(54, 1), (56, 0)])
def test_the_managers_have_five_minutes(minute, findings):
    assert len(doctor.examine(observe(schedule=f"{minute} 15 * * *"))) == findings


def test_a_run_that_hangs_holds_up_the_next():
    (finding,) = doctor.examine(observe(make_task("running"), schedule="0 * * * *"))

    assert "at 04:00 today (UTC) is overdue" in finding.what
    assert finding.why.startswith("The run of 03:00 today has not ended.")
    assert finding.command.startswith("./azure-swarm logs --service shop_cleanup")


def test_times_that_fell_into_a_run_are_not_overdue_after_it():
    long_run = make_task("complete", ended="2025-11-24T15:30")

    assert doctor.examine(observe(long_run, schedule="0 * * * *")) == []


def test_a_run_that_fits_on_no_host_is_one_finding():
    (finding,) = doctor.examine(observe(make_task("pending"), schedule="0 * * * *"))

    assert finding.what == "1 task of service shop_cleanup cannot be scheduled."

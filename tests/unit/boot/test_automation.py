"""The program by which the managers start jobs and scale services."""

import contextlib
import datetime
import http.server
import json
import pathlib
import socketserver
import subprocess
import sys
import threading

import pytest

from azure_swarm import boot
from azure_swarm.boot import automation, software, upkeep
from azure_swarm.boot.automation import __main__ as program
from azure_swarm.boot.automation import engine, history, jobs, scaling, use
from tests import ports

NODES = [
    {"ID": "up", "Status": {"State": "ready"}},
    {"ID": "dead", "Status": {"State": "down"}},
]
FIRST = "a" * 64
SECOND = "b" * 64


class Swarm:
    """Stands in for the engine, and refuses to write the service `refused`."""

    def __init__(self, tasks=()):
        self.tasks = tasks
        self.written = {}

    def list_tasks(self, service):
        return self.tasks

    def set_mode(self, service, mode):
        if service["ID"] == "refused":
            raise engine.EngineError("update out of sequence")
        self.written[service["ID"]] = mode


@pytest.fixture(autouse=True)
def metrics(tmp_path, monkeypatch):
    monkeypatch.setattr(jobs, "METRICS_FILE", tmp_path / "metrics/jobs.prom")
    return jobs.METRICS_FILE


def make_job(name="job", schedule="0 3 * * *", last="02:00:00", size="1"):
    labels = {
        "swarm.cronjob.enable": "true",
        "swarm.cronjob.schedule": schedule,
        "swarm.cronjob.replicas": size,
    }
    mode = {"ReplicatedJob": {"MaxConcurrent": 1, "TotalCompletions": 1}}
    return {
        "ID": name,
        "Spec": {"Name": name, "Labels": labels, "Mode": mode, "TaskTemplate": {}},
        "JobStatus": {
            "JobIteration": {"Index": 7},
            "LastExecution": f"2030-01-01T{last}.123456789Z",
        },
    }


def make_run(state, node="up", iteration=7, slot=0):
    return {
        **({"Slot": slot} if slot else {}),
        "DesiredState": "complete",
        "JobIteration": {"Index": iteration},
        "NodeID": node,
        "Status": {"State": state},
    }


def start(services, now="03:00:00", tasks=()):
    swarm = Swarm(tasks)
    moment = datetime.datetime.fromisoformat(f"2030-01-01T{now}Z")
    program.Leader(swarm).start_jobs(services, NODES, moment)
    return swarm.written


@pytest.mark.parametrize(
    ("last", "now", "started"),
    [
        ("02:00:00", "02:59:59", False),
        ("02:00:00", "03:00:00", True),
        ("02:59:59", "03:00:00", True),
        ("03:00:00", "03:00:05", False),
        ("02:00:00", "03:59:59", True),
        ("02:00:00", "04:00:00", False),
    ],
)
def test_a_job_starts_once_for_its_time_and_up_to_an_hour_late(last, now, started):
    assert bool(start([make_job(last=last)], now)) == started


@pytest.mark.parametrize(
    ("task", "started"),
    [
        (make_run("pending", node=None), False),
        (make_run("running"), False),
        (make_run("running", node="dead"), True),
        (make_run("running", iteration=6), True),
        (make_run("complete"), True),
        (make_run("failed"), True),
    ],
)
def test_a_job_does_not_start_while_it_runs(task, started):
    assert bool(start([make_job()], tasks=[task])) == started


def test_a_start_removes_what_has_ended_before_the_last_ten_runs(monkeypatch):
    removed = []
    monkeypatch.setattr(history, "remove", removed.append)
    tasks = [{**make_run("complete", iteration=run), "ID": run} for run in range(13)]
    tasks[1]["Status"]["State"] = "running"

    start([make_job()], "02:30:00", tasks)
    assert removed == []

    start([make_job()], "03:00:00", tasks)
    assert removed == [0, 2]


def test_other_services_do_not_keep_a_job_from_starting():
    of_swarm_cronjob = make_job("foreign")
    of_swarm_cronjob["Spec"]["Mode"] = {"Replicated": {"Replicas": 0}}
    others = [
        make_job("bad", "daily"),
        make_job("never", "0 0 30 2 *"),
        make_job("refused"),
        of_swarm_cronjob,
    ]

    written = start([*others, make_job(size="3")])

    assert written == {
        "job": {"ReplicatedJob": {"MaxConcurrent": 3, "TotalCompletions": 3}}
    }


@pytest.mark.parametrize(
    ("tasks", "failed"),
    [
        ([], 0),
        ([make_run("failed")], 1),
        ([make_run("rejected")], 1),
        ([make_run("failed"), make_run("complete")], 0),
        ([make_run("failed", iteration=6), make_run("running")], 0),
    ],
)
def test_the_exporter_learns_whether_the_last_run_has_failed(metrics, tasks, failed):
    start([make_job()], tasks=tasks)

    assert metrics.read_text() == f'azure_swarm_job_failed{{service="job"}} {failed}\n'


def make_pair(policy, last="02:00:00"):
    """Return a job in a run of two tasks."""
    job = make_job(size="2", last=last)
    job["Spec"]["Mode"] = {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 2}}
    job["Spec"]["TaskTemplate"]["RestartPolicy"] = policy
    return job


ONCE = {"Condition": "none"}
TWICE = {"Condition": "on-failure", "MaxAttempts": 1}
ENDED = {"ReplicatedJob": {"MaxConcurrent": 0, "TotalCompletions": 2}}
STARTED = {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 2}}


@pytest.mark.parametrize(
    ("policy", "tasks", "written"),
    [
        (ONCE, [make_run("failed"), make_run("running", slot=1)], ENDED),
        (ONCE, [make_run("failed"), make_run("failed", slot=1)], ENDED),
        (ONCE, [make_run("failed"), make_run("complete")], None),
        (ONCE, [make_run("failed", iteration=6)], None),
        (TWICE, [make_run("failed"), make_run("failed", slot=1)], None),
        (TWICE, [make_run("failed"), make_run("rejected", node="dead")], ENDED),
        ({"Condition": "on-failure"}, [make_run("failed")] * 9, None),
    ],
)
def test_a_run_of_two_tasks_ends_when_one_has_no_attempt_left(policy, tasks, written):
    assert start([make_pair(policy)], "02:30:00", tasks).get("job") == written


def test_an_ended_run_counts_as_failed_until_the_next_which_has_all_tasks(metrics):
    job = make_pair(ONCE)
    job["Spec"]["Mode"] = ENDED
    tasks = [make_run("failed", iteration=6)]

    assert start([job], "02:30:00", tasks) == {}
    assert metrics.read_text().endswith(" 1\n")
    assert start([job], "03:00:00", tasks) == {"job": STARTED}


def test_the_end_of_a_run_does_not_take_away_one_that_is_due():
    tasks = [make_run("failed"), make_run("running", slot=1)]

    assert start([make_pair(ONCE)], "03:10:00", tasks) == {"job": STARTED}


def decide(scaler, now, shares, replicas=None, version=1, update=None):
    """Decide for a service of 2 to 20 tasks that should use half of their limit.

    Each task has its share of the limit, a state other than running, or None for no measurement.
    """
    service = {
        "Version": {"Index": version},
        "Spec": {
            "Labels": {"azure-swarm.replicas": "2-20", "azure-swarm.cpu-target": "50%"},
            "Mode": {
                "Replicated": {
                    "Replicas": len(shares) if replicas is None else replicas
                }
            },
            "TaskTemplate": {"Resources": {"Limits": {"NanoCPUs": 2_000_000_000}}},
        },
    }
    if update:
        service["UpdateStatus"] = {"State": update}

    tasks = [
        {"DesiredState": "shutdown", "NodeID": "up", "Status": {"State": "failed"}}
    ]
    processors = {}
    for container, share in enumerate(shares):
        state = share if isinstance(share, str) else "running"
        status = {"State": state, "ContainerStatus": {"ContainerID": container}}
        node = None if state == "pending" else "up"
        tasks.append({"DesiredState": "running", "NodeID": node, "Status": status})
        if share is not None:
            processors[container] = 2 * (1 if isinstance(share, str) else share)
    return scaler.decide(service, tasks, processors, now)


def make_scaler(replicas):
    """Return one that has seen the service long ago."""
    scaler = scaling.Scaler()
    decide(scaler, -1000, [0] * replicas)
    return scaler


@pytest.mark.parametrize(
    ("shares", "replicas"),
    [
        ([0.5, 0.5], None),
        ([0.7, 0.7], 3),
        ([1, 1], 4),
        ([1.2, 1.2], 4),
        ([1, 1, 1, 0], 8),
        ([1, 1, 0, 0], None),
        ([1] * 16, 20),
        ([1] * 20, None),
        ([0.25] * 8, 4),
        ([0] * 8, 2),
        ([1, 1, "starting", "starting"], None),
        ([1, 1, "pending", "pending"], None),
        ([1, 1, 1, None], 6),
        ([0, 0, 0, None], None),
        ([0, 0, 0, "starting"], None),
        ([0, 0, 0, "pending"], 2),
        (["pending"] * 4, None),
    ],
)
def test_the_replicas_follow_the_use(shares, replicas):
    assert decide(make_scaler(len(shares)), 0, shares) == replicas


@pytest.mark.parametrize(
    "last", [[0.5] * 4, [0, 0, 0, None]], ids=["busy", "not measured"]
)
def test_a_service_shrinks_after_five_quiet_minutes(last):
    scaler = make_scaler(4)
    decide(scaler, 0, last)

    assert decide(scaler, 295, [0] * 4) is None
    assert decide(scaler, 300, [0] * 4) == 2


def test_a_service_shrinks_to_the_most_that_it_has_needed_lately():
    scaler = make_scaler(8)
    decide(scaler, 0, [0.5] * 8)
    decide(scaler, 100, [0.25] * 8)

    assert decide(scaler, 300, [0] * 8) == 4
    assert decide(scaler, 305, [0] * 4, version=2) is None
    assert decide(scaler, 400, [0] * 4, version=2) == 2


def test_a_new_leader_waits_five_minutes_before_it_shrinks():
    new = scaling.Scaler()

    assert [decide(new, now, [0] * 4) for now in (0, 295, 300)] == [None, None, 2]


def test_a_number_that_somebody_has_set_stays_for_five_minutes():
    scaler = make_scaler(2)

    decided = [decide(scaler, now, [0] * 9, version=2) for now in (0, 295, 300)]

    assert decided == [None, None, 2]


def test_a_task_counts_once_it_has_run_for_a_whole_round():
    scaler = make_scaler(2)
    decide(scaler, 0, [1, "starting"])

    assert decide(scaler, 5, [1, 0.3]) is None
    assert decide(scaler, 10, [1, 1]) == 4


def test_nothing_is_written_in_the_round_after_a_write():
    scaler = make_scaler(2)

    assert [decide(scaler, now, [1, 1], version=2) for now in (0, 5)] == [None, 4]


@pytest.mark.parametrize(
    ("update", "replicas"),
    [
        ("updating", None),
        ("paused", None),
        ("rollback_started", None),
        ("rollback_paused", None),
        ("completed", 4),
        ("rollback_completed", 4),
    ],
)
def test_nothing_is_written_until_an_update_has_ended(update, replicas):
    assert decide(make_scaler(2), 0, [1, 1], update=update) == replicas


@pytest.mark.parametrize("shares", [[], [1], [0] * 30])
def test_a_number_outside_the_range_stays(shares):
    assert decide(make_scaler(len(shares)), 0, shares) is None


def test_the_script_of_hosts_reads_both_versions_of_cgroups(tmp_path):
    files = {
        f"system.slice/docker-{FIRST}.scope/cpu.stat": "usage_usec 1500000\nuser_usec 9\n",
        "system.slice/ssh.service/cpu.stat": "usage_usec 5\n",
        f"cpu,cpuacct/docker/{SECOND}/cpuacct.usage": "2500000000\n",
        f"cpu,cpuacct/docker/{SECOND}/cpu.stat": "nr_periods 4\n",
    }
    for path, text in files.items():
        (tmp_path / path).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / path).write_text(text)

    answer = subprocess.check_output(
        ["sh", "-c", software.read_file("use.sh"), "sh", tmp_path], text=True
    )

    assert {key: reading.used for key, reading in use.parse(answer).items()} == {
        FIRST: 1.5,
        SECOND: 2.5,
    }


@contextlib.contextmanager
def serving(server):
    thread = threading.Thread(target=server.serve_forever, args=[0.01])
    thread.start()
    with server:
        try:
            yield server
        finally:
            server.shutdown()
            thread.join()


def test_use_is_the_difference_of_two_complete_answers(monkeypatch):
    answers = [
        f"10.00\n./{FIRST}/cpu.stat:usage_usec 1000000\nend\n",
        f"14.00\n./{FIRST}/cpu.stat:usage_usec 2000000\n./{SECOND}/cpu.stat:usage_usec 1\nend\n",
        f"18.00\n./{FIRST}/cpu.stat:usage_usec 3000000\n",
    ]

    class Host(socketserver.BaseRequestHandler):
        def handle(self):
            self.request.sendall(answers.pop(0).encode())

    nodes = [{"ManagerStatus": {"Addr": "127.0.0.1:2377"}}]
    meter = use.Meter()
    with serving(socketserver.TCPServer(("127.0.0.1", 0), Host)) as server:
        monkeypatch.setattr(use, "PORT", server.server_address[1])
        measured = [meter.measure(nodes) for _ in range(3)]

    assert measured == [{}, {FIRST: 0.25}, {}]


def test_a_host_that_does_not_answer_has_no_measurements(monkeypatch):
    monkeypatch.setattr(use, "PORT", ports.reserve())

    assert use.Meter().measure([{"Status": {"Addr": "127.0.0.1"}}]) == {}


def test_a_write_names_the_version_that_was_read_and_may_be_refused(tmp_path):
    requests = []

    class Refusing(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            body = self.rfile.read(int(self.headers["Content-Length"]))
            requests.append((self.path, json.loads(body)))
            self.wfile.write(
                b'HTTP/1.0 500 No\r\n\r\n{"message": "update out of sequence"}'
            )

    path = str(tmp_path / "s")
    service = {"ID": "x", "Version": {"Index": 5}, "Spec": {"Name": "web", "Mode": {}}}
    with serving(socketserver.UnixStreamServer(path, Refusing)):
        with pytest.raises(engine.EngineError, match="out of sequence"):
            engine.Engine(path).set_mode(service, {"a": 1})

    assert requests == [
        ("/services/x/update?version=5", {"Name": "web", "Mode": {"a": 1}})
    ]
    with pytest.raises(engine.EngineError, match="does not answer"):
        engine.Engine(path).read("/info")


def test_the_program_needs_only_the_files_that_hosts_get(tmp_path):
    for path, text in automation.list_files().items():
        file = tmp_path / pathlib.Path(path).relative_to("/")
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    subprocess.run(
        [sys.executable, "-ES", "-c", "import azure_swarm.boot.automation.__main__"],
        cwd=tmp_path / "usr/local/lib/azure-swarm/automation",
        check=True,
    )


def test_only_hosts_that_need_the_program_get_it_and_none_boots_with_it():
    wanted = boot.Software(automation=True)

    assert automation.START in upkeep.make_script(wanted)
    assert automation.START not in upkeep.make_script(boot.Software())
    assert automation.REMOVE in upkeep.make_script(boot.Software())
    assert boot.container_host_facts("user", wanted) == boot.container_host_facts(
        "user"
    )

"""Three managers that start jobs by the clock and scale services. The tests run in order."""

import concurrent.futures
import contextlib
import json
import os
import re
import socket
import threading
import time
import urllib.request

import pytest

from tests import waiting
from tests.e2e import environment

pytestmark = pytest.mark.long

FILE = "tests/e2e/automated/compose.yaml"
MANAGERS = ("manager-0", "manager-1", "manager-2")
# Requests a second. One task can answer about eight.
USUAL = 4


@pytest.fixture(scope="module")
def env(tmp_path_factory):
    folder = tmp_path_factory.mktemp("automation")
    settings = {"managers": 3, "workers": 0, "addressSpace": "10.143.0.0/16"}
    with environment.create(folder, f"azsw-auto-{os.getpid()}", settings) as created:
        created.pulumi("config", "set", "--path", "applications[0]", f"app={FILE}")
        created.run("up")
        yield created


def run(env, host, command):
    return environment.docker("exec", env.find(host), "sh", "-c", command).strip()


def count_replicas(env, service):
    (found,) = env.swarm("service", "inspect", service)
    return found["Spec"]["Mode"]["Replicated"]["Replicas"]


def find_leader(env):
    nodes = env.swarm("node", "ls")
    (name,) = (node["Hostname"] for node in nodes if node["ManagerStatus"] == "Leader")
    return name.rpartition("-")[0]


class Runs:
    """Collects the tasks of a job, since swarm forgets the older ones."""

    def __init__(self, env, host, service):
        self._read = lambda: run(
            env, host, f"docker inspect $(docker service ps -q {service})"
        )
        self._tasks = {}

    def list_states(self, minute):
        """List the states of the tasks that were created in a minute since 1970."""
        with contextlib.suppress(environment.CommandFailed):
            self._tasks |= {task["ID"]: task for task in json.loads(self._read())}
        start = time.strftime("%Y-%m-%dT%H:%M", time.gmtime(minute * 60))
        tasks = [
            task for task in self._tasks.values() if task["CreatedAt"].startswith(start)
        ]
        return [task["Status"]["State"] for task in tasks]

    def wait_for(self, minute):
        waiting.wait_for(lambda: "complete" in self.list_states(minute), 180, "a run")


class Clients:
    """Sends `rate` requests a second, however slow the answers are."""

    def __init__(self, address, rate):
        self._rate = rate
        self.sent = 0
        self.lost_at = []
        self._url = f"http://{address}/"
        self._stop = threading.Event()
        self._thread = threading.Thread(target=self._send)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        self._thread.join()

    def _send(self):
        due = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(200) as pool:
            while not self._stop.wait(due - time.monotonic()):
                pool.submit(self._ask)
                self.sent += 1
                due += 1 / self._rate

    def _ask(self):
        began = time.monotonic()
        try:
            urllib.request.urlopen(self._url, timeout=2).close()
        except OSError:
            self.lost_at.append(began)


def test_only_hosts_can_ask_what_containers_use(env):
    nodes = {node["name"].rpartition("-")[0]: node for node in env.outputs["nodes"]}
    image = env.outputs["stacks"]["app"]["web"]
    host = env.tasks("app_web")[0]["Node"].rpartition("-")[0]

    for node in nodes.values():
        ask = f"import socket; print(socket.socket().connect_ex(('{node['privateIp']}', 9181)))"
        assert run(env, host, f'python3 -c "{ask}"') == "0"
        assert run(env, host, f'docker run --rm {image} python3 -c "{ask}"') != "0"
    with pytest.raises((ConnectionRefusedError, TimeoutError)):
        socket.create_connection((env.address, 9181), 2)


def test_a_job_runs_once_a_minute_although_the_leader_dies(env):
    leader = find_leader(env)
    others = [host for host in MANAGERS if host != leader]
    runs = Runs(env, others[0], "app_tick")
    first = int(time.time() // 60) + 1
    runs.wait_for(first)
    # The next run must pull its image, with the credentials that the last write has kept.
    image = env.outputs["stacks"]["app"]["tick"]
    for host in others:
        run(
            env,
            host,
            f"docker container prune --force; docker image rm {image} || true",
        )

    waiting.wait_for(lambda: time.time() > first * 60 + 56, 60, "the minute's end")
    environment.docker("kill", env.find(leader))
    runs.wait_for(first + 1)
    environment.docker("start", env.find(leader))
    runs.wait_for(first + 2)
    output = env.run("up") + env.run("refresh")
    changes = env.changes()
    last = int(time.time() // 60) + 1
    runs.wait_for(last)

    minutes = range(first, last + 1)
    assert [runs.list_states(minute) for minute in minutes] == [["complete"]] * len(
        minutes
    )
    assert changes == {}
    assert "app_tick updat" not in output


def test_the_leader_reports_the_job_that_has_failed(env):
    read = "cat /var/lib/azure-swarm/metrics/jobs.prom || true"
    failed = 'azure_swarm_job_failed{service="app_broken"} 1'

    waiting.wait_for(
        lambda: failed in run(env, find_leader(env), read), 60, "the metric"
    )


def test_up_keeps_a_number_within_the_range(env):
    env.swarm_do("service", "scale", "--detach", "app_idle=3")
    env.edit(FILE, lambda text: text.replace("RELEASE: first", "RELEASE: second"))

    env.run("up")

    assert count_replicas(env, "app_idle") == 3
    assert env.changes() == {}


def test_ten_times_the_load_is_answered_within_a_minute_while_up_runs(env):
    # So that `up` writes the very service that is growing.
    env.edit(FILE, lambda text: text.replace("replicas: 1-12", "replicas: 1-14"))
    leader = find_leader(env)
    assert count_replicas(env, "app_web") == 1
    log = f"journalctl --unit swarm-automation --since @{time.time():.0f}"

    # Asking the swarm meanwhile would take the processors that new tasks need.
    with Clients(env.address, 10 * USUAL) as clients:
        began = time.monotonic()
        with env.running_up() as up:
            waiting.wait_for(lambda: clients.sent > 90 * 10 * USUAL, 120, "the surge")
            code, output = up.finish()

    assert code == 0, output
    assert "app_web updated" in output
    steps = re.findall(r"app_web: scaled to (\d+)", run(env, leader, log))
    counts = [int(step) for step in steps]
    seconds = max(clients.lost_at) - began
    print(f"replicas {counts}, all answered after {seconds:.0f} s")
    assert seconds < 60
    assert counts == sorted(set(counts))
    assert count_replicas(env, "app_web") >= counts[-1]


def test_after_the_surge_the_service_shrinks_and_loses_no_request(env):
    began = time.monotonic()

    def has_shrunk():
        tasks = env.swarm("service", "ps", "app_web")
        return sum(task["CurrentState"].startswith("Running") for task in tasks) <= 3

    with Clients(env.address, USUAL) as clients:
        waiting.wait_for(has_shrunk, 420, "the tasks have gone")

    seconds = time.monotonic() - began
    print(
        f"shrunk after {seconds:.0f} s, lost {len(clients.lost_at)} of {clients.sent}"
    )
    assert seconds > 240
    assert clients.lost_at == []


def test_a_job_keeps_no_more_than_its_last_runs(env):
    def list_ids():
        return run(env, "manager-0", "docker service ps -q app_tick").split()

    seen = set()
    waiting.wait_for(lambda: seen.update(list_ids()) or len(seen) > 12, 900, "13 runs")

    waiting.wait_for(lambda: len(list_ids()) == 11, 30, "ten runs and the newest")


def test_the_program_outlives_the_engine_and_the_quorum(env):
    read = "systemctl show --value --property MainPID swarm-automation"
    leader = find_leader(env)
    others = [host for host in MANAGERS if host != leader]
    processes = [run(env, host, read) for host in MANAGERS]

    for host in others:
        run(env, host, "systemctl stop docker.socket docker")
    log = "journalctl --unit swarm-automation --since -10s"
    waiting.wait_for(lambda: "The engine" in run(env, leader, log), 90, "an error")
    for host in others:
        run(env, host, "systemctl start --no-block docker")
    for host in others:
        run(env, host, "timeout 120 sh -c 'until docker node ls; do sleep 1; done'")

    Runs(env, leader, "app_tick").wait_for(int(time.time() // 60) + 1)
    assert [run(env, host, read) for host in MANAGERS] == processes


def test_the_program_goes_with_the_last_label(env):
    hosts = env.containers()
    idle = "services: {idle: {build: ., command: [sleep, infinity], init: true}}"
    env.edit(FILE, lambda _: idle)

    env.run("up")

    traces = "systemctl list-units --all; iptables -S; ls /usr/local/lib/azure-swarm"
    for host in MANAGERS:
        found = run(env, host, traces)
        assert [
            word for word in ("automation", "swarm-use.socket", "9181") if word in found
        ] == []
    assert set(env.containers()) <= set(hosts)
    assert env.changes() == {}

"""With `restart: on-failure`, a stopped worker is not healthy, and a finished job stays done."""

import asyncio
import datetime
import re
import types

import pytest
import yaml

from azure_swarm.operate.health import inspection
from tests import variations
from tests.doubles import virtual_time
from tests.team import notes, outages
from tests.team.lab import FAST, WEB

_EPOCH = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC).timestamp()
_HOUR = 3600
_STOPPED = "has exited with code 0, and swarm does not start it again"
_CHECK = {"healthcheck": {"test": "check"}}


class Team:
    """Ada has deployed a web server, and one service with `restart: on-failure`."""

    def __init__(self, lab, name, **keys):
        monkeypatch = lab.enter_context(pytest.MonkeyPatch.context())
        clock = types.SimpleNamespace(time=lambda: _EPOCH + virtual_time.get_time())
        monkeypatch.setattr(inspection, "time", clock)
        self.lab = lab
        self.name = name
        self.keys = {**WEB, "restart": "on-failure", **keys}
        self.ada = lab.start({"web": WEB, name: self.keys})
        self.first_up = self.ada.must("up --yes")
        self.hosts = outages.Outages(lab, monkeypatch)

    @property
    def tasks(self):
        tasks = self.hosts.machines.swarm.objects.tasks.values()
        return [
            task for task in tasks if task["Name"].startswith(f"notes_{self.name}.")
        ]

    @property
    def states(self):
        return [task["Status"]["State"] for task in self.tasks]

    def end(self, seconds, state="complete"):
        """Let the newest task end after a while."""
        self.tasks[-1]["Status"] = {"State": state, "Timestamp": self._wait(seconds)}
        self.hosts.settle()

    def stop_host(self):
        """Stop the host a day later. As on a real host, that moves the end of each task."""
        now = self._wait(24 * _HOUR)
        self.hosts.stop("manager-0")
        for node in self.hosts.machines.swarm.nodes.values():
            node["UpdatedAt"] = now
        for task in self.tasks:
            task["Status"]["Timestamp"] = now

    def declare(self, result, kind):
        """Deploy the restart policy that a message names for a worker or for a job."""
        (line,) = re.findall(rf"'(restart: [^']+)' for a {kind}", result.text)
        keys = self.keys | yaml.safe_load(line)
        if "remove any deploy.restart_policy" in " ".join(result.text.split()):
            keys["deploy"].pop("restart_policy", None)
        self.ada.compose({"web": WEB, self.name: keys})
        self.ada.commit()
        return self.ada.must("up --yes")

    def follow(self, result):
        """Run the command that a verdict suggests."""
        (command,) = re.findall(r"^> azure-swarm (.*)", result.text, re.MULTILINE)
        self.ada.must(f"{command} --yes", cloud=None)

    def _wait(self, seconds):
        async def wait():
            await asyncio.sleep(seconds)
            return virtual_time.format_time()

        return self.lab.wait_for(wait())


def make_job(script="exit 0"):
    return {"entrypoint": ["sh", "-c", script]}


def test_each_command_reports_a_stopped_worker_and_how_to_start_it(fast_lab):
    team = Team(fast_lab, "worker", command="celery -A notes worker")
    team.end(1)

    commands = ["status", "doctor", "up --yes", "recover --yes", "wake"]
    texts = [team.ada.run(command).text for command in commands]

    assert all(f"Not healthy: service notes_worker {_STOPPED}" in one for one in texts)
    assert all("'restart: unless-stopped' for a worker" in one for one in texts)
    assert all("> azure-swarm restart --service notes_worker" in one for one in texts)
    assert not re.search(r"notes_worker .* done", texts[0])
    assert team.states == ["complete"]
    team.follow(team.ada.run("status"))
    assert team.states == ["complete", "running"]
    assert "Nothing is wrong" in team.ada.must("doctor").text


@pytest.mark.long
def test_a_worker_stays_reported_after_its_host_has_restarted(fast_lab):
    team = Team(fast_lab, "app", command="php artisan queue:work --max-jobs=1000")
    team.end(1)
    team.stop_host()

    assert _STOPPED in team.ada.run("recover --yes").text
    assert team.ada.run("doctor").code == 1


@pytest.mark.long
def test_the_policy_for_a_worker_starts_it_and_keeps_it_running(fast_lab):
    team = Team(fast_lab, "mailer", command="python main.py")
    team.end(_HOUR)

    assert "Healthy" in team.declare(team.ada.run("doctor"), "worker").text
    team.end(_HOUR)

    assert team.states == ["complete", "complete", "running"]


@pytest.mark.long
def test_the_advice_also_replaces_a_policy_under_deploy(fast_lab):
    policy = {"restart_policy": {"condition": "on-failure"}}
    team = Team(fast_lab, "worker", deploy=FAST | policy)
    team.end(1)

    assert "Healthy" in team.declare(team.ada.run("doctor"), "worker").text


@pytest.mark.long
def test_a_slow_job_is_reported_but_runs_again_only_when_it_is_declared(fast_lab):
    team = Team(fast_lab, "import", **make_job("sleep 1000; exit 0"))
    team.end(1000)

    reported = team.ada.must("up --yes")
    team.ada.must("recover --yes")
    assert team.ada.pulumi(notes.PLAIN_UP).code == 0
    assert team.states == ["complete"]
    team.declare(reported, "job")
    team.end(1000)

    assert "Healthy" in team.ada.must("up --yes").text
    assert team.states == ["complete"] * 2


@pytest.mark.long
def test_a_worker_is_recognized_by_its_earlier_version(fast_lab):
    team = Team(fast_lab, "mailer")
    team.ada.release("v2")
    team.end(1)

    assert _STOPPED in team.ada.run("doctor").text


@pytest.mark.long
def test_a_worker_with_one_stopped_replica_is_not_healthy(fast_lab):
    team = Team(fast_lab, "mailer", deploy=FAST | {"replicas": 2})
    team.end(1)

    result = team.ada.run("status")

    assert _STOPPED in result.text
    team.follow(result)
    assert team.states.count("running") == 2


@pytest.mark.long
def test_a_worker_without_attempts_is_not_healthy(fast_lab):
    team = Team(fast_lab, "worker", restart="on-failure:1")
    for _ in range(2):
        team.end(2 * _HOUR, "failed")

    result = team.ada.run("status")

    assert "Not healthy: service notes_worker runs 0 of 1 task" in result.text
    assert "azure-swarm restart --service notes_worker" in result.text
    assert "Healthy" in team.declare(result, "worker").text


@pytest.mark.parametrize(
    ("name", "keys"),
    variations.first(
        [
            ("create-queues", {}),
            ("assets", {}),
            ("migrate", _CHECK),
        ]
    ),
)
def test_a_finished_job_stays_done_after_its_host_has_restarted(fast_lab, name, keys):
    team = Team(fast_lab, name, **make_job(), **keys)
    team.stop_host()

    results = [team.ada.must(line) for line in ("recover --yes", "up --yes", "status")]

    assert all("Healthy" in result.text for result in [team.first_up, *results])
    assert re.search(rf"notes_{name} .* done", results[-1].text)
    assert team.states == ["complete"]


@pytest.mark.long
def test_a_health_check_proves_nothing_after_a_host_has_restarted(fast_lab):
    team = Team(fast_lab, "assets", **make_job(), **_CHECK)
    team.stop_host()

    team.ada.must("recover --yes")

    assert _STOPPED in team.ada.must("up --yes").text
    assert team.states == ["complete"]


@pytest.mark.long
def test_a_failed_job_with_a_health_check_is_not_started_with_its_host(fast_lab):
    team = Team(fast_lab, "migrate", restart="no", **_CHECK)
    team.end(1, "failed")
    team.stop_host()

    team.ada.run("wake")

    assert team.states == ["failed"]


@pytest.mark.long
def test_up_starts_a_worker_that_has_long_passed_its_health_check(fast_lab):
    team = Team(fast_lab, "mailer", **_CHECK)
    team.end(_HOUR)

    assert "Healthy" in team.ada.must("up --yes").text
    assert team.states == ["complete", "running"]

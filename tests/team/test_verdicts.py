"""In each state of a stack, all views give one verdict, and their advice ends in "Healthy"."""

import asyncio
import datetime
import re
import types
from unittest import mock

import pytest

from azure_swarm.cli.commands import page
from azure_swarm.operate import terminal
from azure_swarm.operate.health import endpoints, inspection
from azure_swarm.operate.page import history
from azure_swarm.operate.page.collector import Collector
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests.doubles import virtual_time
from tests.team import notes, one_source, outages, starting_points
from tests.team.lab import WEB
from tests.team.model import kills

_EPOCH = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC).timestamp()


@starting_points.shared
def release_site(lab, managers):
    team = one_source.Team(lab)
    team.edit("web", ports=["80:80"])
    team.ada.set("dev", managers=managers, publicPorts=["80"])
    team.release("v1")
    return team


class Story:
    """Release 1 of a site, a worker and a migration. Each public method causes a state."""

    def __init__(self, lab, managers):
        monkeypatch = lab.enter_context(pytest.MonkeyPatch.context())
        self.lab = lab
        self.team = release_site(lab, managers)
        self.ada = self.team.ada
        self.outages = outages.Outages(lab, monkeypatch)
        clock = types.SimpleNamespace(time=lambda: _EPOCH + virtual_time.get_time())
        monkeypatch.setattr(inspection, "time", clock)
        monkeypatch.setattr(endpoints, "probe_all", self._probe)

    def nothing(self):
        """Leave the release alone."""

    def restored_failure(self):
        self._fail_worker("v2")
        self._deploy_in_vain("v2")

    def failed_build(self):
        self._deploy_in_vain("typo")

    def deployed_failure(self):
        update = {"monitor": "1s", "failure_action": "pause"}
        self.team.edit("worker", deploy={"update_config": update})
        self.restored_failure()

    def failed_job(self):
        self.team.fail_migration("v2")
        self._deploy_in_vain("v2")

    def rolled_back_job(self):
        self.failed_job()
        self.ada.must("rollback --yes")

    def fixed_by_plain_pulumi(self):
        self.restored_failure()
        self.team.commit("v3")
        assert self.ada.clone("ci").pulumi(notes.PLAIN_UP).code == 0

    def first_crash(self):
        self._fail_worker("v1")
        self._pass(0, lambda: self._kill("notes_worker"))

    def crash_loop(self):
        self.first_crash()
        self._pass(30)

    def recovered_crash(self):
        self.crash_loop()
        self._fail_worker("")
        self._pass(30)

    def stopped_host(self):
        self.outages.stop("manager-2")

    def unreachable_host(self):
        self.outages.hang("manager-2")

    def deleted_host(self):
        self.outages.delete("manager-2")

    def lost_quorum(self):
        self.outages.hang("manager-1")
        self.outages.hang("manager-2")

    def stopped_jump_host(self):
        self.outages.stop(outages.JUMP)

    def sleeping(self):
        self.outages.stop("manager-0")
        self.outages.stop(outages.JUMP)

    def colleagues_update(self):
        """Freeze an update. Its state and lock are those of a running update."""
        self.team.commit("v2")
        with kills.Kill(lambda: self.lab.running()["web"] == "v2"):
            self.ada.clone("bob").run("up --yes")

    def scaled_up_by_hand(self):
        self._scale("notes_worker", 2)

    def stopped_by_hand(self):
        self._scale("notes_web", 0)

    def removed_by_hand(self):
        self.lab.wait_for(
            self._client.request("DELETE", self._find_path("notes_worker"))
        )

    @property
    def _client(self):
        return SwarmClient(self.outages.machines, list(self.outages.machines.all))

    def _find_path(self, name):
        task = self.outages.machines.swarm.objects.tasks[self.lab.tasks(name)[0]]
        return f"/services/{task['ServiceID']}"

    def _scale(self, name, replicas):
        mode = {"Replicated": {"Replicas": replicas}}
        path = self._find_path(name)
        self.lab.wait_for(
            self._client.change(path, lambda spec: spec.update(Mode=mode))
        )
        self._pass(10)

    def _fail_worker(self, version):
        self.lab.fails = lambda container: (
            container.get("Args") == ["work"]
            and self.lab.describe(container["Image"]) == version
        )

    def _deploy_in_vain(self, version):
        self.team.commit(version)
        assert self.ada.run("up --yes").code

    def _kill(self, name):
        (task,) = self.lab.tasks(name)
        self.outages.machines.swarm.objects.tasks[task]["Status"] = {
            "State": "failed",
            "Err": "task: non-zero exit (1)",
            "Timestamp": virtual_time.format_time(),
        }

    def _pass(self, seconds, first=lambda: None):
        async def run():
            first()
            for _ in range(seconds):
                await asyncio.sleep(1)
                self.outages.machines.step()

        self.lab.wait_for(run())

    async def _probe(self, urls, seconds=0):
        """Let the site respond while a running host has a task of `web`."""
        if seconds:
            await asyncio.to_thread(self._pass, 10)
        swarm = self.outages.machines.swarm
        tasks = [swarm.objects.tasks[task] for task in self.lab.tasks("notes_web")]
        is_up = any(swarm.machine_of(task["NodeID"]) for task in tasks)
        return dict.fromkeys(urls, endpoints.Answer("200" if is_up else "502", is_up))


def read_dashboard(checkout):
    shown = {}

    def collect(stack, *_arguments, **_options):
        collector = Collector(stack)
        collector.collect()
        shown.update(collector.read())
        return 0

    with mock.patch.object(
        page, "run", mock.create_autospec(page.run, side_effect=collect)
    ):
        checkout.must("page")
    return "{headline}. {release}.".format(**shown["verdict"])


def follow(story, text, options=""):
    """Do what the advice in the output of `status` says."""
    advice = text.partition("\n\n")[0]
    if "Fix " in advice:
        story.team.commit("fixed")
    commands = re.findall(r"first run '(.*?)'", advice)
    for line in re.findall(r"^> (.*)", advice, re.MULTILINE):
        commands += f"{line} {options}".split(" && ")
    for command in commands:
        story.ada.must(command.removeprefix("azure-swarm ") + " --yes", cloud=None)


_FAILED = "Serving, but the last update failed to deploy"
# The state, its number of managers, the verdict, and the exit codes of status, doctor and drift.
STATES = [
    ("nothing", 1, "Healthy. Release 1", (0, 0, 0)),
    ("restored_failure", 1, f"{_FAILED} notes_worker", (0, 0, 0)),
    ("failed_build", 1, _FAILED, (0, 0, 0)),
    ("deployed_failure", 1, "Not healthy: the failed release of", (1, 1, 1)),
    ("failed_job", 1, f"{_FAILED} notes_migrate", (0, 1, 1)),
    ("rolled_back_job", 1, "Healthy. Release 1", (0, 0, 0)),
    ("fixed_by_plain_pulumi", 1, "Healthy. Release 2", (0, 0, 0)),
    ("first_crash", 1, "Not healthy: task notes_worker.1 has exited", (0, 1, 0)),
    ("crash_loop", 1, "Not healthy: task notes_worker.1 keeps restarting", (0, 1, 1)),
    ("recovered_crash", 1, "Healthy. Release 1", (0, 0, 0)),
    ("stopped_host", 3, r"Not healthy: machine manager-2\S+ is stopped\.", (1, 1, 1)),
    ("unreachable_host", 3, r"Not healthy: host \S+ is unreachable\.", (0, 1, 1)),
    ("deleted_host", 3, r"Not healthy: machine manager-2\S+ is deleted\.", (0, 1, 1)),
    ("lost_quorum", 3, r"(Down|Not healthy): hosts .* are unreachable\.", (1, 1, 1)),
    ("stopped_jump_host", 1, "Not healthy: machine net-jump", (1, 1, 1)),
    ("sleeping", 1, r"Down: machines .* are stopped\.", (1, 1, 1)),
    ("colleagues_update", 1, "Serving, but an update is running", (0, 1, 1)),
    ("scaled_up_by_hand", 1, "Healthy. Release 1", (0, 1, 1)),
    ("stopped_by_hand", 1, r"Down: service notes_web runs 0 of 1 task\.", (1, 1, 1)),
    ("removed_by_hand", 1, "Not healthy: service notes_worker is missing", (0, 1, 1)),
]


_ON_PULUMI = ("restored_failure", "failed_build", "failed_job", "rolled_back_job")
_IN_CI = (
    "nothing",
    "restored_failure",
    "crash_loop",
    "lost_quorum",
    "colleagues_update",
)
_CASES = [
    pytest.param(
        "fast_lab", *row, id=row[0], marks=() if row[0] in _IN_CI else pytest.mark.long
    )
    for row in STATES
] + [
    pytest.param("lab", *row, id=f"{row[0]} on Pulumi", marks=pytest.mark.long)
    for row in STATES
    if row[0] in _ON_PULUMI
]


@pytest.mark.parametrize(("kind", "state", "managers", "verdict", "codes"), _CASES)
def test_all_views_agree_and_their_advice_ends_in_healthy(
    request, kind, state, managers, verdict, codes
):
    story = Story(request.getfixturevalue(kind), managers)
    ada = story.ada
    getattr(story, state)()

    # Each request would otherwise advance the swarm, so the views would see different states.
    with mock.patch.object(story.outages.machines.swarm, "step"):
        status, doctor, drift, releases = map(
            ada.run, ["status", "doctor", "drift", "releases"]
        )
        dashboard = read_dashboard(ada)
        with mock.patch.object(terminal, "is_interactive", return_value=True):
            brief = ada.run("status").stdout

    line = status.stdout.splitlines()[0]
    assert re.match(verdict, line)
    assert doctor.stdout.startswith(line)
    assert line in drift.stdout
    assert (releases.code, releases.last) == (0, line)
    assert line.startswith(dashboard)
    assert (status.code, doctor.code, drift.code) == codes
    assert ("Nothing is wrong" in doctor.text) == (
        "Healthy" in line and not doctor.code
    )
    assert ("Drift in" in drift.text) == state.endswith(("by_hand", "deleted_host"))
    assert [row for row in brief.splitlines() if len(row) > 80 and row[0] != ">"] == []
    assert "TASK" not in brief or "Healthy" not in line

    follow(story, status.stdout)
    assert ada.must("status").stdout.startswith("Healthy.")


@pytest.mark.long
def test_a_site_that_is_down_comes_before_another_problem(fast_lab):
    story = Story(fast_lab, 1)
    story.crash_loop()
    story.stopped_by_hand()

    status = story.ada.run("status").stdout
    recovery = story.ada.run("recover --yes")

    assert status.startswith(
        "Down: service notes_web runs 0 of 1 task (and 1 more problem)."
    )
    assert (recovery.code, recovery.last) == (1, status.splitlines()[0])


@pytest.mark.long
@pytest.mark.parametrize("is_killed", [True, False])
def test_the_advice_for_an_update_that_kept_the_images_releases_no_code(
    fast_lab, is_killed
):
    story = Story(fast_lab, 1)
    story.team.commit("unreleased")
    story.team.edit("worker", command=["rest"])
    fast_lab.fails = lambda container: (
        not is_killed and container.get("Args") == ["rest"]
    )
    with kills.Kill(lambda: is_killed and "'rest'" in repr(fast_lab.specs())):
        story.ada.run("up --keep-images --use-checkout --yes")
    fast_lab.fails = lambda _container: False

    advice = story.ada.run("status").stdout
    assert ("add its options" if is_killed else "with the same options") in advice
    follow(story, advice, "--keep-images --use-checkout")

    assert story.ada.must("status").stdout.startswith("Healthy.")
    assert (story.team.serving(), story.team.migrations) == ({"v1"}, ["v1"])


@pytest.mark.long
def test_a_failed_first_release_is_not_serving(fast_lab):
    team = one_source.Team(fast_lab)
    team.fail_migration("v1")

    assert "Not healthy: the first release has failed." in team.ada.run("up --yes").text


@pytest.mark.long
def test_the_dashboard_lists_what_each_release_has_changed(fast_lab, monkeypatch):
    ada = fast_lab.start({"web": WEB, "cache": {"image": "redis:7"}})
    ada.must("up --yes")
    ada.release("v2")
    shown = []
    monkeypatch.setattr(
        page, "run", lambda stack: shown.extend(history.list_releases(stack)) or 0
    )

    ada.must("page")

    assert [(one["number"], one["changed"]) for one in shown] == [
        (2, ["notes_web"]),
        (1, []),
    ]
    assert shown[0]["subject"] == ada.git("log", "-1", "--format=%s").strip()

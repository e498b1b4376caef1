"""A worker that crashes while it loads fails the release."""

import datetime
import re
import types
from unittest import mock

import pytest

from azure_swarm.components.swarm.services import worker_watch
from azure_swarm.engine_api import Service
from azure_swarm.operate.health import inspection
from tests.doubles import memory_services, virtual_time
from tests.team import notes
from tests.team.data_story import UpgradeStory
from tests.team.lab import FAST, WEB

_EPOCH = datetime.datetime(2026, 1, 1, tzinfo=datetime.UTC).timestamp()
_CRASHES = "sleep 8; exit 1"
_RESTORED = "Service 'notes_worker' was restored to its previous version."


@pytest.fixture(autouse=True)
def _clock(monkeypatch):
    """The verdict reads the hosts' virtual time."""
    clock = types.SimpleNamespace(time=lambda: _EPOCH + virtual_time.get_time())
    monkeypatch.setattr(inspection, "time", clock)


def worker(script="work", **keys):
    return {"build": "web", "entrypoint": ["sh", "-c", script], **keys}


def start(lab, services, **settings):
    ada = lab.start(services)
    ada.set("dev", **settings)
    ada.release("v1")
    return ada


def change(ada, **services):
    ada.compose(services)
    ada.commit()


def read_script(lab, stack="dev"):
    return Service(lab.specs(stack)["notes_worker"]).container["Command"][-1]


def time_command(ada, line):
    started = virtual_time.get_time()
    ada.must(line)
    return virtual_time.get_time() - started


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_a_worker_that_crashes_while_it_loads_is_restored(request, kind):
    lab = request.getfixturevalue(kind)
    ada = start(lab, {"worker": worker()})
    change(ada, worker=worker(_CRASHES))

    ours = ada.run("up --yes")
    plain = ada.pulumi(notes.PLAIN_UP)

    assert ours.code
    assert plain.code
    assert _RESTORED in ours.text
    assert _RESTORED in plain.text
    assert read_script(lab) == "work"


@pytest.mark.long
def test_only_built_workers_are_watched_and_all_at_once(fast_lab):
    services = {
        "worker": worker(),
        "mailer": worker(),
        "monitored": worker(deploy=FAST),
        "checked": worker(healthcheck={"test": "true"}),
        "checked-image": {"build": "api"},
        "pulled": {"image": "redis:8"},
        "job": notes.JOB,
        "once": worker("exit 0", restart="no"),
    }
    dockerfile = {"api/Dockerfile": "FROM scratch\nHEALTHCHECK CMD true\n"}
    ada = fast_lab.start(services, notes.make_context("api") | dockerfile)
    ada.release("v1")
    ada.code("v2")

    release = time_command(ada, "up --yes")
    resources = ada.pulumi("stack export -s dev").json["deployment"]["resources"]
    inputs = [resource.get("inputs", {}) for resource in resources]

    watched = {one["name"] for one in inputs if one.get("watchSeconds")}
    assert watched == {"notes_worker", "notes_mailer"}
    assert 20 < release < 40


@pytest.mark.long
def test_a_new_watch_changes_no_worker_and_keeps_a_rollback(fast_lab):
    with mock.patch.object(worker_watch, "find_seconds", return_value=None):
        ada = start(fast_lab, {"worker": worker()})
        ada.release("v2")
        ada.must("rollback --yes")
    before = fast_lab.specs()["notes_worker"], fast_lab.tasks("notes_worker")

    seconds = time_command(ada, "up --yes")

    assert (fast_lab.specs()["notes_worker"], fast_lab.tasks("notes_worker")) == before
    assert fast_lab.running() == {"worker": "v1"}
    assert seconds < 5


@pytest.mark.long
def test_the_watch_of_an_upgrade_is_no_drift_and_applies_to_the_next_release(lab):
    story = UpgradeStory(lab, worker=worker(volumes=[]))
    ada = story.ada
    tasks = lab.tasks("notes_worker")
    story.consent()

    upgraded = ada.must("up --yes")
    ada.must("drift")
    change(ada, worker=worker(_CRASHES))

    # The image is built once more, but its service does not change.
    assert "service notes_worker" not in upgraded.text
    assert "Rollout" not in upgraded.text
    assert lab.tasks("notes_worker") == tasks
    assert _RESTORED in ada.run("up --yes").text


@pytest.mark.long
def test_a_rollback_does_not_wait_for_a_watch(fast_lab):
    ada = start(fast_lab, {"worker": worker()})
    ada.release("v2")

    assert time_command(ada, "rollback --yes") < 20


def start_promoted(lab, services):
    """Promote v1, and release v2 to `test`. `SCRIPT` then crashes only in `prod`."""
    ada = lab.start(services, {".env": "SCRIPT=work"}, ("test", "prod"))
    for stack in ("test", "prod"):
        ada.set(stack, variables={"SCRIPT": "work"})
    ada.release("v1", "test")
    ada.must("promote --from test -s prod --yes")
    ada.set("prod", variables={"SCRIPT": _CRASHES})
    ada.release("v2", "test")
    return ada


@pytest.mark.long
def test_a_promoted_worker_is_watched(fast_lab):
    ada = start_promoted(fast_lab, {"worker": worker("${SCRIPT}")})

    promoted = ada.run("promote --from test -s prod --yes")

    assert promoted.code
    assert _RESTORED in promoted.text
    assert fast_lab.running("prod") == {"worker": "v1"}


@pytest.mark.long
def test_a_worker_of_a_preview_environment_is_watched(lab):
    labels = {
        "traefik.http.routers.notes.rule": "Host(`notes.acme.com`)",
        "traefik.http.services.notes.loadbalancer.server.port": "80",
    }
    site = {**WEB, "deploy": {**FAST, "labels": labels}}
    services = {"web": site, "worker": worker()}
    ada = start(lab, services, sites="true", publicPorts=[80, 443])
    ada.must("branch up pr-1")
    change(ada, web=site, worker=worker(_CRASHES))

    updated = ada.run("branch up pr-1")

    assert updated.code
    assert "a new task crashed within 20 s" in updated.text


# The slow rollout of `web` keeps the update running until the worker has crashed repeatedly.
_SLOW = {"build": "web", "deploy": {"update_config": {"monitor": "90s"}}}
_FAILING = (
    "The update was applied, but service notes_worker is failing; "
    "tasks report: task: non-zero exit (1)."
)
_ROLLBACK = "To return to release 1, run 'azure-swarm rollback"


def change_late(ada, script, **keys):
    """Change `web`, and give the worker a script that the update does not watch."""
    ada.code("v2")
    change(ada, web=_SLOW, worker=worker(script, deploy=FAST, **keys))


def test_a_late_crash_is_quoted_and_the_advised_rollback_ends_it(fast_lab):
    ada = start(fast_lab, {"web": _SLOW, "worker": worker()})
    change_late(ada, _CRASHES)

    updated = ada.run("up --yes --json")
    rollback = re.search(r"release 1, run 'azure-swarm (.*?)'", updated.text)[1]
    rolled_back = ada.must(f"{rollback} --yes", cloud=None)

    assert updated.code == 1
    assert _FAILING in updated.text
    assert updated.json["error"] == _FAILING
    assert rolled_back.last.startswith("Healthy. Release 1,")
    assert read_script(fast_lab) == "work"


def test_the_quote_has_the_error_of_a_backtrace_but_no_secret(fast_lab):
    keys = {"environment": {"TOKEN": "${TOKEN}"}, "secrets": ["key"]}
    services = {"web": _SLOW, "worker": worker(_CRASHES, deploy=FAST, **keys)}
    secrets = {"key": {"file": "key.txt"}}
    ada = fast_lab.start(services, {"key.txt": "from-a-file\n"}, secrets=secrets)
    ada.must("pulumi config set -s dev --secret --path variables.TOKEN from-a-setting")
    ada.git("add", "--force", "key.txt")
    ada.commit()
    error = "app.rb:3:in 'boot': from-a-file or from-a-setting is invalid (KeyError)\n"
    log = (error + "\tfrom lib.rb:9:in 'load'\n" * 80).encode()

    with mock.patch.object(memory_services.Objects, "get_log", return_value=log):
        first = ada.run("up --yes")

    assert first.code == 1
    assert "'boot': [secret] or [secret] is invalid (KeyError)" in first.text
    assert "from-a-" not in first.text
    assert "rollback" not in first.text


@pytest.mark.long
def test_a_rollback_is_not_advised_for_a_service_that_it_would_keep(fast_lab):
    ada = start(fast_lab, {"web": _SLOW})
    change_late(ada, _CRASHES)

    updated = ada.run("up --yes")

    assert updated.code == 1
    assert _FAILING in updated.text
    assert "rollback" not in updated.text


@pytest.mark.long
def test_a_rollback_is_not_advised_after_the_first_release(fast_lab):
    ada = fast_lab.start({"web": _SLOW, "worker": worker(deploy=FAST)})
    ada.code("broken")
    assert ada.run("up --yes").code
    change_late(ada, _CRASHES)

    updated = ada.run("up --yes")

    assert _FAILING in updated.text
    assert "rollback" not in updated.text


@pytest.mark.long
def test_an_untouched_service_fails_each_update_until_it_is_fixed(fast_lab):
    services = {
        "web": _SLOW,
        "worker": {**worker(_CRASHES, deploy=FAST), "build": "api"},
    }
    ada = fast_lab.start(services, notes.make_context("api"))
    ada.commit()
    assert ada.run("up --yes").code == 1

    ada.code("v2")
    untouched = ada.run("up --yes")
    change(ada, web=_SLOW, worker=worker(deploy=FAST))
    fixed = ada.must("up --yes")

    assert "Not healthy: task notes_worker.1 keeps restarting" in untouched.text
    assert untouched.code == 1
    assert fixed.last.startswith("Healthy.")


def test_tasks_that_exit_with_0_fail_no_update(fast_lab):
    ada = start(fast_lab, {"web": _SLOW, "worker": worker()})
    change_late(ada, "sleep 8; exit 0")

    updated = ada.must("up --yes")

    assert "keeps restarting: it has ended" in updated.text
    assert "is failing" not in updated.text


@pytest.mark.long
def test_a_late_crash_fails_a_promotion(fast_lab):
    services = {"web": _SLOW, "worker": worker("${SCRIPT}", deploy=FAST)}
    ada = start_promoted(fast_lab, services)

    promoted = ada.run("promote --from test -s prod --yes")
    ada.must("rollback -s prod --yes")

    assert promoted.code == 1
    assert _FAILING in promoted.text
    assert f"{_ROLLBACK} -s prod" in promoted.last
    assert read_script(fast_lab, "prod") == "work"


def test_a_repeated_update_fails_while_a_service_is_failing(fast_lab):
    slow = {"build": "web", "deploy": {"update_config": {"monitor": "90s"}}}
    ada = fast_lab.start({"web": slow, "worker": worker(deploy=FAST)})
    ada.write(
        "blog/compose.yaml", "services: {web: {image: 'nginx:1', ports: ['80:80']}}"
    )
    ada.set("dev", applications=["notes=../compose.yaml", "blog=../blog/compose.yaml"])
    ada.release("v1")
    ada.code("v2")
    change(ada, web=slow, worker=worker(_CRASHES, deploy=FAST))

    first = ada.run("up --yes")
    second = ada.run("up --yes")
    other = ada.run("up blog --yes")

    assert (first.code, second.code, other.code) == (1, 1, 0)
    assert "service notes_worker is failing" in second.text
    assert "To return to release" in first.text
    assert "To return to release" not in second.text
    assert "Not healthy" in other.text

"""A worker that crashes while it loads fails the release."""

import datetime
import types

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.operate.health import inspection
from tests.doubles import virtual_time
from tests.team import notes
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


def test_raising_the_version_changes_no_worker_and_keeps_a_rollback(fast_lab):
    ada = start(fast_lab, {"worker": worker()}, defaultsVersion=2)
    ada.release("v2")
    ada.must("rollback --yes")
    before = fast_lab.specs()["notes_worker"], fast_lab.tasks("notes_worker")
    ada.set("dev", defaultsVersion=3)

    seconds = time_command(ada, "up --yes")

    assert (fast_lab.specs()["notes_worker"], fast_lab.tasks("notes_worker")) == before
    assert fast_lab.running() == {"worker": "v1"}
    assert seconds < 5


def test_a_rollback_does_not_wait_for_a_watch(fast_lab):
    ada = start(fast_lab, {"worker": worker()})
    ada.release("v2")

    assert time_command(ada, "rollback --yes") < 20


def test_a_promoted_worker_is_watched(fast_lab):
    script = "${SCRIPT}"
    ada = fast_lab.start(
        {"worker": worker(script)}, {".env": "SCRIPT=work"}, ("test", "prod")
    )
    for stack in ("test", "prod"):
        ada.set(stack, variables={"SCRIPT": "work"})
    ada.release("v1", "test")
    ada.must("promote --from test -s prod --yes")
    ada.set("prod", variables={"SCRIPT": _CRASHES})
    ada.release("v2", "test")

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

"""The first line of `status` is true after releases, failures, rollbacks and outages."""

import json

import pytest

from azure_swarm.operate.stack import takeover
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.releases import storage
from tests.team import notes, outages, starting_points
from tests.team.lab import WEB


@pytest.fixture
@starting_points.shared
def ada(fast_lab):
    """Ada has released v1 of `api`, a job, and `web`."""
    web = {**WEB, "depends_on": ["api"]}
    services = {"api": notes.API, "web": web, "migrate": notes.JOB}
    checkout = fast_lab.start(services, notes.make_context("api"))
    checkout.set("dev", workers=1)
    checkout.release("v1")
    return checkout


def read_line(checkout):
    return checkout.run("status").stdout.splitlines()[0]


def read_commit(checkout):
    return checkout.git("rev-parse", "HEAD").strip()[:10]


def open_client(checkout):
    manager, _worker = checkout.must("status --json").json["nodes"]
    return SwarmClient(checkout.lab.machines["dev"], [manager["name"]])


def test_the_line_follows_a_release_a_rollback_and_a_failed_fix(ada):
    first = read_commit(ada)
    ada.release("v2")
    assert read_line(ada) == f"Healthy. Release 2, commit {read_commit(ada)}."

    ada.must("rollback --yes")
    assert read_line(ada) == f"Healthy. Release 1, commit {first}."
    report = ada.must("status --json").json
    assert (report["healthy"], report["release"], report["commit"][:10]) == (
        True,
        1,
        first,
    )

    ada.code("typo")
    assert ada.run("up --yes").code
    verdict, _why, advice, *_ = ada.must("status").stdout.splitlines()
    assert verdict.startswith("Serving, but the last update failed to deploy")

    ada.code("fixed")
    ada.must(advice.removeprefix("> azure-swarm") + " --yes", cloud=None)
    assert read_line(ada).startswith("Healthy.")


@pytest.mark.long
def test_a_partly_failed_release_is_not_healthy_until_it_is_rolled_back(
    ada, monkeypatch
):
    release = f"Release 1, commit {read_commit(ada)}"
    ada.code("v2", "api")
    ada.code("broken")
    assert ada.run("up --yes").code

    line = read_line(ada)
    assert line.startswith("Serving, but the last update failed to deploy")
    assert line.endswith(f"{release}, except for notes_api.")

    assert "azure-swarm rollback" in ada.must("releases").text
    with monkeypatch.context() as running_update:
        running_update.setattr(takeover, "was_interrupted", lambda _export: True)
        assert "azure-swarm rollback" not in ada.must("releases").text

    ada.must("rollback --yes --service migrate")
    assert read_line(ada) == f"Healthy. {release}."


@pytest.mark.long
def test_applications_at_different_releases_are_listed(ada):
    first = read_commit(ada)
    ada.set("dev", applications=["notes=../compose.yaml", "wiki=../wiki.yaml"])
    ada.write("wiki.yaml", json.dumps({"services": {"web": {"image": "nginx:1"}}}))
    ada.release("v2")

    ada.must("rollback --yes --application notes")

    assert read_line(ada) == (
        f"Healthy. Releases 1 (notes, commit {first}) "
        f"and 2 (wiki, commit {read_commit(ada)})."
    )
    assert ada.must("status --json").json["release"] is None


@pytest.mark.long
def test_a_service_that_was_stopped_or_removed_by_hand_is_not_healthy(ada):
    client = open_client(ada)
    services = ada.lab.wait_for(client.request("GET", "/services"))
    (web,) = [service for service in services if service["Spec"]["Name"] == "notes_web"]
    path = f"/services/{web['ID']}"
    stopped = {"Mode": {"Replicated": {"Replicas": 0}}}

    ada.lab.wait_for(client.change(path, lambda spec: spec.update(stopped)))
    assert read_line(ada).startswith("Not healthy: service notes_web runs 0 of 1 task.")

    ada.lab.wait_for(client.request("DELETE", path))
    assert read_line(ada).startswith("Not healthy: service notes_web is missing.")


@pytest.mark.long
def test_a_lost_host_is_the_main_reason(ada, monkeypatch):
    outage = outages.Outages(ada.lab, monkeypatch)
    worker = outage.find_record("worker-0").name
    manager = outage.find_record("manager-0").name

    outage.hang("worker-0")
    assert read_line(ada).startswith(f"Not healthy: host {worker} is unreachable.")

    outage.hang("manager-0")
    assert read_line(ada) == (
        f"Not healthy: hosts {manager}, {worker} are unreachable. Release unknown."
    )


@pytest.mark.long
def test_a_record_of_another_format_does_not_hide_the_tables(ada, monkeypatch):
    monkeypatch.setattr(storage, "FORMAT", 0)

    text = ada.run("status").text

    assert "Not healthy: the release record cannot be read. Release unknown." in text
    assert "notes_web.1" in text

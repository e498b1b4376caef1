"""Commands that change a stack show a summary, and end with the verdict."""

import os

import pytest

from azure_swarm.operate.health import endpoints
from tests.doubles import memory_volumes
from tests.team import notes, outages
from tests.team.lab import WEB

SERVICES = {"web": WEB | {"ports": ["80:80"]}, "db": notes.DATABASE}


def start(lab):
    ada = lab.start(SERVICES, volumes=notes.VOLUMES)
    ada.release("v1")
    return ada


def respond(monkeypatch, answer):
    async def probe(urls, _seconds=0):
        return dict.fromkeys(urls, answer)

    monkeypatch.setattr(endpoints, "probe_all", probe)


@pytest.fixture
def ada(fast_lab, monkeypatch):
    """Ada has released v1, and has taken a backup."""
    respond(monkeypatch, endpoints.Answer("200 OK", True))
    checkout = start(fast_lab)
    backup = {"notes_data": memory_volumes.Folder([-1])}
    fast_lab.machines["dev"].volumes.read_backup = lambda: backup
    checkout.must("backup")
    checkout.code("v2")
    return checkout


def test_a_success_ends_with_the_first_line_of_status(ada):
    released = ada.must("up --yes")
    rolled_back = ada.must("rollback --yes")
    restored = ada.must("restore data --yes")

    assert released.last.startswith("Healthy. Release 2,")
    assert released.text.count("Release 2") == 1
    assert rolled_back.last.startswith("Healthy. Release 1,")
    assert restored.last == ada.must("status").stdout.splitlines()[0]
    assert "Rollout   notes_web: updated" in rolled_back.text
    assert "notes_db" not in rolled_back.text


def test_an_applied_change_is_no_success_while_a_url_fails(ada, monkeypatch):
    respond(monkeypatch, endpoints.Answer("502 Bad Gateway", False))

    released = ada.run("up --yes")
    rolled_back = ada.run("rollback --yes")
    restored = ada.run("restore data --yes")

    assert (released.code, rolled_back.code, restored.code) == (1, 1, 1)
    assert "The update was applied, but" in released.text
    assert "The rollback was applied, but" in rolled_back.text
    assert "The restore was applied, but" in restored.text
    assert "\nDown: " in rolled_back.text
    assert ada.lab.running()["web"] == "v1"
    assert ada.lab.machines["dev"].volumes.read_disk("notes_data")[0] == -1


def respond_late(monkeypatch):
    """Respond only to a probe that waits for the load balancer, and list how long each may wait."""
    waits = []

    async def probe(urls, seconds=0):
        waits.append(seconds)
        closed = endpoints.Answer("closed", False, responded=False)
        answer = endpoints.Answer("200 OK", True) if seconds >= 15 else closed
        return dict.fromkeys(urls, answer)

    monkeypatch.setattr(endpoints, "probe_all", probe)
    return waits


@pytest.mark.long
def test_a_failed_update_waits_until_the_load_balancer_uses_the_restored_service(
    ada, monkeypatch
):
    ada.lab.fails = lambda container: ada.lab.describe(container["Image"]) == "v2"
    waits = respond_late(monkeypatch)

    failed = ada.run("up --yes")

    assert failed.code == 1
    assert failed.last.startswith("Serving, but the last update failed to deploy")
    waits.clear()
    assert "Down: " in ada.run("drift").text
    assert not any(waits)


@pytest.mark.long
def test_an_incomplete_rollback_ends_with_the_verdict(ada):
    ada.must("up --yes")
    ada.lab.fails = lambda container: ada.lab.describe(container["Image"]) != "v2"

    rolled_back = ada.run("rollback --yes")
    verdict = ada.run("status").stdout.splitlines()[0]

    assert rolled_back.code == 1
    assert "The rollback to release 1 is incomplete." in rolled_back.text
    assert rolled_back.last == verdict
    assert not verdict.startswith("Healthy")


@pytest.mark.long
def test_a_failed_update_does_not_wait_for_a_url_whose_host_is_down(ada, monkeypatch):
    outages.Outages(ada.lab, monkeypatch).hang("manager-0")
    waits = respond_late(monkeypatch)

    failed = ada.run("up --yes")

    assert failed.last.startswith("Down: host manager-0-")
    assert waits == [0]


@pytest.mark.long
def test_a_restore_whose_service_does_not_start_ends_with_the_verdict(ada):
    ada.lab.fails = lambda _container: True

    restored = ada.run("restore data --yes")

    assert restored.code == 1
    assert "Volume notes_data now contains the files of" in restored.text
    assert restored.last.startswith(("Not healthy: ", "Down: "))


@pytest.mark.parametrize(
    "kind", ["fast_lab", pytest.param("lab", marks=pytest.mark.long)]
)
def test_down_shows_its_plan_and_asks_before_it_deletes(request, kind):
    ada = start(request.getfixturevalue(kind))

    declined = ada.run("down", answer="no")
    assert (declined.code, ada.lab.running()["web"]) == (1, "v1")
    destroyed = ada.must("down", answer="yes")

    (plan,) = destroyed.asked
    assert "Delete    service notes_db\n" in plan
    assert "Delete    host manager-0" in plan
    assert "ResourceGroup" in plan
    assert "VM deleted" in destroyed.stdout
    assert "not deleted" not in destroyed.stdout
    assert destroyed.last == "Destroyed stack dev."
    assert not ada.lab.machines
    assert ada.pulumi("stack export -s dev").code == 0


@pytest.mark.long
def test_down_works_with_invalid_settings(fast_lab):
    ada = start(fast_lab)
    ada.set("dev", managers="two")

    ada.must("down --yes")

    assert not fast_lab.machines


def test_a_full_disk_does_not_hide_a_release(ada, monkeypatch):
    write = os.write

    def lose_events(descriptor, data):
        # On a full disk, Pulumi ignores the failed writes of its output.
        is_log = os.readlink(f"/proc/self/fd/{descriptor}").endswith(".events")
        return len(data) if is_log else write(descriptor, data)

    monkeypatch.setattr(os, "write", lose_events)

    text = ada.must("up --yes").text

    assert ada.lab.running()["web"] == "v2"
    assert "Nothing changed" not in text
    assert "log is incomplete. The disk may be full." in text

"""An update whose snapshot Azure refuses changes no stored data, but can still deploy a fix."""

from unittest import mock

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from tests.team import notes
from tests.team.lab import WEB

_SERVICES = {"db": notes.DATABASE, "migrate": notes.JOB, "web": WEB}
_REFUSAL = "no snapshot could undo that"


def start(lab, services):
    ada = lab.start(services, volumes=notes.VOLUMES)
    ada.release("v1")
    return ada


def refuse_snapshots():
    error = kit.ResourceError("Azure responds with 429: too many requests.")
    return mock.patch.object(ManagedDisk, "take_snapshot", side_effect=error)


def test_a_migration_waits_for_its_snapshot_or_for_consent(fast_lab):
    ada = start(fast_lab, _SERVICES)
    ada.code("v2")

    with refuse_snapshots():
        refused = ada.run("up --yes")
        assert fast_lab.running()["migrate"] == "v1"
        ada.set("dev", allowDataLoss=["notes_data"])
        ada.must("up --yes")

    assert refused.code == 1
    assert 'allowDataLoss to ["notes_data"]' in " ".join(refused.text.split())
    assert fast_lab.running()["migrate"] == "v2"


@pytest.mark.long
def test_a_database_keeps_its_image_until_a_snapshot_succeeds(fast_lab):
    ada = start(fast_lab, {"db": notes.DATABASE})
    tasks = fast_lab.tasks("notes_db")
    ada.compose({"db": notes.DATABASE | {"image": "mysql:9.5"}}, volumes=notes.VOLUMES)

    with refuse_snapshots():
        assert _REFUSAL in " ".join(ada.run("up --yes").text.split())

    assert fast_lab.tasks("notes_db") == tasks
    ada.must("up --yes")
    assert fast_lab.tasks("notes_db") != tasks


def test_a_fix_and_a_rollback_need_no_snapshot(fast_lab):
    job = {"image": "flyway:1", "deploy": {"mode": "replicated-job"}}
    ada = start(fast_lab, _SERVICES | {"migrate": job})

    with refuse_snapshots():
        ada.release("v2")
        assert fast_lab.running()["web"] == "v2"
        ada.must("rollback --yes")

    assert fast_lab.running()["web"] == "v1"

"""The snapshot "before this update" precedes every task that the update starts."""

import pytest

from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from tests.team import notes
from tests.team.lab import WEB

_SERVICES = {"db": notes.DATABASE, "web": WEB}
_AFTER_JOB = {"migrate": {"condition": "service_completed_successfully"}}
_MIGRATING = {
    "db": notes.DATABASE,
    "migrate": notes.JOB,
    "web": {**WEB, "volumes": ["uploads:/uploads"], "depends_on": _AFTER_JOB},
}
_VOLUMES = {"data": {}, "uploads": {}}


def list_tasks(lab):
    return set(lab.machines["dev"].swarm.objects.tasks)


@pytest.fixture
def snapshots(fast_lab, monkeypatch):
    """For each snapshot, the ids of the tasks that existed when Azure completed it."""
    seen = []
    take_snapshot = ManagedDisk.take_snapshot

    async def observe(disk, snapshot_id):
        snapshot = await take_snapshot(disk, snapshot_id)
        seen.append(list_tasks(fast_lab))
        return snapshot

    monkeypatch.setattr(ManagedDisk, "take_snapshot", observe)
    return seen


def test_the_snapshot_precedes_a_migration_job(fast_lab, snapshots):
    ada = fast_lab.start(_MIGRATING, volumes=_VOLUMES)
    ada.release("v1")
    tasks = list_tasks(fast_lab)
    ada.must("up --yes")
    assert (snapshots, list_tasks(fast_lab)) == ([], tasks)

    ada.release("v2")

    assert snapshots == [tasks]


@pytest.mark.long
def test_the_snapshot_precedes_a_new_job(fast_lab, snapshots):
    ada = fast_lab.start(_SERVICES, volumes=_VOLUMES)
    ada.release("v1")
    tasks = list_tasks(fast_lab)
    ada.compose({**_SERVICES, "migrate": notes.JOB}, volumes=_VOLUMES)

    ada.must("up --yes")

    assert snapshots == [tasks]


def test_a_service_without_volumes_waits_in_a_release_and_a_rollback(
    fast_lab, snapshots
):
    ada = fast_lab.start(_SERVICES, volumes=_VOLUMES)
    ada.release("v1")
    before_release = list_tasks(fast_lab)
    ada.release("v2")
    before_rollback = list_tasks(fast_lab)

    ada.must("rollback --yes")

    assert snapshots == [before_release, before_rollback]

"""Refused releases and failovers, under the invariants of tests/simulation/data."""

import pytest

from azure_swarm.sandbox.types import disks
from tests.simulation.data import site
from tests.simulation.data.program import Service
from tests.simulation.test_data_stories import Story


@pytest.mark.long
def test_a_release_serves_its_code_and_the_old_uploads_after_the_advice():
    story = Story(site=site.Site())
    story.edit(site=site.Site(version=2))

    story.stage.up()
    story.stage.follow_advice()
    story.up()

    assert len(story.volumes.visitor.uploads) == 2


def test_a_failover_that_would_leave_a_bind_mount_changes_nothing():
    story = Story(Service("db", ("data:/data", "/srv/files:/logs")), managers=3)
    story.world.hang_storage(disks.Fault.NONE)
    story.world.pass_time(20)

    assert story.stage.recover("manager-1") == 1

    assert story.stage.problems == []
    assert story.stage.outcomes["refused recover without a change"] == 1


def test_a_paused_service_does_not_follow_the_disk_away_from_its_bind_mount():
    story = Story(Service("db", ("data:/data", "/srv/files:/logs")))
    story.world.after(0, "detach_by_hand")
    story.world.pass_time(20)
    story.world.fail_attachment()
    assert "AcquireDiskLeaseFailed" in story.fail()

    assert story.stage.recover("worker-0") == 1
    assert "has folder '/srv/files'" in story.fail(storage_host="worker-0")
    story.up(storage_host="manager-0")


def test_a_volume_is_not_mounted_again_while_the_host_with_its_files_is_replaced():
    db = Service("db", ("logs:/logs",), 2, "node.role == worker")
    story = Story(db, workers=2, previews=True)
    story.up(db={"mounts": ()}, allowed=("shop_logs",))
    story.resize("worker-0")

    refusal = story.fail(db={"mounts": db.mounts}, allowed=())

    assert "volume 'shop_logs' on node 'worker-0" in refusal
    assert story.stage.outcomes["refused up without a change"] == 1
    story.up(sizes=())

"""Edits and mishaps that once lost data or stopped a database, on the whole program.

The laws of tests/simulation/data hold after each `up`.
"""

import contextlib
import copy
import dataclasses
import functools

import pytest

from azure_swarm.engine_api import constraints, disk
from azure_swarm.sandbox.types import disks
from tests import variations
from tests.doubles import virtual_time
from tests.simulation import scenarios
from tests.simulation.data import environment, judge
from tests.simulation.data.program import TIE, UNNAMED, Plan, Service

_DATA = ("data:/data",)
_DB = Service("db", _DATA)
_WEB = Service("web", replicas=2)
_WORKER = "node.role == worker"
_ALLOWED = ("shop_data",)


@functools.cache
def _deploy(plan):
    """Return an environment for stories to copy, and the time at which it was ready."""
    virtual_time.set_time(scenarios.START)
    return environment.deploy(plan), virtual_time.get_time()


class Story:
    def __init__(self, db=_DB, web=_WEB, **hosts):
        deployed, time = _deploy(Plan(db, web, **hosts))
        virtual_time.set_time(time)
        self.stage = copy.deepcopy(deployed)
        self.world = self.stage.world
        self.volumes = self.world.volumes

    def edit(self, db=None, web=None, **changes):
        plan = self.stage.plan
        changes["db"] = dataclasses.replace(plan.db, **db or {})
        changes["web"] = dataclasses.replace(plan.web, **web or {})
        self.stage.plan = dataclasses.replace(plan, **changes)

    def resize(self, host):
        self.stage.plan = self.stage.plan.resize(host)

    def up(self, **edit):
        """Deploy an edit, which must end well."""
        self.edit(**edit)
        assert self.stage.up() == 0, self.stage.errors
        assert judge.find_problems(self.stage) == []

    def fail(self, **edit):
        """Return the errors of an edit that must not end well."""
        self.edit(**edit)
        assert self.stage.up() == 1
        assert self.volumes.problems == []
        return "\n".join(self.stage.errors)

    def list_hosts(self, service):
        return [host for host, _ in self.volumes.list_running(service)]

    def read_spec(self, service):
        specs = self.world.swarm.objects.list_specs()
        return next(spec for spec in specs if spec["Name"] == service)

    @contextlib.contextmanager
    def keeping(self, service="shop_db", later=""):
        """Hold that a service reads its present rows in the end, perhaps by another name."""
        rows = self.volumes.read(service)
        yield
        assert self.volumes.read(later or service)[: len(rows)] == rows


def test_two_copies_are_refused_until_somebody_chooses():
    story = Story()
    story.up(db={"constraint": _WORKER}, allowed=_ALLOWED)
    story.up(allowed=())
    (worker,) = story.list_hosts("shop_db")
    first_rows = story.volumes.read_disk("shop_data")

    with story.keeping():
        story.resize("worker-0")
        refusal = story.fail(storage_host="worker-0")
        story.up(allowed=_ALLOWED)

    assert f"separate files on {worker} and on the data disk" in refusal
    assert first_rows in [folder.rows for folder in story.volumes.disk.values()]


def test_a_volume_that_loses_its_driver_opts_is_copied():
    story = Story(dataclasses.replace(_DB, constraint=TIE), bound=("data",))

    with story.keeping():
        story.up(bound=())
        story.resize("manager-0")
        story.up()


@pytest.mark.parametrize(
    "fault", variations.first([disks.Fault.NONE, disks.Fault.ZONE]), ids=str
)
def test_a_storage_manager_that_hangs_is_replaced(fault):
    story = Story(managers=3)

    with story.keeping():
        story.world.hang_storage(fault)
        story.world.pass_time(20)
        story.resize("manager-0")
        story.up()


def test_the_disk_leaves_a_zone_that_stays_down():
    story = Story(workers=2, storage_host="worker-0")

    with story.keeping():
        story.world.hang_storage(disks.Fault.ZONE)
        story.world.pass_time(20)
        story.edit(storage_host="worker-1")
        assert story.stage.up() == 0, story.stage.errors


def test_a_storage_worker_that_hangs_is_replaced_at_the_second_try():
    story = Story(workers=2, storage_host="worker-0")

    with story.keeping():
        story.world.hang_storage(disks.Fault.NONE)
        story.world.pass_time(20)
        story.world.refusals = 1
        story.resize("worker-0")
        assert "SkuNotAvailable" in story.fail()
        story.resize("worker-0")
        story.up()


def test_a_silent_storage_host_holds_what_it_held():
    story = Story(workers=2, storage_host="worker-0")
    story.world.hang_storage(disks.Fault.NONE)
    story.world.pass_time(20)

    story.fail(db={"constraint": "node.role == manager"})

    assert story.list_hosts("shop_db") == []


def test_a_renamed_service_does_not_start_away_from_the_disk():
    story = Story()

    with story.keeping():
        refusal = story.fail(db={"name": "db2", "constraint": _WORKER})
        story.up(db={"name": "db", "constraint": ""})

    assert "'shop_db2' leaves the files of volume 'shop_data' behind" in refusal


@pytest.mark.parametrize("constraint", variations.first(["", TIE]))
@pytest.mark.parametrize("key", variations.first(["update_config", "rollback_config"]))
def test_a_database_with_start_first_outlives_an_update_and_its_host(key, constraint):
    db = dataclasses.replace(_DB, start_first=key, constraint=constraint)
    story = Story(db, storage_host="worker-0")

    with story.keeping():
        story.up(db={"variable": 1})
        story.world.lose_storage()
        story.stage.refresh()
        story.up()


def test_a_database_off_the_disk_stays_on_its_host_also_under_another_name():
    db = dataclasses.replace(_DB, start_first="update_config", constraint=_WORKER)
    story = Story(db, workers=2)
    hosts = story.list_hosts("shop_db")

    with story.keeping(later="shop_db2"):
        story.up(db={"variable": 1})
        story.up(db={"name": "db2"})

    assert story.list_hosts("shop_db2") == hosts
    assert [constraints.find_pin(story.read_spec("shop_db2"))] == hosts
    assert story.stage.up() == 0
    assert story.stage.pulumi.changes == []


def test_a_new_database_does_not_begin_on_a_host_that_the_same_update_deletes():
    story = Story(Service("db"))
    story.resize("worker-0")

    story.up(db={"mounts": _DATA, "constraint": _WORKER})

    assert len(story.list_hosts("shop_db")) == 1


def test_a_host_does_not_go_with_what_the_same_update_has_written_there():
    story = Story(workers=2)
    story.resize("worker-1")

    refusal = story.fail(web={"mounts": ("logs:/logs",), "replicas": 3})

    assert "has volume 'shop_logs' on node 'worker-1-" in refusal
    assert judge.find_problems(story.stage) == []


def test_a_volume_without_a_name_outlives_its_task_and_its_host():
    story = Story(Service("db", (UNNAMED,)))

    with story.keeping():
        story.resize("manager-0")
        story.up(db={"variable": 1})


def test_a_first_start_that_fails_after_a_move_is_not_rolled_back_to_the_pause():
    story = Story(dataclasses.replace(_DB, rolls_back=True), Service("web", replicas=0))

    with story.keeping():
        story.world.fail_task()
        story.edit(storage_host="worker-0")
        assert story.stage.up() == 0

    assert story.volumes.failing_tasks == 0


def test_a_service_that_gives_up_a_shared_volume_runs_as_it_is_written():
    story = Story(web=Service("web", _DATA))

    with story.keeping():
        refusal = story.fail(web={"mounts": (), "replicas": 3})
        story.up(allowed=_ALLOWED)

    assert "'shop_web' has files at /data" in refusal
    web = story.read_spec("shop_web")
    assert web["Mode"] == {"Replicated": {"Replicas": 3}}
    assert not disk.follows(web)


def test_a_new_reader_does_not_stop_the_writer_of_a_folder():
    web = Service("web", ("logs:/logs",), replicas=2)
    story = Story(web=web, bound=("data",))

    story.up(web={"mounts": ("logs:/logs", "data:/data:ro")})

    assert len(story.list_hosts("shop_db")) == 1


def test_an_edit_whose_copy_failed_is_taken_back():
    web = Service("web", ("logs:/logs",), replicas=2, constraint="node.role == manager")
    story = Story(web=web)
    story.volumes.failing_copies = 9

    assert "is not copied" in story.fail(web={"replicas": 1})
    story.up(web={"replicas": 2})

    assert len(story.list_hosts("shop_web")) == 2
    assert not disk.follows(story.read_spec("shop_web"))


def test_a_copy_that_fails_on_another_host_leaves_no_other_service_stopped():
    story = Story(web=Service("web", ("logs:/logs",), constraint=_WORKER))
    story.volumes.failing_copies = 1

    with story.keeping():
        assert "is not copied" in story.fail(web={"constraint": ""})


def test_replicas_that_are_tied_to_the_storage_host_share_the_disk():
    story = Story()
    rows = story.volumes.read("shop_db")

    refusal = story.fail(db={"replicas": 2})
    story.resize("manager-0")
    story.up(db={"constraint": TIE})

    assert f"by adding the constraint '{TIE}'" in refusal
    running = story.volumes.list_running("shop_db")
    seen = [container.mounts[0].folder.rows[: len(rows)] for _, container in running]
    assert seen == [rows, rows]


def test_the_disk_can_move_after_a_volume_has_left_it():
    story = Story(workers=2)
    story.up(db={"replicas": 3}, allowed=_ALLOWED)

    story.up(storage_host="worker-1", allowed=())

    assert len(story.list_hosts("shop_db")) == 3


def test_a_disk_that_somebody_has_detached_comes_back():
    story = Story()

    with story.keeping():
        story.world.after(0, "detach_by_hand")
        story.world.pass_time(20)
        story.up()


def test_an_attachment_that_azure_has_failed_is_sent_again():
    story = Story()

    with story.keeping():
        story.world.fail_attachment()
        assert "AcquireDiskLeaseFailed" in story.fail(storage_host="worker-0")
        story.up()


def test_a_service_does_not_follow_the_disk_away_from_a_volume_with_driver_opts():
    story = Story(Service("db", (*_DATA, "logs:/logs")), bound=("logs",))

    refusal = story.fail(storage_host="worker-0")
    story.up(bound=())

    assert "has volume 'shop_logs' on node 'manager-0-" in refusal


def test_a_service_that_a_move_has_put_on_the_disk_is_not_left_there_unnoticed():
    web = Service("web", ("logs:/logs",), replicas=2, constraint="node.role == manager")
    story = Story(web=web)
    services = story.world.swarm.objects.stored["services"].values()
    (live,) = [item["Spec"] for item in services if item["Spec"]["Name"] == "shop_web"]
    disk.follow(live)

    assert "leaves the files of volume 'shop_logs' behind" in story.fail()


@pytest.mark.parametrize("replicas", variations.first([1, 3]))
def test_a_silent_host_keeps_a_volume_whose_removal_is_taken_back(replicas):
    db = Service("db", _DATA, replicas, "node.labels.db == true")
    story = Story(db, storage_host="worker-0", bound=("data",))
    story.world.hang_storage(disks.Fault.NONE)
    story.world.pass_time(20)
    story.fail(db={"mounts": ()})
    story.edit(db={"mounts": _DATA})
    story.resize("worker-0")

    refusals = [story.fail(), story.fail()]

    assert all("has volume 'shop_data' on node 'worker-0-" in one for one in refusals)


def test_a_silent_disk_holds_the_volume_that_was_copied_to_it():
    db = Service("db", (*_DATA, "logs:/logs"), constraint="node.labels.db == true")
    story = Story(db, workers=2, storage_host="worker-1", bound=("logs",))
    story.fail(db={"name": "db2", "constraint": TIE})
    story.world.hang_storage(disks.Fault.NONE)
    story.world.pass_time(20)
    story.resize("worker-1")

    refusal = story.fail(db={"name": "db", "constraint": db.constraint})

    assert "leaves the files of volume 'shop_data' behind" in refusal


def test_a_service_that_hands_over_a_volume_on_hosts_runs_as_it_is_written():
    story = Story(Service("db", _DATA, constraint="node.labels.db == true"), workers=2)
    story.resize("manager-0")
    story.fail(db={"name": "db2"}, web={"mounts": _DATA})

    story.up(db={"name": "db"}, web={"mounts": ()}, sizes=(), allowed=_ALLOWED)

    assert not disk.is_paused(story.read_spec("shop_web"))


@pytest.mark.parametrize("storage_host", variations.first(["worker-0", "manager-0"]))
def test_a_volume_leaves_the_disk_only_when_every_host_can_be_told(storage_host):
    story = Story(storage_host="worker-0")
    (worker,) = story.list_hosts("shop_db")
    story.up(storage_host=storage_host)
    story.world.stop(worker)
    story.world.pass_time(20)

    refusal = story.fail(db={"replicas": 2}, allowed=_ALLOWED)
    story.world.after(0, "return_machine", worker)
    story.world.pass_time(20)
    story.up(db={"constraint": _WORKER})

    assert worker in refusal
    assert story.list_hosts("shop_db") == [worker, worker]

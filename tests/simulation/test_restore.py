"""`restore` on hosts in memory, with the sandbox's disks and snapshots."""

import asyncio
import re

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import restore
from azure_swarm.engine_api import rollout_status
from azure_swarm.operate import stacks
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import snapshots
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from azure_swarm.sandbox import topology
from tests.doubles import memory_volumes, virtual_time
from tests.doubles.fake_pulumi import SANDBOX, open_stack
from tests.simulation.data import world
from tests.simulation.test_data_stories import Story

_MONDAY = "dev-20260105-010000"
_TUESDAY = "dev-20260106-010000"
_BEFORE_UP = "before-up-20260106-090000"
_ROWS = {_MONDAY: -1, _TUESDAY: -2, _BEFORE_UP: -3}


class Restores(Story):
    """An environment with three snapshots, each with one row of its own."""

    async def take_snapshots(self):
        disk_id = self.world.find_record(topology.DISK).id
        disk = ManagedDisk(resource_manager.ResourceManager(), disk_id)
        folder = f"{snapshots.get_group(disk_id)}/providers/Microsoft.Compute/snapshots"
        for name in _ROWS:
            await disk.take_snapshot(f"{folder}/{name}")

    def read_backup(self):
        """Return the volumes of the second disk, if Azure has attached one."""
        copy = self.world.find_record(topology.DISK, "volumes-restore")
        if copy is None or not copy.facts.get("machine"):
            return {}
        source = copy.inputs["creationData"]["sourceResourceId"].rpartition("/")[2]
        return {"shop_data": memory_volumes.Folder([_ROWS[source]])}

    async def restore(self, source):
        def connect(_access, work):
            return work(self.world)

        pulumi = self.stage.pulumi
        return await restore.run(
            open_stack(pulumi, connect=connect), ["shop_data"], source
        )


@pytest.fixture
def story(monkeypatch):
    story = Restores()
    azure = resource_manager.ResourceManager()
    monkeypatch.setattr(SANDBOX, "make_manager", lambda: azure)
    monkeypatch.setattr(stacks.Stack, "access", None)
    # That check starts its own event loop, but these restores share a running loop.
    monkeypatch.setattr(restore.backups, "refuse_deleted_disk", lambda _stack: None)
    story.volumes.read_backup = story.read_backup
    with world.answer_provider(story.world):
        virtual_time.run(story.take_snapshots())
        yield story


def test_a_restore_waits_until_no_other_container_has_the_volume(story):
    (host,) = story.list_hosts("shop_db")
    shell = story.volumes.start_by_hand(host, "eager_turing", "shop_data")

    with pytest.raises(
        kit.ResourceError, match=f"Remove eager_turing on host '{host}'"
    ):
        virtual_time.run(story.restore(_MONDAY))
    shell.runs = False

    assert virtual_time.run(story.restore(_MONDAY)) == 0
    assert story.volumes.read("shop_db")[0] == _ROWS[_MONDAY]


def test_the_snapshot_of_an_up_is_restored_only_by_name(story, capsys):
    assert virtual_time.run(story.restore("")) == 0
    assert story.volumes.read("shop_db")[0] == _ROWS[_TUESDAY]

    (advice,) = re.findall(r"--from (before-up[\d-]+)", capsys.readouterr().err)
    assert virtual_time.run(story.restore(advice)) == 0
    assert story.volumes.read("shop_db")[0] == _ROWS[_BEFORE_UP]


def test_a_restore_needs_a_name_if_only_updates_took_snapshots(story, monkeypatch):
    monkeypatch.setattr(snapshots.Snapshot, "is_of_update", True)

    with story.keeping(), pytest.raises(operate.ToolError, match=_BEFORE_UP):
        virtual_time.run(story.restore(""))


def test_a_restore_fails_if_the_service_does_not_start_and_can_be_undone(story, capsys):
    rows = list(story.volumes.read("shop_db"))
    story.volumes.failing_tasks = 10**6

    with pytest.raises(operate.ToolError, match="non-zero exit"):
        virtual_time.run(story.restore(_MONDAY))
    output = "".join(capsys.readouterr())
    assert "Restored" not in output

    story.volumes.failing_tasks = 0
    (advice,) = re.findall(r"restore --volume shop_data --from (.*?)'", output)
    assert virtual_time.run(story.restore(advice)) == 0
    assert story.volumes.read("shop_db")[: len(rows)] == rows


@pytest.mark.long
def test_a_restore_fails_if_the_service_exits_within_its_monitor_period(story):
    (swarm,) = story.world.swarms
    for service in swarm.objects.stored["services"].values():
        service["Spec"]["UpdateConfig"]["Monitor"] = 5 * 10**9

    async def crash():
        while True:
            await asyncio.sleep(3)
            for task in rollout_status.list_in(swarm.objects.tasks.values(), "running"):
                memory_volumes.fail(swarm, task, "task: non-zero exit (1)")

    async def restore_while_crashing():
        crashes = asyncio.create_task(crash())
        try:
            await story.restore(_MONDAY)
        finally:
            crashes.cancel()

    with pytest.raises(operate.ToolError, match="non-zero exit"):
        virtual_time.run(restore_while_crashing())


@pytest.mark.parametrize("source", ["shop_data.1", "shop_data.1/..", "blog_data.1"])
def test_a_missing_folder_is_not_restored(story, source):
    with (
        story.keeping(),
        pytest.raises((operate.ToolError, kit.ResourceError), match=source),
    ):
        virtual_time.run(story.restore(source))


def before(monkeypatch, step, happening):
    """Let something happen just before a step on the host, once."""
    original = getattr(restore.HostDisk, step)

    async def delayed(host, *arguments):
        monkeypatch.setattr(restore.HostDisk, step, original)
        await happening()
        return await original(host, *arguments)

    monkeypatch.setattr(restore.HostDisk, step, delayed)


@pytest.mark.parametrize("step", ["fetch", "swap"])
def test_a_restore_does_not_get_the_snapshot_of_a_later_one(story, monkeypatch, step):
    later = []

    async def let_another_copy():
        later.append(asyncio.create_task(story.restore(_TUESDAY)))
        while story.volumes.read_disk(".shop_data") != [_ROWS[_TUESDAY]]:
            assert not later[0].done()
            await asyncio.sleep(0.01)

    async def restore_twice():
        with pytest.raises(kit.ResourceError, match="Another restore has begun"):
            await story.restore(_MONDAY)
        return await later[0]

    before(monkeypatch, step, let_another_copy)

    assert virtual_time.run(restore_twice()) == 0
    assert story.volumes.read("shop_db")[0] == _ROWS[_TUESDAY]
    assert story.read_backup() == {}


def test_a_volume_is_not_swapped_under_a_container_that_came_late(story, monkeypatch):
    (host,) = story.list_hosts("shop_db")

    async def open_shell():
        story.volumes.start_by_hand(host, "eager_turing", "shop_data")

    before(monkeypatch, "swap", open_shell)

    with story.keeping(), pytest.raises(kit.ResourceError, match="eager_turing"):
        virtual_time.run(story.restore(_MONDAY))

"""How `restore` replaces several volumes together, also with another stack's backup."""

import copy
import math
import re

import pytest

from azure_swarm.engine_api import disk
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.volumes import disk_services, snapshots
from azure_swarm.sandbox import rights, store, topology
from azure_swarm.sandbox.types import backups
from tests import manual, variations
from tests.doubles import memory_volumes
from tests.team.data_story import PGDATA, Story, service
from tests.team.test_restore import job

_BOTH = "restore notes_data notes_uploads"
_SERVICES = {"db": service("data:/data"), "web": service("uploads:/data")}
_RESTORED = [-1, -2]


def fill_backups(volumes, kib=0):
    """Give each volume of every backup one row of `_RESTORED`, and return the folders."""
    folders = {
        "notes_data": memory_volumes.Folder([-1], kib),
        "notes_uploads": memory_volumes.Folder([-2], kib),
    }
    volumes.read_backup = lambda: folders
    return folders


def read_first_rows(volumes):
    return [volumes.read(name)[0] for name in ("notes_db", "notes_web")]


def list_records(lab, kind):
    return store.Store(lab._records).list_of(kind)


def take_scheduled_backup(lab):
    types = lab.make_plugin("azure-native").types
    (instances,) = (one for one in types if isinstance(one, backups.BackupInstance))
    (instance,) = instances.list_scheduled()
    lab.wait_for(instances.run_job(instance))


@pytest.fixture
def story(fast_lab):
    story = Story(fast_lab, **_SERVICES)
    story.ada.must("backup")
    fill_backups(story.volumes)
    return story


def test_several_volumes_are_restored_and_returned_together(story):
    rows = read_first_rows(story.volumes)

    restored = story.ada.must("restore data uploads notes_data", answer="yes")

    assert read_first_rows(story.volumes) == _RESTORED
    (plan,) = restored.asked
    assert "notes_data, notes_uploads will be restored from dev-" in plan
    assert "notes_db, notes_web will stop" in plan
    assert "another stack" not in plan
    assert restored.text.count("copying the backup to a disk") == 1

    undo = re.search(r"run 'azure-swarm (restore .*)'\.", restored.text)[1]
    story.ada.must(f"{undo} --yes", cloud=None)
    assert read_first_rows(story.volumes) == rows


def test_a_volume_that_is_not_named_keeps_its_files_and_task(story):
    tasks = story.lab.tasks("notes_web")

    with story.keeping(name="web"):
        restored = story.ada.must("restore data --yes")

    assert "Restored notes_data." in restored.text
    assert restored.text.count("The previous files are in") == 1
    assert story.lab.tasks("notes_web") == tasks


@pytest.mark.long
def test_an_old_name_needs_exactly_one_volume(story):
    assert "exactly one volume" in story.refuse(f"{_BOTH} --from-volume old --yes")


def test_a_missing_second_volume_stops_no_service_and_leaves_no_copy(story):
    del fill_backups(story.volumes)["notes_uploads"]

    assert "no volume 'notes_uploads'" in story.refuse(f"{_BOTH} --yes")
    assert sorted(story.volumes.disk) == ["notes_data", "notes_uploads"]


def test_the_free_space_must_hold_all_copies(story):
    fill_backups(story.volumes, kib=600)
    story.volumes.free_kib = 1000

    assert "'notes_uploads' does not fit" in story.refuse(f"{_BOTH} --yes")
    story.ada.must("restore uploads --yes")


def test_a_database_is_checked_against_the_copies_of_all_its_volumes(fast_lab):
    mounts = ("uploads:/dumps", f"data:{PGDATA}")
    story = Story(fast_lab, db=service(*mounts, image="postgres:17"))
    story.ada.must("backup")
    backup = fill_backups(story.volumes)["notes_data"]

    backup.pg_version = "16"
    assert "files of PostgreSQL 16" in story.refuse("restore uploads data --yes")

    # The files that the restore replaces do not count.
    backup.pg_version = "17"
    story.volumes.disk["notes_data"].pg_version = "16"
    story.ada.must("restore uploads data --yes")


def test_a_swap_that_fails_halfway_starts_no_service_until_it_is_repeated(
    story, monkeypatch
):
    put_copy = memory_volumes.Script._put_copy

    def fail_second(script, name):
        if name == "notes_uploads":
            raise kit.ResourceError("mv: Input/output error")
        return put_copy(script, name)

    with monkeypatch.context() as patch:
        patch.setattr(memory_volumes.Script, "_put_copy", fail_second)
        failed = story.ada.run(f"{_BOTH} --yes")

    assert failed.code == 1
    assert "will stay stopped" in failed.text
    assert story.volumes.list_running() == []
    assert "notes_db is waiting for the data disk" in story.ada.run("doctor").text
    story.ada.must(f"{_BOTH} --yes")
    assert read_first_rows(story.volumes) == _RESTORED


@pytest.mark.parametrize("repair", variations.first([f"{_BOTH} --yes", "up --yes"]))
def test_a_restore_that_is_killed_after_the_swap_is_completed(
    story, monkeypatch, repair
):
    rows = read_first_rows(story.volumes)

    async def die(*_arguments):
        raise kit.ResourceError("Killed.")

    with monkeypatch.context() as patch:
        patch.setattr(disk_services, "resume", die)
        killed = story.ada.run(f"{_BOTH} --yes")
    assert all(map(disk.is_paused, story.lab.specs().values()))

    story.ada.must(repair)

    assert read_first_rows(story.volumes) == _RESTORED
    undo = re.search(r"run 'azure-swarm (restore .*)'\.", killed.text)[1]
    story.ada.must(f"{undo} --yes", cloud=None)
    assert read_first_rows(story.volumes) == rows


class Stacks:
    """The stacks `test` and `prod`, each with a database, uploads and a backup."""

    def __init__(self, lab, **prod):
        self.lab = lab
        services = _SERVICES | {"migrate": job("app:1")}
        volumes = {"data": {}, "uploads": {}}
        self.ada = lab.start(services, stacks=("test", "prod"), volumes=volumes)
        self.ada.set("prod", **prod)
        self.ada.commit()
        self.backups = {}
        for stack in ("test", "prod"):
            self.ada.must(f"up -s {stack} --yes")
            (self.backups[stack],) = self.ada.must(f"backup -s {stack} --json").json
            fill_backups(lab.machines[stack].volumes)

    def refuse(self, stack, source):
        """Return the error of a restore that must end before it asks or changes anything."""
        before = self.lab._records.read_text(), copy.deepcopy(self.lab.specs(stack))
        result = self.ada.run(f"{_BOTH} -s {stack} --from {source}", answer="yes")
        assert (result.code, result.asked) == (1, [])
        assert (self.lab._records.read_text(), self.lab.specs(stack)) == before
        return result.text


def test_the_manual_refreshes_test_from_a_scheduled_backup_of_a_larger_prod(
    fast_lab, monkeypatch
):
    """test_first_hour.py also runs the steps that need a real host and database."""
    # The emulator's roles take effect in real time, but the lab waits in virtual time.
    monkeypatch.setattr(backups, "ROLE_SECONDS", 0)
    stacks = Stacks(fast_lab, storageDiskGib="512", backups={"schedule": "0 */4 * * *"})
    ada = stacks.ada
    take_scheduled_backup(fast_lab)
    before = list_records(fast_lab, topology.SNAPSHOT)
    runbook = manual.read_runbooks("docs/backups.md")["Copy another stack's data"]
    listing, _, restore, _, migration, _, check = (
        command.removeprefix("azure-swarm ") for (command,) in runbook
    )

    backup_id = ada.must(listing).last.rpartition(" ")[2]
    (plan,) = ada.must(restore.replace("BACKUP_ID", backup_id), answer="yes").asked
    ada.must(f"{migration} --yes")

    # The hosts in memory do not answer all checks, so only the verdict counts.
    assert ada.run(check).text.startswith("Healthy.")
    assert snapshots.Snapshot("", backup_id, "").is_scheduled
    assert "passwords" in plan
    assert "queued jobs" in plan
    assert "Job notes_migrate" in plan
    assert read_first_rows(fast_lab.machines["test"].volumes) == _RESTORED
    assert read_first_rows(fast_lab.machines["prod"].volumes) != _RESTORED
    assert list_records(fast_lab, topology.SNAPSHOT) == before
    assert len(list_records(fast_lab, topology.DISK)) == 2


def test_a_protected_stack_needs_consent_only_for_another_stacks_backup(fast_lab):
    stacks = Stacks(fast_lab)
    command = f"{_BOTH} -s prod --yes --from"
    foreign = stacks.backups["test"]["id"]
    volumes = fast_lab.machines["prod"].volumes

    refusal = stacks.ada.run(f"{command} {foreign}")
    assert refusal.code == 1
    assert read_first_rows(volumes) != _RESTORED
    consent = re.search(r"add (--\S+)\.", refusal.last)[1]
    stacks.ada.must(f"{command} {foreign} {consent}")
    assert read_first_rows(volumes) == _RESTORED

    own = stacks.ada.must(f"{command} {stacks.backups['prod']['id'].upper()}")
    assert "another stack" not in own.text


@pytest.mark.long
def test_an_unusable_snapshot_is_refused_before_any_change(fast_lab):
    stacks = Stacks(fast_lab)
    name, snapshot_id = (stacks.backups["prod"][key] for key in ("name", "id"))
    group = snapshots.get_group(snapshot_id)

    assert "one of the backups (test-" in stacks.refuse("test", name)
    for malformed in (group, snapshot_id[1:], f"{snapshot_id}/beginGetAccess"):
        assert "or an ID such as" in stacks.refuse("test", malformed)
    assert "does not exist" in stacks.refuse("test", f"{snapshot_id}0")

    own = snapshots.get_group(stacks.backups["test"]["id"]).removesuffix("-backups")
    scopes = f"{own} {own}-backups {own}-scheduled"
    stacks.ada.variables[rights.SCOPES] = scopes
    assert f"beginGetAccess/action on {group}." in stacks.refuse("test", snapshot_id)
    del stacks.ada.variables[rights.SCOPES]

    with store.Store(fast_lab._records).transaction() as records:
        (record,) = (one for one in records.values() if one.id == snapshot_id)
        record.inputs["location"] = "westus"
    assert "is in westus, but" in stacks.refuse("test", snapshot_id)


@pytest.mark.long
def test_a_source_for_an_existing_disk_leads_to_restore(story):
    (backup,) = story.ada.must("backup --json").json
    story.ada.set("dev", storageSource=backup["id"])

    note = story.up()

    assert "storageSource has no effect" in note
    story.ada.must(
        re.search("run: azure-swarm (restore .*)", note)[1] + " --yes", cloud=None
    )
    assert read_first_rows(story.volumes) == _RESTORED


def test_a_lost_connection_names_the_services_that_stay_stopped(story, monkeypatch):
    machines = story.lab.machines["dev"]
    stop = disk_services.stop

    async def stop_and_disconnect(*arguments):
        await stop(*arguments)
        machines.cut_until = math.inf

    with monkeypatch.context() as patch:
        patch.setattr(disk_services, "stop", stop_and_disconnect)
        failed = story.ada.run("restore data --yes")
    machines.cut_until = 0

    assert failed.code == 1
    assert "notes_db may stay stopped. Repeat this command" in failed.text
    assert story.lab.tasks("notes_db") == []
    story.ada.must("restore data --yes")
    assert read_first_rows(story.volumes)[0] == _RESTORED[0]

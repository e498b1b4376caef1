"""BackupSchedule and the commands that see its backups, against the sandbox's Azure Backup."""

import asyncio
import dataclasses
import datetime
import os
import shlex
import time

import pytest

from azure_swarm.arm import disk_backup
from azure_swarm.cli.commands import backup, backups
from azure_swarm.operate.health import last_backup, volume_checks
from azure_swarm.operate.stack import state
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.types.backup_schedule import BackupSchedule
from azure_swarm.providers.swarm.volumes import backup_vault
from azure_swarm.sandbox import clock, endpoint, rights
from azure_swarm.sandbox.store import Store
from azure_swarm.sandbox.types import backups as model
from tests.doubles.fake_pulumi import SANDBOX, open_stack
from tests.unit.operate import samples
from tests.unit.operate.commands.test_clean_registry import make_stack
from tests.unit.sandbox import test_backups
from tests.unit.sandbox.azure import CONTEXT
from tests.unit.sandbox.test_backups import ask, run
from tests.unit.sandbox.test_rights import take_right

sandbox = test_backups.sandbox
stack = test_backups.stack

_NIGHTLY = {"diskId": test_backups._DISK, "schedule": "30 3 * * *", "keepDays": 2}
_DAY = 86_400


@pytest.fixture(autouse=True)
def _without_server_or_delays(sandbox, monkeypatch):
    resources = endpoint.Resources("https://arm", sandbox.types.values())

    def answer(_manager, method, url, body=None):
        status, headers, found = asyncio.run(resources.answer(method, url, body or {}))
        if status >= 400:
            raise resource_manager.RequestRefused(status, found["error"]["message"])
        return status, headers, found

    manager = resource_manager.ResourceManager()
    monkeypatch.setattr(resource_manager.ResourceManager, "_ask", answer)
    monkeypatch.setattr(SANDBOX, "make_manager", lambda: manager)
    monkeypatch.setattr(model, "ROLE_SECONDS", 0)
    monkeypatch.setattr(resource_manager, "POLL_SECONDS", 0)


@pytest.fixture
def instances(sandbox):
    return sandbox.types["BackupInstance"]


@pytest.fixture
def store(tmp_path):
    return Store(tmp_path / "resources.json")


@pytest.fixture
def nightly(sandbox):
    """The state of a schedule that runs."""
    return create()


def create(context=CONTEXT):
    created = ask(lambda azure: BackupSchedule(azure).create(context, _NIGHTLY))
    return {**_NIGHTLY, **created.outputs}


def update(old, **changes):
    inputs = {**_NIGHTLY, **changes}
    return ask(lambda azure: BackupSchedule(azure).update(CONTEXT, "id", old, inputs))


def delete(old):
    ask(lambda azure: BackupSchedule(azure).delete(CONTEXT, "id", old))


def find_drift(old):
    return ask(lambda azure: BackupSchedule(azure).find_drift(CONTEXT, "id", old, old))


def take_next(instances, capsys):
    assert clock.skip_ahead(instances) == 0
    return capsys.readouterr().out.strip()


def list_backups(stack, capsys):
    listed = run(capsys, backups.run, open_stack(stack))
    return [(one["name"], one["scheduled"]) for one in listed]


def let_pass(monkeypatch, seconds):
    now = time.time
    monkeypatch.setattr(time, "time", lambda: now() + seconds)


def test_keep_deletes_no_scheduled_backup(nightly, instances, stack, capsys):
    first = take_next(instances, capsys)
    second = take_next(instances, capsys)

    (taken,) = run(capsys, backup.run, open_stack(stack), "1")

    expected = [(taken["name"], False), (second, True), (first, True)]
    assert list_backups(stack, capsys) == expected


def test_the_clock_takes_a_backup_when_it_is_due_and_ends_with_the_schedule(
    nightly, instances, stack, tmp_path, monkeypatch, capsys
):
    (instance,) = instances.list_records()
    due = datetime.datetime.fromtimestamp(instance.facts["due"], datetime.UTC)
    pauses = [
        lambda: let_pass(monkeypatch, _DAY),
        lambda: None,
        lambda: delete(nightly),
    ]
    monkeypatch.setattr(time, "sleep", lambda _seconds: pauses.pop(0)())

    clock.keep_time(instances, tmp_path / "clock.pid")

    (name,) = capsys.readouterr().out.split()
    assert (due.hour, due.minute) == (3, 30)
    assert list_backups(stack, capsys) == [(name, True)]


def test_a_clock_ends_when_a_newer_one_starts(
    nightly, instances, tmp_path, monkeypatch
):
    file = tmp_path / "clock.pid"
    pauses = [lambda: file.write_text(str(os.getpid() + 1))]
    monkeypatch.setattr(time, "sleep", lambda _seconds: pauses.pop()())

    clock.keep_time(instances, file)

    assert pauses == []


def test_a_backup_keeps_the_retention_that_it_was_taken_with(
    nightly, instances, stack, monkeypatch, capsys
):
    take_next(instances, capsys)
    update(nightly, keepDays=7)
    kept = take_next(instances, capsys)
    let_pass(monkeypatch, 3 * _DAY)

    newest = take_next(instances, capsys)

    assert list_backups(stack, capsys) == [(newest, True), (kept, True)]


def test_a_change_can_be_taken_back(nightly, instances):
    hourly = update(nightly, schedule="0 * * * *")
    (changed,) = instances.list_records()

    update({**nightly, "schedule": "0 * * * *"})

    (restored,) = instances.list_records()
    assert hourly["since"] > nightly["since"]
    assert changed.facts["due"] % 3600 == 0
    assert restored.facts["due"] % _DAY == 3.5 * 3600


def test_backups_outlive_the_environment_and_a_new_one_goes_on(
    nightly, sandbox, instances, store, capsys
):
    name = take_next(instances, capsys)
    group = store.find(test_backups._GROUP)
    disk = store.find(test_backups._DISK)

    delete(nightly)
    delete(nightly)
    sandbox.delete("ResourceGroup", group.id)

    assert instances.list_scheduled() == []
    assert list_backups(make_stack(), capsys) == [(name, True)]

    store.put(group)
    store.put(disk)
    create()

    newer = take_next(instances, capsys)
    assert list_backups(make_stack(), capsys) == [(newer, True), (name, True)]


def test_backups_go_on_after_the_disk_was_deleted_outside_pulumi(
    nightly, sandbox, instances, store, capsys
):
    group = store.find(test_backups._GROUP)
    disk = store.find(test_backups._DISK)
    sandbox.delete("ResourceGroup", group.id)

    refreshed = ask(lambda azure: BackupSchedule(azure).read(CONTEXT, "id", nightly))
    store.put(group)
    store.put(disk)

    assert find_drift(refreshed.state)
    assert not find_drift(_NIGHTLY | update(refreshed.state))
    assert take_next(instances, capsys)


def test_new_roles_are_waited_for(sandbox, instances, monkeypatch):
    monkeypatch.setattr(model, "ROLE_SECONDS", 300)
    lines = []

    def progress(line):
        lines.append(line)
        let_pass(monkeypatch, 200)

    create(dataclasses.replace(CONTEXT, progress=progress))

    assert lines == ["waiting for the roles of the Backup vault"] * 2
    assert len(instances.list_scheduled()) == 1


def test_an_operator_who_may_assign_no_roles_gets_the_commands_for_an_owner(
    sandbox, instances, monkeypatch
):
    monkeypatch.setenv(rights.ASSIGNABLE_ROLES, "")
    with pytest.raises(kit.ResourceError, match="Ask an owner of the sub") as refusal:
        create()
    assert instances.list_records() == []

    monkeypatch.delenv(rights.ASSIGNABLE_ROLES)
    for line in str(refusal.value).splitlines()[1:]:
        run_as_owner(sandbox, line)
    monkeypatch.setenv(rights.ASSIGNABLE_ROLES, "")
    create()

    assert len(instances.list_scheduled()) == 1


def run_as_owner(sandbox, command):
    """Do what `az role assignment create` does."""
    words = shlex.split(command)[4:]
    options = dict(zip(words[::2], words[1::2], strict=True))
    role = {
        "Disk Backup Reader": "3e5e47e6-65f7-47ef-90b5-e5dd4d455f24",
        "Disk Snapshot Contributor": "7efff54f-a5b4-42b5-a1c5-5411624893ce",
    }[options["--role"]]
    assignment = {
        "scope": options["--scope"],
        "roleAssignmentName": role,
        "principalId": options["--assignee-object-id"],
        "roleDefinitionId": role,
    }
    sandbox.create("RoleAssignment", assignment)


def test_a_right_that_the_operator_lacks_is_not_waited_for(
    sandbox, tmp_path, monkeypatch
):
    action = "Microsoft.DataProtection/backupVaults/validateForBackup/action"
    take_right(monkeypatch, tmp_path, action)

    with pytest.raises(resource_manager.RequestRefused, match=action):
        create()


def test_a_job_fails_without_its_role_and_the_next_up_repairs_that(
    nightly, sandbox, instances, store, capsys
):
    assert find_drift(nightly) == {}
    store.remove(sandbox.types["RoleAssignment"].list_records()[0].id)

    assert clock.skip_ahead(instances) == 1
    assert "UserErrorMissingRequiredPermissions" in capsys.readouterr().err
    assert list(find_drift(nightly)) == ["schedule"]

    assert update(nightly)["since"] == nightly["since"]
    assert find_drift(nightly) == {}
    assert take_next(instances, capsys)


def test_the_next_up_resumes_suspended_backups(nightly, instances, capsys):
    (instance,) = instances.list_records()
    asyncio.run(instances.act(instance.id, "suspendBackups", {}))
    assert instances.list_scheduled() == []
    assert list(find_drift(nightly)) == ["schedule"]

    update(nightly)

    assert find_drift(nightly) == {}
    assert take_next(instances, capsys)


@pytest.fixture
def moved(nightly, store):
    """The environment was deleted, and its disk was created again in another region."""
    delete(nightly)
    with store.transaction() as records:
        records[test_backups._DISK.lower()].inputs["location"] = "australiaeast"


def test_a_vault_in_another_region_is_refused_until_an_owner_deletes_it(
    moved, sandbox, instances, store, capsys
):
    before = store.list_all()
    with pytest.raises(kit.ResourceError, match="a disk in australiaeast") as refusal:
        create()
    assert store.list_all() == before

    for command in str(refusal.value).splitlines()[1:]:
        deleted = store.find(shlex.split(command)[-1])
        for record in store.list_all():
            if record.id.startswith(deleted.id):
                store.remove(record.id)
    create()

    (vault,) = sandbox.types["BackupVault"].list_records()
    assert vault.inputs["location"] == "australiaeast"
    assert take_next(instances, capsys)


def test_azure_itself_refuses_a_vault_in_another_region(moved, monkeypatch):
    monkeypatch.setattr(backup_vault.regions, "normalize", lambda _region: "")

    with pytest.raises(kit.ResourceError, match="must be in the same region"):
        create()


def test_a_login_that_may_assign_only_the_vaults_roles_schedules_backups(
    sandbox, instances, monkeypatch
):
    reader, contributor = disk_backup.ROLES.values()
    monkeypatch.setenv(rights.ASSIGNABLE_ROLES, reader)
    with pytest.raises(kit.ResourceError, match="Disk Snapshot Contributor") as refusal:
        create()
    assert "Disk Backup Reader" not in str(refusal.value)

    monkeypatch.setenv(rights.ASSIGNABLE_ROLES, f"{reader} {contributor}")
    create()

    assert len(instances.list_scheduled()) == 1
    assignment, _ = sandbox.types["RoleAssignment"].list_records()
    with pytest.raises(kit.ResourceError, match="roleAssignments/delete"):
        sandbox.delete("RoleAssignment", assignment.id)


def examine(schedule, hours_ago):
    began = datetime.datetime.now(datetime.UTC) - datetime.timedelta(hours=hours_ago)
    backups = {**schedule, "since": began.isoformat()}
    desired = state.DesiredSwarm(disk=test_backups._PLACE, backups=backups)
    last = last_backup.find(desired, SANDBOX)
    seen = samples.make_observation(desired=desired, last_backup=last)
    return [finding.what for finding in volume_checks.check_backup(seen)]


def test_only_a_scheduled_backup_ends_the_lateness(nightly, instances, stack, capsys):
    assert examine(nightly, 26) == []

    run(capsys, backup.run, open_stack(stack), "")
    assert examine(nightly, 27) == [
        "The schedule '30 3 * * *' has taken no backup for 27 hours."
    ]

    take_next(instances, capsys)
    assert examine(nightly, 27) == []

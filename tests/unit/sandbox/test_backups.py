"""Snapshots of the disk with the volumes, against the server that answers for Azure in
the sandbox.
"""

import asyncio
import datetime
import io
import json

import pytest

from azure_swarm import operate
from azure_swarm.cli.commands import backup, backups
from azure_swarm.operate.health import last_backup
from azure_swarm.operate.stack import state
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport import resource_manager
from azure_swarm.providers.swarm.volumes import snapshots
from azure_swarm.providers.swarm.volumes.managed_disk import ManagedDisk
from azure_swarm.sandbox import arm, home
from tests.doubles.fake_pulumi import AZURE, SANDBOX, open_stack
from tests.unit.operate.commands.test_clean_registry import make_stack
from tests.unit.operate.stack import test_state as states
from tests.unit.sandbox import azure
from tests.unit.sandbox.test_rights import take_right

_PLACED = {"resourceGroupName": "azure-swarm-prod-net", "location": "westeurope"}
_GROUP = f"/subscriptions/{home.SUBSCRIPTION}/resourceGroups/azure-swarm-prod-net"
_DISK = f"{_GROUP}/providers/Microsoft.Compute/disks/volumes"
_TAGS = {"costCenter": "42"}
_PLACE = {
    "diskId": _DISK,
    "host": "worker-0-a",
    "machineId": "/m",
    "services": {"shop_store": ["shop_data"]},
}
_PROTECTED = state.DesiredSwarm(disk=_PLACE, is_protected=True)


@pytest.fixture
def sandbox(tmp_path, monkeypatch):
    """A sandbox that only records, with a disk."""
    monkeypatch.setenv("SANDBOX_HOME", str(tmp_path))
    monkeypatch.setenv("SANDBOX_PREFIX", f"unit-{tmp_path.name}")
    monkeypatch.setenv("SANDBOX_RECORD_ONLY", "1")
    sandbox = azure.Azure(tmp_path)
    sandbox.create("ResourceGroup", _PLACED)
    empty = {
        "diskSizeGB": 2,
        "creationData": {"createOption": "Empty"},
        "sku": {"name": "Premium_ZRS"},
        "tags": _TAGS,
    }
    sandbox.create("Disk", {**_PLACED, "diskName": "volumes", **empty})
    return sandbox


@pytest.fixture
def stack(sandbox):
    """The stack of that disk."""
    return make_stack(states.make_resource("swarm:index:AttachedDisk", **_PLACE))


def run(capsys, function, *arguments):
    """Return what a command prints as JSON."""
    assert function(*arguments, True) == 0
    return json.loads(capsys.readouterr().out)


def ask(request):
    """Run a coroutine function on the sandbox's resource manager."""

    async def main():
        manager = SANDBOX.make_manager()
        return await request(manager)

    return operate.run(main())


def add_snapshots(sandbox, group, *names):
    placed = {**_PLACED, "resourceGroupName": group}
    for name in names:
        copy = {"createOption": "Copy", "sourceResourceId": _DISK}
        sandbox.create(
            "Snapshot", {**placed, "snapshotName": name, "creationData": copy}
        )


def test_backups_are_taken_and_listed(stack, capsys):
    assert run(capsys, backups.run, open_stack(stack)) == []

    (taken,) = run(capsys, backup.run, open_stack(stack), "")

    assert run(capsys, backups.run, open_stack(stack)) == [taken]
    assert f"{_GROUP}-backups/" in taken["id"]


def test_only_older_backups_of_the_stack_are_deleted(sandbox, stack, capsys):
    sandbox.create(
        "ResourceGroup",
        {**_PLACED, "resourceGroupName": "azure-swarm-prod-net-backups"},
    )
    add_snapshots(
        sandbox,
        "azure-swarm-prod-net-backups",
        "prod-for-audit",
        "prod-20260101-0",
        "prod-20260102-0",
    )

    (taken,) = run(capsys, backup.run, open_stack(stack), "2")

    names = [listed["name"] for listed in run(capsys, backups.run, open_stack(stack))]
    assert names == [taken["name"], "prod-20260102-0", "prod-for-audit"]


def test_a_run_takes_one_snapshot_and_keeps_five(sandbox, stack, capsys):
    add_snapshots(
        sandbox,
        "azure-swarm-prod-net",
        *(f"before-up-2026010{day}-0" for day in range(1, 6)),
    )
    messages = list[str]()
    context = kit.Context(
        "it", "urn", 0, lambda _line: None, messages.append, messages.append
    )

    async def take_twice(manager):
        precaution = snapshots.Precaution(manager)
        await asyncio.gather(
            precaution.take(context, _DISK), precaution.take(context, _DISK)
        )

    ask(take_twice)

    newest, *older = [
        listed["name"] for listed in run(capsys, backups.run, open_stack(stack))
    ]
    assert messages == [
        f"Snapshot {newest} contains the volumes as they were before this update."
    ]
    assert older == [f"before-up-2026010{day}-0" for day in (5, 4, 3, 2)]


def test_backups_are_found_after_the_loss_of_environment_and_state(
    sandbox, stack, capsys
):
    (taken,) = run(capsys, backup.run, open_stack(stack), "")
    sandbox.delete("ResourceGroup", _GROUP)

    backups.run(open_stack(make_stack()), False)

    assert capsys.readouterr().out.splitlines()[-1] == f"storageSource: {taken['id']}"


@pytest.mark.parametrize(("answer", "code"), [("no", 1), ("yes", 0)])
def test_on_azure_deleting_backups_needs_a_yes(
    answer, code, stack, monkeypatch, capsys
):
    monkeypatch.delenv("PULUMI_SKIP_CONFIRMATIONS", raising=False)
    monkeypatch.setattr("sys.stdin", io.StringIO(answer))
    monkeypatch.setattr(AZURE, "make_manager", SANDBOX.make_manager)

    assert backup.run(open_stack(stack, AZURE), "1", True) == code

    printed = json.loads(capsys.readouterr().out or "[]")
    assert run(capsys, backups.run, open_stack(stack)) == printed
    assert len(printed) == 1 - code
    assert True not in stack.exports


def test_a_stack_without_a_disk_takes_no_backup():
    with pytest.raises(operate.ToolError, match="is not deployed"):
        backup.run(open_stack(make_stack()), "", True)


def test_a_backup_needs_a_right_on_its_disk(stack, tmp_path, monkeypatch):
    take_right(monkeypatch, tmp_path, "Microsoft.Compute/disks/beginGetAccess/action")

    with pytest.raises(
        resource_manager.RequestRefused, match="disks/beginGetAccess/action"
    ):
        backup.run(open_stack(stack), "", True)


def test_a_disk_from_a_backup_can_go_where_the_present_one_can(sandbox, stack, capsys):
    (taken,) = run(capsys, backup.run, open_stack(stack), "")

    async def copy(manager):
        restored = ManagedDisk(manager, f"{_DISK}-restore")
        await restored.create_from(taken["id"], ManagedDisk(manager, _DISK))
        return await restored.explain_zone("2")

    assert ask(copy) == ""


def test_a_copy_can_be_asked_for_again_but_not_from_another_source(stack, capsys):
    (taken,) = run(capsys, backup.run, open_stack(stack), "")

    async def copy(manager):
        restored = ManagedDisk(manager, f"{_DISK}-restore")
        model = ManagedDisk(manager, _DISK)
        await restored.create_from(taken["id"], model)
        await restored.create_from(taken["id"], model)
        with pytest.raises(resource_manager.RequestRefused, match="creationData"):
            await restored.create_from(_DISK, model)

    ask(copy)


def test_what_is_made_from_the_disk_has_its_tags(sandbox, stack, capsys):
    (taken,) = run(capsys, backup.run, open_stack(stack), "")
    restored = f"{_DISK}-restore"

    ask(
        lambda manager: ManagedDisk(manager, restored).create_from(
            taken["id"], ManagedDisk(manager, _DISK)
        )
    )

    made = (f"{_GROUP}-backups", taken["id"], restored)
    tags = [sandbox.types["Disk"].require(one).inputs.get("tags") for one in made]
    assert tags == [_TAGS] * 3


def test_the_group_of_the_backups_keeps_its_region_and_tags(sandbox, stack, capsys):
    inputs = {
        "resourceGroupName": "azure-swarm-prod-net-backups",
        "location": "northeurope",
        "tags": {"owner": "audit"},
    }
    group = sandbox.create("ResourceGroup", inputs)
    with pytest.raises(arm.ArmError, match="InvalidResourceGroupLocation"):
        sandbox.update("ResourceGroup", group.id, {**inputs, "location": "westeurope"})

    run(capsys, backup.run, open_stack(stack), "")

    assert sandbox.types["ResourceGroup"].require(group.id).inputs == inputs


def test_a_disk_is_not_smaller_than_its_source(sandbox):
    copy = {"createOption": "Copy", "sourceResourceId": _DISK}

    with pytest.raises(arm.ArmError, match="less than that of the source"):
        sandbox.create(
            "Disk",
            {**_PLACED, "diskName": "small", "diskSizeGB": 1, "creationData": copy},
        )


def test_the_last_backup_is_one_that_outlives_the_environment(sandbox, stack, capsys):
    add_snapshots(sandbox, "azure-swarm-prod-net", "before-up-20260101-0")
    assert (
        str(last_backup.find(_PROTECTED, SANDBOX))
        == "none: './azure-swarm backup' takes one"
    )

    (taken,) = run(capsys, backup.run, open_stack(stack), "")

    last = last_backup.find(_PROTECTED, SANDBOX)
    assert str(last) == f"{taken['name']}, 0 hours old"
    assert last.age < datetime.timedelta(minutes=5)


def test_a_backup_names_the_data_that_it_lacks(sandbox, capsys):
    mount = {"Type": "bind", "Source": "/srv/pg", "Target": "/data"}
    spec = {"TaskTemplate": {"ContainerSpec": {"Mounts": [mount]}}}
    stack = make_stack(
        states.make_resource("swarm:index:AttachedDisk", **_PLACE),
        states.make_resource("swarm:index:Service", name="shop_db", spec=spec),
    )

    assert backup.run(open_stack(stack), "", False) == 0

    assert (
        "Backups do not include folder '/srv/pg' of shop_db" in capsys.readouterr().err
    )


def test_all_pages_of_a_list_are_read(monkeypatch):
    pages = {
        "/list?api-version=1": {"value": [1], "nextLink": "https://next"},
        "https://next": {"value": [2]},
    }
    monkeypatch.setattr(
        resource_manager.ResourceManager,
        "_ask",
        lambda _self, _method, url, _body: (200, {}, pages[url]),
    )

    assert operate.run(
        resource_manager.ResourceManager().list_all("/list", version="1")
    ) == [1, 2]

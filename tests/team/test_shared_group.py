"""Stacks in a resource group that they do not own, and in a group with a chosen name."""

import json

import pytest

from azure_swarm.arm import shares, temporary_rules
from azure_swarm.providers.swarm.volumes import snapshots
from azure_swarm.sandbox import home, rights, store, topology
from azure_swarm.sandbox.types import backups
from tests import variations
from tests.doubles import memory_volumes
from tests.team import notes, outages, released_version, test_root_causes
from tests.team.lab import WEB

_GROUPS = f"/subscriptions/{home.SUBSCRIPTION}/resourceGroups"
_GROUP = f"{_GROUPS}/rg-apps"
_SERVICES = {"db": notes.DATABASE, "web": {**WEB, "ports": ["80:80"]}}
_EXISTING = {"existingResourceGroup": "rg-apps"}
_DAILY = {"schedule": "0 3 * * *"}
_EVERYTHING = {
    "backups": _DAILY,
    "notify": "team@example.org",
    "availabilityUrls": ["https://notes.example.org"],
    "logRetentionDays": "30",
    "lock": "true",
    "publicPorts": [80],
}
_THEIR_SNAPSHOTS = ("before-up-20200101-000000", "dev-20200101-000000", "AzureBackup_1")
_FIXED = "requires a new stack"
_PROGRAM = """
import pulumi
from pulumi_azure_native import network
from azure_swarm import stacks

cluster = stacks.main()
network.NetworkSecurityGroup(
    "own",
    resource_group_name=cluster.network.place.group_name,
    network_security_group_name="net-nsg",
    location="swedencentral",
)
"""
_CLUSTERS = """
import pulumi
from azure_swarm import AccessOptions, Cluster, NetworkOptions

network = NetworkOptions(existing_resource_group=pulumi.Output.from_input("rg-apps"))
for name in ("east", "west"):
    Cluster(name, {
        "access_options": AccessOptions(operator_networks=("203.0.113.0/24",)),
        "network_options": network,
        "applications": {"notes": "../compose.yaml"},
    })
"""


def put(lab, resource_id, **properties):
    body = {"location": "swedencentral", "properties": properties}
    lab.wait_for(lab._ask_azure("PUT", resource_id, body))


def create_theirs(lab, group=_GROUP):
    """Create somebody else's disk and snapshots, with the names that ours have in an own group."""
    compute = f"{group}/providers/Microsoft.Compute"
    disk_id = f"{compute}/disks/{'volumes' if group == _GROUP else 'theirs'}"
    put(lab, disk_id, creationData={"createOption": "Empty"}, diskSizeGB=4)
    copy = {"createOption": "Copy", "sourceResourceId": disk_id}
    for name in _THEIR_SNAPSHOTS:
        put(lab, f"{compute}/snapshots/{name}", creationData=copy)


def read_azure(lab):
    return {record.id: record for record in store.Store(lab._records).list_all()}


def list_backups(ada, stack="dev"):
    return [row["id"] for row in ada.must(f"backups -s {stack} --json").json]


def take_scheduled_backups(lab):
    kinds = lab.make_plugin("azure-native").types
    (instances,) = (one for one in kinds if isinstance(one, backups.BackupInstance))
    for instance in instances.list_scheduled():
        lab.wait_for(instances.run_job(instance))


def start(lab, stacks=("dev",), **settings):
    """Return a checkout whose login has a role only on the existing group."""
    ada = lab.start(_SERVICES, stacks=stacks, volumes=notes.VOLUMES)
    put(lab, _GROUP)
    create_theirs(lab)
    ada.variables[rights.SCOPES] = _GROUP
    for stack in stacks:
        ada.set(stack, **_EXISTING, **settings)
    return ada


@pytest.fixture(autouse=True)
def _roles_apply_at_once(monkeypatch):
    monkeypatch.setattr(backups, "ROLE_SECONDS", 0)


def test_two_stacks_and_foreign_snapshots_share_a_group(fast_lab, monkeypatch):
    ada = start(fast_lab, ("dev", "test"), **_EVERYTHING)
    monkeypatch.setattr(snapshots, "_KEPT_BEFORE_UP", 1)
    theirs = read_azure(fast_lab)

    notes.release(ada, "v1", "v2", stack="test")
    ada.must("backup -s test")
    take_scheduled_backups(fast_lab)
    of_test = list_backups(ada, "test")
    others = read_azure(fast_lab)
    assert len(of_test) == 3

    assert "keeps the group" in ada.release("v1").text
    assert "Nothing changed" in ada.must("up --yes").text
    assert "There is no backup to restore" in ada.run("restore data --yes").last
    notes.release(ada, "v2", "v3")
    ada.must("backup")
    (manual,) = ada.must("backup --keep 1 --yes --json").json
    assert {key: read_azure(fast_lab)[key] for key in others} == others
    take_scheduled_backups(fast_lab)
    listed = ada.must("backups --json").json
    assert [row["scheduled"] for row in listed] == [True, False, False]
    assert listed[1] == manual
    assert {row["id"] for row in listed}.isdisjoint(list_backups(ada, "test"))

    volumes = fast_lab.machines["dev"].volumes
    volumes.read_backup = lambda: {"notes_data": memory_volumes.Folder([-1])}
    assert listed[0]["name"] in ada.must("restore data", answer="yes").asked[0]
    assert ada.run(f"restore data --from {_THEIR_SNAPSHOTS[1]} --yes").code
    ada.set("dev", protect="true")
    ada.must("up --yes")
    assert "--overwrite-protected" in ada.run(f"restore data --from {of_test[1]}").text
    ada.must(f"restore data --from {manual['id']} --yes")

    ada.set("dev", protect="false")
    ada.must("up --yes")
    others = {key: read_azure(fast_lab)[key] for key in others}
    down = ada.must("down", answer="yes").text
    assert "Delete    azure-native:compute:Disk volumes" in down
    assert "The existing resource group stays" in down
    assert {key: read_azure(fast_lab)[key] for key in others} == others
    last, *earlier = list_backups(ada)
    assert "/last-" in last
    assert earlier == [row["id"] for row in listed[:2]]

    ada.must("down -s test", answer="yes")
    left = read_azure(fast_lab)
    assert {key: left.pop(key) for key in theirs} == theirs
    kinds = {record.token.rpartition(":")[2] for record in left.values()}
    vault = {"BackupVault", "BackupPolicy", "BackupInstance", "RoleAssignment"}
    assert kinds == {"Snapshot", *vault}
    assert not any("before-up" in key for key in left)

    ada.set("dev", storageSource=ada.must("backups").last.split()[-1])
    ada.must("up --yes")
    assert list_backups(ada) == [last, *earlier]


def test_plain_destroy_deletes_unreachable_hosts_and_the_disk(lab, monkeypatch):
    ada = start(lab)
    theirs = read_azure(lab)
    ada.commit()
    assert "deletes its data disk" in ada.pulumi("preview -s dev").text
    assert ada.pulumi(notes.PLAIN_UP).code == 0
    (disk_id,) = {
        one.id for one in store.Store(lab._records).list_of(topology.DISK)
    } - {*theirs}
    tags = read_azure(lab)[disk_id].inputs["tags"]
    for copy_id in (f"{disk_id}-restore", f"{disk_id}-copy"):
        put(
            lab,
            copy_id,
            creationData={"createOption": "Empty"},
            diskSizeGB=4,
            tags=tags,
        )
    monkeypatch.setattr(outages, "_GROUP", "rg-apps")
    outages.Outages(lab, monkeypatch).hang("manager-0")

    destroyed = ada.pulumi("destroy -s dev --yes --skip-preview")

    assert destroyed.code == 0, destroyed.text
    (last,) = read_azure(lab).keys() - theirs.keys() - {f"{disk_id}-copy"}
    assert "/snapshots/last-" in last
    assert read_azure(lab).keys() >= {*theirs, f"{disk_id}-copy"}


def test_alerts_and_locks_cover_only_the_stacks_resources(fast_lab):
    ada = start(fast_lab, **_EVERYTHING, protect="true", managers="3")
    theirs = read_azure(fast_lab)

    ada.release("v1")

    ours = {key: one for key, one in read_azure(fast_lab).items() if key not in theirs}
    scopes = {
        (record.token.rpartition(":")[2], scope)
        for record in ours.values()
        for scope in record.inputs.get("scopes") or [record.inputs.get("scope")]
        if scope
    }
    assert {kind for kind, _ in scopes} >= {"ActivityLogAlert", "ManagementLockByScope"}
    assert {scope for _, scope in scopes} <= set(ours)
    watched = {scope for kind, scope in scopes if kind == "ActivityLogAlert"}
    assert sum("/virtualMachines/manager-" in scope for scope in watched) == 3


def test_a_deployed_stack_cannot_leave_its_existing_group(fast_lab):
    ada = start(fast_lab)
    ada.release("v1")
    del ada.variables[rights.SCOPES]
    put(fast_lab, f"{_GROUPS}/other")
    before = read_azure(fast_lab)

    for settings in (
        {"existingResourceGroup": "other"},
        {"existingResourceGroup": None},
        {"resourceGroup": "rg-apps"},
    ):
        ada.set("dev", **settings)
        assert _FIXED in ada.pulumi(notes.PLAIN_UP).text
    ada.set("dev", resourceGroup=None, **_EXISTING)
    ada.set("dev", monthlyBudget="100", budgetContacts=["team@example.org"])
    assert "including others' resources" in ada.pulumi(notes.PLAIN_UP).text
    assert read_azure(fast_lab) == before

    ada.set("dev", monthlyBudget=None, existingResourceGroup="RG-Apps")
    assert "Nothing changed" in ada.must("up --yes").text


def test_the_data_disk_follows_a_replaced_host(fast_lab):
    ada = start(fast_lab)
    ada.release("v1")
    volumes = fast_lab.machines["dev"].volumes
    rows = volumes.read("notes_db", "/var/lib/mysql")
    ada.set("dev", managerSize="Standard_D2as_v5")

    assert "VM deleted" in ada.must("up --yes").text

    assert rows
    assert volumes.read("notes_db", "/var/lib/mysql")[: len(rows)] == rows


@pytest.mark.long
def test_two_clusters_share_a_group_that_is_an_output(fast_lab):
    ada = start(fast_lab, stacks=())
    ada.must("pulumi stack init dev")
    ada.write("deploy/__main__.py", _CLUSTERS)
    ada.release("v1")
    before = read_azure(fast_lab)

    ada.write("deploy/__main__.py", _CLUSTERS.replace("rg-apps", "other"))
    assert _FIXED in ada.pulumi(notes.PLAIN_UP).text
    assert read_azure(fast_lab) == before
    ada.write("deploy/__main__.py", _CLUSTERS)
    (backup,) = ada.must("backup --cluster east --json").json
    assert list_backups(ada, "dev --cluster east") == [backup["id"]]
    assert list_backups(ada, "dev --cluster west") == []

    ada.write("deploy/__main__.py", _CLUSTERS.replace('"west"', ""))
    ada.must("up --yes")
    disks = store.Store(fast_lab._records).list_of(topology.DISK)
    assert {shares.strip_suffix(disk.name) for disk in disks} == {
        "volumes",
        "east-volumes",
    }


def test_a_named_group_is_the_stacks_own_and_keeps_its_name(fast_lab):
    ada = fast_lab.start(_SERVICES, volumes=notes.VOLUMES)
    ada.set("dev", resourceGroup="rg-notes")
    ada.release("v1")
    (backup,) = ada.must("backup --json").json
    before = read_azure(fast_lab)
    assert f"{_GROUPS}/rg-notes/providers/Microsoft.Compute/disks/volumes" in before

    for settings in (
        {"resourceGroup": "other"},
        {"resourceGroup": None, "existingResourceGroup": "rg-notes"},
    ):
        ada.set("dev", **settings)
        assert _FIXED in ada.pulumi(notes.PLAIN_UP).text
    assert read_azure(fast_lab) == before

    ada.set("dev", resourceGroup="rg-notes", existingResourceGroup=None)
    create_theirs(fast_lab, f"{_GROUPS}/rg-notes")
    assert list_backups(ada) == [backup["id"]]
    ada.must("down", answer="yes")
    last, earlier = list_backups(ada)
    assert earlier == backup["id"]
    assert set(read_azure(fast_lab)) == {f"{_GROUPS}/rg-notes-backups", last, earlier}


@pytest.mark.long
def test_a_group_is_neither_adopted_nor_created_by_mistake(lab):
    ada = lab.start(_SERVICES, volumes=notes.VOLUMES)
    ada.set("dev", **_EXISTING)
    assert "rg-apps does not exist" in ada.run("up --yes").text
    assert read_azure(lab) == {}

    put(lab, _GROUP)
    ada.set("dev", existingResourceGroup=None, resourceGroup="rg-apps")
    assert "use existingResourceGroup instead" in ada.run("up --yes").text
    assert list(read_azure(lab)) == [_GROUP]

    ada.set("dev", resourceGroup=None, **_EXISTING)
    ada.must("up --yes")


def test_a_stack_cannot_join_a_group_that_another_stack_deletes(fast_lab):
    ada = fast_lab.start(_SERVICES, stacks=("dev", "test"), volumes=notes.VOLUMES)
    ada.set("test", resourceGroup="rg-notes")
    ada.release("v1", "test")
    before = read_azure(fast_lab)
    ada.set("dev", existingResourceGroup="rg-notes")

    for command in ("preview -s dev", notes.PLAIN_UP):
        assert "belongs to another stack" in ada.pulumi(command).text
    assert read_azure(fast_lab) == before

    put(fast_lab, _GROUP)
    nsg_id = f"{_GROUP}/providers/Microsoft.Network/networkSecurityGroups/net-nsg"
    inputs = {"location": "swedencentral", "securityRules": [{"name": "ssh"}]}
    theirs = store.Record(nsg_id, temporary_rules.GROUP, "rg-apps", inputs, {})
    store.Store(fast_lab._records).put(theirs)
    ada.set("dev", **_EXISTING)
    ada.must("up --yes -s dev")


def lock(lab, scope):
    lock_id = f"{scope}/providers/Microsoft.Authorization/locks/company"
    put(lab, lock_id, scope=scope, level="CanNotDelete")
    return lock_id


@pytest.mark.long
def test_a_lock_on_the_group_refuses_only_a_new_deployment(fast_lab):
    ada = start(fast_lab)
    lock(fast_lab, f"{_GROUP}/providers/Microsoft.Compute/disks/volumes")
    lock_id = lock(fast_lab, _GROUP)
    before = read_azure(fast_lab)
    ada.commit()

    for command in ("preview -s dev", notes.PLAIN_UP):
        assert f"{lock_id} would prevent" in ada.pulumi(command).text
    assert read_azure(fast_lab) == before

    fast_lab.wait_for(fast_lab._ask_azure("DELETE", lock_id, {}))
    ada.release("v1")
    lock(fast_lab, _GROUP)
    ada.release("v2")


@pytest.mark.long
def test_a_login_that_cannot_read_locks_deploys(fast_lab, monkeypatch):
    ada = start(fast_lab)
    role = rights._read_role(rights.ROLE) - {"microsoft.authorization/locks/read"}
    monkeypatch.setattr(rights, "_read_role", lambda _file: role)

    ada.release("v1")


def test_down_keeps_disks_that_are_named_after_ours(fast_lab):
    ada = start(fast_lab)
    ada.release("v1")
    (backup,) = ada.must("backup --json").json
    disks = store.Store(fast_lab._records)
    (ours,) = (one for one in disks.list_of(topology.DISK) if "--" in one.name)
    copy = {"createOption": "Copy", "sourceResourceId": backup["id"]}
    names = {f"audit-{backup['name']}", f"copy-of-{ours.name}"}
    for name in names:
        disk_id = ours.id.replace(ours.name, name)
        put(fast_lab, disk_id, creationData=copy, tags=ours.inputs["tags"])

    ada.must("down", answer="yes")

    assert {one.name for one in disks.list_of(topology.DISK)} == {"volumes", *names}
    ada.must("up --yes")


@pytest.mark.parametrize(
    "setting", variations.first(["existingResourceGroup", "resourceGroup"])
)
def test_backups_are_found_after_a_move_from_the_derived_group(fast_lab, setting):
    ada = fast_lab.start(_SERVICES, volumes=notes.VOLUMES)
    ada.release("v1")
    ada.must("down", answer="yes")
    (backup,) = ada.must("backups --json").json
    ada.set("dev", **{setting: "rg-apps"})

    assert ada.must("backups").last.endswith(f"storageSource: {backup['id']}")

    searched = [_GROUP, f"{_GROUP}-backups", f"{_GROUP}-scheduled"]
    ada.variables[rights.SCOPES] = " ".join(searched)
    nothing = ada.must("backups").text
    assert "no backup was found in rg-apps" in nothing
    assert "notes-dev-net" not in nothing
    ada.variables[rights.SCOPES] = f"{_GROUPS}/other"
    assert ada.run("backups").code


@pytest.mark.long
def test_doctor_needs_only_the_existing_group(fast_lab):
    test_root_causes.Cluster(fast_lab)
    ada = start(fast_lab, backups=_DAILY, protect="true")
    ada.release("v1")
    take_scheduled_backups(fast_lab)

    report = ada.run("doctor --json").json

    assert (report["findings"], report["skipped"]) == ([], [])


def test_a_stack_of_the_same_name_cannot_take_over_or_delete(fast_lab):
    ada = start(fast_lab)
    ada.release("v1")
    before = read_azure(fast_lab)
    (fast_lab.folder / "colleague").mkdir()
    ada.variables["PULUMI_BACKEND_URL"] = f"file://{fast_lab.folder}/colleague"
    ada.pulumi("stack init dev")

    assert "it is not in this stack's state" in ada.run("up --yes").text
    ada.must("down", answer="yes")

    assert read_azure(fast_lab) == before


@pytest.mark.long
def test_a_programs_own_resource_does_not_import_a_foreign_one(lab):
    ada = start(lab)
    nsg_id = f"{_GROUP}/providers/Microsoft.Network/networkSecurityGroups/net-nsg"
    inputs = {"location": "swedencentral", "securityRules": []}
    theirs = store.Record(nsg_id, temporary_rules.GROUP, "rg-apps", inputs, {})
    store.Store(lab._records).put(theirs)
    ada.write("deploy/__main__.py", _PROGRAM)

    assert "may belong to somebody else" in ada.run("up --yes").text
    ada.write("deploy/__main__.py", _PROGRAM.replace("net-nsg", "own-nsg"))
    ada.must("up --yes")
    ada.must("down", answer="yes")

    assert read_azure(lab)[nsg_id] == theirs


@pytest.mark.long
def test_commands_without_a_deployment_know_the_existing_group(fast_lab):
    ada = fast_lab.start(_SERVICES, volumes=notes.VOLUMES)
    ada.set("test", **_EXISTING)

    exported = ada.must("arm -s test", cloud=None)
    previews = ada.must("ci allow-previews", cloud=None)

    assert "--resource-group rg-apps" in exported.text
    assert "az group create" not in exported.text
    assert json.loads(exported.stdout)["resources"]
    assert "Pull requests get no access" in previews.text


@pytest.mark.long
def test_backups_says_that_it_cannot_know_a_programs_group(fast_lab):
    ada = fast_lab.start(_SERVICES, volumes=notes.VOLUMES)
    assert "cannot find the backups" not in ada.must("backups").text

    ada.write("deploy/__main__.py", _CLUSTERS)
    ada.write("deploy/Pulumi.yaml", "{name: notes, runtime: python}")

    assert "cannot find the backups" in ada.must("backups").text


@pytest.mark.long
def test_a_stack_of_0_4_0_keeps_its_group_and_its_snapshots(lab, tmp_path):
    old = released_version.ReleasedVersion("edb76f0", tmp_path / "old")
    ada = old.start(lab, _SERVICES, volumes=notes.VOLUMES)
    ada.set("dev", backups=_DAILY)
    for version in ("v1", "v2"):
        ada.code(version)
        ada.commit()
        old.must(ada, "up --yes")
    old.must(ada, "backup")
    take_scheduled_backups(lab)
    listed = old.must(ada, "backups --json").json
    create_theirs(lab, f"{_GROUPS}/notes-dev-net-backups")
    released_version.consent(ada, "dev")

    assert len(listed) == 3
    assert ada.must("backups --json").json == listed
    ada.set("dev", existingResourceGroup="notes-dev-net")
    assert _FIXED in ada.pulumi(notes.PLAIN_UP).text
    ada.set("dev", existingResourceGroup=None, resourceGroup="other")
    assert _FIXED in ada.pulumi(notes.PLAIN_UP).text
    ada.set("dev", resourceGroup="notes-dev-net")
    ada.must("up --yes")

"""`up` never resizes or restarts a VM. It replaces the host, or patches its tags and identity."""

import re

import pytest

from azure_swarm import boot
from azure_swarm.boot import host_names
from azure_swarm.components.host import machine
from azure_swarm.sandbox import arm, store, topology
from tests import variations
from tests.team import notes, outages, own_programs, released_version, runbooks
from tests.team.lab import FAST
from tests.team.model import kills

_LARGE = "Standard_D8as_v5"
_SERVICES = {"web": {"image": "nginx:1.27", "deploy": FAST}, "db": notes.DATABASE}
_IDENTITIES = (
    "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/Hub"
    "/providers/Microsoft.ManagedIdentity/userAssignedIdentities"
)
_SHOP, _OTHER, _POLICY = (
    f"{_IDENTITIES}/{name}" for name in ("shop", "other", "policy")
)


class Team:
    """A deployed stack with a database. No test may send a whole request to an existing VM."""

    def __init__(self, lab, monkeypatch, **settings):
        self.lab = lab
        self.records = store.Store(lab._records)
        put = arm.ArmType.put

        async def put_only_new_machines(type_, resource_id, inputs):
            exists = self.records.find(resource_id) is not None
            assert not (type_.token == topology.MACHINE and exists), resource_id
            return await put(type_, resource_id, inputs)

        monkeypatch.setattr(arm.ArmType, "put", put_only_new_machines)
        self.ada = lab.start(_SERVICES, volumes=notes.VOLUMES)
        self.up(**settings)
        self.rows = lab.machines["dev"].volumes.read("notes_db")

    def up(self, **settings):
        """Deploy changed settings, and return the output on one line."""
        self.ada.set("dev", **settings)
        self.ada.commit()
        return " ".join(self.ada.must("up --yes").text.split())

    @property
    def machines(self):
        """Azure's record of each VM, by the name without its generation."""
        records = self.records.list_of(topology.MACHINE)
        by_name = {host_names.strip_generation(one.name): one for one in records}
        assert len(by_name) == len(records)
        return by_name

    @property
    def names(self):
        return {host: record.name for host, record in self.machines.items()}

    def read(self, path):
        """Return a property of each VM."""
        machines = self.machines.items()
        return {host: arm.look_up(record.inputs, path) for host, record in machines}

    def list_identities(self, host):
        ids = self.read("identity.userAssignedIdentities")[host] or ()
        return sorted(id_.rpartition("/")[2] for id_ in ids)

    def edit_in_portal(self, word, **inputs):
        with self.records.transaction() as records:
            for record in records.values():
                if record.token == topology.MACHINE and word in record.name:
                    record.inputs.update(inputs)

    def resize(self, word=""):
        self.edit_in_portal(word, hardwareProfile={"vmSize": _LARGE})

    def list_replaced(self, before):
        return sorted(host for host, name in self.names.items() if name != before[host])

    def assert_settled(self):
        """Assert that the database has its rows, and that nothing is left to do."""
        rows = self.lab.machines["dev"].volumes.read("notes_db")
        assert self.rows
        assert rows[: len(self.rows)] == self.rows
        assert "No changes" in self.ada.must("preview").text


@pytest.fixture
def deploy(fast_lab, monkeypatch):
    return lambda **settings: Team(fast_lab, monkeypatch, **settings)


def test_resized_machines_of_every_kind_are_replaced_and_the_preview_says_why(deploy):
    team = deploy(managers="3", registryKind="blob")
    names = team.names
    sizes = team.read("hardwareProfile")
    team.resize()

    team.ada.must("refresh --yes")
    preview = " ".join(team.ada.must("preview").text.split())
    team.up()

    assert len(names) == 5
    for host, name in names.items():
        assert f"host {host}: {name} ({_LARGE}) -> " in preview
    assert "notes_db:" in preview.partition("Downtime")[2]
    assert team.list_replaced(names) == sorted(names)
    assert team.read("hardwareProfile") == sizes
    team.assert_settled()


@pytest.mark.long
def test_an_adopted_size_keeps_the_host_and_the_first_size_replaces_it(deploy):
    team = deploy()
    names = team.names
    team.resize("manager")

    team.ada.must("refresh --yes")
    team.up(managerSize=_LARGE)
    assert team.names == names

    team.up(managerSize=None)
    assert team.list_replaced(names) == ["manager-0"]
    team.assert_settled()


def test_tags_reach_a_resized_machine_without_a_refresh(deploy):
    team = deploy(tags={"team": "shop", "old": "yes"})
    names = team.names
    tasks = team.lab.tasks("notes_db")
    team.resize()

    team.up(tags={"team": "sales"})

    tags = {"project": "notes", "environment": "dev", "team": "sales"}
    assert team.read("tags") == dict.fromkeys(names, tags)
    assert set(team.read("hardwareProfile.vmSize").values()) == {_LARGE}
    (disk,) = team.records.list_of(topology.DISK)
    assert disk.facts["machine"] == team.machines["manager-0"].id
    assert (team.names, team.lab.tasks("notes_db")) == (names, tasks)


def test_an_identity_is_added_changed_and_removed_only_on_the_swarms_hosts(deploy):
    team = deploy(registryKind="blob", metadataForContainers="true")
    names = team.names
    tasks = team.lab.tasks("notes_db")
    own = team.list_identities("registry")

    for identity, expected in ((_SHOP, ["shop"]), (_OTHER, ["other"]), (None, [])):
        assert "Containers cannot use" not in team.up(hostIdentity=identity)
        assert team.list_identities("manager-0") == expected
        assert team.list_identities("registry") == own != []
        assert team.list_identities("net-jump") == []
        team.ada.must("refresh --yes")
        team.assert_settled()
    assert (team.names, team.lab.tasks("notes_db")) == (names, tasks)


def test_an_identity_without_consent_leaves_the_metadata_service_closed(deploy):
    team = deploy()

    text = team.up(hostIdentity=_SHOP)

    advice = "Containers cannot use hostIdentity until you set metadataForContainers"
    assert advice in text
    assert "Containers cannot" not in team.up(metadataForContainers="true")


@pytest.mark.long
def test_what_a_policy_adds_stays_and_a_manual_change_is_reverted(deploy):
    team = deploy(hostIdentity=_SHOP)
    tags = team.read("tags")["manager-0"] | {"costCenter": "7"}
    both = {"type": "SystemAssigned, UserAssigned"}
    identity = both | {"userAssignedIdentities": [_SHOP, _POLICY]}
    team.edit_in_portal("manager", tags=tags, identity=identity)
    team.up(hostIdentity=None)

    tags |= {"owner": "policy"}
    identity = both | {"userAssignedIdentities": [_POLICY, _OTHER]}
    team.edit_in_portal("manager", tags=tags | {"project": "x"}, identity=identity)
    team.ada.must("refresh --yes")
    team.up()

    assert team.read("tags")["manager-0"] == tags
    assert team.list_identities("manager-0") == ["other", "policy"]
    assert team.read("identity.type")["manager-0"] == both["type"]


@pytest.mark.long
def test_a_detached_identity_returns_beside_that_of_a_policy(deploy):
    team = deploy(hostIdentity=_SHOP)
    identity = {"type": "UserAssigned", "userAssignedIdentities": [_POLICY]}
    team.edit_in_portal("manager", identity=identity)

    team.ada.must("refresh --yes")
    team.up()

    assert team.list_identities("manager-0") == ["policy", "shop"]


_TRANSFORMATION = """
def change(args):
    if args.type_ == "azure-native:compute:VirtualMachine":
        args.props["storage_profile"]["os_disk"]["disk_size_gb"] = 100
        args.props["hardware_profile"] = {"vm_size": "Standard_D4as_v5"}
        args.props["tags"] = {**(args.props.get("tags") or {}), "costCenter": "7"}
        return pulumi.ResourceTransformationResult(args.props, args.opts)
pulumi.runtime.register_stack_transformation(change)
"""
_TRANSFORM = """
def change(args):
    if args.type_ == "azure-native:compute:VirtualMachine":
        args.props["storageProfile"]["osDisk"]["diskSizeGB"] = 100
        args.props["hardwareProfile"] = {"vmSize": "Standard_D4as_v5"}
        args.props["tags"] = {**(args.props.get("tags") or {}), "costCenter": "7"}
        return pulumi.ResourceTransformResult(args.props, args.opts)
pulumi.runtime.register_resource_transform(change)
"""


@pytest.mark.long
@pytest.mark.parametrize(
    "code", [_TRANSFORM, _TRANSFORMATION], ids=["transform", "transformation"]
)
def test_a_transformed_machine_stays_until_somebody_resizes_it(lab, code):
    program = own_programs.Program(
        lab, code + 'Cluster("c", ARGS)', web=own_programs.WEB
    )
    records = store.Store(lab._records)
    program.up()
    before = {one.name for one in records.list_of(topology.MACHINE)}
    (jump_host,) = [name for name in before if "jump" in name]
    with records.transaction() as by_id:
        for record in by_id.values():
            if record.token == topology.MACHINE and record.name == jump_host:
                record.inputs["hardwareProfile"] = {"vmSize": _LARGE}

    program.pulumi("refresh --yes --skip-preview")
    assert f"Replaces '{jump_host}': another size." in program.up()

    machines = records.list_of(topology.MACHINE)
    assert before - {one.name for one in machines} == {jump_host}
    for one in machines:
        assert one.inputs["tags"] == {"costCenter": "7"}
        assert one.inputs["storageProfile"]["osDisk"]["diskSizeGB"] == 100
    program.pulumi("preview --expect-no-changes")


def _rebuild(team, host):
    """Follow the manual, and return the hosts that it has replaced."""
    names = team.names
    runbook = runbooks.Runbook("Rebuild one host", team.ada, "docs/operations.md")
    runbook.values["worker-1-3fa9c1"] = names[host]
    runbook.follow(through=1)
    assert names["manager-0"] in runbook.result.text
    runbook.finish()
    team.assert_settled()
    return team.list_replaced(names)


@pytest.mark.parametrize(
    "host", variations.first(["manager-0", "net-jump", "registry"])
)
def test_the_manual_rebuilds_one_host_again_and_again(deploy, monkeypatch, host):
    team = deploy(registryKind="blob")
    outages.Outages(team.lab, monkeypatch)

    assert _rebuild(team, host) == [host]
    assert _rebuild(team, host) == [host]


@pytest.mark.long
def test_one_application_is_released_after_a_rebuild(lab, monkeypatch):
    team = Team(lab, monkeypatch)
    team.up(replaceHosts=[team.names["net-jump"]])
    team.ada.set("dev", replaceHosts=None)

    team.ada.must("up notes --yes")


@pytest.mark.long
@pytest.mark.parametrize("host", ["worker-0", "manager-0"])
def test_the_manual_rebuilds_an_unreachable_host(deploy, monkeypatch, host):
    team = deploy(managers="3", workers="1")
    hosts = outages.Outages(team.lab, monkeypatch)
    hosts.machines.stop(team.names[host])
    hosts.settle()

    assert _rebuild(team, host) == [host]


@pytest.mark.long
def test_the_preview_of_a_rebuild_does_not_call_a_stopped_machine_deleted(
    deploy, monkeypatch
):
    team = deploy(managers="3")
    hosts = outages.Outages(team.lab, monkeypatch)
    name = team.names["manager-0"]
    hosts.machines.stop(name)
    hosts.settle()
    team.ada.set("dev", replaceHosts=[name])

    preview = " ".join(team.ada.must("preview").text.split())

    assert f"still lists the obsolete nodes {name}." in preview
    assert "no longer exist" not in preview
    assert f"{name}-settings" not in preview + team.up()


@pytest.mark.parametrize(
    "nodes", variations.first([2, 1]), ids=["after-the-join", "before-the-join"]
)
def test_a_killed_replacement_continues_with_the_same_machine(deploy, nodes):
    team = deploy()
    team.resize()
    team.ada.must("refresh --yes")
    old = set(team.names.values())
    swarm = team.lab.machines["dev"].swarm

    def list_new():
        return {one.name for one in team.records.list_of(topology.MACHINE)} - old

    with kills.Kill(lambda: len(list_new()) == 2 and len(swarm.nodes) == nodes) as kill:
        team.ada.run("up --yes")
    new = list_new()
    team.ada.must("pulumi cancel --yes")
    team.up()

    assert kill.has_happened
    assert set(team.names.values()) == new
    team.assert_settled()


def test_plain_pulumi_and_drift_on_the_real_engine(lab, monkeypatch):
    team = Team(lab, monkeypatch)
    ada = team.ada
    names = team.names
    listing = ada.must("pulumi stack").text
    urn = f"**:VirtualMachine::{names['net-jump']}"

    refusal = ada.pulumi(f"up -s dev --yes --replace {urn}")
    advice = re.search(r"Add (\S+) to replaceHosts, and run 'up' without", refusal.text)
    name = advice[1]
    assert (refusal.code != 0, team.names) == (True, names)
    assert name == names["net-jump"]
    assert name in listing

    ada.set("dev", replaceHosts=[name], tags={"team": "shop"}, hostIdentity=_SHOP)
    team.resize("manager")
    update = ada.pulumi("up -s dev --yes --skip-preview")
    assert update.code == 0, update.text
    assert f"Replaces '{name}': its name is in replaceHosts." in update.text
    assert team.list_replaced(names) == ["net-jump"]
    assert team.list_identities("manager-0") == ["shop"]

    team.edit_in_portal("jump", tags={"team": "sales"})
    found = ada.run("drift --json").json["drift"]
    assert {one["urn"].rpartition("::")[2]: one["properties"] for one in found} == {
        names["manager-0"]: {"hardwareProfile.vmSize": "changed"},
        f"{team.names['net-jump']}-settings": {
            "tags.environment": "removed",
            "tags.project": "removed",
            "tags.team": "changed",
        },
    }

    update = ada.pulumi("up -s dev --yes --refresh --skip-preview")
    assert update.code == 0, update.text
    team.up()
    assert team.list_replaced(names) == ["manager-0", "net-jump"]
    assert set(team.read("tags.team").values()) == {"shop"}
    team.assert_settled()


def _list_swarm_hosts(records):
    """List the VMs without the jump host, which is replaced to install security upgrades."""
    return [one for one in records.list_of(topology.MACHINE) if "jump" not in one.name]


@pytest.mark.long
@pytest.mark.parametrize(
    "code", [_TRANSFORM, _TRANSFORMATION], ids=["transform", "transformation"]
)
def test_the_upgrade_keeps_transformed_machines(lab, tmp_path, code):
    old = released_version.ReleasedVersion("edb76f0", tmp_path / "old")
    ada = old.start(lab, {"web": _SERVICES["web"]})
    program = (ada.folder / "deploy/__main__.py").read_text()
    ada.write("deploy/__main__.py", f"import pulumi\n{code}\n{program}")
    old.must(ada, "up --yes")
    records = store.Store(lab._records)
    machines = _list_swarm_hosts(records)

    ada.must("up --yes")

    assert {one.inputs["tags"]["costCenter"] for one in machines} == {"7"}
    assert _list_swarm_hosts(records) == machines
    assert "No changes" in ada.must("preview").text


def test_without_a_record_only_a_changed_setting_replaces_a_host(deploy, monkeypatch):
    """An older release had other boot files, and recorded no overrides."""
    with monkeypatch.context() as older:
        older.setattr(boot, "container_host_facts", lambda *_: {})
        older.setattr(machine, "_record_overrides", lambda *_: None)
        team = deploy(registryKind="blob")
    names = team.names
    team.resize()
    team.ada.must("refresh --yes")

    with monkeypatch.context() as unrecorded:
        unrecorded.setattr(machine, "_record_overrides", lambda *_: None)
        team.up()
    assert team.names == names

    team.up(managerSize="Standard_D4as_v5")
    assert team.read("hardwareProfile.vmSize")["manager-0"] == "Standard_D4as_v5"
    team.assert_settled()


@pytest.mark.long
def test_the_hosts_of_0_4_0_stay_until_one_is_rebuilt(lab, tmp_path):
    old = released_version.ReleasedVersion("edb76f0", tmp_path / "old")
    ada = old.start(lab, _SERVICES, volumes=notes.VOLUMES)
    old.must(ada, "up --yes")
    records = store.Store(lab._records)
    machines = _list_swarm_hosts(records)

    ada.compose(_SERVICES | {"more": _SERVICES["web"]}, volumes=notes.VOLUMES)
    ada.must("up notes --yes")
    ada.must("up --yes")
    assert _list_swarm_hosts(records) == machines

    (name,) = [one.name for one in machines if "manager" in one.name]
    ada.set("dev", replaceHosts=[name])
    ada.must("up --yes")
    ada.set("dev", replaceHosts=None)
    rebuilt = _list_swarm_hosts(records)
    ada.must("up --yes")
    assert _list_swarm_hosts(records) == rebuilt != machines

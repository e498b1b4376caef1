"""Each runbook of docs/disasters.md, from its first step, during the failure that it describes."""

import contextlib
import pathlib
import re

import pytest

from azure_swarm.engine_api import disk
from azure_swarm.sandbox import store, topology
from tests import manual, variations
from tests.doubles import memory_volumes
from tests.team import lab as labs
from tests.team import notes, one_source, outages, runbooks
from tests.team.model import kills

SERVICES = {"web": labs.WEB, "db": notes.DATABASE}
MANAGERS = ["manager-0", "manager-1", "manager-2"]
AUTOLOCK_AND_WORKER = {"autolock": "true", "workers": "1"}


class Team:
    """Ada has deployed a release. Bob is on call, and `main` has unreleased changes."""

    def __init__(self, lab, monkeypatch, **settings):
        self.lab = lab
        self.ada = notes.deploy(lab, SERVICES, notes.VOLUMES, **settings)
        self.commit = self.ada.git("rev-parse", "HEAD")
        self.hosts = outages.Outages(lab, monkeypatch)
        self.volumes = self.hosts.machines.volumes
        self.rows = self.volumes.read("notes_db")

    @contextlib.contextmanager
    def following(self, heading, stack="dev"):
        """Let Bob finish a runbook, and require that it has released nothing."""
        self.bob = self.ada.clone("bob")
        self.bob.code("unreleased")
        web = labs.WEB | {"environment": {"MODE": "unreleased"}}
        self.bob.compose(SERVICES | {"web": web}, volumes=notes.VOLUMES)
        self.bob.commit()

        runbook = runbooks.Runbook(heading, self.bob)
        yield runbook
        runbook.finish()

        assert self.lab.running(stack)["web"] == "v1"
        assert "unreleased" not in repr(self.lab.specs(stack))
        assert self.lab.tasks("notes_db", stack)

    def has_rows(self):
        """True if the database still has the rows from before the failure."""
        return self.volumes.read("notes_db")[: len(self.rows)] == self.rows != []


@pytest.fixture
def deploy(fast_lab, monkeypatch):
    return lambda **settings: Team(fast_lab, monkeypatch, **settings)


def long(*values):
    return pytest.param(*values, marks=pytest.mark.long)


def test_every_runbook_has_a_test():
    source = pathlib.Path(__file__).read_text()
    tested = re.findall(r'\.(?:following|Runbook)\(\s*"(.*?)"', source)

    assert set(tested) == set(manual.read_runbooks())


@pytest.mark.long
@pytest.mark.parametrize(
    ("failure", "host"), [("stop", "manager-0"), ("hang", outages.JUMP)]
)
def test_a_host_that_is_down_comes_back(deploy, failure, host):
    team = deploy(managers="3")
    getattr(team.hosts, failure)(host)

    with team.following("A host is down") as runbook:
        assert "> azure-swarm recover" in runbook.fail_at(1)

    assert team.has_rows()


@pytest.mark.long
def test_the_data_disk_leaves_a_lost_zone(deploy):
    team = deploy(managers="3")
    team.hosts.lose_zone("manager-0")

    with team.following("The storage host does not come back") as runbook:
        assert "Azure has not confirmed" in runbook.fail_at(1)
        runbook.follow(through=2)
        assert team.has_rows()
        team.hosts.restore_zone("manager-0")

    assert team.hosts.find_disk_host() == "manager-1"


@pytest.mark.long
def test_a_deleted_storage_host_is_recreated(deploy):
    team = deploy(managers="3")
    team.hosts.delete("manager-0")

    with team.following("A VM was deleted") as runbook:
        runbook.follow(through=1)
        assert team.has_rows()

    assert team.hosts.find_record("manager-0")


@pytest.mark.long
def test_a_repair_keeps_the_hosts_that_were_added_after_the_release(deploy):
    team = deploy()
    team.ada.set("dev", workers="2")
    team.ada.commit()
    team.ada.must("up --yes")
    team.hosts.delete("worker-1")

    with team.following("A VM was deleted") as runbook:
        runbook.skip(1)

    assert team.hosts.find_record("worker-1")


@pytest.mark.parametrize(
    ("failing", "host", "verdict"),
    variations.first(
        [
            ("work", "worker-0", "Serving, but"),
            ("migrate", "worker-0", "Healthy."),
            ("migrate", outages.JUMP, "Healthy."),
        ]
    ),
)
def test_a_repair_after_a_failed_update_runs_no_old_migration(
    fast_lab, monkeypatch, failing, host, verdict
):
    team = one_source.Team(fast_lab)
    team.edit("worker", depends_on=team.services["web"]["depends_on"])
    team.ada.set("dev", workers="1")
    team.release("v1")
    team.commit("v2")
    fast_lab.fails = lambda container: (
        container.get("Args") == [failing]
        and fast_lab.describe(container["Image"]) == "v2"
    )
    assert team.ada.run("up --yes").code
    team.commit("v3")
    outages.Outages(fast_lab, monkeypatch).delete(host)

    heading = "The jump host is lost" if host == outages.JUMP else "A VM was deleted"
    runbook = runbooks.Runbook(heading, team.ada)
    runbook.skip(1)
    runbook.follow(through=3)
    assert runbook.result.stdout.startswith(verdict)
    team.ada.must("up --yes")

    assert team.ada.must("doctor").stdout.startswith("Healthy.")
    assert team.migrations == ["v1", "v2", "v3"]


@pytest.mark.parametrize(("managers", "others"), [("1", []), long("3", ["manager-0"])])
def test_a_lost_jump_host_is_recreated(deploy, managers, others):
    team = deploy(managers=managers)
    for host in others:
        team.hosts.delete(host)
    team.hosts.hang(outages.JUMP)

    with team.following("The jump host is lost"):
        team.hosts.delete(outages.JUMP)

    assert team.has_rows()
    assert team.bob.builds == []


@pytest.mark.parametrize("settings", [{}, long(AUTOLOCK_AND_WORKER)])
def test_one_manager_restores_the_quorum(deploy, settings):
    team = deploy(managers="3", **settings)
    team.hosts.hang("manager-0")
    team.hosts.hang("manager-1")

    with team.following("Most managers are lost") as runbook:
        team.hosts.delete("manager-0")
        team.hosts.delete("manager-1")
        runbook.fail_at(2)
        runbook.follow_advice()

    assert team.has_rows()
    assert len(team.hosts.machines.swarm.managers()) == 3


def test_a_new_swarm_replaces_the_lost_managers(deploy):
    team = deploy(workers="1")
    team.hosts.delete("manager-0")

    with team.following("All managers are lost"):
        pass

    assert team.has_rows()


@pytest.mark.long
def test_a_deleted_environment_runs_its_promoted_image_again(deploy):
    team = deploy()
    team.ada.must("pulumi stack init test")
    team.ada.must("up -s test --yes")
    team.ada.must("promote --from test -s dev --yes")
    team.ada.must("backup")
    image = notes.read_web(team.lab).image
    team.ada.release("v2", "test")
    team.hosts.delete_group()

    with team.following("The environment was deleted"):
        pass

    assert notes.read_web(team.lab).image == image
    assert team.bob.builds == []


@pytest.mark.long
def test_a_restarted_manager_is_unlocked(deploy):
    team = deploy(autolock="true")
    team.hosts.lock("manager-0")

    with team.following("A manager is locked") as runbook:
        runbook.follow(through=1)
        assert "Unlocked manager-0" in runbook.result.text
        team.hosts.settle()


@pytest.mark.long
def test_a_manager_without_its_key_joins_again(deploy):
    team = deploy(managers="3", autolock="true")
    team.hosts.lock("manager-1")
    host = team.hosts.find_record("manager-1").name
    team.hosts.machines.all[host].disk_key = "SWMKEY-forgotten"

    with team.following("Nobody has the unlock key"):
        pass

    assert len(team.hosts.machines.swarm.managers()) == 3


@pytest.mark.long
def test_hosts_with_expired_certificates_join_again(deploy):
    team = deploy(managers="3", workers="1")
    team.hosts.expire()

    with team.following("The hosts' certificates have expired") as runbook:
        assert "The swarm cannot start" in runbook.fail_at(1)
        runbook.fail_at(2)
        runbook.follow_advice()

    assert team.has_rows()


@pytest.mark.long
def test_an_update_that_was_killed_while_the_disk_moved_is_finished(deploy):
    team = deploy(managers="3")
    team.ada.set("dev", storageHost="manager-1")
    with kills.Kill(lambda: disk.is_paused(team.lab.specs()["notes_db"])) as kill:
        team.ada.run("up --yes")
    assert kill.has_happened

    runbooks.Runbook("An update failed or was interrupted", team.ada).finish()

    assert team.hosts.find_disk_host() == "manager-1"
    assert team.has_rows()


@pytest.mark.long
def test_a_full_data_disk_grows(deploy):
    team = deploy()
    team.ada.set("dev", storageDiskGib="128")
    team.ada.commit()
    team.ada.must("up --yes")
    team.hosts.fill_disk()

    with team.following("The data disk is full"):
        assert "The data disk is 100% full" in team.bob.run("doctor").text

    assert team.has_rows()


@pytest.mark.long
def test_deleted_rows_are_restored(deploy):
    team = deploy()
    (backup,) = team.ada.must("backup --json").json
    files = {"notes_data": memory_volumes.Folder(list(team.rows))}
    team.volumes.read_backup = lambda: files
    team.volumes.disk["notes_data"].rows.clear()

    with team.following("A volume or its rows were deleted") as runbook:
        runbook.follow(through=1)
        assert backup["name"] in runbook.result.text
        runbook.values["prod-20270107-094105"] = backup["name"]

    assert team.has_rows()


@pytest.mark.long
@pytest.mark.parametrize("failure", ["delete_group", "delete_disk"])
def test_a_deleted_environment_starts_from_its_backup(deploy, failure):
    team = deploy()
    (backup,) = team.ada.must("backup --json").json
    getattr(team.hosts, failure)()

    with team.following("The environment was deleted"):
        pass

    assert team.hosts.disk.inputs["creationData"]["sourceResourceId"] == backup["id"]


@pytest.mark.long
def test_a_lost_state_is_imported(lab, monkeypatch):
    team = Team(lab, monkeypatch)
    export = team.ada.pulumi("stack export -s dev").text
    team.ada.must("pulumi stack rm --force --yes --preserve-config")
    tasks = lab.tasks("notes_web")

    with team.following("The state is lost") as runbook:
        runbook.values["COMMIT"] = team.commit
        team.bob.write("deploy/state.json", export)

    assert lab.tasks("notes_web") == tasks
    assert team.has_rows()


@pytest.mark.long
def test_a_new_stack_copies_the_disk_of_a_stack_without_state(lab, monkeypatch):
    team = Team(lab, monkeypatch)
    old_disk = team.hosts.disk.id
    team.ada.must("pulumi stack rm --force --yes --preserve-config")

    with team.following("The state cannot be restored", stack="dev2") as runbook:
        runbook.values |= {"COMMIT": team.commit, "DISK_ID": old_disk}
        runbook.follow(through=1)
        settings = (team.bob.folder / "deploy/Pulumi.dev.yaml").read_text()
        settings = re.sub("(encryptionsalt|encryptedkey):.*", "", settings)
        team.bob.write("deploy/Pulumi.dev2.yaml", settings)

    disks = store.Store(lab._records).list_of(topology.DISK)
    sources = {one.inputs["creationData"].get("sourceResourceId") for one in disks}
    assert sources == {None, old_disk}


@pytest.mark.long
def test_a_rollback_outlasts_a_new_swarm(deploy):
    team = deploy()
    team.ada.release("bad")
    team.ada.must("rollback --yes")
    team.hosts.delete("manager-0")

    with team.following("All managers are lost") as runbook:
        runbook.skip(2)
    team.ada.must("up --yes")

    assert team.lab.running()["web"] == "v1"
    assert team.has_rows()

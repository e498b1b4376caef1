"""`recover`, run by a colleague from a fresh clone while a host is down."""

import itertools
import json
import re

import pytest

from azure_swarm import operate
from azure_swarm.boot import host_names
from azure_swarm.operate import stacks
from tests.team import lab as labs
from tests.team import notes, outages

TIED = {"placement": {"constraints": ["node.labels.storage == true"]}}
SERVICES = {
    "web": labs.WEB,
    "db": notes.DATABASE,
    "files": {
        "image": "nginx:1",
        "volumes": ["files:/files"],
        "deploy": {**labs.FAST, **TIED, "replicas": 2},
    },
}
VOLUMES = {**notes.VOLUMES, "files": {}}


class Team:
    """Ada has deployed three managers in three zones. Bob's clone has unreleased code."""

    def __init__(self, lab, monkeypatch, services=SERVICES, **settings):
        self.lab = lab
        self.ada = notes.deploy(lab, services, VOLUMES, **{"managers": "3", **settings})
        self.bob = self.ada.clone("bob")
        self.bob.code("unreleased")
        self.hosts = outages.Outages(lab, monkeypatch)
        self.rows = self.hosts.machines.volumes.read("notes_db")

    def follow(self, result, start):
        """Run the command that a message quotes."""
        (command,) = set(re.findall(rf"'azure-swarm ({start}[^']*)'", result.text))
        return self.bob.must(f"{command} --yes", cloud=None)

    def follow_verdict(self, result):
        """Run the commands that end an output, and return the last command's result."""
        (line,) = re.findall(r"^> (.*)", result.text, re.MULTILINE)
        for command in line.replace("azure-swarm ", "").split(" && "):
            result = self.bob.must(f"{command} --yes", cloud=None)
        return result

    def require_database_on(self, host):
        volumes = self.hosts.machines.volumes
        assert self.hosts.find_disk_host() == host
        assert host_names.strip_generation(volumes.mounted_on) == host
        assert volumes.read("notes_db")[: len(self.rows)] == self.rows != []
        assert len(list(volumes.list_running("notes_files"))) == 2
        assert self.lab.running()["web"] == "v1"
        assert self.bob.builds == []


@pytest.fixture
def team(fast_lab, monkeypatch):
    return Team(fast_lab, monkeypatch)


def test_a_failover_needs_consent_to_force_and_outlasts_pulumi_up(any_lab, monkeypatch):
    team = Team(any_lab, monkeypatch)
    team.hosts.lose_zone("manager-0")

    refused = team.bob.run("recover --yes")
    assert refused.code == 1
    assert "Azure has not confirmed that manager-0-" in refused.text
    assert team.hosts.find_disk_host() == "manager-0"

    team.follow(refused, "recover")
    team.require_database_on("manager-1")

    team.hosts.restore_zone("manager-0")
    team.bob.must("recover --yes")
    update = team.ada.pulumi("up -s dev --yes --skip-preview --expect-no-changes")
    assert update.code == 0, update.text
    assert "A recovery assigned the data disk to manager-1" in update.text
    assert team.hosts.stopped == set()
    team.require_database_on("manager-1")


@pytest.mark.parametrize(
    ("failure", "step", "operations"),
    [
        ("stop", "Start manager-0-", ["start manager-0"]),
        pytest.param(
            "hang",
            "Restart manager-0-",
            ["stop manager-0", "start manager-0"],
            marks=pytest.mark.long,
        ),
    ],
)
def test_a_host_comes_back_only_after_the_plan_is_confirmed(
    team, failure, step, operations
):
    getattr(team.hosts, failure)("manager-0")

    declined = team.bob.run("recover", answer="no")
    assert (declined.code, team.hosts.operations) == (1, [])
    assert step in declined.asked[0]

    team.bob.must("recover", answer="yes")
    assert team.hosts.operations == operations
    team.require_database_on("manager-0")
    assert "No host was down" in team.bob.must("recover").text


@pytest.mark.long
def test_the_jump_host_comes_back_before_other_hosts_are_judged(team):
    team.hosts.hang("manager-0")
    team.hosts.hang(outages.JUMP)

    result = team.bob.must("recover", answer="yes")

    assert "manager-" not in result.asked[0]
    assert [line for line in team.hosts.operations if line.startswith("start")] == [
        "start net-jump",
        "start manager-0",
    ]
    team.require_database_on("manager-0")


@pytest.mark.long
def test_no_host_is_restarted_while_the_jump_host_stays_unreachable(team):
    team.hosts.lose_zone(outages.JUMP)

    result = team.bob.run("recover --yes")

    assert (result.code, team.hosts.operations) == (1, [])
    assert "or use --admit" in result.text


@pytest.mark.long
def test_a_host_that_the_managers_hear_from_is_restarted_only_by_name(team):
    team.hosts.unreachable.add("manager-0")

    result = team.bob.run("recover --yes")
    assert (result.code, team.hosts.operations) == (1, [])

    team.follow_verdict(result)
    team.require_database_on("manager-0")


@pytest.mark.long
def test_a_lost_quorum_returns_with_the_stopped_managers(team):
    team.hosts.stop("manager-0")
    team.hosts.hang("manager-2")

    team.bob.must("recover --yes")

    team.require_database_on("manager-0")


@pytest.mark.long
def test_a_host_that_azure_cannot_restart_is_recovered_later_as_advised(team):
    team.hosts.lose_zone("manager-2")

    result = team.bob.run("recover --yes")
    assert result.code == 1
    assert "When Azure can run manager-2-" in result.text

    team.hosts.restore_zone("manager-2")
    recovered = team.follow(result, "recover")
    assert recovered.stdout.splitlines()[-1].startswith("Healthy. ")


@pytest.mark.long
def test_the_disk_stays_without_a_quorum(team):
    team.hosts.lose_zone("manager-0")
    team.hosts.lose_zone("manager-2")

    result = team.bob.run("recover --yes --force-detach")

    assert result.code == 1
    assert "The swarm has no quorum." in result.text
    assert team.hosts.find_disk_host() == "manager-0"


@pytest.mark.long
def test_the_disk_leaves_a_deleted_host_which_up_then_recreates(team):
    team.hosts.delete("manager-0")

    result = team.bob.must("recover --yes")
    team.require_database_on("manager-1")

    team.follow_verdict(result)
    assert team.hosts.find_record("manager-0")
    team.require_database_on("manager-1")


@pytest.mark.long
def test_a_host_deleted_together_with_the_jump_host_is_recreated(team):
    team.hosts.delete("manager-0")
    team.hosts.delete(outages.JUMP)

    result = team.bob.run("recover --yes")
    assert result.code == 1
    update = team.follow_verdict(result)

    # A real swarm may still be unreachable when `up` looks for drift.
    assert re.search(r"Create +swarm:index:SwarmNode manager-0-", update.text)
    assert "Service" not in update.text
    assert "notes_db" not in update.text
    team.require_database_on("manager-0")


@pytest.mark.long
@pytest.mark.parametrize("others", [[], [outages.JUMP]], ids=["alone", "with-jump"])
def test_the_only_manager_is_recreated_as_advised(fast_lab, monkeypatch, others):
    team = Team(fast_lab, monkeypatch, managers="1")
    team.bob.git("restore", ".")
    for host in ["manager-0", *others]:
        team.hosts.delete(host)

    result = team.bob.run("recover --yes")
    assert result.code == 1
    team.follow_verdict(result)

    volumes = team.hosts.machines.volumes
    assert volumes.read("notes_db")[: len(team.rows)] == team.rows


@pytest.mark.long
def test_an_update_works_while_the_old_host_stays_down(team):
    team.hosts.hang("manager-0")
    team.bob.must("recover --to manager-2 --yes")
    assert team.hosts.operations[0] == "stop manager-0"
    team.require_database_on("manager-2")

    team.ada.release("v2")

    assert team.lab.running()["web"] == "v2"
    assert team.hosts.find_disk_host() == "manager-2"


@pytest.mark.long
def test_only_recover_moves_the_disk_back(team):
    moved = team.bob.must("recover --to manager-1", answer="yes")
    assert "Stop notes_db, notes_files, with downtime" in moved.asked[0]
    assert team.hosts.operations == []
    stale = team.ada.clone("eve")
    team.ada.set("dev", storageHost="manager-1")
    assert "A recovery assigned" not in team.ada.must("up --yes").text

    warned = stale.must("up --yes")
    team.require_database_on("manager-1")

    team.follow(warned, "recover")
    team.require_database_on("manager-0")
    assert "A recovery assigned" not in stale.must("up --yes").text


@pytest.mark.long
def test_another_storage_host_in_the_settings_ends_the_failover(team):
    team.bob.must("recover --to manager-1 --yes")

    for host in ("manager-2", "manager-0"):
        team.ada.set("dev", storageHost=host)
        team.ada.must("up --yes")
        team.require_database_on(host)


@pytest.mark.long
def test_the_new_storage_host_is_not_drained_under_the_disk(team):
    team.bob.must("recover --to manager-1 --yes")
    team.ada.set("dev", drainedHosts=["manager-1"])

    refused = team.ada.run("up --yes")
    assert refused.code != 0
    team.require_database_on("manager-1")

    team.follow(refused, "recover")
    team.ada.must("up --yes")
    team.require_database_on("manager-0")


@pytest.mark.long
@pytest.mark.parametrize("command", ["recover --yes", "up --yes --keep-images"])
def test_an_interrupted_failover_is_finished_from_another_clone(team, command):
    """The move is interrupted at each of its changes to the swarm and the hosts in turn."""
    machines = team.hosts.machines
    places = itertools.cycle(["manager-0", "manager-1", "manager-2"])
    old = next(places)
    for count in itertools.count(1):
        new = next(places)
        team.hosts.stop(old)
        machines.interrupt_at = len(machines.changes) + count
        try:
            team.bob.must(f"recover --to {new} --yes")
        except BaseException:
            assert len(machines.changes) == machines.interrupt_at
        else:
            break

        team.ada.must(command)
        team.require_database_on(new)
        team.ada.must("recover --yes")
        old = new
    assert count > 8


@pytest.mark.long
def test_the_disk_does_not_move_while_another_run_holds_the_state(team, monkeypatch):
    def refuse(*_arguments):
        raise operate.ToolError("The stack is locked.")

    monkeypatch.setattr(stacks.Stack, "replace_state", refuse)

    assert team.bob.run("recover --to manager-1 --yes").code == 1
    team.require_database_on("manager-0")


@pytest.mark.long
def test_a_killed_update_is_still_repaired_after_a_failover(lab, monkeypatch):
    team = Team(lab, monkeypatch)
    deployment = json.loads(team.ada.pulumi("stack export -s dev").text)["deployment"]
    web = next(
        one for one in deployment["resources"] if one["type"].endswith(":Service")
    )
    deployment["pending_operations"] = [{"type": "updating", "resource": web}]
    (file,) = lab.folder.glob("state/.pulumi/stacks/*/dev.json")
    file.write_text(json.dumps({"version": 3, "checkpoint": {"latest": deployment}}))

    team.bob.must("recover --to manager-1 --yes")

    assert "The last run was interrupted" in team.ada.must("up --yes").text
    team.require_database_on("manager-1")


@pytest.mark.long
@pytest.mark.parametrize(
    ("settings", "placement", "reason"),
    [
        ({}, ["node.labels.db == true"], "The placement of notes_db excludes"),
        ({"drainedHosts": ["manager-1"]}, [], "is drained"),
    ],
)
def test_an_unsuitable_host_is_refused_before_any_change(
    fast_lab, monkeypatch, settings, placement, reason
):
    database = {**notes.DATABASE, "deploy": {"placement": {"constraints": placement}}}
    labels = {"manager-0": {"db": "true"}}
    team = Team(
        fast_lab,
        monkeypatch,
        SERVICES | {"db": database},
        hostLabels=labels,
        **settings,
    )

    result = team.bob.run("recover --to manager-1 --yes")

    assert result.code == 1
    assert reason in result.last
    team.require_database_on("manager-0")


@pytest.mark.long
def test_a_bind_mount_on_the_storage_host_is_not_abandoned(fast_lab, monkeypatch):
    archive = {"image": "nginx:1", "volumes": ["/srv/archive:/a"], "deploy": TIED}
    team = Team(fast_lab, monkeypatch, SERVICES | {"archive": archive})
    team.hosts.stop("manager-0")

    result = team.bob.run("recover --to manager-1 --yes")
    assert result.code == 1
    assert "allowDataLoss[0]' /srv/archive" in result.text

    team.bob.set("dev", allowDataLoss=["/srv/archive"])
    team.bob.must("recover --to manager-1 --yes")
    team.require_database_on("manager-1")


@pytest.mark.long
def test_an_unknown_target_is_refused(team):
    result = team.bob.run("recover --to worker-7 --yes")

    assert re.search(r"--to must be one of manager-0-.*; got 'worker-7'", result.last)

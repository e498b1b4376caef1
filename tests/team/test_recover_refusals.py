"""`recover` refuses before its first change, and its advice restores the services."""

import re

import pytest

from azure_swarm import operate
from azure_swarm.boot import host_names
from azure_swarm.operate import stacks
from azure_swarm.operate.deployment import failover
from azure_swarm.providers.swarm.volumes import disk_move
from tests.team import outages
from tests.team.data_story import LARGER, ON_WORKER, UP, Story, service

_MOVE = "recover --to manager-1 --yes"
_DUMPS = "/srv/dumps:/dumps"
_FORCE = "the disk is detached by force"


def deploy(lab, monkeypatch, *mounts):
    story = Story(lab, {"managers": "3"}, db=service("data:/data", *mounts))
    return story, outages.Outages(lab, monkeypatch)


def refuse(story, hosts, command=_MOVE):
    """Return the output of a command that must change neither Azure, the state nor the swarm."""

    def observe():
        state = story.ada.pulumi("stack export -s dev").json["deployment"]["resources"]
        azure = story.lab._records.read_text()
        return state, azure, list(hosts.operations), list(hosts.machines.changes)

    before = observe()
    result = story.ada.run(command)
    assert result.code == 1
    assert observe() == before
    return result.text


def follow(story, text, start):
    command = re.search(rf"'azure-swarm ({start}[^']*)'", text)[1]
    return story.ada.must(f"{command} --yes", cloud=None).text


def test_a_bind_mount_refuses_a_failover_before_the_host_stops(fast_lab, monkeypatch):
    story, hosts = deploy(fast_lab, monkeypatch, _DUMPS)

    with story.keeping():
        hosts.hang("manager-0")
        refusal = refuse(story, hosts)
        follow(story, refusal, "recover")
    assert hosts.find_disk_host() == "manager-0"

    with story.keeping():
        hosts.stop("manager-1")
        story.accept_loss(refuse(story, hosts))
        story.ada.must(_MOVE)
    assert hosts.find_disk_host() == "manager-1"


@pytest.mark.long
def test_other_obstacles_refuse_a_failover_before_the_host_stops(fast_lab, monkeypatch):
    def lock(*_arguments):
        raise operate.ToolError("The stack is locked.")

    story, hosts = deploy(fast_lab, monkeypatch, "/tmp/dumps:/dumps")
    target = hosts.find_record("manager-1").name

    with story.keeping():
        hosts.hang("manager-0")
        story.volumes.start_by_hand(target, "debug", "notes_data")
        assert "Remove debug" in refuse(story, hosts)
        del hosts.machines.all[target].files.containers["debug"]

        with monkeypatch.context() as patch:
            patch.setattr(stacks.Stack, "replace_state", lock)
            assert "locked" in refuse(story, hosts)

        story.ada.must(_MOVE)


@pytest.mark.long
def test_force_stops_a_host_that_the_managers_hear_from(fast_lab, monkeypatch):
    story, hosts = deploy(fast_lab, monkeypatch)
    hosts.unreachable.add("manager-0")

    with story.keeping():
        story.ada.must(f"{_MOVE} --force-detach")

    assert hosts.find_disk_host() == "manager-1"


def refuse_too_late(story, monkeypatch):
    """Fail over as version 0.3.0 did, which checked the move after it had begun."""
    plan = failover.Failover.plan

    async def skip(_move):
        return None

    def plan_unchecked(move, wanted):
        with monkeypatch.context() as patch:
            patch.setattr(disk_move.DiskMove, "plan", skip)
            return plan(move, wanted)

    with monkeypatch.context() as patch:
        patch.setattr(failover.Failover, "plan", plan_unchecked)
        assert story.ada.run(_MOVE).code == 1


@pytest.mark.parametrize(
    "command",
    [
        "recover --yes",
        pytest.param("recover manager-0 --yes", marks=pytest.mark.long),
        pytest.param(UP, marks=pytest.mark.long),
    ],
)
def test_a_failover_that_was_refused_too_late_is_undone(fast_lab, monkeypatch, command):
    story, hosts = deploy(fast_lab, monkeypatch, _DUMPS)

    with story.keeping(), story.keeping("/dumps"):
        hosts.hang("manager-0")
        refuse_too_late(story, monkeypatch)
        assert "explains how to undo it" in story.ada.run("doctor").text
        undone = follow(story, story.ada.run(command).text, "recover --to")

    assert "Keep the data disk on manager-0" in undone
    assert "Nothing changed" in story.ada.must(UP).text


def test_the_preview_announces_a_forced_detach(fast_lab, monkeypatch):
    story, hosts = deploy(fast_lab, monkeypatch)
    story.ada.set("dev", storageHost="manager-1")
    assert _FORCE not in story.ada.must("preview").text

    with story.keeping():
        hosts.lose_zone("manager-0")
        assert _FORCE in story.ada.must("preview").text
        assert _FORCE in story.ada.pulumi("up -s dev --yes --skip-preview").text


@pytest.mark.long
def test_the_replacement_of_a_lost_host_announces_a_forced_detach(
    fast_lab, monkeypatch
):
    story, hosts = deploy(fast_lab, monkeypatch)
    story.ada.set("dev", hostSizes={"manager-0": LARGER})
    hosts.lose_zone("manager-0")

    assert _FORCE in story.ada.must("preview").text


@pytest.mark.long
@pytest.mark.parametrize("mounts", [[], ["cache:/data"]])
def test_a_pinned_cache_leaves_its_lost_host_as_advised(fast_lab, monkeypatch, mounts):
    fast_lab.image_volumes["redis:7"] = ["/data"]
    cache = service(*mounts, image="redis:7", deploy=ON_WORKER)
    story = Story(fast_lab, {"workers": "2"}, cache=cache)
    ((lost, _),) = story.volumes.list_running("notes_cache")
    outages.Outages(fast_lab, monkeypatch).lose_zone(host_names.strip_generation(lost))

    advice = story.ada.run("recover --yes").text
    labels = dict(re.findall(r"add '(\S+): (\S+)' to", advice))
    story.edit(cache=service(image="redis:7", deploy=ON_WORKER | {"labels": labels}))
    follow(story, advice, "up")

    assert ("remove its mount at /data" in advice) == bool(mounts)
    ((host, _),) = story.volumes.list_running("notes_cache")
    assert host != lost

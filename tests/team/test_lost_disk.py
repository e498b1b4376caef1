"""What commands refuse and advise after the data disk was deleted outside Pulumi."""

import json
import re

import pytest

from azure_swarm.sandbox import store, topology
from tests import variations
from tests.team import outages
from tests.team.data_story import ON_WORKER, UP, Story, service

_DELETED = "The data disk has been deleted."
_DELETIONS = [outages.Outages.delete_group, outages.Outages.delete_disk]
_REFRESH = "refresh --force --yes"
_PLAIN_UP = "up -s dev --yes --skip-preview"


def deploy(lab):
    return Story(lab, db=service("data:/data"))


def list_sources(lab):
    """List what each of Azure's disks was copied from; None for an empty disk."""
    disks = store.Store(lab._records).list_of(topology.DISK)
    return [disk.inputs["creationData"].get("sourceResourceId") for disk in disks]


def find_source(story):
    return story.ada.must("backups").last.removeprefix("storageSource: ")


@pytest.mark.parametrize("delete", variations.sample(_DELETIONS, 2))
def test_a_deleted_disk_is_recreated_from_its_backup(fast_lab, monkeypatch, delete):
    story = deploy(fast_lab)
    (backup,) = story.ada.must("backup --json").json
    assert "Snapshot before-up" in story.up(db=service("data:/data", image="box:2"))
    assert find_source(story) == backup["id"]
    delete(outages.Outages(fast_lab, monkeypatch))

    assert _DELETED in story.ada.run("doctor --json").json["findings"][0]["why"]
    assert _DELETED in story.ada.run("recover --yes").last
    assert _DELETED in story.ada.run("restore data --yes").last
    assert _DELETED in story.ada.run(UP).text
    story.ada.must(_REFRESH)
    azure = fast_lab._records.read_text()
    assert _DELETED in story.ada.pulumi(_PLAIN_UP).text
    assert fast_lab._records.read_text() == azure

    story.ada.set("dev", storageSource=find_source(story))
    assert f"a copy of {backup['id']}" in story.up()
    assert list_sources(fast_lab) == [backup["id"]]
    assert story.volumes.list_running("notes_db")
    story.ada.set("dev", storageSource=None)
    assert "Nothing changed" in story.up()


@pytest.mark.parametrize(
    ("fixture", "settings"),
    [
        ("fast_lab", {"storageDiskGib": "256"}),
        pytest.param("lab", {"tags": {"team": "notes"}}, marks=pytest.mark.long),
    ],
)
def test_a_change_of_a_deleted_disk_does_not_create_it_again(
    request, monkeypatch, fixture, settings
):
    """Azure has one request for creating and for updating a disk."""
    lab = request.getfixturevalue(fixture)
    story = deploy(lab)
    (backup,) = story.ada.must("backup --json").json
    outages.Outages(story.lab, monkeypatch).delete_disk()
    story.ada.set("dev", storageSource=backup["id"], **settings)

    refusal = story.ada.pulumi(_PLAIN_UP).text

    assert list_sources(lab) == []
    assert _DELETED in refusal
    story.ada.must(_REFRESH)
    story.up()
    story.ada.set("dev", storageDiskGib="512")
    story.up()
    assert list_sources(lab) == [backup["id"]]


def test_an_empty_disk_needs_consent_for_each_volume(fast_lab, monkeypatch):
    story = Story(fast_lab, db=service("data:/data", "logs:/logs"))
    outages.Outages(story.lab, monkeypatch).delete_disk()
    assert "volumes in allowDataLoss" in story.ada.run("recover --yes").last
    story.ada.must(_REFRESH)
    story.ada.set("dev", allowDataLoss=["notes_logs"])

    advice = re.search(r"set allowDataLoss to (\[.*\])", story.refuse())
    story.ada.set("dev", allowDataLoss=json.loads(advice[1]))
    story.up()

    assert list_sources(fast_lab) == [None]
    assert story.read()


@pytest.mark.long
def test_the_volumes_of_a_deleted_disk_do_not_start_empty_on_a_host(
    fast_lab, monkeypatch
):
    cache = service("cache:/data", deploy=ON_WORKER)
    story = Story(fast_lab, {"workers": "1"}, db=service("data:/data"), cache=cache)
    outages.Outages(story.lab, monkeypatch).delete_disk()
    story.ada.must(_REFRESH)

    assert _DELETED in story.refuse()


@pytest.mark.long
@pytest.mark.parametrize("delete", _DELETIONS)
def test_an_update_that_refreshes_creates_no_empty_disk(lab, monkeypatch, delete):
    story = deploy(lab)
    (backup,) = story.ada.must("backup --json").json
    delete(outages.Outages(lab, monkeypatch))

    assert story.ada.pulumi(f"{_PLAIN_UP} --refresh").code != 0
    story.ada.must(_REFRESH)
    azure = lab._records.read_text()
    assert _DELETED in story.ada.pulumi(_PLAIN_UP).text
    assert lab._records.read_text() == azure

    story.ada.set("dev", storageSource=find_source(story))
    story.up()
    assert list_sources(lab) == [backup["id"]]


@pytest.mark.long
def test_a_destroyed_stack_starts_with_an_empty_disk(fast_lab):
    story = deploy(fast_lab)
    story.ada.must("down --yes")

    story.up()

    assert list_sources(fast_lab) == [None]


@pytest.mark.long
@pytest.mark.parametrize("missing", [":AttachedDisk", ":Disk"])
def test_the_state_of_a_killed_first_up_or_down_is_not_refused(lab, missing):
    """Both leave a state without some resource, and without all that depends on it."""
    story = deploy(lab)
    export = story.ada.pulumi("stack export -s dev").json
    resources = export["deployment"]["resources"]
    dropped = [item["urn"] for item in resources if item["type"].endswith(missing)]
    for item in list(resources):
        if any(f'"{urn}"' in json.dumps(item) for urn in dropped):
            dropped.append(item["urn"])
            resources.remove(item)
    story.ada.write("deploy/state.json", json.dumps(export))
    story.ada.must("pulumi stack import --file state.json")

    with story.keeping():
        story.up()

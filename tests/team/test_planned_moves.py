"""A planned move of the data disk stops no healthy database for a start that must fail."""

import pytest

from azure_swarm.engine_api import disk
from azure_swarm.sandbox import store, topology
from tests.team import notes, outages
from tests.team.data_story import LARGER, UP, Story, service

_GONE = "bitnami/postgresql:16"
_LABELS = {"storage": "true", disk.LABEL: "true"}
_TIED = {"placement": {"constraints": ["node.labels.storage == true"]}}


def deploy(lab, **keys):
    db = service("data:/data", image=_GONE, **keys)
    return Story(lab, {"workers": "1"}, db=db)


def withdraw(lab, monkeypatch):
    """Remove the database's image from its registry."""
    find_digest = lab.registries.find_digest
    monkeypatch.setattr(
        lab.registries,
        "find_digest",
        lambda image: "" if image.startswith("bitnami/") else find_digest(image),
    )


def list_hosts(lab):
    """List the VMs that exist on Azure."""
    records = store.Store(lab._records).list_of(topology.MACHINE)
    return sorted(record.name for record in records)


def list_labels(lab):
    """List the node labels of the manager and of the worker."""
    nodes = lab.machines["dev"].swarm.nodes.values()
    return [node["Spec"]["Labels"] for node in nodes]


def join_lines(text):
    return " ".join(text.split())


@pytest.fixture
def story(fast_lab):
    return deploy(fast_lab)


def test_a_resize_waits_until_the_registry_has_the_image_again(story, monkeypatch):
    old = story.volumes.mounted_on
    story.ada.set("dev", managerSize=LARGER)
    with monkeypatch.context() as patch:
        withdraw(story.lab, patch)
        refusal = join_lines(story.refuse())

    assert "The data disk was not moved, because manager-0-" in refusal
    assert f"could not pull {_GONE}@sha256:" in refusal
    assert f"azure-swarm ssh --host {old} --cmd 'docker tag {_GONE}@" in refusal
    assert story.volumes.mounted_on == old

    with story.keeping():
        story.up()
    assert old not in list_hosts(story.lab)


@pytest.mark.long
def test_a_refused_resize_can_be_reverted(story, monkeypatch):
    hosts = list_hosts(story.lab)
    tasks = story.lab.tasks("notes_db")
    withdraw(story.lab, monkeypatch)
    story.ada.set("dev", managerSize=LARGER)
    story.refuse()

    story.ada.set("dev", managerSize=None)
    story.up()

    assert (list_hosts(story.lab), story.lab.tasks("notes_db")) == (hosts, tasks)


def test_plain_pulumi_keeps_the_old_host_although_it_continues_on_errors(
    lab, monkeypatch
):
    story = deploy(lab)
    old = story.volumes.mounted_on
    tasks = lab.tasks("notes_db")
    withdraw(lab, monkeypatch)
    story.ada.set("dev", managerSize=LARGER)

    result = story.ada.pulumi(f"{notes.PLAIN_UP} --continue-on-error")

    assert result.code != 0
    assert "The data disk was not moved" in result.text
    assert old in list_hosts(lab)
    assert lab.tasks("notes_db") == tasks


@pytest.mark.long
def test_another_image_in_the_same_update_needs_no_old_image(story, monkeypatch):
    old = story.volumes.mounted_on
    withdraw(story.lab, monkeypatch)
    story.ada.set("dev", managerSize=LARGER)
    story.refuse(db=service("data:/data", image="bitnami/postgresql:17"))
    story.refuse(f"{UP} --keep-images", db=service("data:/data", image="copy/db:16"))

    with story.keeping():
        output = story.up()

    assert "Timed out" not in output
    assert story.lab.tasks("notes_db", state="rejected") == []
    assert old not in list_hosts(story.lab)


@pytest.mark.long
def test_a_refused_recover_leaves_the_disk_on_its_host_for_later_updates(
    story, monkeypatch
):
    outages.Outages(story.lab, monkeypatch)
    old = story.volumes.mounted_on
    withdraw(story.lab, monkeypatch)

    refusal = story.refuse("recover --to worker-0 --yes")

    assert "The data disk was not moved" in refusal
    assert "Nothing changed" in story.up()
    assert story.volumes.mounted_on == old


def test_a_failover_moves_the_disk_without_the_image(fast_lab, monkeypatch):
    db = service("data:/data", image=_GONE)
    story = Story(fast_lab, {"workers": "1", "storageHost": "worker-0"}, db=db)
    hosts = outages.Outages(fast_lab, monkeypatch)
    withdraw(fast_lab, monkeypatch)
    hosts.hang("worker-0")

    story.ada.run("recover --to manager-0 --yes")

    assert hosts.find_disk_host() == "manager-0"


def test_the_storage_label_leaves_its_host_only_with_the_disk(fast_lab, monkeypatch):
    story = deploy(fast_lab, deploy=_TIED)
    tasks = fast_lab.tasks("notes_db")
    with monkeypatch.context() as patch:
        withdraw(fast_lab, patch)
        story.ada.set("dev", storageHost="worker-0")
        story.refuse()
        story.ada.set("dev", storageHost=None)
        story.up()
    assert fast_lab.tasks("notes_db") == tasks
    assert list_labels(fast_lab) == [_LABELS, {}]

    story.ada.set("dev", storageHost="worker-0")
    with story.keeping():
        story.up()

    assert list_labels(fast_lab) == [{}, _LABELS]


def test_the_old_host_stays_if_the_database_fails_on_the_new_host(story, monkeypatch):
    lab = story.lab
    hosts = list_hosts(lab)
    old = story.volumes.mounted_on
    lab.fails = lambda _container: story.volumes.mounted_on != old
    story.ada.set("dev", managerSize=LARGER)

    with story.keeping():
        result = story.ada.run(UP)
        assert result.code != 0
        assert "Service 'notes_db' does not start" in join_lines(result.text)
        assert old in list_hosts(lab)
        story.ada.set("dev", managerSize=None)
        story.up()

    assert (list_hosts(lab), story.volumes.mounted_on) == (hosts, old)


@pytest.mark.long
def test_a_fix_for_the_new_host_completes_the_move(story):
    old = story.volumes.mounted_on
    story.lab.fails = lambda container: not container.get("Env")
    story.ada.set("dev", managerSize=LARGER)
    assert story.ada.run(UP).code != 0

    story.up(db=service("data:/data", image=_GONE, environment={"BUFFERS": "small"}))

    assert story.lab.tasks("notes_db")
    assert old not in list_hosts(story.lab)


@pytest.mark.long
@pytest.mark.parametrize("way", ["fix", "revert", "stop"])
def test_a_repeated_update_keeps_the_old_host_while_the_database_fails(story, way):
    lab = story.lab
    old = story.volumes.mounted_on
    lab.fails = lambda one: story.volumes.mounted_on != old and not one.get("Env")
    story.ada.set("dev", managerSize=LARGER)

    for _ in range(3):
        result = story.ada.run(UP)
        assert result.code != 0
        assert "Service 'notes_db' does not start" in join_lines(result.text)
        assert old in list_hosts(lab)

    keys = {"fix": {"environment": {"A": "1"}}, "stop": {"deploy": {"replicas": 0}}}
    if way == "revert":
        story.ada.set("dev", managerSize=None)
    story.up(db=service("data:/data", image=_GONE, **keys.get(way, {})))

    assert (old in list_hosts(lab)) is (way == "revert")
    assert bool(lab.tasks("notes_db")) is (way != "stop")


@pytest.mark.long
def test_a_failing_database_does_not_keep_a_replaced_host_that_is_down(
    fast_lab, monkeypatch
):
    db = service("data:/data")
    story = Story(fast_lab, {"workers": "1", "storageHost": "worker-0"}, db=db)
    old = story.volumes.mounted_on
    fast_lab.fails = lambda _container: story.volumes.mounted_on != old
    hosts = outages.Outages(fast_lab, monkeypatch)
    hosts.hang("worker-0")
    # Otherwise, its replacement of the same name would be unreachable too.
    hosts.unreachable.clear()
    story.ada.set("dev", workerSize=LARGER)

    story.ada.run(UP)

    assert old not in list_hosts(fast_lab)


@pytest.mark.long
def test_a_move_does_not_wait_for_clients_of_a_paused_database(fast_lab, monkeypatch):
    web = service("uploads:/data", environment={"DB": "db"}, depends_on=["db"])
    db = service("data:/data", image=_GONE)
    story = Story(fast_lab, {"workers": "1"}, db=db, web=web)
    withdraw(fast_lab, monkeypatch)
    specs = fast_lab.machines["dev"].swarm.objects.list_specs

    def fails(container):
        (database,) = (spec for spec in specs() if spec["Name"] == "notes_db")
        return bool(container.get("Env")) and disk.is_paused(database)

    fast_lab.fails = fails
    story.ada.set("dev", managerSize=LARGER)

    output = story.up(db=service("data:/data", image="copy/db:16"))

    assert "Waited 180 s" not in output
    assert fast_lab.tasks("notes_web")

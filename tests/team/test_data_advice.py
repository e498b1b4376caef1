"""Each test follows the advice in a message about data, and checks that the rows survive.

test_mounts.py and test_image_volumes.py follow the advice about changed mounts and images.
"""

import re

import pytest

from azure_swarm.components.swarm.volumes import disk_volumes
from tests.team.data_story import LARGER, ON_WORKER, PGDATA, UP, Story, service

pytestmark = pytest.mark.long

_WORKER = {"workers": "1"}
_KIB_PER_GIB = 2**20
_NFS = {"type": "nfs", "o": "addr=files.example.org", "device": ":/export"}


def _find_host(story):
    (host,) = dict(story.volumes.list_running("notes_db"))
    return host


def _assert_on_disk(story, path="/data"):
    assert story.read(path) == story.volumes.read_disk("notes_data")


def _assert_survives_a_new_host(story, path="/data"):
    host = _find_host(story)
    with story.keeping(path):
        story.ada.set("dev", managerSize=LARGER)
        story.up()
    assert _find_host(story) != host


def _start_on_worker(lab):
    """Deploy a database whose volume is on a worker, and not on the data disk."""
    return Story(lab, _WORKER, db=service("data:/data", deploy=ON_WORKER))


def test_a_service_that_may_run_on_the_storage_host_moves_to_the_data_disk(fast_lab):
    story = _start_on_worker(fast_lab)
    advice = "make sure that all of these services can run and fit on the storageHost"
    assert advice in story.first
    assert advice in " ".join(story.ada.run("doctor").text.split())

    with story.keeping():
        story.ada.set("dev", storageHost="worker-0")
        assert advice not in story.up()

    _assert_on_disk(story)
    assert "Backups do not include" not in story.ada.run("doctor").text


def test_a_new_constraint_is_accepted_together_with_a_new_storage_host(fast_lab):
    story = Story(fast_lab, _WORKER, db=service("data:/data"))

    refusal = story.refuse(db=service("data:/data", deploy=ON_WORKER))

    assert (
        "to keep the files, make sure that all of these services can run and fit on the "
        "storageHost"
    ) in refusal
    with story.keeping():
        story.ada.set("dev", storageHost="worker-0")
        story.up()


def test_stop_first_moves_a_volume_to_the_data_disk(fast_lab):
    def make_database(order, **deploy):
        deploy["update_config"] = {"monitor": "1s", "order": order}
        return service("data:/data", deploy=deploy)

    story = Story(fast_lab, _WORKER, db=make_database("start-first", **ON_WORKER))

    with story.keeping():
        assert "write 'order: stop-first'" in story.up(db=make_database("start-first"))
        story.up(db=make_database("stop-first"))
    _assert_on_disk(story)


def test_a_storage_label_moves_a_volume_to_the_data_disk(fast_lab, monkeypatch):
    # The settings always label a host. Only a custom program can omit the label.
    with monkeypatch.context() as patch:
        patch.setattr(disk_volumes, "find_host", lambda _hosts: None)
        story = Story(fast_lab, db=service("data:/data"))

    assert "give exactly one HostPlan the labels" in story.first
    with story.keeping():
        story.up()
    _assert_on_disk(story)


def test_the_storage_host_is_drained_once_another_host_is_chosen(fast_lab):
    hosts = {"workers": "2", "storageHost": "worker-0"}
    story = Story(fast_lab, hosts, db=service("data:/data"))
    story.ada.set("dev", drainedHosts=["worker-0"])

    assert "Choose another storageHost" in story.refuse()
    with story.keeping():
        story.ada.set("dev", storageHost="manager-0")
        story.up()


def test_a_host_loses_its_label_after_a_separate_update_has_moved_its_volume(fast_lab):
    hosts = _WORKER | {"hostLabels": {"worker-0": {"db": "true"}}}
    labelled = {"placement": {"constraints": ["node.labels.db == true"]}}
    story = Story(fast_lab, hosts, db=service("data:/data", deploy=labelled))
    story.ada.set("dev", hostLabels=None)

    assert "is reachable and unchanged" in story.refuse(db=service("data:/data"))
    with story.keeping():
        story.ada.set("dev", **hosts)
        story.up()
        story.ada.set("dev", hostLabels=None)
        story.up()


def test_a_volume_is_copied_when_its_host_is_back(fast_lab):
    story = _start_on_worker(fast_lab)
    host = _find_host(story)
    machines = fast_lab.machines["dev"]

    async def start_host():
        machines.start(host)

    with story.keeping():
        machines.stop(host)
        story.edit(db=service("data:/data"))
        assert "bring the host back" in story.ada.run(UP).text
        fast_lab.wait_for(start_host())
        story.up()
    _assert_on_disk(story)


def test_removing_one_copy_of_a_volume_selects_the_other(fast_lab):
    story = Story(fast_lab, _WORKER, web=service())
    hosts = fast_lab.machines["dev"].all
    rows = {host: story.volumes.put_on_host(host, "notes_data") for host in hosts}

    refusal = story.refuse(db=service("data:/data"))
    advice = re.search(
        r"to use the copy on (\S+), .* 'docker volume rm (\S+)'", refusal
    )
    for host in hosts.keys() - {advice[1]}:
        del hosts[host].files.volumes[advice[2]]
    story.up()

    assert story.read()[:1] == rows[advice[1]]


def test_a_volume_moves_after_the_named_container_is_removed(fast_lab):
    story = _start_on_worker(fast_lab)
    host = _find_host(story)
    story.volumes.start_by_hand(host, "debug", "notes_data")

    assert f"Remove debug on host '{host}'" in story.refuse(db=service("data:/data"))
    with story.keeping():
        del fast_lab.machines["dev"].all[host].files.containers["debug"]
        story.up()
    _assert_on_disk(story)


def test_a_copy_fits_on_a_disk_of_the_advised_size(fast_lab):
    story = Story(fast_lab, {"storageDiskGib": "32"}, db=service("old:/data"))
    story.volumes.disk["notes_old"].ballast_kib = 20 * _KIB_PER_GIB
    story.volumes.free_kib = 10 * _KIB_PER_GIB

    refusal = story.refuse(db=service("data:/data"))
    size = re.search(r"storageDiskGib must be at least (\d+)", refusal)[1]

    with story.keeping():
        story.ada.set("dev", storageDiskGib=size)
        story.ada.must("preview")
        # The file system in memory does not grow with its disk.
        story.volumes.free_kib += (int(size) - 32) * _KIB_PER_GIB
        story.up()
    _assert_on_disk(story)


def test_an_existing_share_is_used_once_its_options_are_declared(fast_lab):
    story = Story(fast_lab, db=service("other:/other"))
    rows = story.volumes.put_on_host(_find_host(story), "notes_data", options=_NFS)

    assert "Declare the driver and options in the compose" in story.refuse(
        web=service("data:/data")
    )
    story.declared = {"data": {"driver_opts": _NFS}}
    story.up()

    assert story.read(name="web")[:1] == rows


def test_another_name_applies_new_options_to_the_same_folder(fast_lab):
    options = {"type": "none", "o": "bind", "device": "/srv/pg"}
    changed = {"driver_opts": options | {"o": "bind,noatime"}}
    story = Story(
        fast_lab, {}, {"first": {"driver_opts": options}}, db=service("first:/data")
    )
    story.declared = {"first": changed}
    story.edit()

    assert "give the volume another name" in story.ada.must("preview").text
    with story.keeping():
        story.declared = {"second": changed}
        story.up(db=service("second:/data"))


def test_a_new_service_continues_with_the_volume_of_a_removed_service(fast_lab):
    story = Story(fast_lab, db=service("old:/data"))
    rows = story.read()

    warning = story.up(db=None, pg=service("new:/pg"))
    assert "declare the volume with its old 'name:'" in warning
    story.declared = {"kept": {"name": "notes_old"}}
    story.up(pg=service("new:/pg", "kept:/data"))

    assert story.read(name="pg")[: len(rows)] == rows


def test_a_database_without_a_volume_keeps_its_rows_in_the_advised_mount(fast_lab):
    image = "example.org/postgres:17"
    story = Story(fast_lab, db=service(image=image))
    advice = "Mount a named volume at its data directory"

    assert advice in story.first
    assert advice not in story.up(db=service(f"data:{PGDATA}", image=image))
    _assert_survives_a_new_host(story, PGDATA)


@pytest.mark.parametrize(
    ("source", "advice"),
    [
        ("./web", "If it holds data, mount a named volume"),
        ("./missing.db", "a named volume for data"),
        ("~/data", "a named volume for data"),
    ],
)
def test_a_named_volume_replaces_a_refused_local_path(fast_lab, source, advice):
    story = Story(fast_lab, db=service("old:/data"))

    assert advice in story.refuse(db=service(f"{source}:/data"))
    with story.keeping():
        story.up(db=service("data:/data"))


def test_a_data_folder_is_mounted_by_the_name_of_its_volume(fast_lab):
    story = Story(fast_lab, db=service("./data:/data"))
    story.declared = {"data": {"name": "notes_folder.data"}}

    assert "Mount that volume instead" in story.refuse()
    with story.keeping():
        story.up(db=service("data:/data"))


def test_a_reader_mounts_the_same_data_folder_instead_of_a_subfolder(fast_lab):
    story = Story(fast_lab, db=service("./data:/data"))

    assert "mount the same folder" in story.refuse(web=service("./data/a:/data:ro"))
    with story.keeping():
        story.up(web=service("./data:/data:ro"))

    assert story.read(name="web") == story.read()

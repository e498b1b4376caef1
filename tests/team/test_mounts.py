"""A container path that has files never becomes empty or older without consent.

Where a message recommends an edit, the test makes that edit and checks the rows.
"""

import pytest

from azure_swarm.engine_api import Service
from tests.doubles import memory_volumes
from tests.team import notes
from tests.team.data_story import LARGER, ON_WORKER, Story, service

_TIED = {"placement": {"constraints": ["node.labels.storage == true"]}}
_BOUND = {"driver_opts": {"type": "none", "o": "bind", "device": "/srv/pg"}}


def make_job(mount):
    return service(mount) | {"deploy": {"mode": "replicated-job"}}


def test_a_bind_mount_that_becomes_a_volume_survives_the_next_resize(fast_lab):
    hosts = {"workers": "1", "storageHost": "worker-0"}
    story = Story(fast_lab, hosts, db=service("/srv/pg:/data", deploy=ON_WORKER))
    story.ada.set("dev", workerSize=LARGER)

    assert "Use a named volume" in story.first
    assert "mount a named volume 'pg' instead" in story.refuse()
    with story.keeping():
        output = story.up(db=service("pg:/data", deploy=ON_WORKER))
    assert "The originals are deleted with worker-0" in output


def test_a_moved_data_folder_is_copied_and_does_not_return_to_older_files(fast_lab):
    story = Story(fast_lab, {"protect": "true"}, db=service("./data:/data"))
    rows = story.read()

    with story.keeping():
        story.up(db=service("./data/postgres:/data"))
    assert story.volumes.read_disk("notes_folder.data")[: len(rows)] == rows

    assert "use a new volume name" in story.refuse(db=service("./data:/data"))
    with story.keeping():
        story.up(db=service("third:/data"))


@pytest.mark.long
def test_the_preview_announces_a_copy_and_plain_pulumi_makes_it(lab):
    story = Story(lab, db=service("old:/data"))
    story.edit(db=service("new:/data"))

    preview = story.ada.must("preview").text
    with story.keeping():
        assert story.ada.pulumi(notes.PLAIN_UP).code == 0

    assert "are copied from volume 'notes_old' to volume 'notes_new'" in preview
    assert story.ada.pulumi("preview -s dev --expect-no-changes").code == 0


@pytest.mark.parametrize(
    "mounts",
    [
        pytest.param([], id="dropped"),
        pytest.param(["data:/other"], id="moved", marks=pytest.mark.long),
        pytest.param(["/srv/pg:/data"], id="bind mount", marks=pytest.mark.long),
    ],
)
def test_a_path_loses_its_files_only_after_the_printed_command(fast_lab, mounts):
    story = Story(fast_lab, db=service("data:/data"), web=service())
    rows = story.read()
    tasks = fast_lab.tasks("notes_web")

    refusal = story.refuse(db=service(*mounts), web=service(image="box:2"))
    assert story.ada.pulumi(f"{notes.PLAIN_UP} --continue-on-error").code != 0
    assert fast_lab.tasks("notes_web") == tasks
    story.accept_loss(refusal)

    assert "'allowDataLoss[0]' notes_data -s dev --cloud azure" in refusal
    assert "as allowDataLoss permits" in story.up()
    assert story.volumes.read_disk("notes_data")[: len(rows)] == rows


@pytest.mark.long
def test_a_mount_without_files_may_be_dropped(fast_lab):
    story = Story(fast_lab, db=service("data:/data:ro"))

    story.up(db=service())

    assert Service(fast_lab.specs()["notes_db"]).mounts == []


@pytest.mark.long
def test_a_new_mount_inside_a_volume_gets_the_files_that_it_hides(fast_lab):
    story = Story(fast_lab, db=service("data:/data"))
    story.volumes.disk["notes_data"].create("uploads").rows.append(-1)

    with story.keeping():
        output = story.up(db=service("data:/data", "uploads:/data/uploads"))

    assert "are kept in '/var/lib/azure-swarm/volumes/notes_data/uploads'" in output
    assert story.read("/data/uploads")[0] == -1


@pytest.mark.long
def test_a_shared_volume_is_copied_once_all_its_writers_change(fast_lab):
    old = service("old:/data")
    story = Story(fast_lab, db=old, web=old, setup=make_job("old:/data"))

    assert "Make the same change" in story.refuse(db=service("new:/data"))
    with story.keeping(), story.keeping(name="web"):
        story.up(web=service("new:/data"), setup=make_job("new:/data"))


@pytest.mark.long
def test_a_renamed_service_keeps_its_anonymous_volume_as_advised(fast_lab):
    story = Story(fast_lab, db=service("/data"))
    rows = story.read()

    refusal = story.refuse(db=None, pg=service("/data"))
    story.declared = {"data": {"name": "notes_db.data"}}
    story.up(pg=service("data:/data"))

    assert "mount 'notes_db.data' in the new service" in refusal
    assert story.read(name="pg")[: len(rows)] == rows


@pytest.mark.long
@pytest.mark.parametrize("deploy", [{}, ON_WORKER], ids=["data disk", "host"])
def test_a_renamed_application_keeps_its_files_as_advised(fast_lab, deploy):
    story = Story(fast_lab, {"workers": "1"}, db=service("data:/data", deploy=deploy))
    rows = story.read()
    story.ada.set("dev", applications=["diary=../compose.yaml"])

    assert "'name:'" in story.refuse()
    story.declared = {"data": {"name": "notes_data"}}
    story.up()

    assert story.volumes.read("diary_db")[: len(rows)] == rows


@pytest.mark.long
def test_a_folder_keeps_its_files_under_another_name_but_not_on_another_host(fast_lab):
    database = service("/srv/pg:/data", deploy=ON_WORKER)
    story = Story(fast_lab, {"workers": "1"}, {"pg": _BOUND}, db=database)

    assert "can only start on other nodes" in story.refuse(
        db=service("pg:/data", deploy=_TIED)
    )
    with story.keeping():
        assert "without driver_opts" in story.up(
            db=service("pg:/data", deploy=ON_WORKER)
        )
        story.declared = {}
        assert "Docker does not change existing volumes" not in story.up(
            db=service("pg:/data")
        )


@pytest.mark.long
def test_a_global_service_on_one_host_keeps_its_volume(fast_lab):
    story = Story(
        fast_lab, db=service("data:/data", deploy={"mode": "global", **_TIED})
    )
    story.ada.set("dev", managerSize=LARGER)

    assert "first give the service 'mode: replicated'" in story.refuse()
    with story.keeping():
        story.ada.git("revert", "--no-edit", "HEAD")
        story.up(db=service("data:/data", deploy=_TIED))
        story.ada.set("dev", managerSize=LARGER)
        story.up()


@pytest.mark.long
def test_replicas_share_the_data_disk_as_advised(fast_lab):
    story = Story(fast_lab, db=service("data:/data", deploy={"replicas": 2}))
    (host,) = fast_lab.machines["dev"].all.keys() & dict(story.volumes.list_running())
    rows = story.volumes.read_host(host, "notes_data")

    story.up(db=service("data:/data", deploy={"replicas": 2, **_TIED}))

    assert "adding the constraint 'node.labels.storage == true'" in story.first
    assert rows
    assert story.volumes.read_disk("notes_data")[: len(rows)] == rows


@pytest.mark.long
def test_a_committed_file_does_not_take_a_data_folder_away(fast_lab):
    story = Story(fast_lab, db=service("./uploads:/data"))
    story.ada.write("uploads/default.png", "picture")

    with story.keeping():
        assert "Move them out of the folder" in story.up()
        assert "has files at /data" in story.refuse(db=service("./uploads:/data:ro"))
        story.ada.git("mv", "uploads/default.png", "default.png")
        assert "Move them out" not in story.up(db=service("./uploads:/data"))


def test_a_data_folder_belongs_to_a_numeric_user(fast_lab):
    story = Story(fast_lab, db=service("./data:/data", user="1000:1000"))

    (mount,) = Service(fast_lab.specs()["notes_db"]).mounts
    assert story.volumes.disk["notes_folder.data"].owner == "1000:1000"
    assert mount["VolumeOptions"]["NoCopy"]


@pytest.mark.long
def test_a_user_who_could_not_write_gets_the_data_folder_as_advised(fast_lab):
    story = Story(fast_lab, db=service())
    story.volumes.unwritten.add("/data")

    assert "give 'user' as numbers" in story.up(db=service("./data:/data", user="app"))
    story.up(db=service("./data:/data", user="1000"))

    assert story.volumes.disk["notes_folder.data"].owner.startswith("1000")


@pytest.mark.long
def test_a_reader_blocks_a_copy_but_a_removed_job_does_not(fast_lab):
    story = Story(
        fast_lab,
        db=service("old:/data"),
        dump=service("old:/data:ro"),
        setup=make_job("old:/data"),
    )

    refusal = story.refuse(db=service("new:/data"), setup=None)
    with story.keeping(), story.keeping(name="dump"):
        story.up(dump=service("new:/data:ro"))

    assert "Service 'notes_dump' uses the same files" in refusal


@pytest.mark.long
def test_a_finished_job_that_joins_a_used_volume_causes_a_warning(fast_lab):
    story = Story(fast_lab, db=service("data:/data"), dump=make_job("dumps:/out"))

    assert "files stay in volume 'notes_dumps'" in story.up(dump=make_job("data:/out"))


@pytest.mark.long
def test_copied_files_do_not_continue_to_another_path(fast_lab):
    story = Story(fast_lab, web=service())
    story.volumes.unwritten.add("/public")
    story.up(db=service("first:/data", "second:/public"))

    with story.keeping():
        story.up(db=service("second:/data", "third:/public"))

    assert story.read("/public") == []


@pytest.mark.long
def test_a_bind_mount_is_copied_once_its_service_can_run_on_the_storage_host(fast_lab):
    story = Story(
        fast_lab, {"workers": "1"}, db=service("/srv/pg:/data", deploy=ON_WORKER)
    )

    refusal = story.refuse(db=service("pg:/data", deploy=ON_WORKER))
    with story.keeping():
        story.up(db=service("pg:/data"))

    assert "one task that can run on the storageHost" in refusal


@pytest.mark.long
def test_a_network_share_is_not_replaced_without_consent(fast_lab):
    share = {"driver_opts": {"type": "nfs", "o": "addr=nas", "device": ":/files"}}
    story = Story(fast_lab, declared={"share": share}, db=service("share:/data"))

    assert "cannot copy this kind of volume" in story.refuse(db=service("data:/data"))


@pytest.mark.long
def test_a_new_volume_is_not_called_backed_up_until_the_next_backup(fast_lab):
    story = Story(fast_lab, db=service("old:/data"))
    story.ada.must("backup")

    def read_backup():
        (row,) = story.ada.run("status --json").json["swarm"]["mounts"]
        return row["backup"]

    assert "run 'backup' after this update" in story.up(db=service("new:/data"))
    story.ada.must("refresh --yes")
    assert read_backup() == "none since the volume was added"
    story.ada.must("backup")
    assert read_backup().startswith("dev-")


@pytest.mark.long
def test_a_backup_from_before_a_copy_does_not_empty_the_volume(fast_lab):
    story = Story(fast_lab, db=service("data:/data"))
    story.ada.must("backup")
    story.volumes.read_backup = lambda: {"notes_data": memory_volumes.Folder()}

    assert "has no files in this backup" in story.refuse("restore notes_data --yes")

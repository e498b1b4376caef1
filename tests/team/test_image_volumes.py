"""A `VOLUME` of an image is kept like an anonymous volume of the compose file."""

import pytest

from azure_swarm.engine_api import Service
from tests.team.data_story import LARGER, PGDATA, UP, Story, service

_IMAGE = "example.org/store:1"
_ADVICE = "mount a named volume at exactly that path"
_EPHEMERAL = {"labels": {"azure-swarm.ephemeral": PGDATA}}
_TOO_HIGH = "data:/var/lib/postgresql"


def _make_database(*volumes, release="1", **keys):
    return service(*volumes, image=_IMAGE, environment={"RELEASE": release}, **keys)


def _start(lab, *volumes):
    lab.image_volumes[_IMAGE] = [PGDATA]
    return Story(lab, db=_make_database(*volumes))


def _start_unprotected(lab, *volumes):
    """Deploy a database whose rows are in an anonymous volume, as older versions did."""
    lab.unreadable.add(_IMAGE)
    story = _start(lab, *volumes)
    lab.unreadable.clear()
    return story


def test_the_rows_survive_a_release_and_a_new_host_from_another_machine(fast_lab):
    story = _start(fast_lab)
    story.ada = story.ada.clone("bob")
    fast_lab.unreadable.add(_IMAGE)

    with story.keeping(PGDATA):
        release = story.up(db=_make_database(release="2"))
        story.ada.set("dev", managerSize=LARGER)
        story.up()

    assert "becomes the named volume notes_db.var.lib.postgresql.data" in story.first
    assert "not checked" not in release


def test_a_rename_with_more_replicas_does_not_leave_the_rows_behind(fast_lab):
    story = _start(fast_lab)

    refusal = story.refuse(db=None, store=_make_database(deploy={"replicas": 3}))
    story.up(store=_make_database(deploy={"replicas": 3} | _EPHEMERAL))

    assert f"has files at {PGDATA}" in refusal


def test_a_running_service_is_only_warned_until_an_update_would_discard_its_files(
    fast_lab,
):
    story = _start_unprotected(fast_lab)
    tasks = fast_lab.tasks("notes_db")
    assert "The images of db were not checked" in story.first
    assert _ADVICE in story.first

    assert f"empty volume at {PGDATA}" in story.up()
    assert fast_lab.tasks("notes_db") == tasks

    assert _ADVICE in story.refuse(db=_make_database(release="2"))
    with story.keeping(PGDATA):
        story.up(db=_make_database(f"data:{PGDATA}", release="2"))


def test_commands_name_the_path_and_do_not_discard_it(fast_lab):
    story = _start_unprotected(fast_lab, _TOO_HIGH)
    assert "notes_db were not checked" in story.ada.must("backup").text
    story.up()

    assert (
        f"Backups do not include the volume at {PGDATA}"
        in story.ada.must("backup").text
    )
    assert (
        f"Backups do not include the volume at {PGDATA}" in story.ada.run("doctor").text
    )
    rows = story.ada.run("status --json").json["swarm"]["mounts"]
    assert {row["mount"]: row["home"] for row in rows}[
        f"notes_db:{PGDATA}"
    ] == "nowhere"
    for command in ("sleep", "restore notes_data", "restart db"):
        refusal = story.refuse(f"{command} --yes")
        assert _ADVICE in refusal, command

    story.accept_loss(refusal)
    assert "Restarted notes_db" in story.ada.must("restart db --yes").text


@pytest.mark.long
def test_a_mount_that_was_one_level_too_high_is_corrected(fast_lab):
    story = _start_unprotected(fast_lab, _TOO_HIGH)
    story.volumes.unwritten.add("/var/lib/postgresql")
    story.volumes.disk["notes_data"].rows.clear()

    with story.keeping(PGDATA):
        story.up(db=_make_database(f"data:{PGDATA}"))


@pytest.mark.long
@pytest.mark.parametrize(
    ("settings", "deploy"),
    [
        ({"managerSize": LARGER}, {}),
        ({"workers": "1", "storageHost": "worker-0"}, {}),
        ({}, {"replicas": 0}),
    ],
    ids=["new host", "disk move", "no replicas"],
)
def test_other_changes_do_not_discard_the_files(fast_lab, settings, deploy):
    story = _start_unprotected(fast_lab, _TOO_HIGH)
    story.ada.set("dev", **settings)

    assert _ADVICE in story.refuse(db=_make_database(_TOO_HIGH, deploy=deploy))
    with story.keeping(PGDATA):
        story.up(db=_make_database(_TOO_HIGH, f"rows:{PGDATA}"))


@pytest.mark.long
def test_another_mode_does_not_discard_the_files(fast_lab):
    story = _start_unprotected(fast_lab)

    assert _ADVICE in story.refuse(db=_make_database(deploy={"mode": "global"}))


@pytest.mark.long
def test_a_volume_that_has_only_the_files_of_its_image_blocks_no_release(fast_lab):
    story = Story(fast_lab, web=service())
    fast_lab.image_volumes[_IMAGE] = [PGDATA]
    fast_lab.unreadable.add(_IMAGE)
    story.volumes.image_files.add(PGDATA)
    story.volumes.unwritten.add(PGDATA)
    story.up(db=_make_database())

    story.up(db=_make_database(release="2"))

    assert Service(fast_lab.specs()["notes_db"]).environment == ["RELEASE=2"]


@pytest.mark.long
@pytest.mark.parametrize("start", [_start, _start_unprotected])
def test_the_advised_label_gives_each_release_a_fresh_volume(fast_lab, start):
    story = start(fast_lab)
    assert f"add 'azure-swarm.ephemeral: {PGDATA}'" in story.first

    for release in ("2", "3"):
        rows = story.read(PGDATA)
        output = story.up(db=_make_database(release=release, deploy=_EPHEMERAL))
        assert set(rows).isdisjoint(story.read(PGDATA))
    assert "anonymous" not in output


@pytest.mark.long
def test_a_volume_that_a_release_adds_to_its_dockerfile_is_kept(fast_lab):
    story = Story(fast_lab, db=service(build="web"))

    story.ada.write("web/Dockerfile", "FROM scratch\nVOLUME /data\n")
    story.up()
    with story.keeping():
        story.ada.write("web/version", "v2")
        story.up()

    story.ada.write("web/Dockerfile", "FROM scratch\n")
    assert "add '/data' to the service's volumes" in story.refuse()
    with story.keeping():
        story.up(db=service("/data", build="web"))


@pytest.mark.long
def test_a_volume_stays_while_its_new_image_cannot_be_read(fast_lab):
    story = _start(fast_lab)
    fast_lab.unreadable.add("example.org/store:2")

    with story.keeping(PGDATA):
        story.up(db=service(image="example.org/store:2"))


@pytest.mark.long
def test_a_refused_rollback_changes_no_service(fast_lab):
    fast_lab.image_volumes[_IMAGE] = [PGDATA]
    fast_lab.unreadable.add(_IMAGE)
    allowed = {"allowDataLoss": ["notes_app.var.lib.postgresql.data"]}
    story = Story(fast_lab, allowed, app=_make_database(), web=service())
    story.up(app=_make_database(release="2"), web=service(image="box:2"))
    story.ada.set("dev", allowDataLoss=None)
    story.up()

    assert "this rollback discards the files" in story.refuse("rollback --yes")


@pytest.mark.long
def test_a_failed_copy_names_the_stopped_service_and_is_repeated(fast_lab):
    story = _start_unprotected(fast_lab)
    story.volumes.failing_copies = 1
    story.edit(db=_make_database(f"data:{PGDATA}"))

    with story.keeping(PGDATA):
        assert "stay stopped: notes_db" in story.ada.run(UP).text
        status = story.ada.run("status")
        assert status.code == 1
        assert status.stdout.startswith("Not healthy: service notes_db is waiting")
        story.up()


@pytest.mark.long
def test_the_built_in_monitoring_does_not_block_a_new_host(fast_lab):
    story = Story(fast_lab, web=service())
    story.volumes.list_image_volumes = lambda image: (
        ["/prometheus"] * ("prometheus" in image)
    )
    story.ada.set("dev", monitoring="true")
    story.up()
    assert story.volumes.read("monitoring_prometheus", "/prometheus")

    story.ada.set("dev", managerSize=LARGER)

    assert "anonymous" not in story.up()

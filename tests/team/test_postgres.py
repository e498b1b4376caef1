"""A PostgreSQL image that cannot use its files is refused while the old database keeps running."""

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.providers.swarm.transport import image_configs
from tests.doubles.postgres_image import HOME
from tests.team.data_story import LARGER, ON_WORKER, PGDATA, UP, Story, service

_DATA = f"data:{PGDATA}"
_UNPREVIEWED = "pulumi up --yes --skip-preview"
_REFUSAL = "would run PostgreSQL 17, which cannot use the files of PostgreSQL 16"


def _make_database(tag, volume=_DATA, **keys):
    return service(volume, image=f"postgres:{tag}", **keys)


def _accept_loss(story, volume, database):
    story.ada.set("dev", allowDataLoss=[volume])
    story.up(db=database)
    story.ada.set("dev", allowDataLoss=None)


def _build_from(story, base):
    story.ada.write("db/Dockerfile", f"FROM {base}\n")
    story.ada.write("db/version", base)
    return {"build": "db", "volumes": [_DATA]}


def test_a_new_data_directory_needs_consent_to_start_empty(fast_lab):
    story = Story(fast_lab, db=_make_database(17))
    with story.keeping(PGDATA):
        story.up(db=_make_database(17, environment={"PGDATA": f"{PGDATA}/"}))

    refusal = story.refuse(db=_make_database(17, environment={"PGDATA": f"{PGDATA}/a"}))

    assert f"would start an empty database at {PGDATA}/a" in refusal
    story.accept_loss(refusal)
    story.up()


def test_a_promoted_image_is_not_combined_with_the_mount_of_the_next_version(fast_lab):
    story = Story(fast_lab, web=service())
    story.edit(db=_build_from(story, "postgres:17"))
    promote = "promote --from test -s dev --yes"
    for command in ("pulumi stack init test", f"{UP} -s test", promote):
        story.ada.must(command)
    fast_lab.image_volumes[Service(fast_lab.specs()["notes_db"]).image] = [PGDATA]
    for stack in ("test", "dev"):
        story.ada.set(stack, allowDataLoss=["notes_data"])
    story.edit(db=_build_from(story, "postgres:18") | {"volumes": [f"new:{HOME}"]})
    story.ada.must(f"{UP} -s test")

    assert "PostgreSQL 17 on an anonymous volume" in story.refuse(
        f"{UP} --use-checkout"
    )

    story.ada.must(promote)
    assert fast_lab.running()["db"] == "postgres:18"


def test_a_major_version_is_refused_before_a_copy_and_a_minor_update_runs(fast_lab):
    story = Story(fast_lab, db=_make_database(16))

    same_volume = story.refuse(db=_make_database(18), web=service())
    new_volume = story.refuse(db=_make_database(17, f"new:{PGDATA}"))
    with story.keeping(PGDATA):
        story.up(db=_make_database(16.9))

    assert (
        "Service 'notes_db' would run PostgreSQL 18, which cannot use the files of "
        f"PostgreSQL 16 at {PGDATA}. Keep the major version and the mount that belong to "
        "those files, or move the data with a dump, as docs/postgresql.md describes."
    ) in same_volume
    assert _REFUSAL in new_volume
    assert "notes_new" not in story.volumes.disk


@pytest.mark.long
@pytest.mark.parametrize("is_built", [False, True])
def test_repeated_runs_without_a_preview_neither_copy_nor_move_the_disk(lab, is_built):
    story = Story(lab, db=_make_database(16))
    host = story.volumes.mounted_on
    database = _build_from(story, "postgres:17") if is_built else _make_database(17)
    story.edit(db=database | {"volumes": [f"new:{PGDATA}"]}, web=service())
    story.ada.set("dev", managerSize=LARGER)

    assert _REFUSAL in story.refuse(_UNPREVIEWED)
    assert _REFUSAL in story.refuse(_UNPREVIEWED)
    assert (story.volumes.mounted_on, story.volumes.imports) == (host, 0)


@pytest.mark.parametrize(
    "settings", [{}, pytest.param({"mirroredImages": ["*"]}, marks=pytest.mark.long)]
)
def test_a_moved_tag_is_refused_only_when_it_is_pulled(fast_lab, settings):
    fast_lab.tags["postgres:latest"] = "16"
    story = Story(fast_lab, settings, db=_make_database("latest"))
    fast_lab.tags["postgres:latest"] = "17"

    assert _REFUSAL in story.refuse(f"{UP} --pull", web=service())
    with story.keeping(PGDATA):
        story.up(db=_make_database("latest", f"new:{PGDATA}"))


def test_an_upgrade_does_not_move_the_volume_away_from_pgdata(fast_lab):
    own = {"environment": {"PGDATA": "/pg"}}
    story = Story(fast_lab, db=_make_database(17, "data:/pg", **own))
    story.ada.set("dev", allowDataLoss=["notes_data"])

    refusal = story.refuse(db=_make_database(18, f"new:{HOME}", **own))
    story.up(db=_make_database(18, "new:/pg", **own))

    assert "outside every volume, because PGDATA is /pg" in refusal


@pytest.mark.long
def test_a_build_is_checked_by_its_base_image_and_by_its_result(fast_lab):
    story = Story(fast_lab, db=_make_database(16))

    early = story.refuse(db=_build_from(story, "postgres:17"), web=service())
    fast_lab.unreadable.add("postgres:17")
    late = story.refuse(web=None)

    assert _REFUSAL in early
    assert _REFUSAL in late


@pytest.mark.long
@pytest.mark.parametrize("tag", ["16", "latest"])
def test_the_base_of_an_unchanged_build_is_not_read_again(fast_lab, monkeypatch, tag):
    fast_lab.tags["postgres:latest"] = "16"
    story = Story(fast_lab, db=_make_database(16))
    story.up(db=_build_from(story, f"postgres:{tag}"))
    read = []
    monkeypatch.setattr(image_configs, "read", lambda image, *_: read.append(image))

    story.up(web=service())

    assert set(read) == {"box:1"}


def test_an_upgrade_is_undone_by_a_revert_but_not_by_rollback_or_restore(fast_lab):
    story = Story(fast_lab, db=_make_database(17))
    backup = {"notes_data": story.volumes.disk["notes_data"].copy()}
    story.ada.must("backup")
    story.volumes.read_backup = lambda: backup

    with story.keeping(PGDATA):
        _accept_loss(story, "notes_data", _make_database(18, f"new:{HOME}"))
        rollback = story.refuse("rollback --yes --service db")
        restore = story.refuse("restore --yes notes_new --from-volume notes_data")
        _accept_loss(story, "notes_new", _make_database(17))
    story.ada.must("restore --yes notes_data")

    assert f"files of PostgreSQL 18 at {HOME}/18/docker." in rollback
    assert f"files of PostgreSQL 17 at {HOME}." in restore


@pytest.mark.parametrize(
    ("tag", "volume"),
    [(17, "new"), pytest.param(18, "data", marks=pytest.mark.long)],
)
def test_an_unreadable_image_is_deployed_and_a_revert_ends_the_outage(
    fast_lab, tag, volume
):
    story = Story(fast_lab, db=_make_database(16))
    fast_lab.unreadable.add(f"postgres:{tag}")

    with story.keeping(PGDATA):
        story.edit(db=_make_database(tag, f"{volume}:{PGDATA}"))
        story.ada.run(UP)
        assert not fast_lab.tasks("notes_db")
        fast_lab.unreadable.clear()
        # The old image has already written to a copied volume, so that mount stays.
        assert (
            story.volumes.read_disk("notes_new") > story.volumes.read_disk("notes_data")
        ) == (volume == "new")
        story.up(db=_make_database(16, f"{volume}:{PGDATA}"))


@pytest.mark.long
@pytest.mark.parametrize("source", ["data", "/srv/pg"])
def test_files_on_a_hosts_own_disk_are_checked(fast_lab, source):
    volume = f"{source}:{PGDATA}"
    story = Story(
        fast_lab, {"workers": "1"}, db=_make_database(16, volume, deploy=ON_WORKER)
    )

    assert _REFUSAL in story.refuse(db=_make_database(17, volume, deploy=ON_WORKER))
    assert _REFUSAL in story.refuse(db=_make_database(17))


@pytest.mark.long
def test_a_newer_client_and_kept_images_are_not_refused(fast_lab):
    story = Story(fast_lab, db=_make_database(16))
    story.up(dump=_make_database(17, command=["pg_dumpall"]))

    assert _REFUSAL in story.refuse(db=_make_database(17))
    story.ada.must(f"{UP} --keep-images")
    assert _REFUSAL in story.refuse(web=service())


@pytest.mark.long
def test_a_job_that_the_database_awaits_may_upgrade_the_files(fast_lab):
    story = Story(fast_lab, db=_make_database(16))
    job = service(_DATA, image="upgrader:1", entrypoint=["exit 0"], restart="no")
    waits = {"upgrade": {"condition": "service_completed_successfully"}}

    def upgrade(container):
        if container["Image"].startswith("upgrader"):
            story.volumes.disk["notes_data"].pg_version = "17"

    fast_lab.fails = upgrade

    with story.keeping(PGDATA):
        story.up(upgrade=job, db=_make_database(17, depends_on=waits))

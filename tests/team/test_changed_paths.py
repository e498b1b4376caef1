"""`rollback`, `restore` and `up` notice which volume holds the files at a container path."""

import re

import pytest

from tests import variations
from tests.doubles.postgres_image import HOME
from tests.team.data_story import PGDATA, Story, service
from tests.team.model import kills

_INNER = "notes_db.var.lib.postgresql.data"


def _follow(story, refusal):
    command = re.search(r"Run 'azure-swarm (.*)' instead", refusal)[1]
    return story.ada.must(f"{command} --yes", cloud=None)


def _back_up(story):
    story.ada.must("backup")
    backup = {name: folder.copy() for name, folder in story.volumes.disk.items()}
    story.volumes.read_backup = lambda: backup


def test_a_rollback_to_code_whose_path_has_lost_its_mount_needs_consent(fast_lab):
    story = Story(fast_lab, web=service("uploads:/app/media"))
    story.ada.set("dev", allowDataLoss=["notes_uploads"])
    story.up(web=service("uploads:/app/storage", image="box:2"))

    refusal = story.refuse("rollback --yes")
    option = re.search(r"add (--service \S+)\.", refusal)[1]
    story.ada.must(f"rollback --yes {option}")

    assert "had a mount at /app/media" in refusal
    assert fast_lab.running()["web"].startswith("box:1")


@pytest.mark.long
def test_a_rollback_notices_a_mount_that_a_killed_update_has_moved(fast_lab):
    story = Story(fast_lab, web=service("uploads:/app/media"))
    story.ada.set("dev", allowDataLoss=["notes_uploads"])
    story.edit(web=service("uploads:/app/storage", image="box:2"))
    with kills.Kill(lambda: fast_lab.running()["web"].startswith("box:2")):
        story.ada.run("up --yes")
    story.ada.pulumi("cancel --yes -s dev")

    refusal = story.ada.run("rollback --yes")

    assert refusal.code == 1
    assert "had a mount at /app/media" in refusal.text
    assert fast_lab.running()["web"].startswith("box:2")
    option = re.search(r"add (--service \S+)\.", refusal.text)[1]
    story.ada.must(f"rollback --yes {option}")
    assert fast_lab.running()["web"].startswith("box:1")


def test_a_renamed_or_added_volume_does_not_prevent_a_rollback(fast_lab):
    story = Story(fast_lab, web=service("uploads:/app/media"))
    story.up(web=service("media:/app/media", "more:/app/more", image="box:2"))

    story.ada.must("rollback --yes")

    assert fast_lab.running()["web"].startswith("box:1")


def test_a_restore_that_would_miss_the_database_names_its_volume(fast_lab):
    fast_lab.image_volumes["postgres:17"] = [PGDATA]
    story = Story(fast_lab, db=service(f"data:{HOME}", image="postgres:17"))
    _back_up(story)

    with story.keeping(PGDATA):
        story.volumes.disk[_INNER].rows.clear()
        refusal = story.refuse("restore data --yes")
        _follow(story, refusal)

    assert f"keeps its files in volume {_INNER}" in refusal


@pytest.mark.parametrize(
    "outer",
    variations.first(
        [
            service("data:/app", "inner:/app/media"),
            service(
                f"data:{HOME}",
                f"inner:{PGDATA}",
                image="postgres:17",
                environment={"PGDATA": f"{HOME}/own"},
            ),
        ]
    ),
    ids=["uploads", "database in the outer volume"],
)
def test_another_nested_volume_is_only_named(fast_lab, outer):
    story = Story(fast_lab, db=outer)
    _back_up(story)

    restored = story.ada.must("restore data", answer="yes").text

    assert "Volume notes_inner is mounted inside notes_data" in restored


@pytest.mark.long
def test_a_removed_mount_names_the_service_that_keeps_the_volume(fast_lab):
    shared = service("uploads:/app/media")
    story = Story(fast_lab, web=shared, worker=shared)

    refusal = story.refuse(worker=service())
    with story.keeping("/app/media", "web"):
        story.accept_loss(refusal)
        story.up()

    assert "The files stay available to notes_web" in refusal

"""Container names and the project's name work as with Docker Compose."""

import pytest

from azure_swarm.engine_api import Service
from tests.team.data_story import UP, Story, UpgradeStory, service

DB = service("rows:/rows", container_name="shop-db")


def list_aliases(lab, name):
    networks = Service(lab.specs()[f"notes_{name}"]).networks
    return [alias for network in networks for alias in network["Aliases"]]


def test_a_container_name_is_an_alias(fast_lab):
    story = Story(fast_lab, db=DB)

    assert sorted(list_aliases(fast_lab, "db")) == ["db", "shop-db"]
    assert "container_name" not in story.first


@pytest.mark.long
def test_an_upgrade_adds_the_alias_with_one_restart_and_runs_no_named_job(lab):
    command = ["sh", "-c", "exit 0"]
    fill = service(restart="on-failure", entrypoint=command, container_name="shop-fill")
    story = UpgradeStory(lab, db=DB, fill=fill)
    assert list_aliases(lab, "db") == ["db"]
    before = set(lab.machines["dev"].swarm.objects.tasks)
    story.consent()

    story.ada.must(UP)
    story.ada.must(UP)

    assert "shop-db" in list_aliases(lab, "db")
    assert len(lab.machines["dev"].swarm.objects.tasks.keys() - before) == 1
    assert len(lab.tasks("notes_fill", state="complete")) == 1


@pytest.mark.long
def test_an_upgrade_adds_the_alias_and_keeps_a_rollback(lab):
    web = {"build": "web", "container_name": "shop-web", "volumes": []}
    story = UpgradeStory(lab, web=web)
    image = Service(lab.specs()["notes_web"]).image
    story.ada.code("v2")
    story.ada.commit()
    story.old.must(story.ada, UP)
    story.old.must(story.ada, "rollback --yes")
    story.consent()

    story.ada.must(UP)

    assert Service(lab.specs()["notes_web"]).image == image
    assert "shop-web" in list_aliases(lab, "web")

"""Container names and the project's name work as with Docker Compose."""

import pytest

from azure_swarm.engine_api import Service
from tests.team.data_story import UP, Story, service

DB = service("rows:/rows", container_name="shop-db")
OLD = {"defaultsVersion": 2}


def list_aliases(lab, name):
    networks = Service(lab.specs()[f"notes_{name}"]).networks
    return [alias for network in networks for alias in network["Aliases"]]


def raise_version(story):
    story.ada.set("dev", defaultsVersion=3)
    story.ada.commit()
    return story.ada.must(UP).text


def test_the_advised_version_adds_the_alias_with_one_restart(fast_lab):
    story = Story(fast_lab, OLD, db=DB)
    assert "defaultsVersion to 3" in story.first
    assert list_aliases(fast_lab, "db") == ["db"]
    before = fast_lab.machines["dev"].swarm.objects.tasks.copy()

    text = raise_version(story)
    story.ada.must(UP)

    assert "shop-db" in list_aliases(fast_lab, "db")
    assert "container_name" not in text
    assert len(fast_lab.machines["dev"].swarm.objects.tasks.keys() - before) == 1


@pytest.mark.long
def test_raising_the_version_does_not_run_a_named_job_again(fast_lab):
    command = ["sh", "-c", "exit 0"]
    fill = service(restart="on-failure", entrypoint=command, container_name="shop-fill")
    story = Story(fast_lab, OLD, db=DB, fill=fill)

    raise_version(story)

    assert len(fast_lab.tasks("notes_fill", state="complete")) == 1


@pytest.mark.long
def test_raising_the_version_keeps_a_rollback(fast_lab):
    web = {"build": "web", "container_name": "shop-web", "volumes": []}
    story = Story(fast_lab, OLD, db=DB, web=web)
    image = Service(fast_lab.specs()["notes_web"]).image
    story.ada.release("v2")
    story.ada.must("rollback --yes")

    raise_version(story)

    assert Service(fast_lab.specs()["notes_web"]).image == image
    assert "shop-web" in list_aliases(fast_lab, "web")

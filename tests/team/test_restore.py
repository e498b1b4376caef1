"""How `restore` finds a volume and a backup, and what it says about later migrations."""

import datetime
import re

import pytest

from azure_swarm.sandbox import store
from tests.doubles import memory_volumes, virtual_time
from tests.team.data_story import Story, service


def job(image):
    deploy = {"mode": "replicated-job"}
    return {"image": image, "volumes": [], "entrypoint": ["exit 0"], "deploy": deploy}


def back_up(story):
    """Take a backup in which the volume has only the row -1."""
    story.volumes.read_backup = lambda: {"notes_db": memory_volumes.Folder([-1])}
    (backup,) = story.ada.must("backup --json").json
    return backup


def follow(story, text, start):
    command = re.search(rf"'azure-swarm ({start} .*?)'", text)[1]
    command = command.replace("NEW_NAME", "new").replace("OLD_NAME", "notes_db")
    story.ada.must(f"{command} --yes", cloud=None)


def test_restore_names_only_the_jobs_that_ran_after_the_backup(fast_lab, monkeypatch):
    story = Story(
        fast_lab, db=service("db:/data"), migrate=job("app:1"), seed=job("app:1")
    )
    backup = back_up(story)
    assert "Job" not in story.ada.must("restore db --from latest --yes").text

    # The hosts' virtual clock must be ahead of the backup's real time.
    format_time = virtual_time.format_time
    century = datetime.timedelta(days=36_500).total_seconds()
    monkeypatch.setattr(
        virtual_time, "format_time", lambda ahead=0: format_time(ahead + century)
    )
    story.up(migrate=job("app:2"))
    runs = fast_lab.tasks("notes_migrate", state="complete")
    restored = story.ada.must("restore db --from latest", answer="yes")
    follow(story, restored.text.partition("Restored ")[2], "restart")

    assert backup["name"] in restored.asked[0]
    assert re.findall(r"Job (\w+)", restored.asked[0]) == ["notes_migrate"]
    assert fast_lab.tasks("notes_migrate", state="complete") != runs
    assert story.read()[0] == -1

    # Without a later task, the time of its deployment shows that a job is newer.
    yesterday = datetime.datetime.now(datetime.UTC) - datetime.timedelta(days=1)
    store.Store(fast_lab._records).set_facts(
        backup["id"], {"created": yesterday.isoformat()}
    )
    assert "Job notes_seed" in story.ada.run("restore db --from latest").text


@pytest.fixture
def story(fast_lab):
    return Story(fast_lab, db=service("db:/data"))


def test_the_old_name_of_a_volume_leads_to_from_volume(story):
    back_up(story)
    story.up(db=service("new:/data"))

    follow(story, story.refuse("restore db --from latest --yes"), "restore")

    assert story.read()[0] == -1


@pytest.mark.long
def test_restore_watches_the_services_of_a_volume_together(fast_lab):
    user = service("db:/data", deploy={"update_config": {"monitor": "100s"}})
    story = Story(fast_lab, db=user, worker=user)
    back_up(story)
    start = virtual_time.get_time()

    restored = story.ada.must("restore db --from latest --yes")

    assert 100 <= virtual_time.get_time() - start < 200
    assert "notes_worker: 1 of 1" in restored.text


def test_a_refused_restore_stops_no_service(story):
    host = story.volumes.mounted_on
    back_up(story)
    files = story.volumes.read_backup()

    def start_container_during_copy():
        story.volumes.start_by_hand(host, "debug", "notes_db")
        return files

    # Without --yes, only a refusal that precedes the question is shown.
    assert "has no folder" in story.refuse("restore db --from notes_db.1")
    story.volumes.read_backup = start_container_during_copy
    assert "Remove debug" in story.refuse("restore db --yes")
    assert "Remove debug" in story.refuse("restore db")

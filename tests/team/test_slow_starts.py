"""A database whose crash recovery takes longer than its compose file's health check allows."""

import math
from unittest import mock

import pytest

from azure_swarm.components.swarm.services import start_periods
from azure_swarm.engine_api import Service, databases
from azure_swarm.providers.swarm.transport import waiting
from tests.team import outages, test_restore
from tests.team.data_story import LARGER, UP, Story, UpgradeStory, service
from tests.team.lab import WEB
from tests.team.model import kills

MINUTE = 60
CHECK = {"test": "pg_isready", "interval": "5s", "retries": 5, "start_period": "30s"}
DATABASE = service("db:/data", healthcheck=CHECK)


def keep_short_periods():
    """In this block, a database gets the start period of its file, as with older defaults."""
    return mock.patch.object(start_periods, "extend")


def recover_for(lab, seconds):
    lab.machines["dev"].swarm.objects.recovery_seconds["notes_db"] = seconds


def read_clock(lab):
    async def read():
        return waiting.get_time()

    return lab.wait_for(read())


def read_start_period(lab):
    return Service(lab.specs()["notes_db"]).health_check["StartPeriod"] / 10**9


@pytest.mark.long
def test_an_upgrade_restarts_a_database_once_and_says_why(lab):
    story = UpgradeStory(lab, db=DATABASE)
    story.consent()

    preview = story.ada.must("preview").text
    story.ada.must(UP)

    assert "Restart   service notes_db: health check, hostname" in preview
    assert "Its only task stops before the new version starts." in preview
    assert read_start_period(lab) == 10 * MINUTE
    assert "No changes" in story.ada.must("preview").text
    assert len(lab.tasks("notes_db", state="shutdown")) == 1


@pytest.mark.long
def test_a_rollback_to_an_older_release_does_not_restart_the_database(fast_lab):
    web = WEB | {"volumes": []}
    with keep_short_periods():
        story = Story(fast_lab, db=DATABASE, web=web)
    story.ada.release("v2")
    tasks = fast_lab.tasks("notes_db")

    story.ada.must("rollback --yes")
    story.ada.must(UP)

    assert fast_lab.running()["web"] == "v1"
    assert fast_lab.tasks("notes_db") == tasks
    assert read_start_period(fast_lab) == 10 * MINUTE


@pytest.mark.long
def test_a_longer_start_period_does_not_end_the_rollback_of_a_check(fast_lab):
    with keep_short_periods():
        story = Story(fast_lab, db=DATABASE)
        story.up(db=DATABASE | {"healthcheck": CHECK | {"test": "pg_isready -p 1"}})
        story.ada.must("rollback --yes")
    tasks = fast_lab.tasks("notes_db")

    story.ada.must(UP)

    assert (
        Service(fast_lab.specs()["notes_db"]).health_check["Test"][-1] == "pg_isready"
    )
    assert fast_lab.tasks("notes_db") == tasks


def test_restart_waits_for_a_recovery_and_quotes_the_check_without_secrets(fast_lab):
    check = CHECK | {"test": "mysqladmin ping --password=${DB_PASSWORD}"}
    story = Story(fast_lab, db=DATABASE)
    story.ada.must("pulumi config set --secret --path variables.DB_PASSWORD hunter22")
    story.up(db=DATABASE | {"healthcheck": check})
    recover_for(fast_lab, 9 * MINUTE)

    output = story.ada.must("restart db --yes").text

    assert "waiting up to 10 min for its health check: [secret]: rejecting" in output
    assert "hunter22" not in output


def test_a_wrong_check_fails_a_new_database_after_one_start_period(fast_lab):
    story = Story(fast_lab, web=service())
    recover_for(fast_lab, math.inf)
    story.edit(db=DATABASE)
    began = read_clock(fast_lab)

    result = story.ada.run(UP)

    assert result.code == 1
    assert "a task never became healthy" in result.text
    assert 10 * MINUTE < read_clock(fast_lab) - began < 12 * MINUTE


@pytest.mark.long
def test_a_fixed_check_replaces_the_wrong_check_of_an_interrupted_update(fast_lab):
    story = Story(fast_lab, db=DATABASE)
    recover_for(fast_lab, math.inf)
    story.edit(db=DATABASE | {"healthcheck": CHECK | {"test": "pg_isready -p 1"}})
    with kills.Kill(lambda: fast_lab.tasks("notes_db", state="starting")) as kill:
        story.ada.run(UP)
    story.ada.pulumi("cancel -s dev --yes")
    recover_for(fast_lab, 0)

    story.up(db=DATABASE)

    assert kill.has_happened
    assert (
        Service(fast_lab.specs()["notes_db"]).health_check["Test"][-1] == "pg_isready"
    )


@pytest.mark.long
def test_a_database_that_exits_fails_its_update_at_once(fast_lab):
    story = Story(fast_lab, db=DATABASE)
    fast_lab.fails = lambda container: "MODE=wrong" in container.get("Env", ())
    story.edit(db=DATABASE | {"environment": {"MODE": "wrong"}})
    began = read_clock(fast_lab)

    assert story.ada.run(UP).code == 1

    assert read_clock(fast_lab) - began < MINUTE


@pytest.mark.long
@pytest.mark.parametrize(
    ("name", "test"), [("store", "curl -f localhost"), ("web", "redis-cli -h a ping")]
)
def test_a_web_service_with_one_sign_of_a_database_keeps_its_period(
    fast_lab, name, test
):
    web = WEB | {"volumes": ["uploads:/u"], "healthcheck": CHECK | {"test": test}}

    Story(fast_lab, **{name: web})

    assert (
        Service(fast_lab.specs()[f"notes_{name}"]).health_check["StartPeriod"] == 30e9
    )


@pytest.mark.long
def test_a_service_whose_label_says_that_it_is_no_database_keeps_its_period(fast_lab):
    deploy = {"labels": {databases.LABEL: "false"}}

    Story(fast_lab, db=service("db:/data", healthcheck=CHECK, deploy=deploy))

    assert read_start_period(fast_lab) == 30


def test_restore_waits_for_the_recovery_of_the_snapshot(fast_lab):
    story = Story(fast_lab, db=DATABASE)
    test_restore.back_up(story)
    recover_for(fast_lab, 9 * MINUTE)

    output = story.ada.must("restore db --from latest --yes").text

    assert "Waited" not in output
    assert story.read()[0] == -1


@pytest.mark.long
def test_a_disk_move_waits_for_a_slow_start(fast_lab):
    story = Story(fast_lab, db=DATABASE)
    recover_for(fast_lab, 9 * MINUTE)
    story.ada.set("dev", managerSize=LARGER)

    output = story.ada.must(UP).text

    assert "Waited" not in output
    assert fast_lab.tasks("notes_db")


@pytest.mark.long
@pytest.mark.parametrize(
    ("seconds", "code", "most"), [(9 * MINUTE, 0, 11), (math.inf, 1, 15)]
)
def test_recover_waits_for_one_start_period(fast_lab, monkeypatch, seconds, code, most):
    story = Story(fast_lab, db=DATABASE)
    recover_for(fast_lab, seconds)
    outages.Outages(fast_lab, monkeypatch).stop("manager-0")
    began = read_clock(fast_lab)

    result = story.ada.run("recover --yes")

    assert result.code == code
    assert "notes_db: waiting up to 10 min for its health check" in result.text
    assert 9 * MINUTE < read_clock(fast_lab) - began < most * MINUTE


@pytest.mark.long
def test_doctor_names_the_start_period_of_an_older_version(fast_lab, monkeypatch):
    with keep_short_periods():
        story = Story(fast_lab, db=DATABASE)
    recover_for(fast_lab, 5 * MINUTE)
    outages.Outages(fast_lab, monkeypatch).stop("manager-0")
    assert story.ada.run("recover --yes").code == 1

    advice = " ".join(story.ada.run("doctor").text.split())
    story.up(db=DATABASE | {"healthcheck": CHECK | {"start_period": "10m"}})

    assert "Give its healthcheck 'start_period: 10m' (services.db in" in advice
    assert "one-off job" not in advice
    assert fast_lab.tasks("notes_db")

"""PostgreSQL exits with 0 when it is stopped, which `restart: on-failure` takes for success."""

import math

import pytest

from tests.team import outages
from tests.team.data_story import PGDATA, UP, Story, service
from tests.team.test_slow_starts import (
    CHECK,
    MINUTE,
    keep_short_periods,
    read_clock,
    recover_for,
)

DATABASE = service(f"db:{PGDATA}", image="postgres:16", restart="on-failure")
CHECKED = DATABASE | {"healthcheck": CHECK}


def stop_cleanly(lab, monkeypatch):
    """Let the database exit with 0, as it does when its host shuts down."""
    (task_id,) = lab.tasks("notes_db")
    lab.machines["dev"].swarm.objects.tasks[task_id]["Status"]["State"] = "complete"
    hosts = outages.Outages(lab, monkeypatch)
    hosts.settle()
    return hosts


def test_a_stopped_database_is_reported_until_up_starts_it(fast_lab, monkeypatch):
    story = Story(fast_lab, web=service(), db=DATABASE)
    stop_cleanly(fast_lab, monkeypatch)

    doctor = story.ada.run("doctor")
    story.ada.must(UP)

    assert "Use always in place of on-failure" in story.first
    assert doctor.code == 1
    assert "'restart: unless-stopped' for a worker or a server" in doctor.text
    assert fast_lab.tasks("notes_db")


@pytest.mark.long
@pytest.mark.parametrize("database", [DATABASE, CHECKED])
def test_recover_starts_a_database_with_its_host(fast_lab, monkeypatch, database):
    story = Story(fast_lab, web=service(), db=database)
    stop_cleanly(fast_lab, monkeypatch).stop("manager-0")

    story.ada.must("recover --yes")

    assert fast_lab.tasks("notes_db")


@pytest.mark.long
def test_doctor_names_the_start_period_of_a_stopped_recovery(fast_lab, monkeypatch):
    with keep_short_periods():
        story = Story(fast_lab, web=service(), db=CHECKED)
    recover_for(fast_lab, 5 * MINUTE)
    outages.Outages(fast_lab, monkeypatch).stop("manager-0")
    assert story.ada.run("recover --yes").code == 1

    advice = " ".join(story.ada.run("doctor").text.split())
    story.up(db=CHECKED | {"healthcheck": CHECK | {"start_period": "10m"}})

    assert "Give its healthcheck 'start_period: 10m'" in advice
    assert fast_lab.tasks("notes_db")


@pytest.mark.long
def test_a_check_that_never_passes_fails_the_first_deployment(fast_lab):
    story = Story(fast_lab, web=service())
    recover_for(fast_lab, math.inf)
    story.edit(db=CHECKED)
    began = read_clock(fast_lab)

    assert story.ada.run(UP).code == 1

    assert read_clock(fast_lab) - began < 12 * MINUTE

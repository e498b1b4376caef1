"""The start interval of a web service changes its health check, but is nobody's fix."""

from unittest import mock

import pytest

from azure_swarm.components.swarm.services import rollout_speed
from azure_swarm.engine_api import Service
from tests.team import notes
from tests.team.lab import WEB


def make_site(path="up"):
    check = {"test": f"curl -f localhost:3000/{path}"}
    return {"web": WEB | {"ports": ["80:3000"], "healthcheck": check}}


def omit_start_intervals():
    """In this block, a health check gets no start interval, as with older defaults."""
    return mock.patch.object(rollout_speed, "probe_starting_tasks")


def roll_back_a_new_check(lab):
    ada = lab.start(make_site())
    ada.release("v1")
    ada.compose(make_site("health"))
    ada.release("v2")
    ada.must("rollback -s dev --yes")
    return ada


@pytest.mark.long
def test_a_new_start_interval_announces_one_restart(fast_lab):
    ada = fast_lab.start(make_site())
    with omit_start_intervals():
        ada.release("v1")

    preview = ada.must("preview -s dev").text
    ada.must("up -s dev --yes")

    assert "Restart   service notes_web: health check" in preview
    assert notes.read_web(fast_lab).health_check["StartInterval"] == 10**9
    assert "No changes" in ada.must("preview -s dev").text


@pytest.mark.long
def test_a_new_start_interval_keeps_the_rollback_of_a_health_check(fast_lab):
    with omit_start_intervals():
        ada = roll_back_a_new_check(fast_lab)
    tasks = fast_lab.tasks("notes_web")

    ada.must("up -s dev --yes")

    assert fast_lab.running()["web"] == "v1"
    assert fast_lab.tasks("notes_web") == tasks


@pytest.mark.long
def test_another_test_is_still_a_fix(fast_lab):
    ada = roll_back_a_new_check(fast_lab)
    ada.compose(make_site("ready"))

    ada.must("up -s dev --yes")

    assert fast_lab.running()["web"] == "v2"


def write_dockerfile(checkout, version, flags):
    checkout.code(version)
    checkout.write("web/Dockerfile", f"FROM scratch\nHEALTHCHECK {flags} CMD check\n")
    checkout.commit()


def read_start_period(lab, stack):
    return Service(lab.specs(stack)["notes_web"]).health_check["StartPeriod"] / 10**9


def test_an_older_image_keeps_its_start_period_while_main_has_a_shorter_one(fast_lab):
    ada = fast_lab.start({"web": WEB | {"ports": ["80:3000"]}}, stacks=("test", "prod"))
    write_dockerfile(ada, "v1", "--start-period=5m")
    ada.must("up -s test --yes")
    ada.must("promote --from test -s prod --yes")
    tasks = [fast_lab.tasks("notes_web", stack) for stack in ("test", "prod")]
    write_dockerfile(ada, "v2", "--retries=3")

    ada.must("up -s test --keep-images --yes")
    ada.must("up -s prod --yes")

    assert [fast_lab.tasks("notes_web", stack) for stack in ("test", "prod")] == tasks
    ada.must("up -s test --yes")
    assert read_start_period(fast_lab, "test") == 30
    assert read_start_period(fast_lab, "prod") == 300 + 30 + 30


@pytest.mark.long
def test_an_image_from_another_stack_gets_a_shorter_start_period(fast_lab):
    ada = fast_lab.start({"web": WEB | {"ports": ["80:3000"]}}, stacks=("test", "prod"))
    ada.set("prod", imagesFrom="test")

    for version, option in (("v1", "--start-period=5m"), ("v2", "--retries=3")):
        write_dockerfile(ada, version, option)
        ada.must("up -s test --yes")
        ada.must("up -s prod --yes")

    assert read_start_period(fast_lab, "prod") == 30


@pytest.mark.long
def test_a_service_that_no_longer_starts_first_does_not_restart_for_that(fast_lab):
    web = make_site()["web"] | {"mem_reservation": "1g"}
    ada = fast_lab.start({"web": web, "worker": WEB | {"mem_reservation": "512m"}})
    ada.release("v1")
    tasks = fast_lab.tasks("notes_web")
    assert notes.read_web(fast_lab).starts_first
    ada.compose({"web": web, "worker": WEB | {"mem_reservation": "2560m"}})

    ada.must("up -s dev --yes")

    assert not notes.read_web(fast_lab).starts_first
    assert fast_lab.tasks("notes_web") == tasks

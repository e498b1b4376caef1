"""The start interval of `defaultsVersion` 3 changes health checks, but is nobody's fix."""

import pytest

from tests.team import notes
from tests.team.lab import WEB

RESTARTS = (
    "probed every second. This changes the health check, which restarts these services"
)


def make_site(path="up", **timings):
    check = {"test": f"curl -f localhost:3000/{path}", **timings}
    return {"web": WEB | {"ports": ["80:3000"], "healthcheck": check}}


def roll_back_a_new_check(lab, version):
    ada = lab.start(make_site())
    ada.set("dev", defaultsVersion=version)
    ada.release("v1")
    ada.compose(make_site("health"))
    ada.release("v2")
    ada.must("rollback -s dev --yes")
    return ada


def test_raising_the_version_announces_one_restart(fast_lab):
    ada = fast_lab.start(make_site())
    ada.set("dev", defaultsVersion=2)
    ada.release("v1")
    ada.set("dev", defaultsVersion=3)

    preview = ada.must("preview -s dev").text
    ada.must("up -s dev --yes")

    assert f"{RESTARTS}: notes_web." in preview
    assert "Restart   service notes_web: health check" in preview
    assert notes.read_web(fast_lab).health_check["StartInterval"] == 10**9
    again = ada.must("preview -s dev").text
    assert "No changes" in again
    assert RESTARTS not in again


@pytest.mark.parametrize(("before", "after"), [(2, 3), (3, 2)])
def test_another_version_keeps_the_rollback_of_a_health_check(fast_lab, before, after):
    ada = roll_back_a_new_check(fast_lab, before)
    tasks = fast_lab.tasks("notes_web")
    ada.set("dev", defaultsVersion=after)

    output = ada.must("up -s dev --yes").text

    assert fast_lab.running()["web"] == "v1"
    assert fast_lab.tasks("notes_web") == tasks
    assert RESTARTS not in output


def test_a_longer_start_period_is_still_a_fix(fast_lab):
    ada = roll_back_a_new_check(fast_lab, 3)
    ada.compose(make_site("health", start_period="5m"))

    ada.must("up -s dev --yes")

    assert fast_lab.running()["web"] == "v2"

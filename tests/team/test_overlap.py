"""A web service with uploads is down in each release, until its user consents to an overlap."""

import re
import textwrap
from unittest import mock

import pytest

from tests.doubles import memory_tasks
from tests.team import notes
from tests.team.lab import FAST

CHECK = {"test": "curl -f localhost:3000/up"}
SITE = {
    "build": "web",
    "ports": ["80:3000"],
    "volumes": ["data:/data/files"],
    "healthcheck": CHECK,
    "deploy": FAST,
}
ANCHORED = {"update_config": {"monitor": "1s", "order": "start-first"}}
FPM = {"ports": [], "healthcheck": {"test": "php-fpm-healthcheck"}}
OVERRIDE = "deploy/compose.override.yaml"


def count_fewest_tasks(lab, checkout, command):
    """Run a command, and return the fewest tasks of `web` that served at any time."""
    stop = memory_tasks._stop
    counts = []

    def stop_and_count(task):
        stop(task)
        tasks = lab.machines["dev"].swarm.objects.tasks
        running = [tasks[key] for key in lab.tasks("notes_web")]
        counts.append(sum(one["DesiredState"] == "running" for one in running))

    with mock.patch.object(memory_tasks, "_stop", stop_and_count):
        checkout.must(command)
    return min(counts)


@pytest.mark.parametrize(
    "keys",
    [
        {},
        {"deploy": ANCHORED},
        pytest.param(FPM, marks=pytest.mark.long),
    ],
    ids=["plain", "start-first", "PHP-FPM"],
)
def test_the_lines_of_the_preview_end_the_downtime(fast_lab, keys):
    ada = fast_lab.start({"web": SITE | keys}, volumes=notes.VOLUMES)
    ada.release("v1")
    ada.code("v2")

    preview = ada.must("preview -s dev").text
    assert count_fewest_tasks(fast_lab, ada, "up -s dev --yes") == 0

    assert "notes_web: Its only task stops" in preview
    lines = re.search(r"(?ms)^ +services:$.*?(?=^Ports)", preview)[0]
    ada.write(OVERRIDE, textwrap.dedent(lines))
    ada.code("v3")
    assert "Downtime  None is expected." in ada.must("preview -s dev").text
    assert count_fewest_tasks(fast_lab, ada, "up -s dev --yes") == 1
    assert count_fewest_tasks(fast_lab, ada, "rollback -s dev --yes") == 1
    assert fast_lab.running()["web"] == "v2"


def test_the_preview_suggests_no_overlap_for_a_database_or_after_a_refusal(fast_lab):
    refused = SITE | {"deploy": FAST | {"labels": {"azure-swarm.overlap": "false"}}}
    database = SITE | {"ports": ["81:80"], "volumes": ["rows:/var/lib/mysql"]}
    volumes = {"data": {}, "rows": {}}
    ada = fast_lab.start({"web": refused, "main": database}, volumes=volumes)
    ada.release("v1")
    ada.code("v2")

    preview = ada.must("preview -s dev").text

    assert preview.count("Its only task stops") == 2
    assert "overlap" not in preview


def test_the_preview_announces_the_stop_for_a_copy_despite_consent(fast_lab):
    site = SITE | {"deploy": FAST | {"labels": {"azure-swarm.overlap": "true"}}}
    ada = fast_lab.start({"web": site}, volumes=notes.VOLUMES)
    ada.release("v1")
    ada.compose({"web": site | {"volumes": ["new:/data/files"]}}, volumes={"new": {}})

    assert "notes_web: It stops if its files" in ada.must("preview -s dev").text

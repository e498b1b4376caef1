"""A web service with uploads is down in each release, until its user consents to an overlap."""

import re
import textwrap
from unittest import mock

import pytest
import yaml

from tests import manual, variations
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


def read_deploy(heading):
    """Return the `deploy` keys that a section of the manual gives the service `web`."""
    section = manual.read_page("docs/applications.md").split(f"# {heading}\n")[1]
    keys = {}
    for block in re.findall(r"(?s)```yaml\n(.*?) *```", section.split("\n#")[0]):
        keys |= yaml.safe_load(block)["services"]["web"]["deploy"]
    return keys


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


@pytest.mark.parametrize(
    "heading", variations.first(["Release a service with uploads", "Lose no request"])
)
def test_the_steps_of_the_manual_keep_the_uploads_and_end_the_downtime(
    fast_lab, heading
):
    ada = fast_lab.start({"web": SITE}, volumes=notes.VOLUMES)
    ada.release("v1")
    volumes = fast_lab.machines["dev"].volumes
    uploads = volumes.read("notes_web", "/data/files")
    ada.compose(
        {"web": SITE | {"deploy": FAST | read_deploy(heading)}}, volumes=notes.VOLUMES
    )
    ada.must("up -s dev --yes")
    ada.code("v2")

    assert "Downtime  None is expected." in ada.must("preview -s dev").text
    assert count_fewest_tasks(fast_lab, ada, "up -s dev --yes") >= 1
    assert (
        "each new task runs before the old one stops"
        in ada.must("restart web --yes").text
    )
    for _, container in volumes.list_running("notes_web"):
        assert container.mounts[0].folder.rows[: len(uploads)] == uploads != []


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


@pytest.mark.long
def test_the_preview_announces_the_stop_for_a_copy_despite_consent(fast_lab):
    site = SITE | {"deploy": FAST | {"labels": {"azure-swarm.overlap": "true"}}}
    ada = fast_lab.start({"web": site}, volumes=notes.VOLUMES)
    ada.release("v1")
    ada.compose({"web": site | {"volumes": ["new:/data/files"]}}, volumes={"new": {}})

    assert "notes_web: It stops if its files" in ada.must("preview -s dev").text

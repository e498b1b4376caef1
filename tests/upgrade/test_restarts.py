"""The summary of a preview names each service that an upgrade restarts, with what changes."""

import re
import subprocess

import pytest

from azure_swarm.operate import settings_files
from azure_swarm.operate.display import screen, transcript
from azure_swarm.operate.stack import events
from tests.upgrade import compose_cases, project, releases

# 0.1.0 has ignored `.env` and `security_opt`, so these files declared the recorded service.
READ_DIFFERENTLY = compose_cases.OWN["cases"]["page"]
MONITORING = {
    "monitoring_alertmanager": "command, image",
    "monitoring_exporter": "image",
    "monitoring_prometheus": "config /etc/prometheus/alerts.yml, image, labels",
}
HOSTNAME = {"shop_store": "hostname"}


def _commit(folder, names):
    git = ["git", "-C", folder, "-c", "user.name=a", "-c", "user.email=a@example.org"]
    for words in (["init"], ["add", *names], ["commit", "--message=Add"]):
        subprocess.run([*git, *words], check=True, capture_output=True)


def show_summary(preview):
    """Print what `preview --summary` prints for the events of a preview."""
    prices = settings_files.read_prices(project.ROOT)
    listener = transcript.Transcript(screen.PlainScreen(), prices, {})
    listener([event for event in map(events.parse, preview.log) if event])


@pytest.mark.parametrize(
    ("environment", "files", "expected"),
    [
        pytest.param(
            "6c9ab74/existing-hosts",
            READ_DIFFERENTLY,
            {"site_page": "privileges, replicas 2 -> 3"},
            id="a compose file has a new meaning",
        ),
        pytest.param(
            "6c9ab74/dev",
            {},
            {"shop_store": "disk id, hostname, mounts, placement"},
            id="a volume moves to the data disk",
            marks=pytest.mark.long,
        ),
        pytest.param(
            "3997c0c/private",
            {},
            MONITORING | HOSTNAME,
            id="the monitoring has new images",
            marks=pytest.mark.long,
        ),
        pytest.param(
            "edb76f0/dev",
            {},
            {"shop_api": "health check", "shop_web": "health check", **HOSTNAME},
            id="the defaults were older",
            marks=pytest.mark.long,
        ),
    ],
)
def test_the_preview_names_each_restart(tmp_path, capfd, environment, files, expected):
    with project.open_empty(environment, tmp_path) as stack:
        for name, text in files.items():
            (tmp_path / "program" / name).write_text(text)
        if files:
            _commit(tmp_path / "program", files)
        stack.restore(releases.read(environment))
        stack.consent()
        tasks = stack.list_tasks()

        preview = stack.preview()
        update = stack.up()

        now = stack.list_tasks()

    assert preview.error + update.error == ""
    show_summary(preview)
    summary = "".join(capfd.readouterr())
    assert dict(re.findall(r"^Restart +service (\S+): (.*)", summary, re.M)) == expected
    assert {name for name in tasks if not tasks[name] <= now[name]} == set(expected)

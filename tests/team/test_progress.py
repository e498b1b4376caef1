"""The output of `up` on a terminal and in a pipe, from the events of the real Pulumi.

tests/installed/test_output.py tells the same story on real hosts.
"""

import json
import os
import re
import signal

import pytest

from azure_swarm.operate import terminal
from tests import tmux
from tests.team import checkouts
from tests.team.lab import WEB

MARKER = "marker-93b0aa"
SERVICES = {"web": WEB | {"environment": {"TOKEN": "${TOKEN:-}"}, "privileged": True}}


@pytest.fixture(params=["terminal", "pipe"])
def up(request, monkeypatch, tmp_path):
    """A function that runs `up`, and returns the exit code and the text that remains visible."""
    is_terminal = request.param == "terminal"
    monkeypatch.setattr(checkouts._Stream, "isatty", lambda _stream: is_terminal)

    def run(checkout):
        checkout.variables |= {"COLUMNS": "80", "TERM": "xterm", "CI": ""}
        result = checkout.run("up --yes")
        assert MARKER not in result.text
        assert ("\x1b" in result.text) == is_terminal
        if not is_terminal:
            return result.code, result.text
        (tmp_path / "output").write_bytes(result.raw)
        with tmux.start("cat output", tmp_path) as terminal:
            _, screen = terminal.finish()
        assert "in progress" in result.text
        assert "in progress" not in screen
        return result.code, screen

    return run


def interrupt_at_next_task(lab):
    """Send Ctrl-C's signal to Pulumi when the swarm starts a task."""

    def interrupt(_container):
        lab.fails = lambda _container: False
        (lock,) = (lab.folder / "state/.pulumi/locks").rglob("*.json")
        os.kill(json.loads(lock.read_text())["pid"], signal.SIGINT)

    lab.fails = interrupt


@pytest.mark.parametrize(
    "up", ["terminal", pytest.param("pipe", marks=pytest.mark.long)], indirect=True
)
def test_a_first_deployment_a_release_a_failure_and_an_interruption(lab, up):
    ada = lab.start(SERVICES)
    ada.must(f"pulumi config set --secret --path variables.TOKEN {MARKER}")

    code, first = up(ada)
    assert code == 0
    assert re.search(r"^Host +manager-0-\w+: joined the swarm", first, re.MULTILINE)
    assert first.count("services.web.privileged") == 1
    planned = re.search(r"(\d+) resources to change", first)[1]
    assert f"Resources: {planned} created." in first

    ada.variables["PULUMI_OPTION_SKIP_PREVIEW"] = "true"
    ada.code("v2")
    commit = ada.commit()
    code, release = up(ada)
    assert code == 0
    assert re.findall(r"(\w+) +notes_web: (\w+) \(\d+ s\)", release) == [
        ("Build", "built"),
        ("Push", "pushed"),
        ("Rollout", "updated"),
    ]
    assert f"Release 2, commit {commit[:10]}." in release

    ada.code("broken")
    code, failure = up(ada)
    assert code != 0
    assert "The update failed.\n  Service 'notes_web' failed" in failure
    assert (
        "After fixing the cause, run 'azure-swarm up --cloud azure'.\n"
        "Serving, but the last update failed to deploy notes_web. Release 2,"
    ) in failure

    ada.code("v3")
    interrupt_at_next_task(lab)
    code, interruption = up(ada)
    assert code != 0
    assert "The update was interrupted.\n" in interruption
    assert "To continue, run 'azure-swarm up --cloud azure'.\n" in interruption
    assert (up(ada)[0], lab.running()) == (0, {"web": "v3"})


def test_a_release_takes_at_most_twenty_lines_with_its_plan(fast_lab, up):
    ada = fast_lab.start({"web": WEB})
    ada.release("v1")
    ada.code("v2")

    code, release = up(ada)

    assert code == 0
    # The lab skips the table of URLs, which takes two lines.
    assert len(release.splitlines()) + 2 <= 20


@pytest.mark.long
def test_a_job_has_its_own_label(fast_lab):
    job = {"image": "box:1", "entrypoint": ["exit 0"], "restart": "no"}
    ada = fast_lab.start({**SERVICES, "buckets": job})

    created = ada.must("up --yes")

    assert "Job       notes_buckets: deployed" in created.text
    assert "Rollout   notes_buckets" not in created.text


@pytest.mark.long
def test_init_wraps_its_text_on_a_terminal(fast_lab, monkeypatch):
    ada = fast_lab.start(SERVICES)
    monkeypatch.setattr(terminal, "is_interactive", lambda: True)
    ada.variables["COLUMNS"] = "60"

    repeated = ada.must("init --location swedencentral", cloud=None)

    assert "\n  To release without downtime, see\n  docs/" in repeated.text

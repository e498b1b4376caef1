"""An ordinary compose file with a published port and service names, on any kernel."""

import os
import pathlib
import shutil
import urllib.request

import pytest

from tests import load
from tests.e2e import environment

PORT = 8080


@pytest.fixture(scope="module")
def plain(tmp_path_factory):
    """One manager and one worker, with this application alone."""
    folder = pathlib.Path(tmp_path_factory.mktemp("plain"))
    with environment.create(folder, f"azsw-plain-{os.getpid()}", {"workers": 1}) as env:
        shutil.copytree(
            pathlib.Path(__file__).parent / "ordinary", env.folder / "examples/plain"
        )
        env.pulumi(
            "config",
            "set",
            "--path",
            "applications[0]",
            "plain=examples/plain/compose.yaml",
        )
        yield env


def list_tasks(plain):
    return {
        task["ID"]
        for service in ("plain_front", "plain_back")
        for task in plain.tasks(service)
    }


def test_services_behind_a_published_port_find_each_other_by_name(plain):
    plain.make("up")

    answers = {
        urllib.request.urlopen(f"http://{plain.address}:{PORT}/", timeout=10).read()
        for _ in range(20)
    }

    # One answer from each task of the back end.
    assert len(answers) == 2


def test_its_tasks_are_replaced_without_a_lost_request(plain):
    before = list_tasks(plain)

    # haproxy stops immediately, so no connection may arrive after the signal.
    with load.Load(PORT, fresh=8, kept=0, host=plain.address) as running:
        plain.edit(
            "examples/plain/compose.yaml",
            lambda text: text.replace("build: .", "build: .\n    labels: {new: ''}"),
        )
        plain.edit("examples/plain/back.cfg", lambda text: f"{text}# new\n")
        plain.up()
        running.wait_for_more(100)

    assert running.tally.failures == []
    assert not before & list_tasks(plain)

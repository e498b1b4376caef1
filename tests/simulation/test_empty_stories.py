"""Replacements of a host whose volumes are empty, on the whole program."""

import copy

import pytest

from tests.simulation.data import judge
from tests.simulation.data.program import Service
from tests.simulation.test_data_stories import Story
from tests.simulation.test_path_stories import list_changing_steps


def _prepare_replacement(replicas=1):
    db = Service("db", ("data:/data",), replicas, "node.role == worker")
    story = Story(db, starts_empty=True)
    story.resize("worker-0")
    return story


def test_a_host_stays_if_replicas_save_their_first_files_at_shutdown(monkeypatch):
    story = _prepare_replacement(replicas=2)
    host, _ = story.list_hosts("shop_db")
    story.volumes.unwritten.clear()
    monkeypatch.setattr(story.volumes, "write_rows", lambda: None)

    assert f"has volume 'shop_data' on node '{host}'" in story.fail()
    assert story.volumes.read_host(host, "shop_data")
    assert len(story.list_hosts("shop_db")) == 2


@pytest.mark.long
@pytest.mark.parametrize(
    "edit",
    [{}, {"db": {"variable": 1}}, {"sizes": ()}],
    ids=["repeated", "with a release", "reverted"],
)
def test_a_replacement_that_is_killed_after_any_change_is_completed(edit):
    start = _prepare_replacement()

    for step in list_changing_steps(start, imports=0):
        story = copy.deepcopy(start)
        story.stage.kill_at = step + 1
        story.stage.up()
        story.edit(**edit)

        assert story.stage.up() == 0, (step, story.stage.errors)
        assert judge.find_problems(story.stage) == [], step

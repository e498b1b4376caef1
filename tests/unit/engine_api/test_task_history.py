"""An image counts as never started only if none of its tasks has escaped observation."""

import pytest

from azure_swarm.engine_api import task_history

_OLD = {0: "running"}


def _follow(polls, node_state="ready"):
    """Follow polls of task states by number. Only task 0 has the old image."""
    history = task_history.TaskHistory()
    for poll in polls:
        tasks = [
            {
                "ID": number,
                "CreatedAt": number,
                "NodeID": "node",
                "Status": {"State": state},
                "Spec": {"ContainerSpec": {"Image": "new" if number else "old"}},
            }
            for number, state in poll.items()
        ]
        history.note(tasks, [{"ID": "node", "Status": {"State": node_state}}])
    return history


@pytest.mark.parametrize(("state", "expected"), [("ready", True), ("down", False)])
def test_a_waiting_task_is_harmless_only_while_its_node_reports(state, expected):
    polls = [_OLD, {0: "shutdown", 1: "preparing"}, {1: "rejected", 2: "assigned"}]

    assert _follow(polls, state).has_only_rejections_since("old") is expected


@pytest.mark.parametrize(
    "polls",
    [
        [{0: "shutdown", 1: "failed", 2: "rejected"}, {2: "rejected", 3: "rejected"}],
        [{0: "shutdown", 1: "rejected"}, {3: "rejected"}],
        [{5: "rejected", 6: "rejected"}],
        [{0: "shutdown", 1: "rejected", 2: "starting"}],
        [_OLD],
    ],
    ids=["pruned failure", "gap", "pruned before the run", "starting", "no new task"],
)
def test_anything_but_observed_rejections_may_have_started(polls):
    assert not _follow(polls).has_only_rejections_since("old")

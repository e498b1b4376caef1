"""A random team keeps the invariants. `make simulate ONLY=team` plays more seeds."""

import pytest

from tests.team.simulation import application, scenarios
from tests.team.simulation.team import Event

_SEED_WITH_EVERY_COMMAND = 45064
_UP = Event("pulumi_up")
_KEEP_IMAGES = Event("up", subject="--keep-images")
_ROLLBACK = Event("rollback")


def _edit(subject, value):
    return Event("edit", subject=subject, value=value)


# The shortest forms of rare scenarios. Each one starts after the first release.
_STORIES = {
    "a-rollback-does-not-reject-the-variable-of-a-failed-build": [
        *[_edit("notes", "v1"), _UP],
        *[_edit("notes", "typo"), _edit("variable", "v2"), _UP, _ROLLBACK],
        *[_edit("notes", "v1"), _UP],
    ],
    "a-held-job-holds-the-web-server-that-its-update-has-not-changed": [
        *[_edit("worker", ""), _UP],
        *[_edit("notes", "v1"), _edit("blog", "v1"), _edit("variable", "broken")],
        *[_UP, _ROLLBACK, _UP, _edit("variable", "v2"), _UP],
    ],
    "a-job-whose-rollback-was-lifted-keeps-an-unreleased-image": [
        *[_edit("notes", "v1"), _edit("command", "v1"), _UP, _ROLLBACK],
        *[Event("lift"), _edit("test level", "v2"), _KEEP_IMAGES, _ROLLBACK],
    ],
}


@pytest.mark.long
@pytest.mark.parametrize("seed", [_SEED_WITH_EVERY_COMMAND, 1, 2])
def test_every_machine_deploys_the_same_and_no_bad_release_stays(seed):
    outcome = scenarios.play(scenarios.generate(seed))

    assert not outcome.violations, str(outcome)
    if seed == _SEED_WITH_EVERY_COMMAND:
        played = {event.kind for event in outcome.scenario.events}
        assert played >= {*scenarios.COMMANDS}


@pytest.mark.long
@pytest.mark.parametrize("story", _STORIES)
def test_a_rare_scenario_keeps_the_invariants(story):
    events = [_UP, *_STORIES[story]]
    app = application.Application(env_files=())

    outcome = scenarios.play(scenarios.Scenario(app, events))

    assert not outcome.violations, str(outcome)
    assert outcome.scenario.events == events

"""A random team keeps the invariants. `make simulate ONLY=team` plays more seeds."""

import pytest

from tests.team.simulation import scenarios

_SEED_WITH_EVERY_COMMAND = 45064


@pytest.mark.parametrize("seed", [1, 2, _SEED_WITH_EVERY_COMMAND])
def test_every_machine_deploys_the_same_and_no_bad_release_stays(seed):
    outcome = scenarios.play(scenarios.generate(seed))

    assert not outcome.violations, str(outcome)
    if seed == _SEED_WITH_EVERY_COMMAND:
        played = {event.kind for event in outcome.scenario.events}
        assert played >= {*scenarios.COMMANDS}

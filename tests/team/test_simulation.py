"""A random team keeps the invariants. `make simulate ONLY=team` plays more seeds."""

import pytest

from tests.team.simulation import scenarios


@pytest.mark.long
def test_every_machine_deploys_the_same_and_no_bad_release_stays():
    outcome = scenarios.play(scenarios.generate(1))

    assert not outcome.violations, str(outcome)
    assert {event.kind for event in outcome.scenario.events} >= {*scenarios.COMMANDS}

"""Each kind of event twice, some on Pulumi's real engine. `make simulate` plays other scenarios."""

import pytest

from tests.simulation import scenarios


@pytest.mark.parametrize("seed", range(scenarios.REAL_EVERY))
def test_an_environment_survives(seed):
    assert str(scenarios.find_fault(seed) or "") == ""

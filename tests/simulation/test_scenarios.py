"""Each kind of event twice, some on Pulumi's real engine. `make simulate` plays other scenarios."""

import pytest

from tests import variations
from tests.simulation import scenarios


@pytest.mark.parametrize(
    "seed", variations.sample(range(scenarios.REAL_EVERY), every=6)
)
def test_an_environment_survives(seed):
    assert str(scenarios.find_fault(seed) or "") == ""

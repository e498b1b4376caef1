"""A few scenarios about data. `make simulate` plays others."""

import pytest

from tests import variations
from tests.simulation.data import scenarios


@pytest.mark.parametrize("seed", variations.sample([0, 1, 7, 8, 9], every=2))
def test_each_confirmed_row_is_still_read(seed):
    assert str(scenarios.find_fault(seed) or "") == ""

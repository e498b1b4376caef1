"""A few scenarios about data. `make simulate` plays others."""

import pytest

from tests.simulation.data import scenarios


@pytest.mark.parametrize("seed", range(8))
def test_each_confirmed_row_is_still_read(seed):
    assert str(scenarios.find_fault(seed) or "") == ""

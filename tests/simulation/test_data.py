"""A few scenarios about data. `make simulate` plays others."""

import pytest

from tests.simulation.data import scenarios


@pytest.mark.parametrize("seed", [0, 1, 7, 8, 9])
def test_each_confirmed_row_is_still_read(seed):
    assert str(scenarios.find_fault(seed) or "") == ""

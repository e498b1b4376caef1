"""A few scenarios about data. `make simulate` plays others."""

import pytest

from tests import variations
from tests.simulation.data import scenarios

_SEEDS = [63, 0, 3, 7, 9, 30, 58, 185, 254, 267]


@pytest.mark.parametrize("seed", variations.sample(_SEEDS, every=len(_SEEDS)))
def test_rows_and_released_code_are_served_and_refusals_change_nothing(seed):
    assert str(scenarios.find_fault(seed) or "") == ""

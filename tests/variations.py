"""Selects the cases of a parametrized test that CI runs."""

import pytest


def sample(cases, every):
    """Keep the first case and every nth after it in CI, and mark the others `long`."""
    parameters = []
    for index, case in enumerate(cases):
        values = case if isinstance(case, tuple) else (case,)
        marks = pytest.mark.long if index % every else ()
        parameters.append(pytest.param(*values, marks=marks))
    return parameters

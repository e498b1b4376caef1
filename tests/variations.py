"""Selects the cases of a parametrized test that CI runs."""

import pytest


def sample(cases, every):
    """Keep the first case and every nth after it in CI, and mark the others `long`."""
    return [_mark(case, index % every > 0) for index, case in enumerate(cases)]


def first(cases, count=1):
    """Keep the first cases in CI, and mark the others `long`."""
    return [_mark(case, index >= count) for index, case in enumerate(cases)]


def _mark(case, is_long):
    values = case if isinstance(case, tuple) else (case,)
    return pytest.param(*values, marks=pytest.mark.long if is_long else ())

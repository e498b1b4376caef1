"""The labs in which a team deploys."""

import pytest

from tests.team.fast_lab import FastLab
from tests.team.lab import Lab


@pytest.fixture
def lab(tmp_path):
    """A lab with the real Pulumi, where a deployment takes several seconds."""
    with Lab(tmp_path) as opened:
        yield opened


@pytest.fixture
def fast_lab(tmp_path):
    """A lab with the same interface, on a model of Pulumi. Use it for variations."""
    with FastLab(tmp_path) as opened:
        yield opened

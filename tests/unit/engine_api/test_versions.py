"""Which versions of Docker's engine are faulty."""

import pytest

from azure_swarm.engine_api import versions
from tests import engines


@pytest.mark.parametrize(
    "version", ["19.03.15", "25.0.14", "28.0.0", "28.2.2", "29.0.0", "29.1.5", "29.2.1"]
)
def test_a_faulty_version_has_its_reason(version):
    assert versions.find_fault(version)


@pytest.mark.parametrize(
    "version", ["", "20.10.0", "25.0.15", "28.0.1", "28.2.1", "29.3.0", "29.10.1"]
)
def test_its_neighbours_have_none(version):
    assert versions.find_fault(version) is None


def test_the_recommended_version_is_tested():
    assert versions.RECOMMENDED in [engine.version for engine in engines.ALL]

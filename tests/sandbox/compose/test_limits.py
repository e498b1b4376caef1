"""Our limits for secrets and configs are those of a real engine."""

import base64

import pytest

from azure_swarm.compose import conversion
from tests.sandbox.compose import real_engine

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)


@pytest.fixture(scope="module")
def engine():
    with real_engine.RealEngine(str(_IMAGE)) as started:
        yield started


def _create(engine, section, size):
    data = base64.b64encode(b"x" * size).decode()
    engine.post(f"/{section}/create", {"Name": f"size-{size}", "Data": data})


@pytest.mark.parametrize(("section", "limit"), conversion.MAXIMUM_DATA.items())
def test_the_engine_accepts_our_largest_size_and_no_more(engine, section, limit):
    _create(engine, section, limit)

    with pytest.raises(real_engine.Refused, match="bytes"):
        _create(engine, section, limit + 1)

"""The labs in which a team deploys."""

import datetime
import itertools
import types

import pytest

from azure_swarm.providers.swarm.volumes import snapshots
from tests.team import released_version
from tests.team.fast_lab import FastLab
from tests.team.lab import Lab


@pytest.fixture(autouse=True)
def _one_second_per_snapshot(monkeypatch):
    """A snapshot's name has the time in seconds, and these tests take several a second."""
    first = datetime.datetime.now(datetime.UTC)
    times = (first + datetime.timedelta(seconds=count) for count in itertools.count())
    clock = types.SimpleNamespace(
        now=lambda _zone: next(times), fromisoformat=first.fromisoformat
    )
    module = types.SimpleNamespace(datetime=clock, UTC=datetime.UTC)
    monkeypatch.setattr(snapshots, "datetime", module)


@pytest.fixture
def lab(tmp_path):
    """A lab with the real Pulumi, where a deployment takes several seconds."""
    with Lab(tmp_path) as opened:
        yield opened


@pytest.fixture
def fast_lab(tmp_path, tmp_path_factory):
    """A lab with the same interface, on a model of Pulumi. Use it for variations."""
    # See starting_points.py.
    folder = tmp_path_factory.getbasetemp() / "fast-lab"
    try:
        with FastLab(folder) as opened:
            yield opened
    finally:
        folder.rename(tmp_path / folder.name)


@pytest.fixture(params=["fast_lab", pytest.param("lab", marks=pytest.mark.long)])
def any_lab(request):
    """The fast lab in CI, and also the lab with the real Pulumi among the long tests."""
    return request.getfixturevalue(request.param)


@pytest.fixture(scope="session")
def old(tmp_path_factory):
    """The released 0.5.0, for use with `lab`."""
    return released_version.ReleasedVersion("b4495a7", tmp_path_factory.mktemp("old"))

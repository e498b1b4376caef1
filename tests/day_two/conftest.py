"""The environment of the session, and the table of the results."""

import pathlib

import pytest

from tests import engines
from tests.day_two import table
from tests.day_two.scenarios import create

_WITH_OWN_ENVIRONMENT = ("test_runbooks.py", "test_sites.py")


def pytest_collection_modifyitems(items):
    """Run files with their own environment before the shared one exists and slows them."""
    paths = [pathlib.Path(__file__).with_name(name) for name in _WITH_OWN_ENVIRONMENT]
    items.sort(key=lambda item: item.path not in paths)


@pytest.fixture(scope="session")
def session(tmp_path_factory):
    """Yield the environment."""
    with create(
        pathlib.Path(tmp_path_factory.mktemp("day-two")), "azsw-day2", "10.127.0.0/16"
    ) as scenarios:
        # Scenarios replace every host, and move the data's place between them.
        scenarios.env.pulumi("config", "set", "--path", "allowDataLoss[0]", "shop_data")
        yield scenarios


@pytest.fixture
def scenarios(session, request):
    """Yield the environment for one test.

    Write its rows, or let the next test repair the environment if it failed.
    """
    before = request.session.testsfailed
    known = set(session.rows)
    yield session
    if request.session.testsfailed > before:
        session.failed = True
    elif engines.choose() == engines.DEFAULT:
        new = {name: row for name, row in session.rows.items() if name not in known}
        table.write(new)


@pytest.fixture
def version(scenarios):
    """Return a host image that no host has yet, so that every host is replaced for it."""
    scenarios.env.image_version += 1
    return f"Debian:debian-13:13-gen2:0.20260101.{scenarios.env.image_version}"

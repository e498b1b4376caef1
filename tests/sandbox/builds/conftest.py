"""One builder for each module, and one project for each test."""

import pytest

from tests.sandbox.builds import builder as builders


@pytest.fixture(scope="module")
def builder(tmp_path_factory):
    with builders.start(tmp_path_factory.mktemp("builder")) as started:
        yield started


@pytest.fixture
def project(builder, tmp_path):
    return builders.Project(tmp_path, builder)

"""The fixtures of the tests of `init`."""

import pytest

from tests.unit.scaffold import repository


@pytest.fixture
def repo(tmp_path):
    return repository.Repository(tmp_path)

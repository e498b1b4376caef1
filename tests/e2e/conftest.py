"""The environment that the end-to-end tests of a module share. They run in order."""

import os
import pathlib

import pytest

from tests.e2e import environment


@pytest.fixture(scope="module")
def dev(tmp_path_factory):
    """One manager and two workers, separate from the developer's own sandbox."""
    folder = pathlib.Path(tmp_path_factory.mktemp("dev"))
    with environment.create(folder, f"azsw-e2e-{os.getpid()}", {}) as env:
        environment.check_health_seldom(env.folder / "examples/shop")
        yield env

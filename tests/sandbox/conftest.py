"""One sandbox per module, so that its machines boot only once."""

import pytest

from tests.sandbox.azure import run_sandbox


@pytest.fixture(scope="module")
def azure(request, tmp_path_factory):
    """The sandbox of a module."""
    name = request.module.__name__.rpartition("test_")[2]
    with run_sandbox(
        name.replace("_", "-"), tmp_path_factory.mktemp("sandbox")
    ) as sandbox:
        yield sandbox

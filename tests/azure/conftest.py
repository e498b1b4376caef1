"""Tests run in the project's folder."""

import pytest

from tests import checkout


@pytest.fixture(autouse=True)
def project_folder(monkeypatch):
    """Make the project's folder the working directory, as Pulumi does."""
    monkeypatch.chdir(checkout.ROOT)

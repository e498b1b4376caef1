"""Tests run in the project's folder."""

import pytest

from azure_swarm.operate import environments


@pytest.fixture(autouse=True)
def project_folder(monkeypatch):
    """Make the project's folder the working directory, as Pulumi does."""
    monkeypatch.chdir(environments.ROOT)

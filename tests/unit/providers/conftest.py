"""Each test is a run of its own: what its provider processes share is in a folder of the test."""

import pytest


@pytest.fixture(autouse=True)
def pulumi_home(monkeypatch, tmp_path):
    """Set Pulumi's home."""
    monkeypatch.setenv("PULUMI_HOME", str(tmp_path / "pulumi"))

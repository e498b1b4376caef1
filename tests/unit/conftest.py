"""Every test runs in the project's folder.

Those of the sandbox are left out where the folder sandbox/ is missing.
"""

import pathlib

import pytest

_ROOT = pathlib.Path(__file__).parents[2]

collect_ignore = [] if (_ROOT / "sandbox").is_dir() else ["sandbox"]


@pytest.fixture(autouse=True)
def project_folder(monkeypatch):
    """Make the project's folder the working directory."""
    monkeypatch.chdir(_ROOT)

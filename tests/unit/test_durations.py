"""What `-p tests.progress` prints about a parallel run."""

import os
import subprocess
import sys

import pytest

from tests import checkout

pytestmark = pytest.mark.slow

_FILES = {
    # Each phase of a test reports 10 seconds, whatever this machine's speed.
    "conftest.py": """
import pytest

@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    report = yield
    report.duration = 10
    return report
""",
    "tests/apps/test_one.py": "def test_passes(): pass",
    "tests/unit/test_two.py": "def test_passes(): pass\ndef test_fails(): 1 / 0",
    "tests/unit/deeper/test_three.py": "def test_passes(): pass",
}
_TABLE = """\
seconds  cases  folder
     90      3  tests/unit
     30      1  tests/apps
"""


def run_pytest(folder, *options):
    for name, text in _FILES.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "progress", "-n", "2", *options],
        cwd=folder,
        env={"PATH": os.defpath, "PYTHONPATH": str(checkout.ROOT / "tests")},
        capture_output=True,
        text=True,
    ).stdout


def test_files_and_failures_are_reported_at_once_and_folders_at_the_end(tmp_path):
    progress, _, summary = run_pytest(tmp_path).partition("= FAILURES =")

    assert "tests/unit/test_two.py ended after 60 s" in progress
    assert "FAILED tests/unit/test_two.py::test_fails (call)" in progress
    assert _TABLE in summary


def test_a_quiet_run_reports_only_the_folders(tmp_path):
    output = run_pytest(tmp_path, "-q")

    assert _TABLE in output
    assert "ended after" not in output

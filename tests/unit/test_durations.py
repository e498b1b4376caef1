"""The plugins of a parallel run: its order, and what it prints about durations."""

import os
import subprocess
import sys

import pytest

from tests import checkout, order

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


def run_pytest(folder, *options, files=_FILES):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return subprocess.run(
        [sys.executable, "-m", "pytest", "-p", "progress", *options],
        cwd=folder,
        env={"PATH": os.defpath, "PYTHONPATH": str(checkout.ROOT / "tests")},
        capture_output=True,
        text=True,
    ).stdout


def test_files_and_failures_are_reported_at_once_and_folders_at_the_end(tmp_path):
    output = run_pytest(tmp_path, "-n", "2")

    progress, _, summary = output.partition("= FAILURES =")
    assert "tests/unit/test_two.py ended after 60 s" in progress
    assert "FAILED tests/unit/test_two.py::test_fails (call)" in progress
    assert _TABLE in summary


def test_a_quiet_run_reports_only_the_folders(tmp_path):
    output = run_pytest(tmp_path, "-n", "2", "-q")

    assert _TABLE in output
    assert "ended after" not in output


def test_the_slowest_files_start_first_with_their_tests_in_order(tmp_path):
    first, second, *_ = order.SLOWEST
    other = "tests/apps/test_one.py"
    text = "def test_b(): pass\ndef test_a(): pass"
    files = dict.fromkeys([other, second, first], text)

    output = run_pytest(tmp_path, "-p", "order", "--co", "-q", *files, files=files)

    assert output.splitlines()[:6] == [
        f"{file}::test_{name}" for file in (first, second, other) for name in "ba"
    ]


def test_the_slowest_files_exist():
    assert [file for file in order.SLOWEST if not (checkout.ROOT / file).exists()] == []

"""How the bench writes its results into docs/speed.md and the README."""

import shutil

import pytest

from tests import checkout
from tests.bench import page, ratios
from tests.bench.figures import Figure, Result

_RESULTS = [
    Result("unchanged-up", Figure("up", [9, 4, 5]), Figure("empty", [2]), 2.5),
    Result("compose-deploy", Figure("up", [12]), Figure("docker", [10]), 1.1),
    Result("first-up", Figure("make up", [280]), None, 300),
]


@pytest.fixture
def root(tmp_path):
    (tmp_path / "docs").mkdir()
    for name in (page.PAGE, page.README):
        shutil.copy(checkout.ROOT / name, tmp_path / name)
    return tmp_path


def _read(root):
    return [(root / name).read_text() for name in (page.PAGE, page.README)]


def test_each_row_says_whether_its_goal_is_met(root):
    page.write("One run.", _RESULTS, root)

    speed, readme = _read(root)
    assert "| `unchanged-up` | 5.00 s | 2.00 s | 2.50 | 2.5 | yes |\n" in speed
    assert "| `compose-deploy` | 12.00 s | 10.00 s | 1.20 | 1.1 | **no** |\n" in speed
    assert "| `first-up` | 280.00 s |  | 280 s | 300 s | yes |\n" in speed
    assert "A: up (3 runs, 4.00 to 9.00 s). B: empty (2.00 s)." in speed
    assert "takes 5.0 s, which is 2.50 times" in readme


def test_a_second_run_changes_only_the_results(root):
    headings = [text.count("\n#") for text in _read(root)]
    page.write("One run.", _RESULTS, root)
    first = _read(root)

    page.write("One run.", _RESULTS, root)

    assert _read(root) == first
    assert [text.count("\n#") for text in first] == headings


def test_the_page_has_a_row_for_every_goal():
    speed, _ = _read(checkout.ROOT)

    assert [name for name in ratios.MEASURES if f"| `{name}` |" not in speed] == []

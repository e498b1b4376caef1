"""How the bench writes its results into docs/speed.md and the READMEs."""

import contextlib
import functools
import shutil

import pytest

from tests import checkout
from tests.bench import __main__ as bench
from tests.bench import page
from tests.bench.bench import WITH_REFERENCE
from tests.bench.figures import Figure, Result

_PAGES = (page.GOALS, page.PAGE, page.README)
_RESULTS = [
    Result("one-line", Figure("up", [9, 4, 5]), Figure("by hand", [2]), 2.5),
    Result("compose-deploy", Figure("up", [12]), Figure("docker", [10]), 1.1),
    Result("memory", Figure("large", [280], "MB"), Figure("small", [400], "MB"), 1),
]


@pytest.fixture
def root(tmp_path):
    for name in _PAGES:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(checkout.ROOT / name, tmp_path / name)
    return tmp_path


def _read(root):
    return [(root / name).read_text() for name in _PAGES]


def test_each_row_says_whether_its_goal_is_met(root):
    page.write("One run.", _RESULTS, root)

    goals, _, readme = _read(root)
    assert "| `one-line` | 5.0 s | 2.0 s | 2.50 | 2.5 | yes |\n" in goals
    assert "| `compose-deploy` | 12.0 s | 10.0 s | 1.20 | 1.1 | **no** |\n" in goals
    assert "| `memory` | 280.0 MB | 400.0 MB | 0.70 | 1 | yes |\n" in goals
    assert "A: up (3 runs, 4.0 to 9.0 s). B: by hand (2.0 s)." in goals
    assert "live after 5 s on two cores: 2.5 times" in readme


def test_the_manual_describes_each_operation_beside_its_result(root):
    versions = Result("versions", Figure("up", [5]), Figure(WITH_REFERENCE, [6]), 1)
    page.write("One run.", [*_RESULTS, versions], root)

    _, speed, _ = _read(root)
    assert WITH_REFERENCE not in speed
    assert "| up | 5.0 s | by hand | 2.0 s | 2.50 |\n" in speed


def test_a_second_run_changes_only_the_results(root):
    headings = [text.count("\n#") for text in _read(root)]
    page.write("One run.", _RESULTS, root)
    first = _read(root)

    page.write("One run.", _RESULTS, root)

    assert _read(root) == first
    assert [text.count("\n#") for text in first] == headings


def test_failed_benchmarks_do_not_lose_the_other_results(root, monkeypatch, capsys):
    def fail(_scene):
        raise ValueError("No host responds.")

    scenes = {
        fail: {"one-line": lambda _scene: _RESULTS[:1]},
        contextlib.nullcontext: {"cp": fail, "memory": lambda _scene: _RESULTS[2:]},
    }
    monkeypatch.setattr(bench, "SCENES", scenes)
    monkeypatch.setattr(bench, "NAMES", ["one-line", "cp", "memory"])
    monkeypatch.setattr(bench.commands, "interrupt_once", lambda: None)
    monkeypatch.setattr(page, "describe_conditions", lambda: "One run.")
    monkeypatch.setattr(page, "write", functools.partial(page.write, root=root))

    assert bench.main([]) == 1

    goals, speed, _ = _read(root)
    assert "| `cp` | failed |" in speed
    assert "| `memory` | 280.0 MB | 400.0 MB | 0.70 | 1 | yes |\n" in goals
    assert "| `one-line` | | | failed |" in goals
    assert "| `cp` | | | failed |" in goals
    assert capsys.readouterr().err.count("ValueError: No host responds.") == 2


def test_the_page_has_a_row_for_every_goal():
    goals, _, _ = _read(checkout.ROOT)

    assert [name for name in bench.NAMES if f"| `{name}` |" not in goals] == []

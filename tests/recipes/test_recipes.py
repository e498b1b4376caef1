"""The examples of "How to add" in CONTRIBUTING.md: each patch works in a copy of the
checkout and changes few files.

Tests and generated files do not count. The patches contain the tests that a contributor
would write, and a command writes the generated files.
"""

import pathlib
import subprocess
import sys

import pytest

from tests import checkout

_ROOT = checkout.ROOT
# The schema has every setting, and the generated files are current.
_CHECKS = (
    "tests/unit/stacks/test_settings.py::test_the_schema_declares_every_setting",
    "tests/unit/arm/test_catalogue.py",
    "tests/unit/compose/test_reference.py",
)


def _run(folder, *command):
    result = subprocess.run(
        command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
    )
    assert result.returncode == 0, result.stdout
    return result.stdout


def test_each_example_applies():
    for patch in _ROOT.glob("tests/recipes/*.patch"):
        _run(_ROOT, "git", "apply", "--check", str(patch))


@pytest.mark.long
@pytest.mark.parametrize(
    ("recipe", "most_files", "generator"),
    [
        ("component", 4, "tests.goldens"),
        ("service-option", 3, "tests.goldens"),
        ("registry", 2, ""),
        ("setting", 1, "tests.goldens"),
    ],
)
def test_an_example_works_and_changes_few_files(
    recipe, most_files, generator, tmp_path
):
    patch = str(_ROOT / f"tests/recipes/{recipe}.patch")
    files = [
        line.split("\t")[2]
        for line in _run(_ROOT, "git", "apply", "--numstat", patch).splitlines()
    ]
    counted = [file for file in files if not file.startswith("tests/")]
    tests = [file for file in files if pathlib.Path(file).name.startswith("test_")]
    checkout.copy(tmp_path)

    _run(tmp_path, "git", "apply", patch)
    if generator:
        _run(tmp_path, sys.executable, "-m", *generator.split())

    _run(tmp_path, sys.executable, "-m", "pytest", "-q", *tests, *_CHECKS)
    _run(tmp_path, sys.executable, "-m", "ruff", "check", ".")
    _run(tmp_path, sys.executable, "-m", "ruff", "format", "--check", ".")
    # The examples share a cache, since most modules are the same.
    modules = [file for file in counted if file.endswith(".py")]
    _run(
        tmp_path,
        sys.executable,
        "-m",
        "mypy",
        "--strict",
        "--cache-dir",
        str(tmp_path.parent / "mypy"),
        *modules,
    )
    assert len(counted) <= most_files, counted

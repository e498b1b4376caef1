"""The programs in the manual work, and pass their own tests and mypy."""

import pathlib
import re
import shutil
import subprocess
import sys

import pytest

import azure_swarm
from tests import components_page, goldens

pytestmark = pytest.mark.slow

_ROOT = pathlib.Path(__file__).parents[2]
_EXAMPLES = sorted((_ROOT / "examples").glob("*/__main__.py"))
_PAGE = "docs/api/programs.md"
HEADINGS = {"README.md": "## Your own program", _PAGE: "## Test it"}


def write_program(root, document, folder):
    """Write the code blocks of a document's section into the files that its text names,
    in this order.
    """
    section = (
        (root / document)
        .read_text()
        .partition(HEADINGS[document])[2]
        .partition("\n## ")[0]
    )
    blocks = re.findall(
        r"^```(?:python|yaml)\n(.*?)^```", section, re.MULTILINE | re.DOTALL
    )
    names = dict.fromkeys(
        re.findall(
            r"`(__main__\.py|compose\.yaml|Pulumi\.yaml|test_program\.py)`", section
        )
    )
    for name, block in zip(names, blocks, strict=True):
        (folder / name).write_text(block)


def run_tests(folder):
    """Run the tests in a folder, as somebody does who has installed azure-swarm."""
    command = [
        sys.executable,
        "-m",
        "pytest",
        "-q",
        "-p",
        "no:cacheprovider",
        "--import-mode=importlib",
        str(folder),
    ]
    return subprocess.run(
        command,
        cwd=folder,
        env={"PYTHONPATH": str(_ROOT)},
        capture_output=True,
        text=True,
    )


@pytest.mark.parametrize("document", HEADINGS)
def test_the_documented_program_passes_its_tests(document, tmp_path):
    write_program(_ROOT, document, tmp_path)

    done = run_tests(tmp_path)

    assert done.returncode == 0, done.stdout + done.stderr


def test_mypy_accepts_the_programs_and_every_short_name_but_no_misspelt_one(tmp_path):
    (tmp_path / "programs").mkdir()
    write_program(_ROOT, _PAGE, tmp_path / "programs")
    for program in _EXAMPLES:
        shutil.copy(program, tmp_path / f"{program.parent.name}.py")
    shutil.copy(_ROOT / "examples/managed-database/database.py", tmp_path)
    description = (_ROOT / "docs/package.md").read_text()
    (tmp_path / "description.py").write_text(re.split("```(?:python)?", description)[1])
    names = ", ".join(azure_swarm.__all__)
    (tmp_path / "names.py").write_text(f"from azure_swarm import {names}, Clustre\n")

    # One run in the checkout, whose cache it shares with `make check`.
    done = subprocess.run(
        [sys.executable, "-m", "mypy", "--strict", *tmp_path.rglob("*.py")],
        env={"MYPYPATH": str(tmp_path)},
        capture_output=True,
        text=True,
    )

    errors = re.findall(r"error: (.*)", done.stdout + done.stderr)
    assert errors == [
        'Module "azure_swarm" has no attribute "Clustre"; maybe "Cluster"?  [attr-defined]'
    ]


@pytest.mark.parametrize("program", _EXAMPLES, ids=lambda path: path.parent.name)
def test_an_example_is_short(program):
    assert len(program.read_text().splitlines()) < 40


def test_the_page_of_the_components_is_current():
    assert goldens.PAGE.read_text() == components_page.write_page(), (
        "`make goldens` writes it."
    )

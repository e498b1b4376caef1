"""The folders and tests that ARCHITECTURE.md names. lint-imports checks who may import whom."""

import pathlib
import re
import subprocess

ROOT = pathlib.Path(__file__).parents[2]


def read_drawn_folders():
    """Return the folders in the drawing at the top of ARCHITECTURE.md."""
    drawing = (ROOT / "ARCHITECTURE.md").read_text().split("```")[1]
    path: list[str] = []
    folders = set()
    for indent, name in re.findall(r"^( +)([\w.]+)/", drawing, re.MULTILINE):
        path[len(indent) // 2 - 1 :] = [name]
        folders.add("/".join(path))
    return folders


def test_the_drawing_shows_the_folders_of_the_repository():
    drawn = read_drawn_folders()
    files = subprocess.run(
        ["git", "ls-files"], cwd=ROOT, capture_output=True, text=True, check=True
    ).stdout.split("\n")
    folders = {
        parent.as_posix() for file in files for parent in pathlib.PurePath(file).parents
    } - {"."}
    # If the drawing shows one folder inside another, it must show all folders there.
    opened = {folder.rpartition("/")[0] for folder in drawn}

    assert drawn == {
        folder for folder in folders if folder.rpartition("/")[0] in opened
    }


def test_the_laws_name_tests_that_exist():
    named = re.findall(r"`(tests/[^`]+\.py)`", (ROOT / "ARCHITECTURE.md").read_text())

    assert named
    assert [name for name in named if not (ROOT / name).exists()] == []

"""One thought a line, and the folders that ARCHITECTURE.md names."""

import ast
import pathlib
import re
import subprocess

import pytest

ROOT = pathlib.Path(__file__).parents[2]
FOLDERS = (
    "azure_swarm",
    "components",
    "core",
    "examples",
    "plugin",
    "sandbox",
    "stacks",
    "tests",
    "tools",
)
# Another byte gives every new host another name, and the shop new images.
KEPT = (ROOT / "azure_swarm/boot/files", ROOT / "examples/shop")
COMPREHENSIONS = (ast.ListComp, ast.SetComp, ast.DictComp, ast.GeneratorExp)


def list_packed(source):
    """List the lines that assign several values, or have a comprehension inside another."""
    lines = []
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.Assign(targets=[ast.Tuple()], value=ast.Tuple()):
                lines.append(node.lineno)
            case _ if isinstance(node, COMPREHENSIONS):
                _, *inside = ast.walk(node)
                if any(isinstance(child, COMPREHENSIONS) for child in inside):
                    lines.append(node.lineno)
    return lines


@pytest.mark.parametrize(
    ("source", "lines"),
    [
        ("a, b = 1, 2", [1]),
        ("a, b = pair", []),
        ("[sum(cell for cell in row) for row in rows]", [1]),
        ("[cell for row in rows for cell in row]", []),
    ],
)
def test_a_packed_line_is_found(source, lines):
    assert list_packed(source) == lines


@pytest.mark.parametrize("folder", FOLDERS)
def test_no_line_is_packed(folder):
    places = []
    for file in (ROOT / folder).rglob("*.py"):
        if not any(map(file.is_relative_to, KEPT)):
            places += [f"{file}:{line}" for line in list_packed(file.read_text())]

    assert places == []


def read_drawn_folders():
    """Return the folders in the drawing in ARCHITECTURE.md."""
    drawing = (ROOT / "ARCHITECTURE.md").read_text().split("```text")[1]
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

    assert "azure_swarm/releases" in drawn
    assert drawn == {
        folder for folder in folders if folder.rpartition("/")[0] in opened
    }


def test_the_page_names_files_that_exist():
    pages = ("ARCHITECTURE.md", "docs/adr/pulumi-patches.md")
    page = "".join((ROOT / name).read_text() for name in pages)
    named = re.findall(rf"`((?:{'|'.join(FOLDERS)})/[\w/]+\.py)`", page)

    assert named
    assert [name for name in named if not (ROOT / name).exists()] == []

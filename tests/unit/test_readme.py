"""Whether the documents agree with the project: links, commands, and the table of environments."""

import pathlib
import re
from typing import Any

import pytest
import yaml

from tests.upgrade import offers

ROOT = pathlib.Path(__file__).parents[2]
DOCUMENTS = sorted(
    path.relative_to(ROOT).as_posix()
    for path in [*ROOT.glob("*.md"), *ROOT.glob("docs/**/*.md")]
)
STACKS = ["dev", "test", "prod"]


def list_broken_links(document):
    """List the links to files or headings that do not exist."""
    path = ROOT / document
    links = [
        link
        for link in re.findall(r"\]\(([^)\s]+)\)", path.read_text())
        if "://" not in link
    ]
    return [link for link in links if not link_exists(path, *link.partition("#")[::2])]


def link_exists(document, file, heading):
    """True if a file exists, relative to a document, and has the heading."""
    target = document.parent / file if file else document
    return target.exists() and (not heading or heading in list_anchors(target))


def list_anchors(document):
    """List the anchors that GitHub gives to the headings of a document."""
    headings = re.findall(r"^#+ (.+)$", document.read_text(), re.MULTILINE)
    return [
        re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
        for heading in headings
    ]


def list_unknown_commands(document):
    """List the `make` commands in a document that `make help` does not list."""
    known = offers.read_help(ROOT)
    used = re.findall(
        r"(?:^|`)make ([a-z-]+)", (ROOT / document).read_text(), re.MULTILINE
    )
    return [target for target in used if target not in known]


def list_unknown_messages():
    """List the messages in the tables of docs/troubleshooting.md that no source file has."""
    folders = ("azure_swarm", "components", "sandbox", "tools")
    files = [
        file
        for folder in folders
        for file in (ROOT / folder).rglob("*")
        if file.suffix in (".py", ".sh", "")
    ]
    texts = [file.read_text() for file in files if file.is_file()]
    # A long string spans several lines.
    source = re.sub(r'"\n *f?"', "", "\n".join(texts))
    quoted = re.findall(
        r"^\| `([^`]+)`", (ROOT / "docs/troubleshooting.md").read_text(), re.MULTILINE
    )
    # Values differ from run to run.
    missing = []
    for text in quoted:
        if any(part.strip() not in source for part in re.split(r"…|[\d./]+", text)):
            missing.append(text)
    return missing


def list_missing_records():
    """List the decision records that code refers to and that do not exist."""
    folders = ("azure_swarm", "components", "sandbox", "stacks", "tools")
    texts = [
        file.read_text() for folder in folders for file in (ROOT / folder).rglob("*.py")
    ]
    named = {
        name for text in texts for name in re.findall(r"docs/adr/[\w-]+\.md", text)
    }
    return sorted(name for name in named if not (ROOT / name).exists())


def read_row(stack):
    """Return the cells of a stack in the README's table of environments."""
    row = re.findall(
        rf"^\| `{stack}` \|(.*)\|$", (ROOT / "README.md").read_text(), re.MULTILINE
    )[0]
    return [cell.strip() for cell in row.split("|")]


def make_row(stack):
    """Return the cells that a stack's settings give."""
    own = {
        key.partition(":")[2]: value
        for key, value in _read_config(f"Pulumi.{stack}.yaml").items()
    }
    chosen = {
        **{key: entry["default"] for key, entry in _read_config("Pulumi.yaml").items()},
        **own,
    }
    return [
        str(chosen["managers"]),
        str(chosen["workers"]),
        ", ".join(chosen["zones"]) or "none",
        f"{chosen['managerSize']}, {chosen['workerSize']}",
        chosen["registrySku"],
        "yes" if str(chosen["protect"]).lower() == "true" else "no",
    ]


def _read_config(file):
    config: dict[str, Any] = yaml.safe_load(pathlib.Path(ROOT / file).read_text())[
        "config"
    ]
    return config


@pytest.mark.parametrize("document", DOCUMENTS)
def test_links_lead_to_files_and_headings(document):
    assert list_broken_links(document) == []


@pytest.mark.parametrize("document", DOCUMENTS)
def test_the_makefile_has_every_command(document):
    assert list_unknown_commands(document) == []


def test_quoted_messages_exist():
    assert list_unknown_messages() == []


def test_decision_records_that_code_names_exist():
    assert list_missing_records() == []


@pytest.mark.parametrize("stack", STACKS)
def test_the_table_of_environments_is_what_the_settings_say(stack):
    assert read_row(stack) == make_row(stack)

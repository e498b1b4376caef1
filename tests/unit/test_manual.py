"""Whether the manual agrees with the project: links, commands, messages and tables."""

import itertools
import pathlib
import posixpath
import re
import shlex
from typing import Any

import pytest
import yaml

import azure_swarm
from azure_swarm.cli import commands, global_options, parsing
from tests import checkout, manual, reference_pages
from tests.day_two import runbooks
from tests.upgrade import offers

ROOT = checkout.ROOT
STACKS = ["dev", "test", "prod"]
# These files run all shell blocks of a page.
_RUN_WHOLE = {
    "README.md": "tests/e2e/test_readme.py",
    "docs/azure.md": "tests/installed/guide.py",
}
# Its examples are only parsed.
_GENERATED = "docs/commands.md"
# These shell operators end a command's arguments.
_OPERATORS = ("<", ">", ">>", "|")
_SECTION = re.compile(r'"((?:(?:docs|examples)/[\w./-]+|CHANGELOG)\.md#[\w-]+)"')


def list_broken_links(page):
    """List the links to files or headings that do not exist."""
    links = re.findall(r"\]\(([^)\s]+)\)", manual.read_page(page))
    return [link for link in links if "://" not in link and not link_exists(page, link)]


def link_exists(page, link):
    """True if a file exists, relative to a page, and has the heading."""
    file, _, anchor = link.partition("#")
    target = (
        posixpath.normpath(f"{posixpath.dirname(page) or '.'}/{file}") if file else page
    )
    if not (ROOT / target).exists():
        return False
    return not anchor or f"{target}#{anchor}" in manual.read_sections(target)


def list_printed(page, program):
    """List the words of a program's commands, in a page's blocks and sentences."""
    text = manual.read_page(page)
    lines = [code for kind, code in manual.BLOCK.findall(text) if kind == "sh"]
    lines = "".join(lines).splitlines()
    lines += re.findall(r"`([^`]+)`", manual.BLOCK.sub("", text))
    for line in lines:
        if line.startswith(f"{program} "):
            _, *words = shlex.split(line, comments=True)
            yield list(itertools.takewhile(lambda word: word not in _OPERATORS, words))


def list_played():
    """List the sections that tests name."""
    files = [*ROOT.glob("tests/**/test_*.py"), ROOT / "tests/azure/tool_scenarios.py"]
    return {found for file in files for found in _SECTION.findall(file.read_text())}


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


def list_named_pages(root):
    """List the pages and headings that the source in a folder refers to."""
    folders = ("azure_swarm", "components", "stacks", "tools")
    texts = [
        file.read_text() for folder in folders for file in (root / folder).rglob("*.py")
    ]
    return sorted(set(re.findall(r"docs/[\w./-]+\.md(?:#[\w-]+)?", "\n".join(texts))))


def read_row(stack):
    """Return the cells of a stack in the table of environments."""
    row = re.findall(
        rf"^\| `{stack}` \|(.*)\|$",
        manual.read_page("examples/shop/README.md"),
        re.MULTILINE,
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


@pytest.mark.parametrize("page", manual.PAGES)
def test_links_lead_to_files_and_headings(page):
    assert list_broken_links(page) == []


def test_the_index_leads_to_every_page():
    linked = re.findall(r"\]\(([\w-]+\.md)", manual.read_page("docs/README.md"))
    pages = {file.name for file in ROOT.glob("docs/*.md")}

    assert "](docs/README.md)" in manual.read_page("README.md")
    # package.md describes the wheel, and components.md forwards a link of released versions.
    assert pages - {*linked} == {"README.md", "package.md"}


@pytest.mark.parametrize("folder", ["api", "adr"])
def test_each_folder_has_an_index(folder):
    index = manual.read_page(f"docs/{folder}/README.md")
    linked = re.findall(r"[(/]([\w.-]+\.md)", index)
    pages = {file.name for file in ROOT.glob(f"docs/{folder}/*.md")}

    assert pages - {*linked, "README.md"} == set()


def test_the_changelog_starts_with_this_version():
    versions = re.findall(r"(?m)^## (.*)", manual.read_page("CHANGELOG.md"))

    assert versions[0] == azure_swarm.__version__


def test_the_manual_has_at_most_45000_words():
    words = [len(file.read_text().split()) for file in ROOT.glob("docs/*.md")]

    assert sum(words) <= 45_000


def test_only_the_rows_of_the_setting_mention_versions_of_the_defaults():
    version = re.compile(r"defaults_?version|\bversion \d of the defaults", re.I)
    files = [ROOT / "README.md", *ROOT.glob("docs/**/*.md")]

    pages = {file.name for file in files if version.search(file.read_text())}

    assert pages == {"settings.md", "components.md"}


def test_the_makefile_has_every_command():
    # The changelog also names the targets that are gone.
    pages = {*manual.PAGES} - {"CHANGELOG.md"}
    used = {words[0] for page in pages for words in list_printed(page, "make")}

    assert used - {*offers.read_help(ROOT)} == set()


@pytest.mark.parametrize("page", manual.PAGES)
def test_every_command_has_these_options_and_settings(page):
    settings = _read_config("Pulumi.yaml")
    printed = [*list_printed(page, "azure-swarm"), *list_printed(page, "./azure-swarm")]
    for arguments in printed:
        leading, (name, *words) = global_options.split(arguments)
        if name not in ("--help", "COMMAND"):
            assert name in commands.list_names()
            parsing.parse("azure-swarm", name, [*leading, *words])
        if words[:2] == ["config", "set"]:
            key = next(word for word in words[2:] if not word.startswith("-"))
            assert re.match(r"\w+", key)[0] in settings


def test_a_test_runs_every_shell_block_that_needs_no_azure():
    pages = {*manual.PAGES} - {*_RUN_WHOLE, _GENERATED}
    sections = {section for page in pages for section in manual.read_sections(page)}
    with_commands = {each for each in sections if any(manual.list_commands(each))}

    assert with_commands - list_played() == set()
    assert [name for name in list_played() if not link_exists("README.md", name)] == []


def test_day_two_runs_only_what_the_manual_prints():
    files = (ROOT / "tests/day_two").glob("test_*.py")
    texts = "".join(file.read_text() for file in files)
    run = re.findall(r'runbooks\.run\(\s*[\w.]+,\s*"(.*?)"', texts)

    assert run
    assert [command for command in run if not runbooks.is_printed(command)] == []


def test_the_generated_pages_are_current():
    for file, text in reference_pages.list_pages():
        assert file.read_text(encoding="utf-8") == text, "`make goldens` writes it."


def test_quoted_messages_exist():
    assert list_unknown_messages() == []


def test_the_pages_that_the_source_names_exist():
    named = list_named_pages(ROOT)

    assert [link for link in named if not link_exists("README.md", link)] == []


@pytest.mark.parametrize("stack", STACKS)
def test_the_table_of_environments_is_what_the_settings_say(stack):
    assert read_row(stack) == make_row(stack)

"""Chooses the name and the region of a new project, and asks yes-or-no questions."""

import difflib
import pathlib
import re
import sys
import unicodedata
from collections.abc import Callable

import yaml

from azure_swarm import compose, hints, operate
from azure_swarm.compose import loader

_LONGEST_NAME = 31
# Providers read the settings under their names, and the last two are our applications.
_RESERVED = ("azure-native", "docker", "pulumi", "swarm", "monitoring", "sites")
CLOSED_REGION = "westeurope"
"""Azure accepts no new customers there."""


Ask = Callable[[str, bool], bool]
"""Answers a yes-or-no question, given the safe answer."""


def ask_on_terminal(question: str, safe: bool) -> bool:
    """Ask the user if there is a terminal. Without one, or without an answer, return `safe`."""
    while sys.stdin.isatty():
        print(
            f"{question} [{'Y/n' if safe else 'y/N'}] ",
            end="",
            file=sys.stderr,
            flush=True,
        )
        answer = sys.stdin.readline().strip().lower()
        if not answer:
            break
        if answer in ("y", "yes", "n", "no"):
            return answer.startswith("y")
    return safe


def assume_safe(_question: str, safe: bool) -> bool:
    """Return the safe answer without asking."""
    return safe


def choose_name(given: str, file: pathlib.Path, folder: pathlib.Path) -> str:
    """Return the name of project and application: as given, or after file or folder."""
    if given:
        if re.fullmatch(compose.STACK_NAME, given) and _make_name(given) == given:
            return given
        raise operate.ToolError(
            f"{hints.current().option('NAME')} must be an unreserved name of lowercase "
            f"words joined by '-', such as '{_make_name(given)}'; got {given!r}."
        )
    written = str(loader.read_files([file])[0].value.get("name") or "")
    return _make_name(written if written and "$" not in written else folder.name)


def _make_name(text: str) -> str:
    letters = unicodedata.normalize("NFKD", text).encode("ascii", "ignore").decode()
    name = "-".join(re.findall("[a-z0-9]+", letters.lower()))
    if not name[:1].isalpha() or name in _RESERVED:
        name = f"app-{name}"
    return name[:_LONGEST_NAME].rstrip("-")


def read_regions() -> dict[str, bool]:
    """Return whether each region has availability zones."""
    file = pathlib.Path(__file__).with_name("regions.yaml")
    return dict(yaml.safe_load(file.read_bytes()))


def choose_region(given: str) -> str:
    """Return a region as Azure spells it. If none is given, ask on a terminal."""
    if not given and sys.stdin.isatty():
        print("Azure region, such as swedencentral: ", end="", file=sys.stderr)
        sys.stderr.flush()
        given = sys.stdin.readline().strip()

    # Azure's portal shows "(Europe) Sweden Central".
    region = re.sub(r"^\(.*\)|[\s_-]", "", given.lower())
    regions = read_regions()
    if region in regions:
        return region

    example, *_ = difflib.get_close_matches(region, regions) or ["swedencentral"]
    option = hints.current().option("LOCATION")
    expected = f"{option} must be an Azure region, such as {example}"
    if not given:
        raise operate.ToolError(f"{expected}; got none.")
    raise operate.ToolError(
        f"{expected}; got {given!r}. For a new region, choose any, and then change "
        "location in Pulumi.yaml."
    )

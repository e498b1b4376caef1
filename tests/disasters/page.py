"""The rows of docs/disasters.md. The text around them is written by hand."""

import dataclasses
import re

from tests import checkout

FILE = checkout.ROOT / "docs/disasters.md"
_FIGURES = re.compile(r"^\| ([^|]+) \| (\d[\d |]*)$", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Row:
    """What came of a disaster. All numbers but the seconds count rows of the database."""

    disaster: str
    before: int
    written: int
    after: int
    lost: int
    silent_seconds: float
    seconds: float


def write(row: Row) -> None:
    """Put new figures into the row of a disaster. A new one goes below the others."""
    figures = " | ".join(f"{figure:.0f}" for figure in dataclasses.astuple(row)[1:])
    line = f"| {row.disaster} | {figures} |"
    text = FILE.read_text()
    old = dict(_FIGURES.findall(text))
    if row.disaster in old:
        text = text.replace(f"| {row.disaster} | {old[row.disaster]}", line)
    else:
        *_, last = _FIGURES.finditer(text)
        text = f"{text[: last.end()]}\n{line}{text[last.end() :]}"
    FILE.write_text(text)

"""The rows of docs/disasters.md. The text around them is written by hand."""

import dataclasses
import re

from tests import checkout

FILE = checkout.ROOT / "docs/disasters.md"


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
    """Put new figures into the row of a disaster."""
    figures = " | ".join(f"{figure:.0f}" for figure in dataclasses.astuple(row)[1:])
    start = f"| {row.disaster} |"
    text, count = re.subn(
        rf"^{re.escape(start)} \d.*$",
        f"{start} {figures} |",
        FILE.read_text(),
        flags=re.MULTILINE,
    )
    assert count == 1, f"{FILE} has {count} rows for {row.disaster!r}"
    FILE.write_text(text)

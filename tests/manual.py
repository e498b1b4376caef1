"""Reads the manual. A section is named as a link is: `docs/backups.md#copy-a-volume-back`."""

import re
from collections.abc import Iterator

from tests import checkout

PAGES = sorted(
    path.relative_to(checkout.ROOT).as_posix()
    for pattern in ("*.md", "docs/**/*.md", "examples/*/*.md", "tests/bench/*.md")
    for path in checkout.ROOT.glob(pattern)
)
BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
_BLOCK_OR_HEADING = re.compile(rf"{BLOCK.pattern}|^#+ ([^\n]+)", BLOCK.flags)


def read_page(page: str) -> str:
    """Return the text of a page."""
    return (checkout.ROOT / page).read_text(encoding="utf-8")


def read_sections(page: str) -> dict[str, list[tuple[str, str]]]:
    """Return the language and the text of a page's code blocks, by section."""
    sections = {}
    blocks = []
    for language, code, heading in _BLOCK_OR_HEADING.findall(read_page(page)):
        if heading:
            # As GitHub makes anchors.
            anchor = re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-")
            blocks = sections.setdefault(f"{page}#{anchor}", [])
        else:
            blocks.append((language, code))
    return sections


def read_code(section: str, language: str = "sh") -> str:
    """Return the code of a section in one language."""
    blocks = read_sections(section.partition("#")[0])[section]
    return "".join(code for written, code in blocks if written == language)


def list_commands(section: str) -> Iterator[str]:
    """List the lines of a section's shell blocks, without those that need Azure."""
    for line in read_code(section).splitlines():
        if not line.startswith("az ") and "--cloud azure" not in line:
            yield line

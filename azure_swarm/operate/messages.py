"""Helpers for user-facing output: tables, plurals, problem reports and confirmations."""

import dataclasses
import enum
import os
import shutil
from collections.abc import Sequence

from azure_swarm import operate
from azure_swarm.operate import terminal

_NARROWEST_COLUMN = 16


class Impact(enum.IntEnum):
    """How a finding affects the verdict on a stack, from the mildest to the worst."""

    NONE = enum.auto()
    """A risk, a manual change, or a cause whose effects are separate findings."""
    UPDATE = enum.auto()
    """An update has not succeeded."""
    DEGRADED = enum.auto()
    """A host, service or route does not work as deployed."""
    DOWN = enum.auto()
    """Requests fail."""


@dataclasses.dataclass(frozen=True)
class Finding:
    """One problem, its reason, and the command that fixes it.

    `lines` quotes evidence, such as a task's last output. `about` and `explains` list topics,
    by which health/causes.py finds the `symptoms` of a root cause.
    """

    what: str
    why: str
    command: str
    lines: tuple[str, ...] = ()
    about: Sequence[str] = dataclasses.field(default=(), compare=False)
    explains: Sequence[str] = dataclasses.field(default=(), compare=False)
    symptoms: tuple[Finding, ...] = dataclasses.field(default=(), compare=False)
    impact: Impact = dataclasses.field(default=Impact.NONE, compare=False)

    def to_json(self) -> dict[str, object]:
        """Return the finding as JSON data. Symptoms do not include their own advice."""
        symptoms = [{"what": item.what, "lines": item.lines} for item in self.symptoms]
        return {
            "what": self.what,
            "why": self.why,
            "command": self.command,
            "lines": self.lines,
            "symptoms": symptoms,
        }


def skips_confirmations() -> bool:
    """True if `--yes` or Pulumi's own environment variable answers every question."""
    return os.environ.get("PULUMI_SKIP_CONFIRMATIONS") in ("true", "1")


def confirm(question: str) -> bool:
    """Ask a question and return whether the answer is yes.

    Raise a `ToolError` if there is no input to read the answer from.
    """
    if skips_confirmations():
        return True
    try:
        answer = input(f"{question} [yes/no] ")
    except EOFError as error:
        raise operate.ToolError(
            "This command needs confirmation. Run it in a terminal, or with --yes."
        ) from error
    return answer.strip().lower() in ("y", "yes")


def count(number: int, noun: str) -> str:
    """Return a number with its noun: '1 host', '2 hosts'."""
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def join_names(names: Sequence[str], most: int = 5) -> str:
    """Join the first few names with commas, and summarize the rest as "N more"."""
    shown = list(names[:most])
    if len(names) > most:
        shown.append(f"{len(names) - most} more")
    return ", ".join(shown) or "-"


def make_table(heads: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Return aligned columns, or an empty string without rows."""
    if not rows:
        return ""
    table = [heads, *rows]
    widths = []
    for column in range(len(heads)):
        widths.append(max(len(row[column]) for row in table))

    lines = []
    for row in table:
        cells = [cell.ljust(width) for cell, width in zip(row, widths, strict=True)]
        lines.append(make_row("  ".join([*cells[:-1], ""]), row[-1]).rstrip())
    return "\n".join(lines)


def make_row(start: str, text: str) -> str:
    """Return a table's row. On a terminal, its last column wraps, on lines of its own if needed."""
    indent = len(start)
    columns = shutil.get_terminal_size().columns
    if terminal.is_interactive() and indent + len(text) > columns:
        if columns - indent < _NARROWEST_COLUMN:
            indent = 4
            start = f"{start.rstrip()}\n{' ' * indent}"
        text = terminal.wrap(text, columns - indent)
    return start + text.replace("\n", "\n" + " " * indent)

"""What people read: tables, counted nouns, findings, and helpful `make` commands."""

import dataclasses
import os
from collections.abc import Sequence

import tools

__all__ = ["Finding", "MakeCommands", "confirm", "count", "make_table"]


@dataclasses.dataclass(frozen=True)
class Finding:
    """One problem, its reason, and the command that fixes it.

    `lines` quotes evidence, such as a task's last output.
    """

    what: str
    why: str
    command: str
    lines: tuple[str, ...] = ()


@dataclasses.dataclass(frozen=True)
class MakeCommands:
    """Writes the Makefile's commands for one stack."""

    stack: str
    cloud: str

    def make(self, target: str, **variables: str) -> str:
        """Return the command for a target. Defaults are left out."""
        words = ["make", target]
        for key, value in variables.items():
            words.append(f"{key}={_quote(value)}")
        if self.stack != "dev":
            words.append(f"STACK={self.stack}")
        if self.cloud != "sandbox":
            words.append(f"CLOUD={self.cloud}")
        return " ".join(words)

    def configure(self, key: str, value: str) -> str:
        """Return the command that changes a setting."""
        run = "sandbox/run " if self.cloud == "sandbox" else ""
        return f"{run}pulumi config set {key} {_quote(value)} -s {self.stack}"

    def on(self, host: str, command: str) -> str:
        """Return the command that runs another one on a host."""
        return self.make("ssh", HOST=host, CMD=command)

    @property
    def recreate(self) -> str:
        """The commands that drop lost resources from the state and recreate them."""
        return f"{self.make('refresh')} && {self.make('up')}"


def _quote(value: str) -> str:
    if all(letter.isalnum() or letter in "-_./" for letter in value):
        return value
    # Inside single quotes a shell leaves everything else alone, and the Makefile takes
    # CMD as it is.
    escaped = value.replace("'", "'\\''")
    return f"'{escaped}'"


def confirm(question: str) -> bool:
    """Ask a question and return whether the answer is yes.

    Raise a `ToolError` if nobody can answer.
    """
    # Pulumi's own variable for runs without a terminal.
    if os.environ.get("PULUMI_SKIP_CONFIRMATIONS") in ("true", "1"):
        return True
    try:
        answer = input(f"{question} [yes/no] ")
    except EOFError as error:
        raise tools.ToolError(
            "This needs an answer: run it in a terminal, "
            "or with PULUMI_SKIP_CONFIRMATIONS=true."
        ) from error
    return answer.strip().lower() in ("y", "yes")


def count(number: int, noun: str) -> str:
    """Return a number with its noun: '1 host', '2 hosts'."""
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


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
        lines.append("  ".join(cells).rstrip())
    return "\n".join(lines)

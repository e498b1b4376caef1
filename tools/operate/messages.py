"""What people read: tables, counted nouns, findings, and the `make` commands that help."""

import dataclasses
import os
from collections.abc import Sequence

import tools

__all__ = ["Finding", "MakeCommands", "confirm", "count", "make_table"]


@dataclasses.dataclass(frozen=True)
class Finding:
    """One problem, its reason, and the command that fixes it; `lines` quotes evidence such as a task's last output."""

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
        words = [f"{key}={_quote(value)}" for key, value in variables.items()]
        words += [f"STACK={self.stack}"] * (self.stack != "dev") + [
            f"CLOUD={self.cloud}"
        ] * (self.cloud != "sandbox")
        return " ".join(["make", target, *words])

    def configure(self, key: str, value: str) -> str:
        """Return the command that changes a setting."""
        run = "sandbox/run " if self.cloud == "sandbox" else ""
        return f"{run}pulumi config set {key} {_quote(value)} -s {self.stack}"

    def on(self, host: str, command: str) -> str:
        """Return the command that runs another one on a host."""
        return self.make("ssh", HOST=host, CMD=command)

    @property
    def recreate(self) -> str:
        """Return the commands that drop what is gone from the state and create it again."""
        return f"{self.make('refresh')} && {self.make('up')}"


def _quote(value: str) -> str:
    # Inside single quotes a shell leaves everything else alone, and the Makefile takes
    # CMD as it is.
    plain = all(letter.isalnum() or letter in "-_./" for letter in value)
    return value if plain else "'" + value.replace("'", "'\\''") + "'"


def confirm(question: str) -> bool:
    """Ask a question and return whether the answer is yes.

    Raise a `ToolError` if nobody can answer.
    """
    # Pulumi's own variable for runs without a terminal.
    if os.environ.get("PULUMI_SKIP_CONFIRMATIONS") in ("true", "1"):
        return True
    try:
        return input(f"{question} [yes/no] ").strip().lower() in ("y", "yes")
    except EOFError as error:
        raise tools.ToolError(
            "This needs an answer: run it in a terminal, or with PULUMI_SKIP_CONFIRMATIONS=true."
        ) from error


def count(number: int, noun: str) -> str:
    """Return a number with its noun: '1 host', '2 hosts'."""
    return f"{number} {noun}" if number == 1 else f"{number} {noun}s"


def make_table(heads: Sequence[str], rows: Sequence[Sequence[str]]) -> str:
    """Return aligned columns, or an empty string without rows."""
    if not rows:
        return ""
    lines = [heads, *rows]
    widths = [max(len(line[index]) for line in lines) for index in range(len(heads))]
    padded = (zip(line, widths, strict=True) for line in lines)
    return "\n".join(
        "  ".join(cell.ljust(width) for cell, width in line).rstrip() for line in padded
    )

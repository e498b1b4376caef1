"""Reads the case files: small compose files, each with a sentence about the rule that it shows.

Comments at the start of a file say how to load it and what to expect beside its specs:

    # environment: A=1 B=2     variables
    # with: other.yaml         another file, merged over this one
    # dialect: spec            the dialect, by default `stack`
    # profiles: a b            the active profiles
    # refused: SENTENCE        the error, without the file's name
    # warned: SENTENCE         a notice, without the file's name and line
    # differs: SENTENCE        why docker stack deploy does something else
    # engine: MESSAGE          from the error of the sandbox's engine, which refuses the service

A case of the dialect `spec` has a file `.plain.yaml` beside it that means the same in
the stack dialect. `recorded.json` has what `docker stack deploy` sent for each case;
`record_cases.py` writes it.
"""

import dataclasses
import json
import pathlib
import re
from typing import Any

from azure_swarm import compose

ROOT = pathlib.Path(__file__).parent / "cases"
STACK = "st"
_DIRECTIVE = re.compile(
    r"# (environment|with|dialect|profiles|refused|warned|differs|engine): ?(.*)"
)
_PLACE = re.compile(r"^[^\s:]*?([^/\s:]+:\d+: )")


@dataclasses.dataclass(frozen=True)
class Case:
    """One case file, with its comments."""

    name: str
    files: list[pathlib.Path]
    environment: dict[str, str]
    dialect: compose.Dialect
    profiles: list[str]
    refused: list[str]
    warned: list[str]
    differs: list[str]
    engine: list[str]

    @property
    def plain(self) -> pathlib.Path:
        """The file that means the same in the stack dialect."""
        return self.files[0].with_suffix(".plain.yaml")

    @property
    def refusal(self) -> str:
        """The expected error. The comment names the file only if it is not the case's own."""
        message = self.refused[0]
        return f"{self.files[0].name}:{message}" if message[0].isdigit() else message

    def load(self) -> compose.Project:
        """Load the case as its comments say."""
        return compose.load(
            self.files,
            STACK,
            environment={"HOME": "/home/somebody", **self.environment},
            dialect=self.dialect,
            allow_outside=True,
            profiles=self.profiles,
        )


def read_cases(dialect: compose.Dialect) -> list[Case]:
    """Read every case of a dialect."""
    files = [
        file
        for file in sorted(ROOT.glob("*/*.yaml"))
        if file.parent.name != "files" and "." not in file.stem
    ]
    cases = [_read(file) for file in files]
    return [case for case in cases if case.dialect is dialect]


def _read(file: pathlib.Path) -> Case:
    comments: dict[str, list[str]] = {}
    for line in file.read_text().splitlines():
        match = _DIRECTIVE.match(line)
        if match:
            comments.setdefault(match[1], []).append(match[2])
    variables = " ".join(comments.get("environment", [])).split()
    return Case(
        name=f"{file.parent.name}/{file.stem}",
        files=[file, *(file.parent / other for other in comments.get("with", []))],
        environment=dict(variable.split("=", 1) for variable in variables),
        profiles=" ".join(comments.get("profiles", [])).split(),
        dialect=compose.Dialect(comments.get("dialect", ["stack"])[0]),
        refused=comments.get("refused", []),
        warned=comments.get("warned", []),
        differs=comments.get("differs", []),
        engine=comments.get("engine", []),
    )


def shorten(message: str) -> str:
    """Return a message with file names instead of paths."""
    return _PLACE.sub(r"\1", message).replace(str(ROOT), "ROOT")


def read_recording() -> dict[str, Any]:
    """Read what `docker stack deploy` did with every case."""
    recording: dict[str, Any] = json.loads((ROOT / "recorded.json").read_text())
    return recording

"""The package's errors.

Each message is one sentence: file and line, key, what was expected, what was found.

ComposeError
├── FileError    a file cannot be read or is not YAML
├── KeyRefused   the dialect does not accept a key or its value
└── StrictError  a key has no effect, and `strict` is set

Readers do not know which file a value comes from. They raise a `Refusal`, the levels
above add their keys to its path, and the loader turns it into a `KeyRefused` with file
and line.
"""

import contextlib
import pathlib
from collections.abc import Iterable, Iterator
from typing import Literal

from azure_swarm.compose import secret_texts

Path = tuple[str | int, ...]
"""The keys and list indexes that lead to a value."""
Missing = tuple[Literal["variable", "secret", "env_file"], str] | None
"""What a refused value lacks, with its name or path."""


class ComposeError(Exception):
    """Base of the errors that loading and converting raise.

    `text` says what is wrong with the key at `path`. Without a path, it is a whole
    sentence. `key` is the path with dots.
    """

    def __init__(
        self,
        file: pathlib.Path | str,
        text: str,
        line: int = 0,
        path: Path = (),
        missing: Missing = None,
    ) -> None:
        self.file = str(file)
        self.text = text
        self.line = line
        self.path = path
        self.missing = missing
        self.key = dotted(path)
        place = f"{file}:{line}" if line else self.file
        sentence = f"{self.key} {text}".strip()
        parts = [part for part in (place, sentence) if part]
        super().__init__(": ".join(parts))


class FileError(ComposeError):
    """A whole file was refused."""


class KeyRefused(ComposeError):
    """A key was refused."""


class StrictError(ComposeError):
    """A key has no effect, and `strict` is set."""


class Refusal(Exception):
    """A reader refused a value. `path` leads from that value to the wrong part."""

    def __init__(self, text: str, path: Path = (), missing: Missing = None) -> None:
        super().__init__(text)
        self.text = text
        self.path = path
        self.missing = missing


class OutsideProject(Refusal):
    """A path leaves the project's folder, and `allow_outside` is not set."""


@contextlib.contextmanager
def under(*path: str | int) -> Iterator[None]:
    """Prefix the path of a refusal that is raised inside the block."""
    try:
        yield
    except Refusal as refusal:
        refusal.path = (*path, *refusal.path)
        raise


def expected(what: str, got: object) -> Refusal:
    """Return the refusal of a value that is not `what`."""
    return Refusal(f"must be {what}; got {show(got)}.")


def expected_one(words: Iterable[str], got: object) -> Refusal:
    """Return the refusal of a value that is not one of `words`."""
    return expected(f"one of {', '.join(words)}", got)


def show(value: object) -> str:
    """Return a short form of a value for a message, in YAML's terms."""
    if value is None:
        return "nothing"
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, dict):
        return "a mapping"
    if isinstance(value, list):
        return "a list"
    if secret_texts.is_secret(value):
        return "a hidden value"
    text = repr(str(value)) if isinstance(value, str) else str(value)
    if len(text) > 80:
        return text[:77] + "..."
    return text


def dotted(path: Path) -> str:
    """Return a path in the form `services.web.ports[0]`."""
    text = ""
    for key in path:
        if isinstance(key, int):
            text += f"[{key}]"
        elif key.isprintable():
            text += f".{key}"
        else:
            text += f".{key!r}"
    return text.removeprefix(".")

"""Terminal helpers whose output is flushed immediately, even when it is piped."""

import json
import os
import re
import select
import shutil
import sys
import textwrap
from typing import IO

_PROGRAM = r"(?:\S*azure-swarm|pulumi|az|docker|curl|git|gh|sudo) "
# A command in quotes, a command that ends the line, or a row of a table.
_UNBREAKABLE = re.compile(
    rf"(['\"`]){_PROGRAM}(?:(?!\1{_PROGRAM}|\1\. ).)*\1(?!\w|{_PROGRAM})"
    rf"|(?:^|(?<=: ))(?:> |{_PROGRAM}).*|(?<=run: ).*"
    r"|^.*  .*"
)


def show(line: str) -> None:
    """Print a line of a command's result."""
    print(line, flush=True)


def say(text: str) -> None:
    """Print sentences of a command's result, wrapped on a terminal."""
    show(fit(text))


def log(sentence: str) -> None:
    """Print progress or advice to stderr, keeping it separate from the command's result."""
    text = fit(sentence) if sys.stderr.isatty() else sentence
    print(text, file=sys.stderr, flush=True)


def is_interactive() -> bool:
    """True if stdout is a person's terminal, rather than a pipe or a CI log."""
    is_plain = os.environ.get("CI") or os.environ.get("TERM") == "dumb"
    return sys.stdout.isatty() and not is_plain


def fit(text: str) -> str:
    """Wrap a text to the width of the terminal. In a pipe, lines stay whole for `grep`."""
    return wrap(text, shutil.get_terminal_size().columns) if is_interactive() else text


def wrap(text: str, width: int) -> str:
    """Break long lines between words, but not within a command, which must stay copyable."""
    lines = []
    for line in text.split("\n"):
        words = line.lstrip()
        indent = line.removesuffix(words)
        wrapped = textwrap.fill(
            _UNBREAKABLE.sub(lambda part: part[0].replace(" ", "\0"), words),
            max(width, 1),
            initial_indent=indent,
            subsequent_indent=indent,
            break_long_words=False,
            break_on_hyphens=False,
        )
        lines.append(wrapped.replace("\0", " "))
    return "\n".join(lines)


def copy_to_stdout(pipe: IO[bytes]) -> None:
    """Copy a pipe's bytes to stdout as they arrive."""
    while data := os.read(pipe.fileno(), 2**16):
        while data:
            try:
                data = data[os.write(sys.stdout.fileno(), data) :]
            except BlockingIOError:
                # ssh makes stderr non-blocking, and with `2>&1` also stdout.
                select.select([], [sys.stdout], [])


def report(error: Exception, *, as_json: bool) -> int:
    """Print an error as a sentence, and return the exit code."""
    sentence = str(error)
    if isinstance(error, EOFError):
        sentence = "This command needs interactive input. Run it in a terminal."
    elif isinstance(error, OSError) and error.strerror:
        place = f"{error.filename}: " if error.filename else ""
        sentence = f"{place}{error.strerror}."

    if as_json:
        print(json.dumps({"error": sentence}))
    log(f"azure-swarm: {sentence}")
    return 1

"""Terminal helpers whose output is flushed immediately, even when it is piped."""

import json
import os
import select
import sys
from typing import IO


def show(line: str) -> None:
    """Print a line of a command's result."""
    print(line, flush=True)


def log(sentence: str) -> None:
    """Print progress or advice to stderr, keeping it separate from the command's result."""
    print(sentence, file=sys.stderr, flush=True)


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

"""Lines that people must see at once, also through a pipe."""

import json
import sys


def show(line: str) -> None:
    """Print a line of a command's result."""
    print(line, flush=True)


def log(sentence: str) -> None:
    """Print progress or advice. It goes to stderr, apart from the result."""
    print(sentence, file=sys.stderr, flush=True)


def report(error: Exception, *, as_json: bool) -> int:
    """Print an error as a sentence, and return the exit code."""
    sentence = str(error)
    if isinstance(error, EOFError):
        sentence = "This needs an answer: run it in a terminal."
    elif isinstance(error, OSError) and error.strerror:
        place = f"{error.filename}: " if error.filename else ""
        sentence = f"{place}{error.strerror}."

    if as_json:
        print(json.dumps({"error": sentence}))
    log(f"azure-swarm: {sentence}")
    return 1

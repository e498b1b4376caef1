"""Lines that people must see at once, also through a pipe."""

import sys


def show(line: str) -> None:
    """Print a line of a command's result."""
    print(line, flush=True)


def log(sentence: str) -> None:
    """Print progress or advice. It goes to stderr, apart from the result."""
    print(sentence, file=sys.stderr, flush=True)

"""Terminal helpers whose output is flushed immediately, even when it is piped."""

import fcntl
import json
import sys
import termios


def show(line: str) -> None:
    """Print a line of a command's result."""
    print(line, flush=True)


def log(sentence: str) -> None:
    """Print progress or advice to stderr, keeping it separate from the command's result."""
    print(sentence, file=sys.stderr, flush=True)


def has_redirected_input() -> bool:
    """True if stdin is a file or pipe with unread bytes. This neither reads nor waits."""
    if sys.stdin is None or sys.stdin.isatty():
        return False
    try:
        unread_count = fcntl.ioctl(sys.stdin, termios.FIONREAD, bytes(4))
    except OSError:
        # Devices such as /dev/null do not support the request.
        return False
    return any(unread_count)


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

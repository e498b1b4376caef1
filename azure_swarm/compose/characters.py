"""The text of a file, and the characters in it that nobody meant to type.

Web pages, chats and word processors replace spaces, quotes and dashes by characters
that look the same, and add some that nobody sees.
"""

import pathlib
import re
import unicodedata

from azure_swarm import user_files
from azure_swarm.compose import errors

NOT_UTF_8 = "the file must be UTF-8 text; save it in that encoding"

_INVISIBLE = r"\xa0\xad\u200b\u200e\u202a\u202c\u202f\u2060\ufeff"
_QUOTES = r"\u2018\u2019\u201c\u201d\u201e"
_DASHES = r"\u2013\u2014"
_SUSPECT = re.compile(f"[{_INVISIBLE}{_QUOTES}{_DASHES}]")
# Prose has such quotes and dashes, too. So a quote counts where a value or the argument
# of an option starts, and a dash where an option starts.
_PASTED = re.compile(
    rf"[{_INVISIBLE}]"
    rf"|(?:^|=|\s-+\w+ )[{_QUOTES}]"
    rf"|(?:^|\s)[{_DASHES}](?=[a-z-])"
)
_NAMES = {"\t": "a tab", " ": "a space"}


def decode(data: bytes, file: pathlib.Path) -> str:
    """Return the text of a file, or raise a `FileError` with the first invalid line."""
    try:
        return user_files.decode(data)
    except UnicodeDecodeError as error:
        before = error.object[: error.start].decode(error.encoding)
        line = before.count("\n") + 1
        raise errors.FileError(file, f"{NOT_UTF_8}.", line) from error


def find_suspect(text: str) -> str | None:
    """Return the first character that may stand in place of a plain one."""
    match = _SUSPECT.search(text)
    return match[0] if match else None


def find_pasted(value: str) -> str | None:
    """Return the first character of a value that most likely came with pasting it."""
    match = _PASTED.search(value)
    return match[0][-1] if match else None


def explain_line(text: str, failed: int) -> str:
    """Name a suspect character in or before the line that is not YAML; empty if none."""
    lines = dict(enumerate(text.splitlines(), 1))
    # The parser often notices a mistake only in the next line.
    for number in (failed, failed - 1):
        code, _, _ = lines.get(number, "").partition("#")
        if suspect := find_suspect(code):
            return f"; line {number} has {describe(suspect)}"
    return ""


def describe(character: str) -> str:
    """Return the name of a character, for messages."""
    if character in _NAMES:
        return _NAMES[character]
    if character.isascii() and character.isprintable():
        return repr(character)
    name = unicodedata.name(character, "control character")
    return f"U+{ord(character):04X} ({name.lower()})"


def explain_pasted(character: str) -> str:
    """Return the predicate of a warning about a value with a pasted character."""
    return (
        f"has {describe(character)}, which is kept as part of the value. "
        "If it was pasted by mistake, type the value again"
    )

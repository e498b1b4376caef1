"""The content of a build context, without what .dockerignore excludes."""

import hashlib
import os
import pathlib
import posixpath
import re
from collections.abc import Iterator, Sequence

from azure_swarm.components import inputs
from azure_swarm.compose import local_folders

Entry = os.DirEntry[str]

FILES = ".dockerfiles"
"""The folder in the project for the logs of builds, and for the text of inline Dockerfiles."""

_HASH_DIGITS = 12
_BLOCK = 2**20
_WILDCARDS = {"**": "(.*/)?", "**/": "(.*/)?", "*": "[^/]*", "?": "[^/]"}
# Wildcards, a set of characters, an escaped character, or any other one.
_TOKEN = re.compile(r"\*\*/?|\[[^]]*\]|\\?.")


class Ignored:
    """The paths that a .dockerignore file excludes.

    The last pattern that fits a path or a folder above it decides.
    """

    def __init__(self, file: pathlib.Path) -> None:
        content = file.read_text(encoding="utf-8-sig") if file.is_file() else ""
        self._patterns: list[tuple[re.Pattern[str], bool]] = []
        # How the paths of exceptions begin, up to the first wildcard.
        self._exceptions: list[str] = []
        for line in content.splitlines():
            text = line.strip()
            if not text or line.startswith("#"):
                continue
            is_exception = text.startswith("!")
            text = text.removeprefix("!")
            self._patterns.append((_compile(file, text), not is_exception))
            if is_exception:
                folder = f"{_normalize(text)}/"
                start, *_ = re.split(r"[*?[\\]", folder)
                self._exceptions.append(start)

    def __contains__(self, path: str) -> bool:
        for pattern, ignores in reversed(self._patterns):
            if pattern.fullmatch(path):
                return ignores
        return False

    def may_keep_some_of(self, folder: str) -> bool:
        """True if an exception may be for something below an excluded folder.

        Like Docker, do not read any other.
        """
        start = f"{folder}/"
        return any(
            start.startswith(text) or text.startswith(start)
            for text in self._exceptions
        )


def _normalize(text: str) -> str:
    return posixpath.normpath(text.strip()).lstrip("/").strip()


def _compile(file: pathlib.Path, text: str) -> re.Pattern[str]:
    """Return the expression for the paths that a pattern means, and for everything below them."""
    tokens = _TOKEN.findall(_normalize(text))
    end = ""
    if tokens[-1:] == ["**"]:
        tokens.pop()
        end = ".*"
    parts = []
    for token in tokens:
        if token in _WILDCARDS:
            parts.append(_WILDCARDS[token])
        elif len(token) > 2:
            # A set of characters.
            parts.append(token)
        else:
            parts.append(re.escape(token[-1]))

    try:
        return re.compile("".join(parts) + end + "(/.*)?", re.DOTALL)
    except re.error as error:
        sentence = (
            f"{file}: every line must be a pattern such as '**/*.log'; got {text!r}."
        )
        raise inputs.ComponentError(sentence) from error


def hash_context(
    context: pathlib.Path,
    extra: Sequence[str] = (),
    dockerfile: pathlib.Path | None = None,
) -> str:
    """Return a hash of `extra` and of a context's names, contents and executable bits.

    As in BuildKit, a .dockerignore file of the Dockerfile's own takes the place of the
    one in the context.
    """
    own = dockerfile and dockerfile.with_name(f"{dockerfile.name}.dockerignore")
    ignored = Ignored(own if own and own.is_file() else context / ".dockerignore")
    digest = hashlib.sha256("\0".join(extra).encode())
    try:
        for name, entry in _list_entries(context, ignored):
            digest.update(f"\0{name}\0".encode())
            if entry.is_symlink():
                digest.update(f"link\0{os.readlink(entry.path)}".encode())
            elif entry.is_file():
                status = entry.stat()
                executable = status.st_mode & 0o100
                digest.update(f"file\0{executable}\0{status.st_size}\0".encode())
                with open(entry.path, "rb", buffering=0) as file:
                    while block := file.read(_BLOCK):
                        digest.update(block)
    except OSError as error:
        sentence = (
            f"{error.filename} must be readable, or excluded by .dockerignore; "
            f"got '{error.strerror}'."
        )
        raise inputs.ComponentError(sentence) from error
    return digest.hexdigest()[:_HASH_DIGITS]


def _list_entries(
    folder: str | pathlib.Path,
    ignored: Ignored,
    prefix: str = "",
) -> Iterator[tuple[str, Entry]]:
    """List what is in a folder, without what editors, systems and programs leave there."""
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        name = f"{prefix}{entry.name}"
        if entry.name == FILES or local_folders.is_leftover(entry.name):
            continue
        if name not in ignored:
            yield name, entry
        elif not ignored.may_keep_some_of(name):
            continue
        if entry.is_dir(follow_symlinks=False):
            yield from _list_entries(entry.path, ignored, f"{name}/")

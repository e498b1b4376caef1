"""The content of a build context, as Docker sends it to a build: without what .dockerignore excludes."""

import hashlib
import os
import pathlib
import posixpath
import re
from collections.abc import Iterator, Sequence

from azure_swarm.components import inputs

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
        lines = (
            file.read_text(encoding="utf-8-sig").splitlines() if file.is_file() else []
        )
        texts = [
            line.strip() for line in lines if line.strip() and not line.startswith("#")
        ]
        self._patterns = [
            (_compile(file, text.removeprefix("!")), not text.startswith("!"))
            for text in texts
        ]
        exceptions = [
            _normalize(text.removeprefix("!")) for text in texts if text.startswith("!")
        ]
        # Up to the first wildcard.
        self._exceptions = [re.split(r"[*?[\\]", f"{text}/")[0] for text in exceptions]

    def __contains__(self, path: str) -> bool:
        return next(
            (
                ignores
                for pattern, ignores in reversed(self._patterns)
                if pattern.fullmatch(path)
            ),
            False,
        )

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
    end = ".*" if tokens and tokens[-1] == "**" else ""
    parts = [_translate(token) for token in (tokens[:-1] if end else tokens)]
    try:
        return re.compile("".join(parts) + end + "(/.*)?", re.DOTALL)
    except re.error as error:
        sentence = (
            f"{file}: every line must be a pattern such as '**/*.log'; got {text!r}."
        )
        raise inputs.ComponentError(sentence) from error


def _translate(token: str) -> str:
    if token in _WILDCARDS or len(token) > 2:
        return _WILDCARDS.get(token, token)
    return re.escape(token[-1])


def hash_context(
    context: pathlib.Path,
    extra: Sequence[str] = (),
    dockerfile: pathlib.Path | None = None,
) -> str:
    """Return a hash of a build context (names, contents, executable bits) and of the other inputs in `extra`.

    As in BuildKit, a .dockerignore file of the Dockerfile's own takes the place of the
    one in the context.
    """
    own = dockerfile and dockerfile.with_name(f"{dockerfile.name}.dockerignore")
    ignored = Ignored(own if own and own.is_file() else context / ".dockerignore")
    digest = hashlib.sha256("\0".join(extra).encode())
    try:
        for name, entry in _list_entries(context, ignored):
            digest.update(f"\0{name}\0".encode())
            _add_content(digest, entry)
    except OSError as error:
        sentence = (
            f"{error.filename} must be readable, or excluded by .dockerignore; "
            f"got '{error.strerror}'."
        )
        raise inputs.ComponentError(sentence) from error
    return digest.hexdigest()[:_HASH_DIGITS]


def _list_entries(
    folder: str | pathlib.Path, ignored: Ignored, prefix: str = ""
) -> Iterator[tuple[str, Entry]]:
    """List what is in a folder, without the files that Python compiles and that the program writes."""
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        name = f"{prefix}{entry.name}"
        if entry.name in ("__pycache__", FILES):
            continue
        if name not in ignored:
            yield name, entry
        elif not ignored.may_keep_some_of(name):
            continue
        if entry.is_dir(follow_symlinks=False):
            yield from _list_entries(entry.path, ignored, f"{name}/")


def _add_content(digest: "hashlib._Hash", entry: Entry) -> None:
    if entry.is_symlink():
        digest.update(f"link\0{os.readlink(entry.path)}".encode())
    elif entry.is_file():
        status = entry.stat()
        digest.update(f"file\0{status.st_mode & 0o100}\0{status.st_size}\0".encode())
        with open(entry.path, "rb", buffering=0) as file:
            while block := file.read(_BLOCK):
                digest.update(block)

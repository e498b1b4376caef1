"""Hashes a Docker build context, skipping the files that .dockerignore excludes."""

import hashlib
import os
import pathlib
from collections.abc import Iterator, Sequence

from azure_swarm.components import inputs
from azure_swarm.compose import dockerignore, errors, local_folders

Entry = os.DirEntry[str]

FILES = ".dockerfiles"
"""The project folder in which build logs and inline Dockerfiles are stored."""

_HASH_DIGITS = 12
_BLOCK = 2**20


def hash_context(
    context: pathlib.Path,
    extra: Sequence[str] = (),
    dockerfile: pathlib.Path | None = None,
) -> str:
    """Hash a build context's file names, contents and executable bits, together with `extra`."""
    try:
        ignored = dockerignore.Ignored(dockerignore.find_file(context, dockerfile))
    except errors.FileError as error:
        raise inputs.ComponentError(str(error)) from error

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
    ignored: dockerignore.Ignored,
    prefix: str = "",
) -> Iterator[tuple[str, Entry]]:
    """List a folder recursively, skipping ignored files and editor, OS or tool leftovers."""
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

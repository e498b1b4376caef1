"""Hashes a Docker build context, skipping the files that .dockerignore excludes."""

import hashlib
import os
import pathlib
from collections.abc import Collection, Iterator, Sequence

from azure_swarm import lookups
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
    skipped: Collection[str] = (),
    only: Collection[str] = (".",),
) -> str:
    """Hash a build context's file names, contents and executable bits, together with `extra`.

    `skipped` lists paths in the context to leave out, as if they did not exist. `only` lists
    the files and folders to include.
    """
    ignored = _read_ignored(context, dockerfile)
    digest = hashlib.sha256("\0".join(extra).encode())
    try:
        for name, entry in _list_entries(context, ignored, skipped, only):
            if not is_within(name, only):
                continue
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
        raise _refuse_unreadable(error) from error
    return digest.hexdigest()[:_HASH_DIGITS]


def list_files(
    context: pathlib.Path,
    dockerfile: pathlib.Path,
    skipped: Collection[str],
    only: Collection[str],
) -> list[str]:
    """List the regular files that `hash_context` reads with the same arguments."""
    entries = _list_entries(context, _read_ignored(context, dockerfile), skipped, only)
    return [
        name for name, entry in entries if is_within(name, only) and entry.is_file()
    ]


def is_within(name: str, paths: Collection[str]) -> bool:
    """True if a path in a build context is one of `paths`, or is inside one of them."""
    if "." in paths or name in paths:
        return True
    return "/" in name and is_within(os.path.dirname(name), paths)


def overlaps(name: str, paths: Collection[str]) -> bool:
    """True if a path in a build context is within `paths`, or contains one of them."""
    return is_within(name, paths) or any(path.startswith(f"{name}/") for path in paths)


def is_ignored(context: pathlib.Path, dockerfile: pathlib.Path, folder: str) -> bool:
    """True if .dockerignore excludes the content of a folder in a build context."""
    return f"{folder}/any-name" in _read_ignored(context, dockerfile)


def list_untracked(context: pathlib.Path, dockerfile: pathlib.Path) -> list[str]:
    """List the topmost paths in a build context that git does not track.

    The list is empty if git tracks nothing there, as outside a repository.
    """
    tracked = _list_tracked(context)
    if not tracked:
        return []
    ignored = _read_ignored(context, dockerfile)
    untracked: set[str] = set()
    # A folder is listed before its content, so the content of an untracked folder is not read.
    for name, _ in _list_entries(context, ignored, untracked, (".",)):
        if name not in tracked:
            untracked.add(name)
    return sorted(untracked)


def list_placeholder_folders(context: pathlib.Path) -> set[str]:
    """List the folders in which git tracks nothing but a placeholder such as .gitkeep."""
    tracked = _list_tracked(context)
    filled = {
        os.path.dirname(name)
        for name in tracked
        if not local_folders.is_placeholder(pathlib.Path(name))
    }
    return set(map(os.path.dirname, tracked)) - {*filled, ""}


def _list_tracked(folder: pathlib.Path) -> set[str]:
    """List the files that git tracks in a folder, and their parent folders."""
    output = lookups.git(folder, "ls-files", "-z", "--recurse-submodules") or b""
    tracked: set[str] = set()
    for path in os.fsdecode(output).split("\0"):
        while path and path not in tracked:
            tracked.add(path)
            path = os.path.dirname(path)
    return tracked


def _read_ignored(
    context: pathlib.Path,
    dockerfile: pathlib.Path | None,
) -> dockerignore.Ignored:
    try:
        return dockerignore.Ignored(dockerignore.find_file(context, dockerfile))
    except errors.FileError as error:
        raise inputs.ComponentError(str(error)) from error


def _refuse_unreadable(error: OSError) -> inputs.ComponentError:
    return inputs.ComponentError(
        f"{error.filename} must be readable, or excluded by .dockerignore; "
        f"got '{error.strerror}'."
    )


def _list_entries(
    folder: str | pathlib.Path,
    ignored: dockerignore.Ignored,
    skipped: Collection[str],
    only: Collection[str],
    prefix: str = "",
) -> Iterator[tuple[str, Entry]]:
    """List a folder recursively, skipping ignored files and editor, OS or tool leftovers.

    A subfolder is opened only if it overlaps with `only`, and is still not in `skipped`.
    """
    try:
        entries = sorted(os.scandir(folder), key=lambda entry: entry.name)
    except OSError as error:
        raise _refuse_unreadable(error) from error
    for entry in entries:
        name = f"{prefix}{entry.name}"
        if entry.name == FILES or local_folders.is_leftover(entry.name):
            continue
        if name in skipped:
            continue
        if name not in ignored:
            yield name, entry
        elif not ignored.may_keep_some_of(name):
            continue
        is_needed = entry.is_dir(follow_symlinks=False) and overlaps(name, only)
        if is_needed and name not in skipped:
            yield from _list_entries(entry.path, ignored, skipped, only, f"{name}/")

"""Reads and changes the files of a user.

A file that a user names may be anything: a pipe that nobody writes to, or a device
without an end. And other programs may read and write it at the same time.
"""

import contextlib
import errno
import json
import os
import pathlib
import stat
from collections.abc import Callable, Sequence

_MOST_BYTES = 1024**2
# The paths that a shell passes in place of `<(command)`.
_PASSED = pathlib.Path("/dev/fd")


def read(file: pathlib.Path, most: int = _MOST_BYTES) -> bytes:
    """Return the content of a file.

    Raise an `OSError` if it has more bytes than `most`, or is a pipe or a device.
    """
    is_special = file.exists() and not file.is_file() and not file.is_dir()
    if is_special and file.parent != _PASSED:
        raise OSError(errno.EINVAL, "Is a pipe or a device", str(file))

    with file.open("rb") as opened:
        data = opened.read(most + 1)
    if len(data) > most:
        raise OSError(errno.EFBIG, f"Has more than {most} bytes", str(file))
    return data


def decode(data: bytes, errors: str = "strict") -> str:
    """Return a user's text: UTF-8, or UTF-16 with a BOM, as Windows PowerShell writes it.

    Raise a `UnicodeDecodeError`. Docker and git do not read UTF-16, so their own files,
    such as a .dockerignore, must not be decoded here.
    """
    return data.decode(_find_encoding(data), errors)


def _find_encoding(data: bytes) -> str:
    # In exactly three bytes, it looks only for a BOM, and does not guess from null bytes.
    return json.detect_encoding(data[:3].ljust(3))


def find_project(start: pathlib.Path) -> pathlib.Path | None:
    """Return the nearest Pulumi.yaml. With Pulumi's option `main`, a program runs below it."""
    files = (folder / "Pulumi.yaml" for folder in (start, *start.parents))
    return next(filter(pathlib.Path.is_file, files), None)


def read_for_search(file: pathlib.Path) -> str:
    """Return a file's text with its invalid bytes replaced; empty if there is no such file."""
    return decode(file.read_bytes(), "replace") if file.is_file() else ""


def edit_text(file: pathlib.Path, change: Callable[[str], str]) -> None:
    """Like `edit`, for the text of a file, which keeps its encoding."""

    def change_bytes(before: bytes) -> bytes:
        text = change(decode(before, "surrogateescape"))
        return text.encode(_find_encoding(before), "surrogateescape")

    edit(file, change_bytes)


def edit(file: pathlib.Path, change: Callable[[bytes], bytes]) -> None:
    """Replace the content of a file as a whole.

    Start again if somebody has changed the file meanwhile. A missing file counts as
    empty, and a file that becomes empty is deleted. Owner, permissions and links stay.
    """
    # It may be a link into a repository of such files.
    target = file.resolve()
    before = read(target) if target.exists() else b""
    after = change(before)
    if after == before:
        return

    temporary = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC
        descriptor = os.open(temporary, flags, 0o600)
        with open(descriptor, "wb") as written:
            if target.exists():
                status = target.stat()
                # Only root may give the file back to a colleague. Set the group first,
                # so that the colleague's group keeps the file in any case.
                with contextlib.suppress(PermissionError):
                    os.fchown(descriptor, -1, status.st_gid)
                    os.fchown(descriptor, status.st_uid, -1)
                os.fchmod(descriptor, stat.S_IMODE(status.st_mode))
            written.write(after)

        current = read(target) if target.exists() else b""
        if current != before:
            edit(file, change)
        elif after:
            temporary.replace(target)
        else:
            file.unlink()
    finally:
        temporary.unlink(missing_ok=True)


def append_lines(file: pathlib.Path, lines: Sequence[str]) -> None:
    """Add lines to a file, with the line ends that it has."""

    def extend(before: bytes) -> bytes:
        end = b"\r\n" if b"\r\n" in before else b"\n"
        if before and not before.endswith(b"\n"):
            before += end
        return before + b"".join(line.encode() + end for line in lines)

    # A file that `edit` creates is for its owner alone.
    file.touch()
    edit(file, extend)


def write_private(path: pathlib.Path, content: bytes) -> None:
    """Write a file that only its owner can read.

    Other processes see the old content or the new, never a part.
    """
    temporary = path.with_suffix(f".{os.getpid()}")
    flags = os.O_WRONLY | os.O_CREAT | os.O_TRUNC
    descriptor = os.open(temporary, flags, 0o600)
    with open(descriptor, "wb") as file:
        file.write(content)
    temporary.replace(path)

"""Reads files that a user names, which may be anything: a pipe that nobody writes to, a device without an end.

Changes files of a user, which other programs read and write as well.
"""

import contextlib
import errno
import os
import pathlib
import stat
from collections.abc import Callable

__all__ = ["edit", "is_file", "read"]

_MOST_BYTES = 1024**2
# The paths that a shell passes in place of `<(command)`.
_PASSED = pathlib.Path("/dev/fd")


def is_file(path: pathlib.Path) -> bool:
    """True if a file exists. A text that cannot be a path is not one."""
    try:
        return path.is_file()
    except (OSError, ValueError):
        return False


def read(file: pathlib.Path, most: int = _MOST_BYTES) -> bytes:
    """Return the content of a file.

    Raise an `OSError` if it has more bytes than `most`, or is a pipe or a device.
    """
    if (
        file.exists()
        and not file.is_file()
        and not file.is_dir()
        and file.parent != _PASSED
    ):
        raise OSError(errno.EINVAL, "Is a pipe or a device")
    with file.open("rb") as opened:
        data = opened.read(most + 1)
    if len(data) > most:
        raise OSError(errno.EFBIG, f"Has more than {most} bytes")
    return data


def edit(file: pathlib.Path, change: Callable[[bytes], bytes]) -> None:
    """Replace the content of a file as a whole, and start again if somebody has changed it meanwhile.

    A missing file is an empty one, and an empty one is deleted. Owner, permissions and links stay.
    """
    # It may be a link into a repository of such files.
    target = file.resolve()
    before = read(target) if target.exists() else b""
    after = change(before)
    if after == before:
        return
    temporary = target.with_name(f".{target.name}.{os.getpid()}")
    try:
        with open(
            os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600), "wb"
        ) as written:
            if target.exists():
                status = target.stat()
                # Only root may give a file to a colleague, but the colleague's group keeps it.
                with contextlib.suppress(PermissionError):
                    os.fchown(written.fileno(), -1, status.st_gid)
                    os.fchown(written.fileno(), status.st_uid, -1)
                os.fchmod(written.fileno(), stat.S_IMODE(status.st_mode))
            written.write(after)
        if (read(target) if target.exists() else b"") != before:
            edit(file, change)
        elif after:
            temporary.replace(target)
        else:
            file.unlink()
    finally:
        temporary.unlink(missing_ok=True)

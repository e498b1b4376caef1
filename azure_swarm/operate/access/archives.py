"""Writes files to a tar stream, and extracts a stream with the path rules of `docker cp`.

Both ends of a copy run this module. Its source is sent to the host with each copy, so
it uses only the standard library.
"""

import contextlib
import json
import os
import shutil
import sys
import tarfile
import uuid
from typing import IO, Any

CHUNK = 2**16
Owner = tuple[int, int]


def pack(stream: IO[bytes], path: str, name: str, follows_link: bool) -> None:
    """Write a file or a folder to a stream under a name. The name "." means its contents."""
    if follows_link:
        path = os.path.realpath(path)

    def check(member: tarfile.TarInfo) -> tarfile.TarInfo | None:
        # tarfile would keep a record of every file in memory.
        archive.members.clear()
        archive.inodes.clear()
        if member.isdev():
            print(f"Skipping {member.name}, a device or pipe.", file=sys.stderr)
            return None
        return member

    archive: Any = tarfile.TarFile.open(
        None, "w|", stream, CHUNK, format=tarfile.GNU_FORMAT
    )
    archive.copybufsize = CHUNK
    with archive:
        archive.add(path, name, filter=check)
    stream.flush()


class _Member(tarfile.TarInfo):
    """Reports a damaged or missing header, which tarfile would treat as the archive's end."""

    @classmethod
    def fromtarfile(cls, archive: tarfile.TarFile) -> "_Member":
        try:
            return super().fromtarfile(archive)
        except tarfile.EOFHeaderError:  # type: ignore[attr-defined]
            raise
        except tarfile.HeaderError as error:
            raise tarfile.ReadError(
                "The tar stream is incomplete or damaged"
            ) from error


class Extraction:
    """Extracts a tar stream. Existing folders keep their owner, mode and other files.

    Files belong to `owner`, or with `keeps_owner` to their owner in the stream. Otherwise,
    if the service's `user` is given, they inherit the owner of the replaced file or of
    their folder. New files in a folder of root belong to that user.
    """

    def __init__(
        self, keeps_owner: bool, owner: Owner | None = None, user: Owner | None = None
    ) -> None:
        self._keeps_owner = keeps_owner
        self._owner = owner
        self._user = user

    def run(self, stream: IO[bytes], destination: str, name: str) -> str:
        """Extract the stream that `pack` wrote under a name, and return the copy's real path."""
        top = os.path.realpath(destination)
        if os.path.isdir(top):
            top = os.path.normpath(os.path.join(top, name))
        elif not os.path.isdir(os.path.dirname(top)):
            raise OSError(f"The folder {os.path.dirname(top)} does not exist")
        needs_folder = destination.endswith(("/", "/.")) and not os.path.isdir(
            destination
        )

        folders = []
        with tarfile.open(None, "r|*", stream, CHUNK, tarinfo=_Member) as archive:
            while member := archive.next():
                archive.members.clear()  # type: ignore[attr-defined]
                path = _locate(top, name, member.name)
                if member.isdir():
                    if self._create_folder(path, member):
                        folders.append((path, member))
                    continue
                if path == top and needs_folder:
                    raise OSError(f"The folder {destination} does not exist")
                if member.islnk():
                    member.linkname = _locate(top, name, member.linkname)
                self._create_folder(os.path.dirname(path), member)
                self._replace_file(archive, member, path)

        # A read-only folder must be filled first.
        for path, member in reversed(folders):
            os.chmod(path, member.mode)
        # The sender would fail if its padding were left unread.
        while stream.read(CHUNK):
            pass
        return top

    def _create_folder(self, path: str, member: tarfile.TarInfo) -> bool:
        """Create a folder and its parents. Return False if the folder already exists."""
        if os.path.isdir(path):
            return False
        self._create_folder(os.path.dirname(path), member)
        owner = self._choose_owner(path, member)
        os.mkdir(path, member.mode | 0o700 if member.isdir() else 0o755)
        os.lchown(path, *owner)
        return True

    def _replace_file(
        self, archive: tarfile.TarFile, member: tarfile.TarInfo, path: str
    ) -> None:
        """Write a file or link under a temporary name, and rename it once it is complete."""
        partial = os.path.join(
            os.path.dirname(path), f".azure-swarm-{uuid.uuid4().hex}"
        )
        owner = self._choose_owner(path, member)
        try:
            if member.issym():
                os.symlink(member.linkname, partial)
                os.lchown(partial, *owner)
            elif member.islnk():
                os.link(member.linkname, partial, follow_symlinks=False)
            elif content := archive.extractfile(member):
                descriptor = os.open(
                    partial, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600
                )
                with open(descriptor, "wb") as file:
                    shutil.copyfileobj(content, file, CHUNK)
                    file.flush()
                    os.chown(descriptor, *owner)
                    os.chmod(descriptor, member.mode & 0o777)
                    os.utime(descriptor, (member.mtime, member.mtime))
            else:
                raise tarfile.ReadError(f"{member.name} is a device or pipe")
            os.replace(partial, path)
        except OSError as error:
            raise OSError(error.errno, error.strerror, path) from error
        finally:
            with contextlib.suppress(OSError):
                os.unlink(partial)

    def _choose_owner(self, path: str, member: tarfile.TarInfo) -> Owner:
        if self._owner:
            return self._owner
        if self._keeps_owner:
            return member.uid, member.gid
        if self._user is None:
            return -1, -1
        if os.path.lexists(path):
            return _read_owner(path)
        owner = _read_owner(os.path.dirname(path))
        return self._user if owner == (0, 0) else owner


def _locate(top: str, name: str, entry: str) -> str:
    """Return the path for an entry of the stream, which must stay within the path `top`."""
    relative = os.path.relpath(f"/{entry}", f"/{name}")
    path = os.path.normpath(os.path.join(top, relative))
    folder = os.path.dirname(path)
    if ".." in f"{entry}/{relative}".split("/"):
        raise OSError(f"{entry} is outside the destination")
    if os.path.realpath(folder) != folder:
        raise OSError(
            f"The path {folder} contains a symbolic link. Copy to the link's target"
        )
    return path


def _read_owner(path: str) -> Owner:
    status = os.lstat(path)
    return status.st_uid, status.st_gid


def _serve(request: dict[str, Any], root: str) -> None:
    """Run the host's end of a copy in a volume's folder, or in a container's /proc/PID/root."""
    user = (0, 0)
    if root.startswith("/proc/"):
        user = _read_owner(os.path.dirname(root))
    # Symbolic links must not lead to the host's files. This process must not load code
    # from the new root either, as an import or the lookup of a user's name would.
    vars(tarfile).update(pwd=None, grp=None)
    sys.path.clear()
    os.chroot(root)
    os.chdir("/")

    path = request["path"]
    if "follows_link" in request:
        pack(sys.stdout.buffer, path, request["name"], request["follows_link"])
        return
    extraction = Extraction(request["keeps_owner"], request["owner"], user)
    top = extraction.run(sys.stdin.buffer, path, request["name"])
    print(json.dumps([top, *_read_owner(top)]))


if __name__ == "__main__":
    try:
        _serve(json.loads(sys.argv[1]), sys.argv[2])
    except (OSError, tarfile.TarError) as failure:
        sys.exit(f"{failure}.")

"""The files that an application is read from: this machine's, or a copy of earlier ones.

Whatever affects a spec must be read through a `Tree`. The tree records it, so that a later
update can read the same files, from memory and under their own paths.
"""

import base64
import json
import os
import pathlib
import stat
import zlib
from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import NamedTuple

from azure_swarm import user_files
from azure_swarm.compose import local_folders


class File(NamedTuple):
    """What git knows of a file."""

    content: bytes
    is_executable: bool


class Tree:
    """Reads the files of an archive, and all other files from this machine."""

    def __init__(self, archive: str = "", hidden: Iterable[str] = ()) -> None:
        """Open the result of `pack`. The `hidden` files count as absent.

        Paths start in the current folder.
        """
        packed = (
            json.loads(zlib.decompress(base64.b64decode(archive))) if archive else {}
        )
        self.has_archive = bool(archive)
        self._files = {
            locate(path): File(text.encode("latin-1"), is_executable)
            for path, (text, is_executable) in packed.get("files", {}).items()
        }
        self._folders = {
            locate(path): list(map(locate, files))
            for path, files in packed.get("folders", {}).items()
        }
        self._hidden = set(map(locate, hidden))
        self._read: dict[pathlib.Path, File] = {}
        self._data_folders: set[pathlib.Path] = set()
        self.mounted_folders: dict[pathlib.Path, Sequence[pathlib.Path]] = {}
        """The files that were deployed from each read-only folder."""

    def __contains__(self, path: pathlib.Path) -> bool:
        """True if the archive has a file or a mounted folder."""
        return locate(path) in self._files or locate(path) in self._folders

    def is_file(self, path: pathlib.Path) -> bool:
        """True if a path is a file, or a link to one."""
        if locate(path) in self._hidden:
            return False
        return locate(path) in self._files if path in self else os.path.isfile(path)

    def is_folder(self, path: pathlib.Path) -> bool:
        """True if a path is a folder, or a link to one."""
        if path in self:
            return locate(path) in self._folders
        has_files = any(locate(path) in file.parents for file in self._files)
        return has_files or os.path.isdir(path)

    def exists(self, path: pathlib.Path) -> bool:
        """True if anything is at a path."""
        return path in self or os.path.exists(path)

    def is_empty(self, folder: pathlib.Path) -> bool:
        """True if a folder shows no files with content, except placeholders."""
        if folder in self:
            return all(map(local_folders.is_placeholder, self.find_entries(folder)))
        return local_folders.is_empty(folder)

    def find_entries(self, folder: pathlib.Path) -> Iterable[pathlib.Path]:
        """Find all that is in a folder, as `local_folders.find_entries` does."""
        for known in (folder, *folder.parents):
            if known in self._folders:
                return [file for file in self._folders[known] if folder in file.parents]
        return local_folders.find_entries(folder)

    def choose_dockerfile(self, build: Mapping[str, str]) -> str:
        """Return the Dockerfile of a `build` section. Like Docker, accept a lowercase name."""
        context = pathlib.Path(build["context"])
        names = ("Dockerfile", "dockerfile")
        found = (name for name in names if self.is_file(context / name))
        return build.get("dockerfile") or next(found, "Dockerfile")

    def read(self, file: pathlib.Path) -> bytes:
        """Return and record the content of a file, or raise an `OSError`."""
        found = self._files.get(locate(file))
        found = found or File(user_files.read(file), self.is_executable(file))
        self._read[locate(file)] = found
        return found.content

    def read_size(self, file: pathlib.Path) -> int:
        """Return the size of a file in bytes."""
        found = self._files.get(locate(file))
        return len(found.content) if found else file.stat().st_size

    def is_executable(self, file: pathlib.Path) -> bool:
        """True if the owner may execute a file. The rest of its mode is the umask's."""
        found = self._files.get(locate(file))
        return (
            found.is_executable if found else bool(file.stat().st_mode & stat.S_IXUSR)
        )

    def note_data_folder(self, folder: pathlib.Path) -> None:
        """Record that a folder has become a volume, so that it is archived without files."""
        self._data_folders.add(folder)

    def list_read(self, private: Collection[pathlib.Path]) -> dict[pathlib.Path, File]:
        """Return the files that were read, except `private` ones and those of data folders."""
        skipped = set(map(locate, private))
        return {
            path: file
            for path, file in sorted(self._read.items())
            if path not in skipped and self._data_folders.isdisjoint(path.parents)
        }

    def pack(self, files: Mapping[pathlib.Path, File]) -> str:
        """Return a compressed archive of these files, and of the recorded folders."""
        folders = {**dict.fromkeys(self._data_folders, ()), **self.mounted_folders}
        packed = {
            "files": {
                os.path.relpath(path): [content.decode("latin-1"), is_executable]
                for path, (content, is_executable) in files.items()
            },
            "folders": {
                os.path.relpath(path): list(map(os.path.relpath, entries))
                for path, entries in folders.items()
            },
        }
        text = json.dumps(packed, sort_keys=True)
        return base64.b64encode(zlib.compress(text.encode())).decode()


def locate(path: pathlib.Path | str) -> pathlib.Path:
    """Return the absolute path under which a tree knows a file. Links keep their names."""
    return pathlib.Path(os.path.abspath(path))

"""Lists the mounts of local paths, with the facts that the repository shows about them."""

import dataclasses
import functools
import os
import pathlib
import posixpath
import re
from typing import Any

from azure_swarm import compose
from azure_swarm.compose import (
    data_folders,
    dockerfiles,
    file_trees,
    local_files,
    local_folders,
    model,
    short_syntax,
)
from azure_swarm.engine_api import databases
from azure_swarm.scaffold import ignores, images

PACKAGES = re.compile(r".*/(node_modules|vendor|\.?venv|site-packages|\.?bundle|gems)")
"""The folders that package managers fill during a build."""
_HOME = re.compile(
    r"(?:^|'source': ')(?:~|\$\{?(?:HOME|APPDATA|USERPROFILE)\b\}?)([^:']*)"
)
_CERTIFICATE_SUFFIXES = (".cer", ".crt", ".key", ".pem")


@dataclasses.dataclass
class Mount:
    """A service's mount of a file or folder on the developer's machine."""

    project: compose.Project
    service: str
    volume: dict[str, Any]
    path: pathlib.Path
    """An absolute path, one that starts with `~`, or a Windows path."""

    @property
    def target(self) -> str:
        """The path in the container."""
        return posixpath.normpath(str(self.volume["target"]))

    @property
    def title(self) -> str:
        """The local path as a compose file would have it."""
        return show(self.project, self.path)

    @property
    def is_writable(self) -> bool:
        """True unless the mount is read-only."""
        return not self.volume.get("read_only")

    @property
    def is_in_home(self) -> bool:
        """True if the path is in the developer's home folder, or on a Windows drive."""
        return not self.path.is_absolute()

    @functools.cached_property
    def is_empty_in_clone(self) -> bool:
        """True for a folder that is missing, empty or ignored by git."""
        return not self.is_in_home and data_folders.is_for_data(
            self.volume, file_trees.Tree()
        )

    @property
    def is_file(self) -> bool:
        """True for a file, including a file that this checkout does not have."""
        return not (self.is_in_home or self.is_empty_in_clone or self.path.is_dir())

    @property
    def is_env_file(self) -> bool:
        """True for a file with environment variables."""
        return any(use.file == self.path for use in self.project.env_uses)

    @functools.cached_property
    def ignored_certificates(self) -> list[pathlib.Path]:
        """The certificates and keys at this path that git ignores."""
        if self.is_in_home or self.is_env_file or self.is_proven_code:
            return []
        if self.is_file:
            files = [self.path]
        elif local_files.fits_configs(self.path):
            files = sorted(
                filter(os.path.isfile, local_folders.find_entries(self.path))
            )
        else:
            return []
        return list(filter(ignores.is_ignored, filter(_is_certificate, files)))

    @property
    def is_in_image(self) -> bool:
        """True if the service's Dockerfile copies the path to the mount's target."""
        return images.contains(self.project, self.service, self.path, self.target)

    @property
    def is_proven_code(self) -> bool:
        """True if the path is the service's whole build context, and the image contains it."""
        build = dockerfiles.find_build(self.project, self.service)
        return build is not None and build.context == self.path and self.is_in_image

    @property
    def is_database_storage(self) -> bool:
        """True for a database's own files, as opposed to a folder for dumps or imports."""
        image = self.project.services[self.service].get("image", "")
        is_storage = re.match(r"/var/(lib|opt)/|/bitnami|.*data(/db)?$", self.target)
        is_server = re.match("/var/lib/(postgresql|mysql)(/|$)", self.target)
        return bool(is_server or (is_storage and databases.is_database_image(image)))

    @property
    def covered_folders(self) -> set[pathlib.Path]:
        """The folders inside this mount at which the service mounts a named volume."""
        return {
            self.path / posixpath.relpath(volume["target"], self.target)
            for volume in self.project.services[self.service]["volumes"]
            if volume.get("source") in self.project.volumes
            if volume["target"].startswith(f"{self.target}/")
            if not PACKAGES.fullmatch(volume["target"])
        }

    def locate(self, inner: pathlib.Path) -> str:
        """Return the container path of a local path inside this mount."""
        return str(self.target / inner.relative_to(self.path))


def list_mounts(project: compose.Project) -> list[Mount]:
    """List the local mounts of all services, except installed packages and most missing files."""
    mounts = []
    for name, service in project.services.items():
        for volume in service["volumes"]:
            source = volume.get("source", "")
            is_local = isinstance(source, model.LocalPath)
            if home := _HOME.search(str(volume["place"].written)):
                mounts.append(Mount(project, name, volume, pathlib.Path(f"~{home[1]}")))
            elif is_local or short_syntax.mounts_windows_path(volume):
                mounts.append(Mount(project, name, volume, pathlib.Path(source)))
    return list(filter(_is_relevant, mounts))


def _is_relevant(mount: Mount) -> bool:
    if mount.is_empty_in_clone:
        return not PACKAGES.fullmatch(mount.target)
    if mount.is_in_home or mount.is_env_file or os.path.exists(mount.path):
        return True
    return bool(mount.ignored_certificates)


def _is_certificate(file: pathlib.Path) -> bool:
    """True for a file in the PEM format, and for a missing file with such a name."""
    try:
        content = file.read_bytes()
    except OSError:
        return file.suffix in _CERTIFICATE_SUFFIXES
    return re.search(rb"(?m)^-----BEGIN ", content) is not None


def overlap(first: pathlib.Path, second: pathlib.Path) -> bool:
    """True if two paths are equal, or one is inside the other."""
    return first.is_relative_to(second) or second.is_relative_to(first)


def show(project: compose.Project, path: pathlib.Path) -> str:
    """Return a local path as a compose file would have it."""
    if not path.is_absolute():
        return str(path)
    relative = os.path.relpath(path, project.directory)
    return relative if relative.startswith("..") or relative == "." else f"./{relative}"

"""Folders that services write to.

One beside the compose file, such as `./data:/data`, becomes a named volume. It may be
missing, or full of files that git ignores. One on the hosts gets a warning.
"""

import hashlib
import os
import pathlib
import posixpath
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from typing import Any

from azure_swarm import wording
from azure_swarm.compose import (
    container_specs,
    errors,
    file_trees,
    local_folders,
    model,
)
from azure_swarm.engine_api import ApiObject, Service, homes, mounts

# Such as nginx.conf, Caddyfile and .env, but not conf.d, pg-17.2 or .cache.
_FILE_NAME = re.compile(r".+\.[A-Za-z]\w+|[A-Z]\w*file|\.(env.*|ht\w+|\w+rc)")
_PLAIN_PATH = re.compile(r"[A-Za-z0-9_/-]{1,100}")
# Every host has these too, although they may hold data.
_STANDARD = (
    "/home",
    "/media",
    "/mnt",
    "/opt",
    "/root",
    "/srv",
    "/usr",
    "/var",
    "/var/lib",
)
_OURS = "/var/lib/azure-swarm"


Deployed = Callable[[str], Sequence[ApiObject]]
"""Returns the deployed specs of a service, given its name on the swarm."""


def declare_volumes(
    project: model.Project, deployed: Deployed
) -> dict[pathlib.Path, str]:
    """Add a volume for each local data folder, and return their keys.

    A writable folder that is deployed as a volume stays a volume, whatever it contains now.
    """
    existing = set()
    for service in project.services:
        for spec in deployed(f"{project.stack}_{service}"):
            existing.update(homes.list_volumes(spec))

    data: dict[pathlib.Path, str] = {}
    for path, volume in list_mounts(project):
        source = volume.get("source")
        if not isinstance(source, model.LocalPath) or volume.get("read_only"):
            continue
        folder = pathlib.Path(source)
        if folder in data:
            continue
        suffix = f"_{make_key(project, folder)}"
        is_deployed = any(name.endswith(suffix) for name in existing)
        if is_for_data(volume, project.tree):
            target = posixpath.normpath(volume.get("target", ""))
            specs = deployed(f"{project.stack}_{path[1]}")
            # The notice then explains why a running service changes.
            replaces_mount = any(target in mounts.index(spec) for spec in specs)
            is_harmless = is_deployed or not replaces_mount
            data[folder] = _declare_volume(project, path, folder, is_harmless)
        elif is_deployed:
            data[folder] = _declare_volume(project, path, folder, is_harmless=True)
            reason = (
                "has files on this machine, so a new stack would refuse it. Move them out "
                "of the folder, and copy them into the volume with 'azure-swarm cp'"
            )
            project.warn(path, reason)
    return data


def keep_owners(
    project: model.Project, keys: Collection[str], deployed: Deployed
) -> None:
    """Let the volumes of data folders belong to a service's `user`, as the local folders do.

    The provider sets the owner of an empty `nocopy` volume. Without `nocopy`, Docker would
    overwrite that owner with the image's. A deployed service does not restart for this.
    """
    folders = [item for item in list_mounts(project) if item[1].get("source") in keys]
    owned = set()
    for path, volume in folders:
        user = project.services[str(path[1])].get("user")
        if volume.get("read_only") or user in (None, "", "root"):
            continue
        if mounts.find_owner(user):
            owned.add(volume["source"])
        else:
            reason = (
                "is a volume that belongs to root, unless the image has that folder. To "
                "let the service write to it, give 'user' as numbers, such as 1000:1000"
            )
            project.warn(path, reason)

    for path, volume in folders:
        user = project.services[str(path[1])].get("user")
        is_owned = volume["source"] in owned
        for spec in deployed(f"{project.stack}_{path[1]}"):
            mount = mounts.index(spec).get(posixpath.normpath(volume["target"]))
            if mount and Service(spec).container.get("User") == (user or None):
                is_owned = bool((mount.get("VolumeOptions") or {}).get("NoCopy"))
        if is_owned:
            volume["volume"] = {"nocopy": True}


def list_mounts(project: model.Project) -> list[tuple[errors.Path, dict[str, Any]]]:
    """List the volumes of all services, each with its path."""
    found: list[tuple[errors.Path, dict[str, Any]]] = []
    for name, service in project.services.items():
        for index, volume in enumerate(service.get("volumes", [])):
            found.append((("services", name, "volumes", index), volume))
    return found


def warn_of_host_folders(project: model.Project) -> None:
    """Warn once of each mounted path of the hosts that does not come with a new one."""
    known = {"", *_STANDARD}
    for path, volume in list_mounts(project):
        if isinstance(volume.get("source"), model.LocalPath):
            continue
        try:
            folder = homes.find_folder(container_specs.make_mount(project, volume))
        except errors.Refusal:
            # The conversion refuses it.
            continue
        is_ours = f"{folder}/".startswith(f"{_OURS}/")
        exists = homes.is_of_every_host(folder) and not folder.startswith("/tmp/")
        if folder in known or is_ours or exists:
            continue
        known.add(folder)
        reason = (
            f"prevents tasks from starting on a host without {folder}, such as a new host. "
            "Use a named volume without driver_opts, which can be on the data disk and in "
            f"backups, or create the path with {wording.spell('the setting hostConfig')}"
        )
        project.warn(path, reason)


def is_for_data(volume: dict[str, Any], tree: file_trees.Tree) -> bool:
    """True if a mounted local path is a folder that has no files in a fresh clone."""
    source: model.LocalPath = volume["source"]
    if source.written.startswith("~"):
        # The way from the project to a home differs from machine to machine.
        return False

    folder = pathlib.Path(source)
    if folder in tree:
        return tree.is_folder(folder) and tree.is_empty(folder)
    if not os.path.exists(folder):
        names = (folder.name, posixpath.basename(volume.get("target", "")))
        is_file = any(map(_FILE_NAME.fullmatch, names))
        return source.written.endswith("/") or not is_file
    if not os.path.isdir(folder):
        return False
    file = volume["place"].document.file
    return local_folders.is_empty(folder) or local_folders.is_ignored(folder, file)


def make_key(project: model.Project, folder: pathlib.Path) -> str:
    """Return the key of a folder's volume, which depends only on the folder's path."""
    relative = os.path.relpath(folder, project.directory)
    words = re.findall(r"[A-Za-z0-9_-]+", relative)
    key = ".".join(["folder", *words])
    if not _PLAIN_PATH.fullmatch(relative):
        # No plain path leads to two dots.
        digest = hashlib.sha256(os.fsencode(relative)).hexdigest()[:8]
        key = f"{key[:100]}..{digest}"
    return key


def _declare_volume(
    project: model.Project,
    path: errors.Path,
    folder: pathlib.Path,
    is_harmless: bool,
) -> str:
    """Add the volume that stands for a folder, and return its key."""
    relative = os.path.relpath(folder, project.directory)
    key = make_key(project, folder)
    name = f"{project.stack}_{key}"
    for other in project.volumes:
        if other == key or project.object_name("volumes", other) == name:
            text = (
                f"would become the volume {name}, which volumes.{other} declares. "
                "Mount that volume instead, or rename it."
            )
            raise project.refuse(path, text)
    project.volumes[key] = {}
    project.tree.note_data_folder(folder)
    reason = (
        f"becomes the named volume {name}. "
        f"Files in the local folder {local_folders.decode(relative)} are not copied to it"
    )
    project.warn(path, reason, is_harmless)
    return key


def check_nesting(
    project: model.Project,
    path: errors.Path,
    source: pathlib.Path,
    data: Mapping[pathlib.Path, str],
) -> None:
    """Warn of a folder for data inside another, and refuse other mounts that overlap one."""
    for folder, key in data.items():
        is_inside = folder in source.parents
        name = local_folders.join_names([folder], project.directory)
        volume = project.object_name("volumes", key)
        other = f"{name}, which becomes the volume {volume}"
        if source in data and is_inside and _is_separate(project, folder, source, data):
            project.warn(path, f"does not share its files with the folder {other}")
        elif source not in data and (is_inside or source in folder.parents):
            raise errors.Refusal(
                f"must not overlap the folder {other}. "
                "Put the two side by side, or mount the same folder."
            )


def _is_separate(
    project: model.Project,
    outer: pathlib.Path,
    inner: pathlib.Path,
    data: Mapping[pathlib.Path, str],
) -> bool:
    """True if a service mounts the outer data folder without the inner one in its place."""
    for service in project.services.values():
        sources = {}
        for volume in service.get("volumes", []):
            # Some mounts already have the key of their volume as their source.
            source = volume.get("source", "")
            target = pathlib.PurePosixPath(volume.get("target", ""))
            sources[target] = data.get(pathlib.Path(source), source)
        for target, source in sources.items():
            nested = sources.get(target / inner.relative_to(outer))
            if source == data[outer] and nested != data[inner]:
                return True
    return False

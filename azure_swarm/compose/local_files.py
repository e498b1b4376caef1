"""Brings files of this machine to the nodes.

`./nginx.conf:/etc/nginx/nginx.conf:ro` names a file that is here, while its container
runs on a node. So the content travels as a config, and a change of it updates the
service. A folder becomes a config for each of its files, in an empty folder of the
container. A folder for data, such as `./data:/data`, becomes a named volume. Images are
built here, so their files only have to exist.

The same commit must make the same service on every machine. So a file's mode is the
one that git knows, what editors and systems leave in a folder stays behind, and a folder
for data may be missing, or full of files that git ignores.
"""

import fnmatch
import hashlib
import os
import pathlib
import posixpath
import re
import stat
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import user_files
from azure_swarm.compose import container_specs, conversion, errors, model, sections
from azure_swarm.engine_api import homes

_MOST_FILES = 50
_NAME_LENGTH = 12
_LEFTOVERS = (
    # macOS and Windows
    ".DS_Store",
    "._*",
    "Thumbs.db",
    "[Dd]esktop.ini",
    "*:Zone.Identifier",
    # Editors and Python
    "*~",
    ".*.sw[a-p]",
    "#*#",
    ".#*",
    "*.kate-swp",
    "__pycache__",
)
_LEFTOVER = re.compile("|".join(map(fnmatch.translate, _LEFTOVERS)))
# Files that keep an empty folder in git.
_PLACEHOLDERS = (".gitignore", ".gitkeep", ".keep")
# A key may follow its certificate in the same file.
_PRIVATE_KEY = re.compile(rb"^-----BEGIN [A-Z0-9 ]*PRIVATE KEY", re.MULTILINE)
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
_ADD_READ_ONLY = "add :ro (read_only: true in the long form)"


def attach(project: model.Project) -> None:
    """Replace the mounts of local files by configs, and of folders for data by volumes.

    Refuse files that cannot travel as configs, and builds whose files are missing.
    Warn of folders that the nodes must have.
    """
    _warn_of_host_folders(project)
    data: dict[pathlib.Path, str] = {}
    for path, volume in _list_mounts(project):
        if _is_for_data(project, path, volume):
            folder = pathlib.Path(volume["source"])
            if folder not in data:
                data[folder] = _declare_volume(project, path, folder)

    for name, service in project.services.items():
        if "build" in service:
            build = service["build"]
            context = pathlib.Path(build["context"])
            if "dockerfile_inline" in build:
                wanted = "a folder"
                exists = os.path.isdir(context)
            else:
                dockerfile = build.get("dockerfile", "Dockerfile")
                wanted = f"a folder with the file {dockerfile}"
                exists = user_files.is_file(context / dockerfile)
            if not exists:
                text = f"must be {wanted}; got '{build['context']}'."
                raise project.refuse(("services", name, "build", "context"), text)

        volumes = []
        for index, volume in enumerate(service.get("volumes", [])):
            if not isinstance(volume.get("source"), model.LocalPath):
                volumes.append(volume)
                continue
            path = ("services", name, "volumes", index)
            try:
                volumes += _replace_mount(project, path, service, volume, data)
            except errors.Refusal as refusal:
                raise project.refuse(path, refusal.text) from refusal
        service["volumes"] = volumes

    for key, volume in project.volumes.items():
        device = volume.get("driver_opts", {}).get("device")
        if isinstance(device, model.LocalPath):
            text = (
                "must be an absolute path, "
                "since the folder is on the nodes and not beside this file."
            )
            raise project.refuse(("volumes", key, "driver_opts", "device"), text)


def is_leftover(name: str) -> bool:
    """True for a file or folder that an editor or a system writes by itself."""
    return _LEFTOVER.fullmatch(name) is not None


def _list_mounts(project: model.Project) -> list[tuple[errors.Path, dict[str, Any]]]:
    """List the volumes of all services, each with its path."""
    mounts: list[tuple[errors.Path, dict[str, Any]]] = []
    for name, service in project.services.items():
        for index, volume in enumerate(service.get("volumes", [])):
            mounts.append((("services", name, "volumes", index), volume))
    return mounts


def _warn_of_host_folders(project: model.Project) -> None:
    """Warn once of each mounted path of the hosts that does not come with a new one."""
    known = {"", *_STANDARD}
    for path, volume in _list_mounts(project):
        if isinstance(volume.get("source"), model.LocalPath):
            continue
        try:
            folder = homes.find_folder(container_specs.make_mount(project, volume))
        except errors.Refusal:
            # The conversion refuses it.
            continue
        is_ours = f"{folder}/".startswith(f"{_OURS}/")
        if folder in known or is_ours or homes.is_of_every_host(folder):
            continue
        known.add(folder)
        reason = (
            f"starts no task on a host without {folder}, such as a new one; use a named "
            "volume without driver_opts, which can be on the disk for volumes and in "
            "backups, or create the path with hostConfig (docs/host-config.md)"
        )
        project.warn(path, reason)


def _is_for_data(
    project: model.Project,
    path: errors.Path,
    volume: dict[str, Any],
) -> bool:
    """True for a writable mount of a local folder that a fresh clone has no files in."""
    source = volume.get("source")
    if not isinstance(source, model.LocalPath) or volume.get("read_only"):
        return False
    if source.written.startswith("~"):
        # The way from the project to a home differs from machine to machine.
        return False

    folder = pathlib.Path(source)
    if not os.path.exists(folder):
        names = (folder.name, posixpath.basename(volume.get("target", "")))
        is_file = any(map(_FILE_NAME.fullmatch, names))
        return source.written.endswith("/") or not is_file
    if not os.path.isdir(folder):
        return False
    file, _ = project.locate(project.get_written(path))
    return _is_empty(folder) or _is_ignored(folder, pathlib.Path(file))


def _is_empty(folder: pathlib.Path) -> bool:
    """True if a folder shows no files with content, except placeholders."""
    files = filter(user_files.is_file, _find_entries(folder))
    return all(file.name in _PLACEHOLDERS or not file.stat().st_size for file in files)


def _is_ignored(folder: pathlib.Path, compose_file: pathlib.Path) -> bool:
    """True if git ignores all files in a folder, except placeholders.

    That says nothing if it ignores the compose file as well.
    """
    if not _ask_git(compose_file):
        return False
    kept = _ask_git(folder)
    if kept is None:
        return False
    for file in kept:
        is_placeholder = file.name in _PLACEHOLDERS or is_leftover(file.name)
        is_blank = user_files.is_file(file) and not file.stat().st_size
        if not is_placeholder and not is_blank:
            return False
    return True


def _ask_git(path: pathlib.Path) -> list[pathlib.Path] | None:
    """List the files at a path that git does not ignore; None without git or repository."""
    # Imported here because most files do not need it, and imports take most of the time.
    import subprocess

    # A repository could name a program as its monitor.
    git = ["git", "--literal-pathspecs", "-c", "core.fsmonitor=false"]
    listing = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    command = [*git, *listing, "--", path.name]
    try:
        done = subprocess.run(command, cwd=path.parent, capture_output=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        return None
    return [path.parent / name for name in os.fsdecode(done.stdout).split("\0") if name]


def _declare_volume(
    project: model.Project,
    path: errors.Path,
    folder: pathlib.Path,
) -> str:
    """Add the volume that stands for a folder, and return its key.

    The key depends on the folder's path alone: a volume with another name starts empty.
    """
    relative = os.path.relpath(folder, project.directory)
    words = re.findall(r"[A-Za-z0-9_-]+", relative)
    key = ".".join(["folder", *words])
    if not _PLAIN_PATH.fullmatch(relative):
        # No plain path leads to two dots.
        digest = hashlib.sha256(os.fsencode(relative)).hexdigest()[:8]
        key = f"{key[:100]}..{digest}"

    name = f"{project.stack}_{key}"
    for other in project.volumes:
        if other == key or project.object_name("volumes", other) == name:
            text = (
                f"would become the volume {name}, which volumes.{other} declares; "
                "mount that volume instead, or rename it."
            )
            raise project.refuse(path, text)
    project.volumes[key] = {}
    reason = (
        f"becomes the named volume {name}, "
        f"and nothing in the folder {_decode(relative)} of this machine travels"
    )
    project.warn(path, reason)
    return key


def _check_nesting(
    project: model.Project,
    path: errors.Path,
    source: pathlib.Path,
    data: Mapping[pathlib.Path, str],
) -> None:
    """Warn of a folder for data inside another, and refuse other mounts that overlap one."""
    for folder, key in data.items():
        is_inside = folder in source.parents
        other = f"{_join_names([folder], project.directory)}, which becomes the volume "
        other += project.object_name("volumes", key)
        if source in data and is_inside:
            project.warn(path, f"does not share its files with the folder {other}")
        elif source not in data and (is_inside or source in folder.parents):
            raise errors.Refusal(
                f"must not overlap the folder {other}; "
                "put the two side by side, or mount the same folder."
            )


def _replace_mount(
    project: model.Project,
    path: errors.Path,
    service: dict[str, Any],
    volume: dict[str, Any],
    data: Mapping[pathlib.Path, str],
) -> list[dict[str, Any]]:
    """Add a mount's files to a service's configs; return the volumes that remain.

    `data` has the keys of the volumes that stand for folders.
    """
    source = pathlib.Path(volume["source"])
    written = volume["source"].written
    try:
        sections.check_inside(source, project.directory, project.options, written)
    except errors.Refusal as refusal:
        if not written.startswith("~"):
            raise
        raise errors.Refusal(
            "must be a named volume for data, or else a path beside this file, "
            "since ~ is your home on this machine, from which nothing travels "
            f"{sections.UNLESS_ALLOWED}; got {errors.show(written)}."
        ) from refusal
    if not volume.get("target"):
        raise errors.Refusal("must have a target, since its type is bind.")

    _check_nesting(project, path, source, data)
    if source in data:
        named = volume | {"type": "volume", "source": data[source]}
        named.pop("bind", None)
        return [named]

    if not os.path.exists(source):
        raise errors.Refusal(
            "must name a file or folder that exists, or a named volume for data; "
            f"{source} does not exist."
        )

    is_file = user_files.is_file(source)
    if not is_file:
        _check_folder(project, path, volume)
    elif not volume.get("read_only"):
        reason = (
            "is mounted read-only, since the nodes only get a copy of the file; "
            f"{_ADD_READ_ONLY}, or use a named volume if the container writes to it"
        )
        project.warn(path, reason)

    files = [source] if is_file else _list_files(project, path, source)
    configs = []
    for file in files:
        relative = _decode(file.relative_to(source))
        target = posixpath.normpath(posixpath.join(volume["target"], relative))
        # Git knows only whether the owner may execute a file; the rest is the umask's.
        mode = 0o755 if file.stat().st_mode & stat.S_IXUSR else 0o644
        key = _declare_config(project, file)
        configs.append({"source": key, "target": target, "mode": mode})
    service["configs"] = [*service.get("configs", []), *configs]

    if keys := list(filter(_has_private_key, files)):
        reason = (
            f"has a private key in {_join_names(keys, project.directory)}, which "
            "travels as a config, readable in the state and by every user of the "
            "container; list it under secrets, with target, uid and mode: 0400"
        )
        project.warn(path, reason)

    if is_file:
        return []
    return [{"type": "tmpfs", "target": volume["target"], "place": volume["place"]}]


def _check_folder(
    project: model.Project,
    path: errors.Path,
    volume: dict[str, Any],
) -> None:
    """Refuse a folder that is to be written to, and warn of one that seems to be."""
    folder = pathlib.Path(volume["source"])
    is_empty = _is_empty(folder)

    if not volume.get("read_only"):
        if is_empty:
            raise errors.Refusal(
                "must be a named volume, since the nodes cannot write to this "
                f"machine; got the empty folder {folder}."
            )
        raise errors.Refusal(
            f"must be read-only, since the nodes only get a copy of {folder}; "
            f"use a named volume for data, or else {_ADD_READ_ONLY}."
        )
    if is_empty:
        # The mount stays writable: a change would restart tasks, and so lose that data.
        reason = (
            "is an empty folder in memory, and what the container writes there "
            "is lost when the task ends; use a named volume for data"
        )
        project.warn(path, reason)


def _find_entries(folder: pathlib.Path) -> Iterator[pathlib.Path]:
    """Find all that is in a folder, except leftovers and the content of linked folders."""
    for entry in folder.rglob("*"):
        if not any(map(is_leftover, entry.relative_to(folder).parts)):
            yield entry


def _list_files(
    project: model.Project,
    path: errors.Path,
    folder: pathlib.Path,
) -> list[pathlib.Path]:
    """List the files of a folder that travel, and warn of those that may surprise."""
    files = []
    empty = []
    links = []
    for entry in sorted(_find_entries(folder)):
        is_file = user_files.is_file(entry)
        if is_file and entry.stat().st_size:
            files.append(entry)
        elif is_file:
            empty.append(entry)
        elif os.path.islink(entry):
            links.append(entry)

    if len(files) > _MOST_FILES:
        text = f"must have at most {_MOST_FILES} files; {folder} has {len(files)}."
        raise errors.Refusal(text)
    for missing, why in (
        (empty, "an empty file cannot travel"),
        (links, "a link travels only if it leads to a file"),
    ):
        if missing:
            names = _join_names(missing, folder)
            project.warn(path, f"is mounted without {names}: {why}")

    root = project.directory.resolve()
    outside = [file for file in files if not file.resolve().is_relative_to(root)]
    if outside and not project.options.allow_outside:
        reason = (
            f"takes {_join_names(outside, folder)} from outside the project; "
            f"a link should stay inside {project.directory}, {sections.UNLESS_ALLOWED}"
        )
        project.warn(path, reason)
    return files


def _has_private_key(file: pathlib.Path) -> bool:
    """True if a file has a private key in the format of PEM or OpenSSH."""
    try:
        return _PRIVATE_KEY.search(user_files.read(file)) is not None
    except OSError:
        # The conversion refuses a file that cannot be read.
        return False


def _declare_config(project: model.Project, file: pathlib.Path) -> str:
    """Add the config with the content of a file, and return its key."""
    size = file.stat().st_size
    limit = conversion.MAXIMUM_DATA["configs"]
    if not 1 <= size <= limit:
        advice = "put it into the image" if size else "put a line into it"
        raise errors.Refusal(
            f"must have files of 1 to {limit} bytes, since they travel as configs; "
            f"{file} has {size}, so {advice}, or use a named volume for data."
        )

    # The key is short, and its hash tells it from that of any other file.
    name = re.sub(r"[^A-Za-z0-9]+", "-", file.name)
    name = name.strip("-")[:_NAME_LENGTH]
    path = os.path.relpath(file, project.directory)
    digest = hashlib.sha256(os.fsencode(path)).hexdigest()[:8]
    key = f"{name}-{digest}" if name else digest
    project.configs[key] = {"file": str(file)}
    return key


def _join_names(files: list[pathlib.Path], folder: pathlib.Path) -> str:
    """Return the paths of files from a folder, for a message."""
    return ", ".join(_decode(os.path.relpath(file, folder)) for file in files)


def _decode(path: pathlib.Path | str) -> str:
    """Return a path as UTF-8 reads it, whatever the locale."""
    return os.fsencode(path).decode(errors="replace")

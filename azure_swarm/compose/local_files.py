"""Brings files of this machine to the nodes.

`./nginx.conf:/etc/nginx/nginx.conf:ro` names a file that is here, while its container
runs on a node. So the content travels as a config, and a change of it updates the
service. A folder becomes a config for each of its files, in an empty folder of the
container. Images are built here, so their files only have to exist.

The same commit must make the same service on every machine. So a file's mode is the
one that git knows, and what editors and systems leave in a folder stays behind.
"""

import hashlib
import itertools
import os
import pathlib
import posixpath
import re
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import lookups, wording
from azure_swarm.compose import (
    aliases,
    conversion,
    data_folders,
    dockerfile_copies,
    dockerignore,
    env_files,
    errors,
    health_checks,
    local_folders,
    model,
    sections,
    short_syntax,
)
from azure_swarm.engine_api import ApiObject, Service, mounts

MOST_FILES = 50
_NAME_LENGTH = 12
# A key may follow its certificate in the same file.
_PRIVATE_KEY = re.compile(rb"^-----BEGIN [A-Z0-9 ]*PRIVATE KEY", re.MULTILINE)
_FIRST_START_SCRIPTS = "/docker-entrypoint-initdb.d/"
_ADD_READ_ONLY = "add :ro (read_only: true in the long form)"
_USE_IMAGE = (
    "let the service's Dockerfile COPY the files into the image, and remove the mount. "
    "To keep it for development, remove it in an override file with "
    "'volumes: !override [...]', which lists only the other mounts."
)


def attach(
    project: model.Project,
    deployed: data_folders.Deployed = lambda _name: (),
) -> None:
    """Replace the mounts of local files by configs, and of folders for data by volumes.

    Refuse files that cannot travel as configs, and builds whose files are missing.
    Warn of folders that the nodes must have, and of private files that builds get. A mount
    that is already `deployed` keeps its meaning.
    """
    data_folders.warn_of_host_folders(project)
    data = data_folders.declare_volumes(project, deployed)

    for name, service in project.services.items():
        # Nothing is built from an archive, whose build contexts may have moved since.
        if "build" in service and not project.tree.has_archive:
            build = service["build"]
            context = pathlib.Path(build["context"])
            if "dockerfile_inline" in build:
                wanted = "a folder"
                exists = os.path.isdir(context)
            else:
                dockerfile = project.tree.choose_dockerfile(build)
                wanted = f"a folder with the file {dockerfile}"
                exists = os.path.isfile(context / dockerfile)
            if not exists:
                text = f"must be {wanted}; got '{build['context']}'."
                raise project.refuse(("services", name, "build", "context"), text)

        volumes = []
        specs = deployed(f"{project.stack}_{name}")
        for index, volume in enumerate(service.get("volumes", [])):
            path = ("services", name, "volumes", index)
            if short_syntax.mounts_windows_path(volume):
                _report_windows_path(project, path, volume["source"], specs)
            if not isinstance(volume.get("source"), model.LocalPath):
                volumes.append(volume)
                continue
            try:
                volumes += _replace_mount(project, path, service, volume, data, specs)
                _require_submodules(project, volume, specs)
            except errors.Refusal as refusal:
                raise project.refuse(path, refusal.text, refusal.missing) from refusal
        service["volumes"] = volumes
    data_folders.keep_owners(project, data.values(), deployed)
    dockerignore.warn_of_private_files(project)
    dockerfile_copies.warn_of_outdated(project)
    health_checks.warn_of_inherited(project)
    aliases.exempt_jobs(project, deployed)

    for key, volume in project.volumes.items():
        device = volume.get("driver_opts", {}).get("device")
        if isinstance(device, model.LocalPath):
            text = (
                "must be an absolute path, "
                "since the folder is on the nodes and not beside this file."
            )
            raise project.refuse(("volumes", key, "driver_opts", "device"), text)


def _report_windows_path(
    project: model.Project,
    path: errors.Path,
    source: str,
    deployed: Sequence[ApiObject],
) -> None:
    """Refuse a new mount of a Windows path, and warn of a deployed mount."""
    reason = (
        f"must not mount the Windows path {source}, since the hosts run Linux. Use a named "
        "volume for data, or a path beside this file for code or configuration"
    )
    existing = [mount for spec in deployed for mount in mounts.index(spec).values()]
    if all(mount.get("Source") != source for mount in existing):
        raise project.refuse(path, f"{reason}.")
    project.warn(path, reason)


def _require_submodules(
    project: model.Project, volume: dict[str, Any], deployed: Sequence[ApiObject]
) -> None:
    """Refuse a mount with an empty submodule, whose files would silently be missing."""
    target = posixpath.normpath(volume.get("target", ""))
    is_volume = any(target in mounts.index(spec) for spec in deployed)
    if is_volume or pathlib.Path(volume["source"]) in project.tree:
        return
    source = pathlib.Path(os.path.realpath(volume["source"]))
    for submodule in lookups.list_nearby_submodules(source):
        overlaps = source.is_relative_to(submodule) or submodule.is_relative_to(source)
        if overlaps and local_folders.is_unfetched(submodule):
            raise errors.Refusal(
                f"mounts {local_folders.describe_unfetched(submodule)}"
            )


def _replace_mount(
    project: model.Project,
    path: errors.Path,
    service: dict[str, Any],
    volume: dict[str, Any],
    data: Mapping[pathlib.Path, str],
    deployed: Sequence[ApiObject],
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
        raise errors.OutsideProject(
            "must be a named volume for data, or a path beside this file for code or "
            "configuration, since ~ is your home directory on this machine, "
            f"from which no files are deployed {wording.spell(sections.UNLESS_ALLOWED)}; "
            f"got {errors.show(written)}."
        ) from refusal
    if not volume.get("target"):
        raise errors.Refusal("must have a target, since its type is bind.")

    # A socket cannot be copied either.
    tree = project.tree
    is_folder = tree.exists(source) and not tree.is_file(source)
    if is_folder and source not in data and not volume.get("read_only"):
        raise errors.Refusal(_explain_writable_folder(project, source))
    data_folders.check_nesting(project, path, source, data)
    if source in data:
        named = volume | {"type": "volume", "source": data[source]}
        named.pop("bind", None)
        return [named]

    stored = project.options.stored
    if source not in stored and not tree.exists(source):
        if env_files.is_excused(source, project.options.environment):
            return []
        is_env_file = any(use.file == source for use in project.env_uses)
        text = (
            "must name a file or folder that exists, or a named volume for data; "
            f"{source} does not exist."
        )
        if not is_env_file and data_folders.is_for_data(volume, tree):
            text += " For an empty folder, commit a file .gitkeep in it."
        raise errors.Refusal(
            text, missing=("env_file", str(source)) if is_env_file else None
        )

    is_file = stored.exists(source)
    # Making a deployed tmpfs read-only would restart the tasks, and so discard their files.
    is_writable = any(_has_writable_tmpfs(spec, volume["target"]) for spec in deployed)
    if not is_file and tree.is_empty(source):
        effect = "is lost when the task ends" if is_writable else "is rejected"
        reason = (
            "is an empty folder in memory, and anything that the container writes "
            f"there {effect}. Use a named volume for data"
        )
        project.warn(path, reason)
    elif is_file and not volume.get("read_only"):
        reason = (
            "is mounted read-only, since the nodes only get a copy of the file, so writes "
            f"are not kept. If the service only reads it, {_ADD_READ_ONLY}. "
            "Otherwise keep the file in a named volume"
        )
        project.warn(path, reason)

    files = [source] if is_file else _list_files(project, path, source)
    configs = []
    for file in files:
        relative = local_folders.decode(file.relative_to(source))
        target = posixpath.normpath(posixpath.join(volume["target"], relative))
        mode = 0o755 if file not in stored and tree.is_executable(file) else 0o644
        key = _declare_config(project, file)
        configs.append({"source": key, "target": target, "mode": mode})
    service["configs"] = [*service.get("configs", []), *configs]
    _warn_of_late_scripts(project, path, configs, deployed)

    if keys := [file for file in files if _has_private_key(project, file)]:
        reason = (
            f"has a private key in {local_folders.join_names(keys, project.directory)}, "
            "which is deployed as a config, readable on every manager and by every user of "
            "the container. List it under secrets, with target, uid and mode: 0400"
        )
        project.warn(path, reason)

    if is_file:
        return []
    folder = {"type": "tmpfs", "target": volume["target"], "place": volume["place"]}
    return [folder | {"read_only": not is_writable}]


def _warn_of_late_scripts(
    project: model.Project,
    path: errors.Path,
    configs: Sequence[Mapping[str, Any]],
    deployed: Sequence[ApiObject],
) -> None:
    """Warn if a deployed database gets new files that it would run only at its first start."""
    known = {one["File"]["Name"] for spec in deployed for one in Service(spec).configs}
    targets = [config["target"] for config in configs]
    added = [
        target.removeprefix(_FIRST_START_SCRIPTS)
        for target in targets
        if target.startswith(_FIRST_START_SCRIPTS) and target not in known
    ]
    if deployed and added:
        reason = (
            f"adds {', '.join(added)}, which restarts the database. It runs such files only "
            "while its volume is empty. To avoid the restart, move the new files out of this "
            "mount, and apply them with a migration job"
        )
        project.warn(path, reason)


def _has_writable_tmpfs(spec: ApiObject, target: str) -> bool:
    mount = mounts.index(spec).get(posixpath.normpath(target), {})
    return mount.get("Type") == "tmpfs" and not mount.get("ReadOnly")


def _explain_writable_folder(project: model.Project, folder: pathlib.Path) -> str:
    """Return the refusal of a folder that may hold code, configuration or data."""
    if local_folders.is_empty(folder):
        return (
            "must be a named volume, since the nodes cannot write to this "
            f"machine; got the empty folder {folder}."
        )
    sentences = [
        f"must not be a writable mount of {folder}, since the nodes cannot reach it.",
        f"If it holds code, {_USE_IMAGE}",
        "If it holds data, mount a named volume at the data's folder in every service that "
        "uses it. Local files are not copied to the volume.",
    ]
    # A copy of the whole project would include .env and .git.
    if not project.directory.is_relative_to(folder):
        sentences.append(
            f"If it holds configuration of up to {MOST_FILES} files, {_ADD_READ_ONLY}."
        )
    return " ".join(sentences)


def fits_configs(path: pathlib.Path) -> bool:
    """True if the number and sizes of a path's files allow deploying them as configs."""
    entries = itertools.chain([path], local_folders.find_entries(path))
    found = filter(os.path.isfile, entries)
    files = list(itertools.islice(found, MOST_FILES + 1))
    return len(files) <= MOST_FILES and all(
        0 < file.stat().st_size <= conversion.MAXIMUM_DATA["configs"]
        for file in files
        # A folder is deployed without its empty files, which Python packages need.
        if file.stat().st_size or file == path or file.suffix == ".py"
    )


def _list_files(
    project: model.Project,
    path: errors.Path,
    folder: pathlib.Path,
) -> list[pathlib.Path]:
    """List the files of a folder that travel, and warn of those that may surprise."""
    files = []
    empty = []
    links = []
    stored = project.options.stored
    entries = set(project.tree.find_entries(folder))
    entries |= {
        file for file in project.env_files if file in stored and folder in file.parents
    }
    for entry in sorted(entries):
        is_file = stored.exists(entry)
        if is_file and stored.read_size(entry):
            files.append(entry)
        elif is_file:
            empty.append(entry)
        elif os.path.islink(entry):
            links.append(entry)

    if len(files) > MOST_FILES:
        raise errors.Refusal(
            f"must not mount {folder}, since it has {len(files)} files, and only "
            f"{MOST_FILES} can be copied to the nodes. Instead, {_USE_IMAGE}"
        )
    for missing, why in (
        (empty, "an empty file cannot be deployed as a config"),
        (links, "a symbolic link is deployed only if it points to a file"),
    ):
        if missing:
            names = local_folders.join_names(missing, folder)
            is_harmless = all(map(local_folders.is_placeholder, missing))
            project.warn(path, f"is mounted without {names}: {why}", is_harmless)

    root = project.directory.resolve()
    outside = [file for file in files if not file.resolve().is_relative_to(root)]
    if outside and not project.options.allow_outside:
        reason = (
            f"takes {local_folders.join_names(outside, folder)} from outside the project. "
            f"A symbolic link should stay inside {project.directory}, "
            f"{wording.spell(sections.UNLESS_ALLOWED)}"
        )
        project.warn(path, reason)
    project.tree.mounted_folders[folder] = files
    return files


def _has_private_key(project: model.Project, file: pathlib.Path) -> bool:
    """True if a file has a private key in the format of PEM or OpenSSH."""
    try:
        return _PRIVATE_KEY.search(project.tree.read(file)) is not None
    except OSError:
        # The conversion refuses a file that cannot be read.
        return False


def _declare_config(project: model.Project, file: pathlib.Path) -> str:
    """Add the config with the content of a file, and return its key."""
    size = project.options.stored.read_size(file)
    limit = conversion.MAXIMUM_DATA["configs"]
    if not 1 <= size <= limit:
        advice = "put it into the image" if size else "put a line into it"
        raise errors.Refusal(
            f"must have files of 1 to {limit} bytes, since they are deployed as configs; "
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

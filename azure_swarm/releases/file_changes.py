"""Compares a checkout with the files that an application was deployed or released with.

All paths in hashes and results are relative to the project's folder.
"""

import os
import pathlib
import shlex
from collections.abc import Iterable, Mapping, Sequence

from azure_swarm import compose, lookups
from azure_swarm.compose import env_sources, file_trees, local_folders, model
from azure_swarm.releases import origins

_UNHASHED = ""
"""Stands for a mounted folder, or for a private file in one."""
UNCOMMITTED = "uncommitted"
"""Stands for an env file that git does not track. It has changed once it is committed."""
REQUIRED = "required"
"""Stands for a Dockerfile. It has changed only if it is missing."""


def hash_mounted(
    files: Mapping[pathlib.Path, file_trees.File],
    folders: Mapping[pathlib.Path, Sequence[pathlib.Path]],
) -> dict[str, str]:
    """Return `Origin.mounted` for some files, and for the entries of each mounted folder."""
    hashes: dict[str, str] = {}
    for folder, entries in folders.items():
        hashes |= dict.fromkeys(map(os.path.relpath, [folder, *entries]), _UNHASHED)
    return hashes | {os.path.relpath(path): _hash(files[path]) for path in files}


def _hash(file: file_trees.File) -> str:
    return origins.hash_content(file.content) + ("+x" if file.is_executable else "")


def list_changed(origin: origins.Origin, project: pathlib.Path) -> list[str]:
    """List the recorded files that a checkout has edited or removed, and new mounted files."""
    compose_files = origins.hash_files(project, [project / one for one in origin.files])
    changed = {path for path, _ in origin.files.items() - compose_files.items()}
    for path, recorded in origin.mounted.items():
        place = file_trees.locate(project / path)
        if recorded == _UNHASHED:
            added = filter(_has_content, local_folders.find_entries(place))
            names = {os.path.relpath(file, project) for file in added}
            changed |= names - origin.mounted.keys()
        elif not _matches(place, recorded):
            changed.add(path)
    return sorted(changed)


def _matches(path: pathlib.Path, recorded: str) -> bool:
    if recorded == REQUIRED:
        return os.path.isfile(path)
    if recorded == UNCOMMITTED:
        return not (os.path.isfile(path) and lookups.is_tracked(path))
    tree = file_trees.Tree()
    try:
        file = file_trees.File(tree.read(path), tree.is_executable(path))
    except OSError:
        return False
    return _hash(file) == recorded


def _has_content(path: pathlib.Path) -> bool:
    """True for a file that a mounted folder would deploy."""
    return os.path.isfile(path) and path.stat().st_size > 0


def list_inputs(project: compose.Project) -> list[pathlib.Path]:
    """List the local files and folders that a loaded project would deploy, except its secrets."""
    paths = [document.file for document in project.files]
    paths += [use.file for use in project.env_uses if use.exists]
    paths += [
        pathlib.Path(one["file"]) for one in project.configs.values() if "file" in one
    ]
    for service in project.services.values():
        for volume in service["volumes"]:
            source = volume.get("source")
            if isinstance(source, model.LocalPath) and (
                volume.get("read_only") or os.path.isfile(source)
            ):
                paths.append(pathlib.Path(source))
    local = [path for path in paths if path not in project.options.stored]
    return sorted(set(map(file_trees.locate, local)))


def find_repository(folder: pathlib.Path) -> pathlib.Path | None:
    """Return the top folder of the git checkout that contains a folder."""
    output = lookups.git(folder, "rev-parse", "--show-toplevel")
    return pathlib.Path(os.fsdecode(output).rstrip("\n")) if output else None


def show(paths: Iterable[str], project: pathlib.Path) -> list[str]:
    """Return paths as users type them."""
    return [local_folders.decode(env_sources.show(project / path)) for path in paths]


def advise_restoring(
    origin: origins.Origin, paths: Sequence[str], project: pathlib.Path
) -> str:
    """Return a clause on how to restore some of an origin's files, and nothing else.

    Checking out the commit would also bring back its secrets and its operators.
    """
    commit = origin.files_commit or origin.commit
    first = project / next(iter(origin.files), paths[0])
    own = find_repository(project)
    top = find_repository(first.parent) or own
    if not (commit and top):
        return "undo these edits"
    place = [] if top == own else ["-C", env_sources.show(top)]
    # With `:/`, the command works in any folder of the repository.
    names = [f":/{os.path.relpath(project / path, top)}" for path in paths]
    command = shlex.join(
        ["git", *place, "restore", f"--source={commit[:10]}", "--", *names]
    )
    caution = ", and repeat any edit that was uncommitted then" if origin.dirty else ""
    return f"run '{command}'{caution}"

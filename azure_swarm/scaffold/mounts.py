"""Replaces the mounts of local folders, which the hosts of a swarm do not have."""

import dataclasses
import enum
import itertools
import os
import pathlib
import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import compose
from azure_swarm.compose import (
    conversion,
    dockerfiles,
    local_files,
    local_folders,
    model,
)
from azure_swarm.engine_api import homes
from azure_swarm.scaffold import choices, ignores, images, override
from azure_swarm.scaffold.override import Entry

_Volume = dict[str, Any]
_DATA_NAME = re.compile(
    r"uploads?|media(files)?|storage|logs?|backups?|([\w.]+[-_])?data|pgdata"
)
# Frameworks keep uploads in these folders of the source tree.
_UPLOADS = ("storage/app", "storage", "uploads", "public/uploads", "media")
_DEPENDENCIES = re.compile(
    r".*/(\.?bundle|gems|\.m2|\.gradle|\.nuget|\.npm|site-packages|obj|bin|packs)(/.*)?"
)
_MANIFESTS = (
    "Dockerfile",
    "Gemfile",
    "composer.json",
    "manage.py",
    "package.json",
    "pom.xml",
    "pyproject.toml",
    "requirements.txt",
)
_HOME = re.compile(r"(^|'source': ')(~|\$\{?(HOME|APPDATA|USERPROFILE)\b)")
_FILE_SUFFIXES = (*images.CODE_SUFFIXES, ".json", ".lock", ".toml")
_SERVER_CODE = (".py", ".rb", ".php", ".ts")


class _Action(enum.Enum):
    """What happens to a mount. Each value is a sentence about a list of mounts."""

    KEEP = ""
    IN_IMAGE = (
        "The image replaces the mount of {}. A release discards files written there."
    )
    COPY = "The build copies {} into the image. A release discards files written there."
    HIDES_IMAGE = (
        "The volume at {} is removed, because it would hide the image's files."
    )
    HOME = "The mount at {} is removed, because it is in the developer's home folder."
    READ_ONLY = "The hosts get a read-only copy of {}."
    DATA = "A volume replaces {}, and starts without the local files."


@dataclasses.dataclass(frozen=True)
class _Choice:
    volume: _Volume
    action: _Action

    @property
    def title(self) -> str:
        """The local path as the file has it, or else the path in the container."""
        if self.action is _Action.HOME:
            return str(self.volume["target"])
        return str(getattr(self.volume.get("source"), "written", self.volume["target"]))


def plan(project: compose.Project, ask: choices.Ask) -> override.Adaptation:
    """Return the entries that remove, copy or replace the services' local mounts."""
    data = _name_data_folders(project, ask)
    adaptation = override.Adaptation()
    by_service = {
        name: _choose_actions(project, name, data) for name in project.services
    }
    for name, chosen in by_service.items():
        if any(choice.action is not _Action.KEEP for choice in chosen):
            adaptation.entries += _list_entries(project, name, chosen, data)
    adaptation.warnings += _list_extended(project, by_service)
    adaptation.warnings += _check_owners(project, by_service, data)
    adaptation.data_folders += data
    adaptation.entries += [Entry(("volumes", key), {}) for key in data.values()]
    return adaptation


def _list_extended(
    project: compose.Project, chosen: Mapping[str, list[_Choice]]
) -> Iterator[str]:
    """Warn of the builds whose Dockerfile the override file repeats."""
    names = []
    for name, own in chosen.items():
        if "build" in project.services[name] and _Action.COPY in [
            each.action for each in own
        ]:
            names.append(name)
    if names:
        yield (
            f"The Dockerfile of {', '.join(names)} does not copy the mounted source code, so "
            "the override file has an extended copy of it, which ignores your later edits. "
            "Check that the image installs the application's dependencies, or the service may "
            "not start. Then move the COPY to your Dockerfile, and delete that copy."
        )


def _check_owners(
    project: compose.Project,
    chosen: Mapping[str, list[_Choice]],
    data: Mapping[pathlib.Path, str],
) -> Iterator[str]:
    """Warn of new volumes that belong to root, because Docker takes the owner from the image."""
    for name, own in chosen.items():
        user = images.find_user(project, name)
        build = dockerfiles.find_build(project, name)
        for choice, folder in itertools.product(own, data):
            source = _find_local(choice.volume)
            if not (user and build and source and folder.is_relative_to(source)):
                continue
            sets_owner = (
                choice.action is _Action.COPY
                or "chown" in images.read_dockerfile(build)
            )
            if not (sets_owner and folder.is_dir()) and not choice.volume.get(
                "read_only"
            ):
                yield (
                    f"Service '{name}' runs as {user}, and may be unable to write to the volume "
                    f"for '{_show_path(project, folder)}'. The image must contain that folder "
                    "with this owner."
                )


def _find_local(volume: _Volume) -> pathlib.Path | None:
    source = volume.get("source")
    is_local = isinstance(source, model.LocalPath) and not source.written.startswith(
        "~"
    )
    return pathlib.Path(str(source)) if is_local else None


def _has_files(project: compose.Project, folder: pathlib.Path) -> bool:
    """True if a path is a folder that has files in a fresh clone."""
    if not os.path.isdir(folder) or local_folders.is_empty(folder):
        return False
    return not local_folders.is_ignored(folder, project.named_files[0].file.absolute())


def _name_data_folders(
    project: compose.Project, ask: choices.Ask
) -> dict[pathlib.Path, str]:
    """Return a volume's key for each data folder that would otherwise be lost or refused."""
    written = {
        folder: volume["target"]
        for service in project.services.values()
        for volume in service["volumes"]
        if (folder := _find_local(volume)) and not volume.get("read_only")
    }
    folders = []
    for folder, target in written.items():
        if not _has_files(project, folder):
            continue
        is_data = _DATA_NAME.fullmatch(posixpath.basename(target))
        if _is_code(project, folder):
            folders += [
                path for path in _list_uploads(project, folder) if path not in written
            ]
        elif is_data or posixpath.dirname(target) == "/var/lib":
            folders.append(folder)

    keys: dict[pathlib.Path, str] = {}
    for folder in dict.fromkeys(folders):
        path = _show_path(project, folder)
        if ask(f"Do services write data to {path}? Keep it in a volume?", True):
            key = "-".join(re.findall(r"[A-Za-z0-9_]+", path)) or "files"
            while key in (*project.volumes, *keys.values()):
                key += "-files"
            keys[folder] = key
    return keys


def _is_code(project: compose.Project, folder: pathlib.Path) -> bool:
    has_manifest = any((folder / name).is_file() for name in _MANIFESTS)
    has_code = any(file.suffix in _SERVER_CODE for file in folder.iterdir())
    return has_manifest or has_code or project.directory.is_relative_to(folder)


def _list_uploads(project: compose.Project, code: pathlib.Path) -> list[pathlib.Path]:
    """List the folders in a source tree that are for uploads, by their names and by git."""
    found: list[pathlib.Path] = []
    for path in _UPLOADS:
        folder = code / path
        if os.path.isdir(folder):
            # Django's media folder is for uploads even if it has sample files.
            is_django = path == "media" and (code / "manage.py").exists()
            is_data = (
                is_django or folder.name == "uploads" or not _has_files(project, folder)
            )
        else:
            is_data = "/" not in path and bool(
                ignores.ask_git(code, "check-ignore", f"{path}/")
            )
        if is_data and not any(folder in other.parents for other in found):
            found.append(folder)
    return found


def list_hidden(original: compose.Project, merged: compose.Project) -> Iterator[str]:
    """Warn of the local files that the team has mounted since the override file was written."""
    for name in original.services.keys() & merged.services.keys():
        targets = [volume["target"] for volume in merged.services[name]["volumes"]]
        for choice in _choose_actions(original, name, {}):
            path = _find_local(choice.volume)
            is_needed = choice.action in (_Action.KEEP, _Action.READ_ONLY)
            is_content = path and (path.is_file() or _has_files(original, path))
            if is_needed and is_content and choice.volume["target"] not in targets:
                yield (
                    f"The override file hides the mount of '{choice.title}' in service "
                    f"'{name}'. If the service needs it, add it under 'volumes: !override'."
                )


def _choose_actions(
    project: compose.Project, name: str, data: Mapping[pathlib.Path, str]
) -> list[_Choice]:
    volumes = [
        volume
        for volume in project.services[name]["volumes"]
        if volume["place"].key == "volumes"
    ]
    chosen = [
        _Choice(item, _choose_action(project, name, item, data)) for item in volumes
    ]
    if not any(choice.action in (_Action.IN_IMAGE, _Action.COPY) for choice in chosen):
        return chosen
    return [
        _Choice(choice.volume, _Action.HIDES_IMAGE)
        if choice.action is _Action.KEEP and _holds_dependencies(project, choice.volume)
        else choice
        for choice in chosen
    ]


def _choose_action(
    project: compose.Project,
    name: str,
    volume: _Volume,
    data: Mapping[pathlib.Path, str],
) -> _Action:
    path = _find_local(volume)
    if path is None:
        return _Action.HOME if _HOME.search(str(_get_written(volume))) else _Action.KEEP
    if path in data:
        return _Action.DATA
    has_files = _has_files(project, path)
    is_file = os.path.isfile(path) and path.suffix in _FILE_SUFFIXES
    if (has_files or is_file) and images.contains(
        project, name, path, volume["target"]
    ):
        return _Action.IN_IMAGE
    if not has_files:
        return _Action.KEEP
    if _is_code(project, path) or not _fits_configs(path):
        return _Action.COPY
    return _Action.KEEP if volume.get("read_only") else _Action.READ_ONLY


def _fits_configs(folder: pathlib.Path) -> bool:
    """True if a folder's files are few and small enough to reach the hosts as configs."""
    found = filter(os.path.isfile, local_folders.find_entries(folder))
    files = list(itertools.islice(found, local_files.MOST_FILES + 1))
    limit = conversion.MAXIMUM_DATA["configs"]
    return len(files) <= local_files.MOST_FILES and all(
        file.stat().st_size <= limit for file in files
    )


def _holds_dependencies(project: compose.Project, volume: _Volume) -> bool:
    """True if a mount keeps packages or build output, and does not pass them to a server."""
    target = volume["target"]
    if os.path.isfile(volume.get("source", "")) or volume.get("source", "")[:1] == "/":
        return _find_local(volume) is not None and homes.is_cache(target)
    others = [
        other["target"]
        for service in project.services.values()
        for other in service["volumes"]
        if volume.get("source") and other.get("source") == volume["source"]
    ]
    is_disposable = homes.is_cache(target) or _DEPENDENCIES.fullmatch(target)
    return (
        volume["type"] == "volume" and bool(is_disposable) and set(others) <= {target}
    )


def _list_entries(
    project: compose.Project,
    name: str,
    chosen: list[_Choice],
    data: Mapping[pathlib.Path, str],
) -> Iterator[Entry]:
    kept: list[object] = []
    titles: dict[_Action, list[str]] = {}
    code = {}
    for choice in chosen:
        volume = choice.volume
        titles.setdefault(choice.action, []).append(choice.title)
        if choice.action is _Action.KEEP:
            kept.append(_write_unchanged(project, volume))
        elif choice.action is _Action.READ_ONLY:
            kept.append(_write(project, volume | {"read_only": True}))
        elif choice.action is _Action.DATA:
            key = data[pathlib.Path(volume["source"])]
            kept.append(_write(project, volume | {"source": key}))
        elif choice.action in (_Action.IN_IMAGE, _Action.COPY):
            code[pathlib.Path(volume["source"])] = volume

    targets = [choice.volume["target"] for choice in chosen]
    for (folder, volume), (inner, key) in itertools.product(code.items(), data.items()):
        target = posixpath.join(volume["target"], os.path.relpath(inner, folder))
        if folder in inner.parents and target not in targets:
            kept.append(_write(project, volume | {"source": key, "target": target}))
            titles.setdefault(_Action.DATA, []).append(_show_path(project, inner))

    sentences = [
        action.value.format(" and ".join(map(repr, titles[action])))
        for action in _Action
        if action in titles and action.value
    ]
    path = ("services", name)
    tag = override.REPLACE if kept else override.RESET
    yield Entry((*path, "volumes"), kept, " ".join(sentences), tag)
    yield from _declare_disposable(project, name, chosen)
    yield from _pass_dotenv(project, name, list(code))
    copies = {
        pathlib.Path(choice.volume["source"]): choice.volume["target"]
        for choice in chosen
        if choice.action is _Action.COPY
    }
    if copies:
        yield from images.add_copies(project, name, copies)


def _declare_disposable(
    project: compose.Project, name: str, chosen: list[_Choice]
) -> Iterator[Entry]:
    """Label the paths of removed volumes, so that no preview takes them for lost data."""
    paths = [
        choice.volume["target"]
        for choice in chosen
        if choice.action is _Action.HIDES_IMAGE
        and not homes.is_cache(choice.volume["target"])
    ]
    if paths:
        labels = project.services[name].get("deploy", {}).get("labels", {})
        value = ",".join(filter(None, [labels.get(homes.EPHEMERAL_LABEL), *paths]))
        path = ("services", name, "deploy", "labels", homes.EPHEMERAL_LABEL)
        yield Entry(path, override.escape(value))


def _pass_dotenv(
    project: compose.Project, name: str, folders: list[pathlib.Path]
) -> Iterator[Entry]:
    """Pass on the `.env` that an application has read from its mounted source tree."""
    if any(use.service == name for use in project.env_uses):
        return
    if dockerfiles.find_build(project, name) is None and not project.services[name].get(
        "command"
    ):
        # A web server such as nginx serves the files, and does not run them.
        return
    for folder in folders:
        if any(folder.glob(".env*")) or (folder / "artisan").exists():
            path = override.escape(_show_path(project, folder / ".env"))
            reason = (
                f"The image does not contain {path}, so the service gets that file's "
                "entries as environment variables."
            )
            value = [{"path": path, "required": False}]
            yield Entry(("services", name, "env_file"), value, reason)
            return


def _write_unchanged(project: compose.Project, volume: _Volume) -> object:
    """Return a mount as the team wrote it, so that its variables and options remain."""
    place: model.Place = volume["place"]
    is_sibling = place.document.file.resolve().parent == project.directory.resolve()
    if _find_local(volume) and not is_sibling:
        # The path is relative to another folder.
        return _write(project, volume)
    return _get_written(volume)


def _get_written(volume: _Volume) -> object:
    place: model.Place = volume["place"]
    return place.document.get(place.path)


def _write(project: compose.Project, volume: _Volume) -> str:
    """Return the short form of a loaded mount that has a source."""
    source = volume["source"]
    target = override.escape(volume["target"])
    if isinstance(source, model.LocalPath):
        source = _show_path(project, pathlib.Path(source))
    mode = ":ro" if volume.get("read_only") else ""
    return f"{override.escape(source)}:{target}{mode}"


def _show_path(project: compose.Project, path: pathlib.Path) -> str:
    relative = os.path.relpath(path, project.directory)
    return relative if relative.startswith("..") or relative == "." else f"./{relative}"

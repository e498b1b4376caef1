"""Reads the files that a proxy mounts, with each value as a label."""

import dataclasses
import pathlib
import posixpath
import tomllib
from collections.abc import Iterator
from typing import Any

from azure_swarm.compose import (
    characters,
    documents,
    errors,
    model,
    secret_texts,
    sections,
)
from azure_swarm.sites import labels

# In the order in which Traefik tries them.
SUFFIXES = (".toml", ".yaml", ".yml")
_FOLDERS = {"configs": "/", "secrets": "/run/secrets"}


@dataclasses.dataclass(frozen=True)
class _Source:
    """What a container has at some path. Without file and content, it is not here."""

    path: errors.Path
    """The key that brings it there."""
    file: pathlib.Path | None = None
    content: str | None = dataclasses.field(default=None, repr=False)


class Files:
    """The files of a proxy, by their paths in its container."""

    def __init__(self, proxy: labels.Service) -> None:
        self.unread: list[str] = []
        """The files and folders that were asked for, and cannot be read."""
        self._proxy = proxy
        self._mounts = dict(_find_mounts(proxy))

    def is_elsewhere(self, name: str) -> bool:
        """True if a path is in a mount whose content is not on this machine."""
        source = self._find_source(self._resolve(name))
        return source is not None and source.file is None and source.content is None

    def read(self, name: str) -> list[labels.Label]:
        """List the values of a file, or none if it cannot be read."""
        return self._parse(name, *self._load(name))

    def read_dynamic(self, name: str) -> list[labels.Label]:
        """List the values of a file of the file provider, which may be a template."""
        file, data = self._load(name)
        if data is None or b"{{" in data:
            is_secret = secret_texts.is_secret(name)
            self.unread.append(errors.show(name) if is_secret else name)
            return []
        return self._parse(name, file, data)

    def list_folder(self, name: str) -> list[str]:
        """List the files for Traefik in a folder and below."""
        folder = self._resolve(name)
        inside = [each for each in self._mounts if each.is_relative_to(folder)]
        tree = self._proxy.project.tree
        found = set()
        for target in {folder, *inside}:
            source = self._find_source(target)
            if source and source.file and tree.is_folder(source.file):
                for file in tree.find_entries(source.file):
                    if file.suffix in SUFFIXES:
                        found.add(target / file.relative_to(source.file))
            elif target.suffix in SUFFIXES or self.is_elsewhere(str(target)):
                found.add(target)
        return sorted(map(str, found or [folder]))

    def _resolve(self, name: str) -> pathlib.PurePosixPath:
        return _join(self._proxy.keys.get("working_dir") or "/", name)

    def _find_source(self, target: pathlib.PurePosixPath) -> _Source | None:
        """Return where a path comes from. Refuse a file that the project may not read."""
        places = [each for each in (target, *target.parents) if each in self._mounts]
        if not places:
            return None
        source = self._mounts[places[0]]
        if source.file is None:
            return source
        project = self._proxy.project
        if not project.tree.exists(source.file):
            return _Source(source.path)

        file = source.file / target.relative_to(places[0])
        try:
            sections.check_inside(file, project.directory, project.options)
        except errors.Refusal as refusal:
            raise project.refuse(source.path, refusal.text) from refusal
        return _Source(source.path, file)

    def _load(self, name: str) -> tuple[pathlib.Path, bytes | None]:
        """Return what messages call a file, and its content if that is here."""
        source = self._find_source(self._resolve(name))
        if source and source.content is not None:
            file, _ = self._proxy.project.locate(source.path)
            shown = pathlib.Path(f"{file} ({errors.dotted(source.path)})")
            return shown, source.content.encode()
        tree = self._proxy.project.tree
        if not source or not source.file or not tree.is_file(source.file):
            return pathlib.Path(name), None
        return source.file, documents.read_bytes(source.file, tree.read)

    def _parse(
        self,
        name: str,
        file: pathlib.Path,
        data: bytes | None,
    ) -> list[labels.Label]:
        if not data:
            return []
        text = characters.decode(data, file)
        is_toml = name.lower().endswith(".toml")
        if is_toml:
            try:
                tree = tomllib.loads(text)
            except (tomllib.TOMLDecodeError, RecursionError) as error:
                raise errors.FileError(file, f"not TOML: {error}.") from error
        else:
            tree, *_ = documents.read_values(data, file, _keep_text) or [{}]

        document = documents.Document(file, text, tree)
        source = self._find_source(self._resolve(name))
        found = []
        for path, written in _flatten(tree, ()):
            value = secret_texts.inherit(written, source and source.content)
            place = (str(file), 0 if is_toml else document.line_of(path))
            key = errors.dotted(path)
            found.append(labels.Label(self._proxy, path, key, value, place))
        return found


def _find_mounts(
    proxy: labels.Service,
) -> Iterator[tuple[pathlib.PurePosixPath, _Source]]:
    """Find the targets of a service's volumes, configs and secrets, with their sources."""
    for index, volume in enumerate(proxy.keys.get("volumes", [])):
        is_local = isinstance(volume.get("source"), model.LocalPath)
        file = pathlib.Path(volume["source"]) if is_local else None
        path: errors.Path = (*proxy.path, "volumes", index)
        yield _join("/", volume.get("target", "")), _Source(path, file)

    for section, folder in _FOLDERS.items():
        for reference in proxy.keys.get(section, []):
            key = reference.get("source", "")
            declared = getattr(proxy.project, section).get(key, {})
            is_secret = secret_texts.list_placeholders(declared.get("content", ""))
            if is_secret or declared.get("external") or declared.get("template_driver"):
                declared = {}
            file = pathlib.Path(declared["file"]) if "file" in declared else None
            source = _Source((section, key), file, declared.get("content"))
            yield _join(folder, reference.get("target") or key), source


def _join(folder: str, name: str) -> pathlib.PurePosixPath:
    return pathlib.PurePosixPath(posixpath.normpath(posixpath.join(folder, name)))


def _keep_text(scalar: str) -> str:
    """Return a scalar of YAML as a label would have it."""
    return "" if scalar in ("null", "~") else scalar


def _flatten(value: Any, path: errors.Path) -> Iterator[tuple[errors.Path, str]]:
    """Find the texts in a value. An empty mapping is an empty text."""
    if isinstance(value, list):
        for index, item in enumerate(value):
            yield from _flatten(item, (*path, index))
    elif isinstance(value, dict) and value:
        for key, item in value.items():
            yield from _flatten(item, (*path, key))
    elif path:
        yield path, "" if value == {} else str(value)

"""Reads one file into sections in long form.

It applies `schema`, and then resolves paths and external objects.
"""

import dataclasses
import os
import pathlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import wording
from azure_swarm.compose import (
    documents,
    errors,
    interpolation,
    model,
    readers,
    schema,
    short_syntax,
)
from azure_swarm.engine_api import homes

UNLESS_ALLOWED = (
    "unless the setting composeAllowOutside or the option --allow-outside is on"
)

_NAME = re.compile(r"[a-zA-Z0-9._-]+$")
_NAME_RULE = "must be a name of letters, digits, dots, dashes and underscores."
_NOT_WITH_EXTERNAL = ("driver", "driver_opts", "labels")
_IGNORED_BY_STACK = frozenset(
    name for name, key in schema.SERVICE.keys.items() if key.stack
)


@dataclasses.dataclass(frozen=True)
class SourceFile:
    """A file with its raw value, which interpolation or inheritance may have changed."""

    document: documents.Document
    value: dict[str, Any]
    directory: pathlib.Path
    """The base of relative paths."""
    root: pathlib.Path
    """The project's directory. Paths may not leave it unless the caller allows that."""
    environment: Mapping[str, str]
    """The variables that interpolation used."""

    def refuse(
        self,
        path: errors.Path,
        text: str,
        missing: errors.Missing = None,
    ) -> errors.KeyRefused:
        """Return the error that refuses a key of this file."""
        place = (str(self.document.file), self.document.line_of(path))
        unset = interpolation.list_unset(self.document.get(path), self.environment)
        return interpolation.refuse(place, errors.Refusal(text, path, missing), unset)


def read(
    source: SourceFile,
    dialect: model.Dialect,
    options: model.Options,
) -> dict[str, model.Section]:
    """Return the sections of a file, with absolute paths.

    Raise a `KeyRefused` if a key has no meaning.
    """
    is_stack = dialect is model.Dialect.STACK
    value = source.value
    services = value.get("services")
    if is_stack and isinstance(services, dict):
        # Leave out the keys that the stack dialect ignores, so that they are not read.
        kept = dict(services)
        for name, service in services.items():
            if isinstance(service, dict):
                kept[name] = {
                    key: item
                    for key, item in service.items()
                    if key not in _IGNORED_BY_STACK
                }
        value = value | {"services": kept}

    sections = {}
    try:
        short_syntax.check_port_count(services)
        fields = schema.FILE(value)
        for section in model.SECTIONS:
            if section not in fields:
                continue
            entries = {name: entry or {} for name, entry in fields[section].items()}
            for name, entry in entries.items():
                with errors.under(section, name):
                    if not _NAME.match(name):
                        raise errors.Refusal(_NAME_RULE)
                    if section != "services":
                        _resolve_object(source, section, name, entry, options)
                        continue
                    _resolve_paths(source, entry, options)
            sections[section] = entries
    except errors.Refusal as refusal:
        raise source.refuse(refusal.path, refusal.text) from refusal
    return sections


def record_places(document: documents.Document, services: model.Section) -> None:
    """Give each mount its place for messages, since the lists gain and lose entries."""
    for name, service in services.items():
        for key in ("volumes", "tmpfs"):
            for index, volume in enumerate(service.get(key, [])):
                volume["place"] = model.Place(key, index, name, document)


def find_ignored(source: SourceFile, dialect: model.Dialect) -> Iterator[model.Notice]:
    """Find the keys without effect."""
    is_stack = dialect is model.Dialect.STACK
    file = str(source.document.file)
    found = readers.find_keys(
        schema.FILE,
        source.value,
        lambda key: bool(key.ignored or (is_stack and key.stack)),
    )
    for path, key, value in found:
        why = key.ignored or key.stack
        if key.ignored_values and isinstance(value, str):
            word, _, argument = value.partition(":")
            why = key.ignored_values.get(word, why).format(argument)
        line = source.document.line_of(path)
        reason = f"has no effect: {why}"
        yield model.Notice.at(file, line, path, reason, is_harmless=key.is_harmless)


def locate(source: SourceFile, path: str, options: model.Options) -> pathlib.Path:
    """Return an absolute path.

    Refuse one that leaves the project's directory unless the caller allows that.
    """
    located = _join(source.directory, path, options)
    return check_inside(located, source.root, options, path)


def check_inside(
    located: pathlib.Path,
    root: pathlib.Path,
    options: model.Options,
    path: str = "",
) -> pathlib.Path:
    """Return `located`, or refuse it if it is outside `root`.

    The caller may allow such paths. The refusal shows `path`, if one is given.
    """
    if options.allow_outside:
        return located

    try:
        inside = located.is_relative_to(root)
        if inside:
            # A symbolic link may lead out.
            inside = located.resolve().is_relative_to(root.resolve())
    except (OSError, RuntimeError, ValueError) as error:
        raise errors.expected("a path", str(located)) from error
    if not inside:
        text = (
            f"must be a path inside {root}, {wording.spell(UNLESS_ALLOWED)}; "
            f"got {errors.show(path or str(located))}."
        )
        raise errors.OutsideProject(text)
    return located


def locate_device(
    directory: pathlib.Path,
    volume: dict[str, Any],
    options: model.Options,
) -> None:
    """Mark the relative path of a volume that binds a folder.

    Like Compose, make it absolute for the driver `local`.
    """
    mount = volume.get("driver_opts", {})
    if homes.binds_folder(mount):
        # A folder has no password, and warnings and backups must name it.
        mount.update({key: str(value) for key, value in mount.items()})
    device = mount.get("device", "")
    driver = volume.get("driver")
    is_relative = device and not device.startswith("/")
    binds = mount.get("o") == "bind" and driver in (None, "local")
    if binds and is_relative:
        path = str(_join(directory, device, options)) if driver else device
        volume["driver_opts"] = mount | {"device": model.LocalPath(path)}


def _join(directory: pathlib.Path, path: str, options: model.Options) -> pathlib.Path:
    """Join paths as Go does.

    `..` is resolved without looking at the disk, and `~` is the home directory.
    """
    if path == "~" or path.startswith("~/"):
        home = options.environment.get("HOME", str(pathlib.Path.home()))
        path = home + path[1:]
    return pathlib.Path(os.path.normpath(directory / path))


def _resolve_paths(
    source: SourceFile,
    service: dict[str, Any],
    options: model.Options,
) -> None:
    """Make the paths in a service absolute: of binds, env files and its build."""
    for index, volume in enumerate(service.get("volumes", [])):
        if volume.get("type") != "bind":
            continue
        path = volume.get("source", "")
        if not path:
            text = "must have a source, since its type is bind."
            raise errors.Refusal(text, ("volumes", index))
        # An absolute path is on the swarm's hosts, so it may be anywhere, and a Windows
        # path stays as it is.
        if path.startswith("/") or short_syntax.mounts_windows_path(volume):
            continue
        _, marker, rest = path.partition(interpolation.PROJECT_FOLDER)
        base, path = (source.root, f".{rest}") if marker else (source.directory, path)
        local = model.LocalPath(_join(base, path, options))
        local.written = path
        local.without_pwd = rest
        volume["source"] = local

    for index, entry in enumerate(service.get("env_file", [])):
        with errors.under("env_file", index):
            entry["path"] = str(locate(source, entry["path"], options))

    build = service.get("build", {})
    contexts = build.get("additional_contexts", {})
    for name, context in contexts.items():
        if not _is_remote(context):
            with errors.under("build", "additional_contexts", name):
                contexts[name] = str(locate(source, context, options))

    if _is_remote(build.get("context", ".")):
        return
    directory = source.directory
    if "context" in build:
        with errors.under("build", "context"):
            directory = locate(source, build["context"], options)
        build["context"] = str(directory)
    if "dockerfile" in build:
        # The path stays relative to the context. It is located only to check it.
        in_context = dataclasses.replace(source, directory=directory)
        with errors.under("build", "dockerfile"):
            locate(in_context, build["dockerfile"], options)


def _is_remote(context: str) -> bool:
    """True if the builder fetches a context."""
    return "://" in context or context.startswith(("git@", "github.com/", "service:"))


def _resolve_object(
    source: SourceFile,
    section: str,
    name: str,
    declaration: dict[str, Any],
    options: model.Options,
) -> None:
    """Give an external object its name, or make the path of a file absolute."""
    external = declaration.get("external")
    if external:
        for key in _NOT_WITH_EXTERNAL:
            if section == "volumes" and declaration.get(key):
                raise errors.Refusal("must not be set for an external volume.", (key,))
        if isinstance(external, str):
            if declaration.get("name", external) != external:
                raise errors.Refusal("conflicts with external.name.", ("name",))
            declaration["name"] = external
        elif not declaration.get("name"):
            declaration["name"] = name
        declaration["external"] = True
    elif "file" in declaration:
        with errors.under("file"):
            if declaration.get("driver"):
                raise errors.Refusal("conflicts with driver.")
            declaration["file"] = str(locate(source, declaration["file"], options))

"""Reads one file into sections in long form: checks its schema and resolves paths and external objects."""

import dataclasses
import os
import pathlib
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm.compose import (
    documents,
    env_files,
    errors,
    interpolation,
    model,
    readers,
    schema,
    short_syntax,
)

_NAME = re.compile(r"[a-zA-Z0-9._-]+$")
_NOT_WITH_EXTERNAL = ("driver", "driver_opts", "labels")
_IGNORED_BY_STACK = frozenset(
    name for name, key in schema.SERVICE.keys.items() if key.stack
)


@dataclasses.dataclass(frozen=True)
class SourceFile:
    """A file with its raw value, which interpolation and inheritance may have changed."""

    document: documents.Document
    value: dict[str, Any]
    directory: pathlib.Path
    """The base of relative paths."""
    root: pathlib.Path
    """The project's directory. Paths may not leave it unless the caller allows that."""
    environment: Mapping[str, str]
    """The variables that interpolation used."""

    def refuse(self, refusal: errors.Refusal) -> errors.KeyRefused:
        """Return the error for a refused value of this file."""
        raw = self.document.get(refusal.path)
        text = interpolation.explain_unset(refusal.text, raw, self.environment)
        return errors.KeyRefused(
            self.document.file, text, self.document.line_of(refusal.path), refusal.path
        )


def read(
    source: SourceFile, dialect: model.Dialect, options: model.Options
) -> dict[str, model.Section]:
    """Return the sections of a file, with absolute paths.

    Raise a `KeyRefused` if a key has no meaning.
    """
    is_stack = dialect is model.Dialect.STACK
    try:
        short_syntax.check_port_count(source.value.get("services"))
        read = schema.FILE(_drop_ignored(source.value) if is_stack else source.value)
        sections = {
            key: {name: entry or {} for name, entry in read[key].items()}
            for key in model.SECTIONS
            if key in read
        }
        for section, entries in sections.items():
            for name, entry in entries.items():
                with errors.under(section, name):
                    if not _NAME.match(name):
                        raise errors.Refusal(
                            "must be a name of letters, digits, dots, dashes and underscores."
                        )
                    if section != "services":
                        _resolve_object(source, section, name, entry, options)
                        continue
                    _resolve_paths(source, entry, options)
                    # Docker reads the files before it merges services.
                    if is_stack:
                        env_files.resolve(entry, options.environment, literal=True)
    except errors.Refusal as refusal:
        raise source.refuse(refusal) from refusal
    return sections


def _drop_ignored(value: dict[str, Any]) -> dict[str, Any]:
    """Leave out what the stack dialect ignores."""
    services = value.get("services")
    if not isinstance(services, dict):
        return value
    kept = {
        name: {
            key: item for key, item in service.items() if key not in _IGNORED_BY_STACK
        }
        if isinstance(service, dict)
        else service
        for name, service in services.items()
    }
    return value | {"services": kept}


def find_ignored(source: SourceFile, dialect: model.Dialect) -> Iterator[model.Notice]:
    """Find the keys without effect."""
    has_no_effect = (
        _is_ignored_by_stack if dialect is model.Dialect.STACK else _is_ignored
    )
    for path, key, _ in readers.find_keys(schema.FILE, source.value, has_no_effect):
        line = source.document.line_of(path)
        yield model.Notice.at(
            str(source.document.file),
            line,
            path,
            f"has no effect: {key.ignored or key.stack}",
        )


def _is_ignored(key: readers.Key) -> bool:
    return bool(key.ignored)


def _is_ignored_by_stack(key: readers.Key) -> bool:
    return bool(key.ignored or key.stack)


def locate(source: SourceFile, path: str, options: model.Options) -> pathlib.Path:
    """Return an absolute path.

    Refuse one that leaves the project's directory unless the caller allows that.
    """
    return check_inside(
        _join(source.directory, path, options), source.root, options, path
    )


def check_inside(
    located: pathlib.Path, root: pathlib.Path, options: model.Options, path: str = ""
) -> pathlib.Path:
    """Return a path.

    Refuse one outside of `root` unless the caller allows that. A message shows `path`.
    """
    if options.allow_outside:
        return located
    try:
        inside = located.is_relative_to(root) and located.resolve().is_relative_to(
            root.resolve()
        )
    except (OSError, RuntimeError, ValueError) as error:
        raise errors.expected("a path", str(located)) from error
    if not inside:
        text = (
            f"must be a path inside {root}, unless allow_outside is set; "
            f"got {errors.show(path or str(located))}."
        )
        raise errors.Refusal(text)
    return located


def locate_device(
    directory: pathlib.Path, volume: dict[str, Any], options: model.Options
) -> None:
    """Mark the relative path of a volume that binds a folder.

    Like Compose, make it absolute for the driver `local`.
    """
    mount = volume.get("driver_opts", {})
    device = mount.get("device", "")
    driver = volume.get("driver")
    if (
        mount.get("o") == "bind"
        and device
        and not device.startswith("/")
        and driver in (None, "local")
    ):
        path = str(_join(directory, device, options)) if driver else device
        volume["driver_opts"] = mount | {"device": model.LocalPath(path)}


def _join(directory: pathlib.Path, path: str, options: model.Options) -> pathlib.Path:
    """Join paths as Go does: `..` is resolved without looking at the disk, and `~` is the home directory."""
    if path == "~" or path.startswith("~/"):
        path = options.environment.get("HOME", str(pathlib.Path.home())) + path[1:]
    return pathlib.Path(os.path.normpath(directory / path))


def _resolve_paths(
    source: SourceFile, service: dict[str, Any], options: model.Options
) -> None:
    for index, volume in enumerate(service.get("volumes", [])):
        if volume.get("type") != "bind":
            continue
        path = volume.get("source", "")
        if not path:
            raise errors.Refusal(
                "must have a source, since its type is bind.", ("volumes", index)
            )
        # An absolute path is on the swarm's hosts, so it may be anywhere, and a Windows
        # path stays as it is.
        absolute = path.startswith(("/", "\\\\")) or path[1:3] in (":\\", ":/")
        volume["source"] = (
            path
            if absolute
            else model.LocalPath(_join(source.directory, path, options))
        )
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
        with errors.under("build", "dockerfile"):
            locate(
                dataclasses.replace(source, directory=directory),
                build["dockerfile"],
                options,
            )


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
    external = declaration.get("external")
    if external:
        for key in _NOT_WITH_EXTERNAL if section == "volumes" else ():
            if declaration.get(key):
                raise errors.Refusal("must not be set for an external volume.", (key,))
        if isinstance(external, str) and declaration.get("name", external) != external:
            raise errors.Refusal("conflicts with external.name.", ("name",))
        declaration["name"] = (
            external if isinstance(external, str) else declaration.get("name") or name
        )
        declaration["external"] = True
    elif "file" in declaration:
        with errors.under("file"):
            if declaration.get("driver"):
                raise errors.Refusal("conflicts with driver.")
            declaration["file"] = str(locate(source, declaration["file"], options))

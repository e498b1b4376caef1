"""YAML files as the Go library behind Docker reads them: YAML 1.2 booleans, no duplicate keys.

A value with the tag `!reset` is left out. Like `!override`, it also removes what it is merged over.

PyYAML's C parser delivers events, and `_Builder` builds the values without recursion.
PyYAML's own composer recurses in C and crashes on a deeply nested file, so it runs only
after the depth was checked, when a message needs a line.
"""

import base64
import dataclasses
import functools
import itertools
import pathlib
from collections.abc import Callable, Iterator
from typing import Any

import yaml

from azure_swarm import user_files
from azure_swarm.compose import errors, scalars

_MERGE = "<<"
_MERGE_KEY = object()
_MISSING = object()
_TAG = "tag:yaml.org,2002:"
_RESET = object()
_TAGS = ("!reset", "!override")
_KINDS = {
    type(None): "null",
    bool: "bool",
    int: "int",
    float: "float",
    scalars.Timestamp: "timestamp",
}
_MAXIMUM_DEPTH = 100
# How much aliases may add to a document: a fixed allowance, and a few times the size of
# what is written out.
_ALIAS_ALLOWANCE = 50_000
_ALIAS_FACTOR = 3
# A long text weighs as much as many values, since replacing its variables copies it.
_CHARACTERS_PER_UNIT = 50


@dataclasses.dataclass(frozen=True)
class Document:
    """One YAML document: its value, and the lines of its keys."""

    file: pathlib.Path
    text: str
    value: dict[str, Any]
    index: int = 0
    """Its number in the file, from 0."""

    def get(self, path: errors.Path, default: Any = None) -> Any:
        """Return the value at `path` as the file has it."""
        value: Any = self.value
        for key in path:
            if isinstance(value, list):
                present = isinstance(key, int) and key < len(value)
            else:
                present = isinstance(value, dict) and key in value
            if not present:
                return default
            value = value[key]
        return value

    def holds(self, path: errors.Path) -> bool:
        """True if the file has a key at `path`."""
        return self.get(path, _MISSING) is not _MISSING

    def line_of(self, path: errors.Path) -> int:
        """Return the line of the key at `path`, or of its nearest parent in the file, counted from 1."""
        node = self._root
        line = 1
        for key in path:
            entry = self._find_entry(node, key)
            if entry is None:
                return line
            line, node = entry
        return line

    @functools.cached_property
    def replaced(self) -> list[errors.Path]:
        """The paths of the values that replace or remove those below them, instead of being merged with them."""
        has_tags = any(tag in self.text for tag in _TAGS)
        return list(_find_replaced(self._root, ())) if has_tags else []

    def _find_entry(self, node: Any, key: str | int) -> tuple[int, Any] | None:
        """Return an entry's line and value node.

        A mapping's own entries come before those merged into it.
        """
        if isinstance(node, yaml.SequenceNode):
            if isinstance(key, int) and key < len(node.value):
                return node.value[key].start_mark.line + 1, node.value[key]
            return None
        # Visit each mapping once: aliases may share a merged one a million times.
        for mapping in _find_merged(node, set()):
            if id(mapping) not in self._entries:
                entries = {
                    name.value: (name.start_mark.line + 1, value)
                    for name, value in mapping.value
                }
                self._entries[id(mapping)] = entries
            if key in self._entries[id(mapping)]:
                return self._entries[id(mapping)][key]
        return None

    @functools.cached_property
    def _entries(self) -> dict[int, dict[str | int, tuple[int, Any]]]:
        """The entries of each mapping node that was searched, by its id: a file may need many lines."""
        return {}

    @functools.cached_property
    def _root(self) -> Any:
        return next(
            itertools.islice(
                yaml.compose_all(self.text, yaml.CSafeLoader), self.index, None
            ),
            None,
        )


def read_file(file: pathlib.Path) -> list[Document]:
    """Read the documents of a file.

    Raise a `FileError` if the top level of one is not a mapping.
    """
    try:
        data = user_files.read(file)
    except OSError as error:
        raise errors.FileError(
            file, f"the file cannot be read: {error.strerror}."
        ) from error
    read = []
    for index, value in enumerate(read_values(data, file) or [None]):
        if not isinstance(value, dict) and (value is not None or index == 0):
            raise errors.FileError(
                file, f"the top level must be a mapping; got {errors.show(value)}.", 1
            )
        read += (
            [Document(file, data.decode("utf-8-sig"), value, index)]
            if value is not None
            else []
        )
    return read


def read_values(
    data: bytes, file: pathlib.Path, resolve: Callable[[str], Any] = scalars.resolve
) -> list[Any]:
    """Return the value of each YAML document.

    `resolve` returns that of an unquoted scalar. Raise a `FileError`.
    """
    try:
        return _Builder(file, resolve).build(data.decode("utf-8-sig"))
    except UnicodeDecodeError as error:
        raise errors.FileError(file, "the file must be UTF-8 text.", 1) from error
    except yaml.MarkedYAMLError as error:
        mark = error.problem_mark or error.context_mark
        raise errors.FileError(
            file, f"not YAML: {error.problem}.", mark.line + 1 if mark else 0
        ) from error
    except yaml.YAMLError as error:
        raise errors.FileError(
            file, f"not YAML: {' '.join(str(error).split())}."
        ) from error


def _find_merged(node: Any, visited: set[int]) -> Iterator[Any]:
    """Find a mapping node and all that are merged into it."""
    if not isinstance(node, yaml.MappingNode) or id(node) in visited:
        return
    visited.add(id(node))
    yield node
    for name, value in node.value:
        if name.value == _MERGE:
            for merged in (
                value.value if isinstance(value, yaml.SequenceNode) else [value]
            ):
                yield from _find_merged(merged, visited)


def _find_replaced(node: Any, path: errors.Path) -> Iterator[errors.Path]:
    if node.tag in _TAGS:
        yield path
    elif isinstance(node, yaml.MappingNode):
        for name, value in node.value:
            merged = value.value if isinstance(value, yaml.SequenceNode) else [value]
            for item in merged if name.value == _MERGE else ():
                yield from _find_replaced(item, path)
            if name.value != _MERGE:
                yield from _find_replaced(value, (*path, name.value))
    elif isinstance(node, yaml.SequenceNode):
        for index, value in enumerate(node.value):
            yield from _find_replaced(value, (*path, index))


class _Container:
    """A mapping or sequence under construction. `start` is the weight of everything before it."""

    __slots__ = ("anchor", "is_reset", "key", "merged", "start", "value")

    def __init__(self, event: Any, start: int) -> None:
        self.value: Any = {} if type(event) is yaml.MappingStartEvent else []
        self.anchor = event.anchor
        self.is_reset = event.tag == "!reset"
        self.start = start
        # In a mapping, the key of the next value, or _MERGE_KEY. None if a key comes next.
        self.key: Any = None
        # The mappings that << merges into this one. None without that key.
        self.merged: list[Any] | None = None


class _Builder:
    """Builds the value of one document from parser events, with a stack of its own instead of recursion."""

    def __init__(self, file: pathlib.Path, resolve: Callable[[str], Any]) -> None:
        self._file = file
        self._resolve = resolve
        self._result: Any = None
        self._stack: list[_Container] = []
        self._anchors: dict[str, tuple[Any, int]] = {}
        # The weight of all values so far with aliases written out, and the part of it
        # that aliases added.
        self._weight = 0
        self._added = 0

    def build(self, text: str) -> list[Any]:
        """Return the value of each document."""
        values = []
        handlers = {
            yaml.ScalarEvent: self._add_scalar,
            yaml.AliasEvent: self._add_alias,
            yaml.MappingStartEvent: self._open,
            yaml.SequenceStartEvent: self._open,
            yaml.MappingEndEvent: self._close,
            yaml.SequenceEndEvent: self._close,
        }
        # Faster than yaml.parse, which is a generator around this.
        for event in iter(yaml.CSafeLoader(text).get_event, None):
            if handle := handlers.get(type(event)):
                handle(event)
            elif type(event) is yaml.DocumentEndEvent:
                values.append(self._result)
                self._anchors.clear()
        return values

    def _add_scalar(self, event: Any) -> None:
        value = event.value
        weight = 1 + len(value) // _CHARACTERS_PER_UNIT
        if event.tag is not None:
            value = self._read_tagged(event)
        elif event.implicit[0]:
            value = self._resolve(value)
        if event.anchor:
            self._anchors[event.anchor] = (value, weight)
        self._weight += weight
        self._add(value, event)

    def _read_tagged(self, event: Any) -> Any:
        tag = event.tag.removeprefix(_TAG)
        if tag == "!reset":
            return _RESET
        if tag in ("!", "str", "merge") or (tag == "!override" and event.style):
            return event.value
        if tag == "binary":
            try:
                return base64.b64decode(event.value).decode("utf-8", "replace")
            except ValueError as error:
                raise self._refuse(event, "!!binary must be base64.") from error
        value = self._resolve(event.value)
        # Like Go, ignore unknown tags.
        if tag not in _KINDS.values():
            return value
        if tag == "float" and type(value) is int:
            return float(value)
        if _KINDS.get(type(value)) != tag:
            raise self._refuse(
                event, f"!!{tag} does not fit {errors.show(event.value)}."
            )
        return value

    def _add_alias(self, event: Any) -> None:
        if event.anchor not in self._anchors:
            inside = any(container.anchor == event.anchor for container in self._stack)
            reason = "contains itself" if inside else "is not defined above"
            raise self._refuse(event, f"the anchor {event.anchor!r} {reason}.")
        value, weight = self._anchors[event.anchor]
        self._weight += weight
        self._added += weight - 1
        if self._added > _ALIAS_ALLOWANCE + _ALIAS_FACTOR * (
            self._weight - self._added
        ):
            raise self._refuse(
                event, "the file is too large once its aliases are written out."
            )
        self._add(value, event)

    def _open(self, event: Any) -> None:
        if len(self._stack) >= _MAXIMUM_DEPTH:
            raise self._refuse(
                event,
                f"values may be nested at most {_MAXIMUM_DEPTH} deep; this one is nested deeper.",
            )
        self._stack.append(_Container(event, self._weight))
        self._weight += 1

    def _close(self, event: Any) -> None:
        container = self._stack.pop()
        for merged in container.merged or ():
            container.value.update(
                {
                    key: value
                    for key, value in merged.items()
                    if key not in container.value
                }
            )
        value = _RESET if container.is_reset else container.value
        if container.anchor:
            self._anchors[container.anchor] = (value, self._weight - container.start)
        self._add(value, event)

    def _add(self, value: Any, event: Any) -> None:
        """Add a value to the innermost container, as an entry or as the key of the next one."""
        if not self._stack:
            self._result = None if value is _RESET else value
            return
        container = self._stack[-1]
        if type(container.value) is list:
            container.value += [] if value is _RESET else [value]
            return
        key = container.key
        container.key = None
        if key is None:
            container.key = self._read_key(container, value, event)
        elif value is _RESET:
            return
        elif key is not _MERGE_KEY:
            container.value[key] = value
        else:
            container.merged = value if isinstance(value, list) else [value]
            if not all(isinstance(mapping, dict) for mapping in container.merged):
                raise self._refuse(event, "<< must be a mapping or a list of mappings.")

    def _read_key(self, container: _Container, key: Any, event: Any) -> Any:
        if not isinstance(key, str):
            raise self._refuse(event, f"keys must be strings; got {errors.show(key)}.")
        is_merge = (
            key == _MERGE
            and type(event) is yaml.ScalarEvent
            and (event.implicit[0] or event.tag == f"{_TAG}merge")
        )
        if container.merged is not None if is_merge else key in container.value:
            raise self._refuse(event, f"the key {key!r} appears twice in one mapping.")
        return _MERGE_KEY if is_merge else key

    def _refuse(self, event: Any, sentence: str) -> errors.FileError:
        return errors.FileError(self._file, sentence, event.start_mark.line + 1)

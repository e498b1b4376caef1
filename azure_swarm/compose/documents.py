"""Reads YAML as the Go library behind Docker does: 1.2 booleans, no duplicate keys.

A value with the tag `!reset` is left out. Like `!override`, it also removes what it is
merged over.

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
from azure_swarm.compose import characters, errors, scalars

_Read = Callable[[pathlib.Path], bytes]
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
        """Return the line of the key at `path`, counted from 1.

        If the file lacks the key, return the line of its nearest parent.
        """
        node = self._root
        line = 1
        for key in path:
            entry = self._find_entry(node, key)
            if entry is None:
                return line
            line, node = entry
        return line

    def list_pasted(self) -> Iterator[tuple[errors.Path, str]]:
        """List the keys and values with a character that came with pasting them."""
        if not characters.find_suspect(self.text):
            return
        written = set(self.text)
        for path, text in _list_texts(self.value, ()):
            character = characters.find_pasted(text)
            # Whoever writes a character as an escape means it.
            if character and character in written:
                yield path, character

    @functools.cached_property
    def replaced(self) -> list[errors.Path]:
        """The paths of the values that replace or remove those of earlier files."""
        if not any(tag in self.text for tag in _TAGS):
            return []
        return list(_find_replaced(self._root, ()))

    def _find_entry(self, node: Any, key: str | int) -> tuple[int, Any] | None:
        """Return an entry's line and value node.

        A mapping's own entries come before those merged into it.
        """
        if isinstance(node, yaml.SequenceNode):
            if isinstance(key, int) and key < len(node.value):
                item = node.value[key]
                return item.start_mark.line + 1, item
            return None

        # Visit each mapping once: aliases may share a merged one a million times.
        for mapping in _find_merged(node, set()):
            entries = self._entries.get(id(mapping))
            if entries is None:
                entries = {
                    name.value: (name.start_mark.line + 1, value)
                    for name, value in mapping.value
                }
                self._entries[id(mapping)] = entries
            if key in entries:
                return entries[key]
        return None

    @functools.cached_property
    def _entries(self) -> dict[int, dict[str | int, tuple[int, Any]]]:
        """The entries of each mapping node that was searched, by the node's id.

        They are kept because messages may need many lines of one file.
        """
        return {}

    @functools.cached_property
    def _root(self) -> Any:
        roots = yaml.compose_all(self.text, yaml.CSafeLoader)
        return next(itertools.islice(roots, self.index, None), None)


def read_file(file: pathlib.Path, read: _Read = user_files.read) -> list[Document]:
    """Read the documents of a file.

    Raise a `FileError` if the top level of one is not a mapping.
    """
    data = read_bytes(file, read)
    values = read_values(data, file) or [None]
    text = characters.decode(data, file)

    documents = []
    for index, value in enumerate(values):
        # An empty document is skipped, unless it is the first.
        if value is None and index > 0:
            continue
        if not isinstance(value, dict):
            sentence = f"the top level must be a mapping; got {errors.show(value)}."
            raise errors.FileError(file, sentence, 1)
        documents.append(Document(file, text, value, index))
    return documents


def read_bytes(file: pathlib.Path, read: _Read = user_files.read) -> bytes:
    """Return the content of a file, or raise a `FileError`."""
    try:
        return read(file)
    except OSError as error:
        sentence = f"the file cannot be read: {error.strerror}."
        raise errors.FileError(file, sentence) from error


def read_values(
    data: bytes,
    file: pathlib.Path,
    resolve: Callable[[str], Any] = scalars.resolve,
) -> list[Any]:
    """Return the value of each YAML document.

    `resolve` returns the value of an unquoted scalar. Raise a `FileError` if the data
    is refused.
    """
    text = characters.decode(data, file)
    try:
        return _Builder(file, resolve).build(text)
    except yaml.MarkedYAMLError as error:
        raise _explain(error, text, file) from error
    except yaml.reader.ReaderError as error:
        character = chr(error.character)
        line = text.count("\n", 0, text.find(character)) + 1
        sentence = f"not YAML: the line has {characters.describe(character)}."
        raise errors.FileError(file, sentence, line) from error


def _explain(
    error: yaml.MarkedYAMLError,
    text: str,
    file: pathlib.Path,
) -> errors.FileError:
    """Return the refusal of a text that is not YAML, with the character at fault."""
    mark = error.problem_mark or error.context_mark
    if mark is None:
        return errors.FileError(file, f"not YAML: {error.problem}.")

    lines = dict(enumerate(text.splitlines(), 1))
    failed = mark.line + 1
    line = lines.get(failed, "")
    problem = error.problem
    if line.lstrip().startswith("```"):
        problem = "the line is a code fence of Markdown; remove it"
    elif line.lstrip(" -").startswith("\t"):
        problem = "the line is indented with a tab; use spaces"
    elif problem == "found character that cannot start any token":
        found = characters.describe(line[mark.column])
        problem = f"a value that starts with {found} must be in quotes"
    else:
        problem = f"{problem}{characters.explain_line(text, failed)}"
    return errors.FileError(file, f"not YAML: {problem}.", failed)


def _list_texts(value: Any, path: errors.Path) -> Iterator[tuple[errors.Path, str]]:
    """List the keys and strings in a value, each with its path."""
    if isinstance(value, str):
        yield path, value
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from _list_texts(item, (*path, index))
    elif isinstance(value, dict):
        for key, item in value.items():
            yield (*path, key), key
            yield from _list_texts(item, (*path, key))


def _find_merged(node: Any, visited: set[int]) -> Iterator[Any]:
    """Find a mapping node and all that are merged into it."""
    if not isinstance(node, yaml.MappingNode) or id(node) in visited:
        return
    visited.add(id(node))
    yield node
    for name, value in node.value:
        if name.value == _MERGE:
            merged = value.value if isinstance(value, yaml.SequenceNode) else [value]
            for item in merged:
                yield from _find_merged(item, visited)


def _find_replaced(node: Any, path: errors.Path) -> Iterator[errors.Path]:
    """Find the paths of the nodes with the tag `!reset` or `!override`."""
    if node.tag in _TAGS:
        yield path
    elif isinstance(node, yaml.MappingNode):
        for name, value in node.value:
            if name.value != _MERGE:
                yield from _find_replaced(value, (*path, name.value))
                continue
            merged = value.value if isinstance(value, yaml.SequenceNode) else [value]
            for item in merged:
                yield from _find_replaced(item, path)
    elif isinstance(node, yaml.SequenceNode):
        for index, value in enumerate(node.value):
            yield from _find_replaced(value, (*path, index))


class _Container:
    """A mapping or sequence under construction.

    `start` is the weight of everything before it.
    """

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
    """Builds values from parser events, with a stack instead of recursion."""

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
        """Return the value of a scalar that has a tag."""
        tag = event.tag.removeprefix(_TAG)
        if tag == "!reset":
            return _RESET
        if tag in ("!", "str", "merge"):
            return event.value
        # A scalar has a style if it is quoted or a block.
        if tag == "!override" and event.style:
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
            shown = errors.show(event.value)
            raise self._refuse(event, f"!!{tag} does not fit {shown}.")
        return value

    def _add_alias(self, event: Any) -> None:
        anchor = event.anchor
        if anchor not in self._anchors:
            inside = any(container.anchor == anchor for container in self._stack)
            reason = "contains itself" if inside else "is not defined above"
            raise self._refuse(event, f"the anchor {anchor!r} {reason}.")

        value, weight = self._anchors[anchor]
        self._weight += weight
        self._added += weight - 1
        written = self._weight - self._added
        if self._added > _ALIAS_ALLOWANCE + _ALIAS_FACTOR * written:
            sentence = "the file is too large once its aliases are expanded."
            raise self._refuse(event, sentence)
        self._add(value, event)

    def _open(self, event: Any) -> None:
        if len(self._stack) >= _MAXIMUM_DEPTH:
            sentence = (
                f"values may be nested at most {_MAXIMUM_DEPTH} deep; "
                "this one is nested deeper."
            )
            raise self._refuse(event, sentence)
        self._stack.append(_Container(event, self._weight))
        self._weight += 1

    def _close(self, event: Any) -> None:
        container = self._stack.pop()
        for merged in container.merged or ():
            for key, item in merged.items():
                container.value.setdefault(key, item)

        value = _RESET if container.is_reset else container.value
        if container.anchor:
            weight = self._weight - container.start
            self._anchors[container.anchor] = (value, weight)
        self._add(value, event)

    def _add(self, value: Any, event: Any) -> None:
        """Add a value to the innermost container, as an entry or as the next key."""
        if not self._stack:
            self._result = None if value is _RESET else value
            return

        container = self._stack[-1]
        if type(container.value) is list:
            if value is not _RESET:
                container.value.append(value)
            return

        key = container.key
        container.key = None
        if key is None:
            container.key = self._read_key(container, value, event)
        elif value is _RESET:
            return
        elif key is _MERGE_KEY:
            container.merged = value if isinstance(value, list) else [value]
            if not all(isinstance(mapping, dict) for mapping in container.merged):
                raise self._refuse(event, "<< must be a mapping or a list of mappings.")
        else:
            container.value[key] = value

    def _read_key(self, container: _Container, key: Any, event: Any) -> Any:
        """Return the key of a mapping's next value, or `_MERGE_KEY` for `<<`."""
        if key is _RESET:
            raise self._refuse(event, "!reset must stand before a value, not a key.")
        if not isinstance(key, str):
            raise self._refuse(event, f"keys must be strings; got {errors.show(key)}.")

        is_merge = (
            key == _MERGE
            and type(event) is yaml.ScalarEvent
            and (event.implicit[0] or event.tag == f"{_TAG}merge")
        )
        repeated = container.merged is not None if is_merge else key in container.value
        if repeated:
            raise self._refuse(event, f"the key {key!r} appears twice in one mapping.")
        return _MERGE_KEY if is_merge else key

    def _refuse(self, event: Any, sentence: str) -> errors.FileError:
        return errors.FileError(self._file, sentence, event.start_mark.line + 1)

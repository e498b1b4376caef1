"""Changes values in a Pulumi file, and keeps the other lines and their comments."""

from collections.abc import Iterable, Mapping

import yaml

Path = tuple[str, ...]
Values = Mapping[Path, str]
"""Values as YAML text, by their keys. A list or an encrypted value is one value."""


class Document:
    """A YAML file. The constructor raises a `YAMLError` if the text is not valid."""

    def __init__(self, text: str, project: str = "") -> None:
        """With `project`, a setting without a namespace gets the project's."""
        self._text = text if text.endswith("\n") else f"{text}\n"
        self._newline = "\r\n" if "\r\n" in text else "\n"
        self._project = project
        self._root = yaml.compose(self._text) or _nest({}, 0)
        self.values = self._flatten(self._root, ()) if _is_branch(self._root) else {}

    def replace(self, wanted: Values) -> str:
        """Return the text with exactly these values."""
        if wanted == self.values:
            return self._text
        if _is_block(self._root) and not _has_aliases(self._text):
            lines = self._text.splitlines(keepends=True)
            self._edit(lines, self._root, (), wanted)
            return "".join(lines)
        return "".join(self._render(wanted, 0, 0))

    def _extend(self, path: Path, key: str) -> Path:
        if self._project and path == ("config",) and ":" not in key:
            return (*path, f"{self._project}:{key}")
        return (*path, key)

    def _flatten(self, node: yaml.Node, path: Path) -> dict[Path, str]:
        if not _is_branch(node):
            return {path: yaml.serialize(node, explicit_start=True)}
        values: dict[Path, str] = {}
        for key, value in node.value:
            values |= self._flatten(value, self._extend(path, str(key.value)))
        return values

    def _edit(
        self, lines: list[str], node: yaml.Node, path: Path, wanted: Values
    ) -> None:
        """Edit the lines of a map from the bottom up, so that line numbers stay valid."""
        depth = len(path)
        indent = node.value[0][0].start_mark.column
        known = {self._extend(path, key.value) for key, _ in node.value}
        added = {new: wanted[new] for new in wanted if new[: depth + 1] not in known}
        end = _find_end(node)
        lines[end:end] = self._render(added, depth, indent)

        for key, value in reversed(node.value):
            child = self._extend(path, key.value)
            below = {new: wanted[new] for new in wanted if new[: depth + 1] == child}
            if below and child not in below and _is_block(value):
                self._edit(lines, value, child, below)
            elif below != self._flatten(value, child):
                entry = slice(key.start_mark.line, _find_end(value))
                rendered = self._render(below, depth, indent)
                if len(rendered) == 1 and value.end_mark.line == entry.start:
                    comment = lines[entry.start][value.end_mark.column :]
                    rendered[0] = rendered[0].rstrip() + comment
                lines[entry] = rendered

    def _render(self, values: Values, depth: int, indent: int) -> list[str]:
        if not values:
            return []
        text = yaml.serialize(_nest(values, depth), allow_unicode=True)
        lines = [line for line in text.splitlines() if line != "..."]
        return [" " * indent + line + self._newline for line in lines]


def overlaps(path: Path, others: Iterable[Path]) -> bool:
    """True if a path is one of the others, or is above or below one of them."""
    return any(path[: len(other)] == other[: len(path)] for other in others)


def list_ciphertexts(node: yaml.Node | None) -> list[str]:
    """List the encrypted values in a node, which Pulumi writes as `secure: TEXT`."""
    if node and _is_encrypted(node):
        return [str(node.value[0][1].value)]
    children = node.value if isinstance(node, yaml.SequenceNode) else []
    if isinstance(node, yaml.MappingNode):
        children = [value for _, value in node.value]
    return [text for child in children for text in list_ciphertexts(child)]


def _nest(values: Values, depth: int) -> yaml.Node:
    entries = []
    for key in dict.fromkeys(path[depth] for path in values):
        below = {path: text for path, text in values.items() if path[depth] == key}
        path, text = next(iter(below.items()))
        node = yaml.compose(text) if len(path) == depth + 1 else _nest(below, depth + 1)
        entries.append((yaml.ScalarNode("tag:yaml.org,2002:str", key), node))
    return yaml.MappingNode("tag:yaml.org,2002:map", entries)


def _find_end(node: yaml.Node) -> int:
    """Return the index of the line after a node, before any comments that follow it."""
    if isinstance(node, yaml.CollectionNode) and not node.flow_style:
        last = node.value[-1]
        return _find_end(last[1] if isinstance(node, yaml.MappingNode) else last)
    return node.end_mark.line + bool(node.end_mark.column)


def _is_encrypted(node: yaml.Node) -> bool:
    is_map = isinstance(node, yaml.MappingNode)
    return is_map and [key.value for key, _ in node.value] == ["secure"]


def _is_branch(node: yaml.Node) -> bool:
    is_map = isinstance(node, yaml.MappingNode)
    return is_map and bool(node.value) and not _is_encrypted(node)


def _is_block(node: yaml.Node) -> bool:
    is_block_map = isinstance(node, yaml.MappingNode) and not node.flow_style
    return is_block_map and _is_branch(node)


def _has_aliases(text: str) -> bool:
    """True if the text has an alias. The parser does not say on which line it is."""
    return any(isinstance(token, yaml.AliasToken) for token in yaml.scan(text))

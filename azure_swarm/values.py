"""Plain values, as JSON has them, and `UNKNOWN` for what a preview cannot know yet; how they compare, path by path."""

import dataclasses
import enum
import re
from typing import Any, Final

_BARE_KEY = re.compile(r"[A-Za-z_$][\w$]*")


class Unknown:
    """The type of `UNKNOWN`, its only instance; compare with `is`."""

    _instance: "Unknown | None" = None

    def __new__(cls) -> "Unknown":
        if cls._instance is None:
            cls._instance = super().__new__(cls)
        return cls._instance

    def __repr__(self) -> str:
        return "UNKNOWN"


UNKNOWN: Final = Unknown()


def contains_unknown(value: Any) -> bool:
    """True if `value` is `UNKNOWN` or holds it at any depth."""
    if isinstance(value, dict):
        return any(contains_unknown(item) for item in value.values())
    if isinstance(value, list):
        return any(contains_unknown(item) for item in value)
    return value is UNKNOWN


class ChangeKind(enum.Enum):
    """What happens to the value at a path."""

    ADD = "add"
    DELETE = "delete"
    UPDATE = "update"


@dataclasses.dataclass(frozen=True)
class Change:
    """A change at one path; `replace` means that only a new resource can have it."""

    kind: ChangeKind
    replace: bool = False


def join_path(base: str, key: str | int) -> str:
    """Extend a Pulumi property path by a map key or a list index: `spec.Labels["a.b"]`, `ports[0]`."""
    if isinstance(key, int):
        return f"{base}[{key}]"
    if not _BARE_KEY.fullmatch(key):
        quoted = key.replace("\\", "\\\\").replace('"', '\\"')
        return f'{base}["{quoted}"]'
    return f"{base}.{key}" if base else key


def changed_paths(old: Any, new: Any, base: str = "") -> dict[str, Change]:
    """Return the changes from `old` to `new` by path, as deep as both have the same shape.

    An absent key equals None, since Pulumi drops null properties. An unknown value
    counts as changed.
    """
    changes: dict[str, Change] = {}
    if isinstance(old, dict) and isinstance(new, dict):
        for key in sorted(old.keys() | new.keys()):
            changes |= changed_paths(old.get(key), new.get(key), join_path(base, key))
    elif isinstance(old, list) and isinstance(new, list):
        for index in range(max(len(old), len(new))):
            before = old[index] if index < len(old) else None
            after = new[index] if index < len(new) else None
            changes |= changed_paths(before, after, join_path(base, index))
    elif new is UNKNOWN or old != new or isinstance(old, bool) != isinstance(new, bool):
        kind = (
            ChangeKind.ADD
            if old is None
            else ChangeKind.DELETE
            if new is None
            else ChangeKind.UPDATE
        )
        changes[base] = Change(kind)
    return changes

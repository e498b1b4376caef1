"""Keeps secret in an answer what was secret in the request.

Pulumi's engine can do that for a provider, but hides a whole list if one item is secret.
"""

from collections.abc import Mapping
from typing import Any

from azure_swarm.providers.kit import wire
from azure_swarm.values import Secret

_Path = tuple[str, ...]


class Secrecy:
    """Where the properties of a request have secrets.

    A place is a path without the indexes of lists, since a read may find items that have
    moved. A value there is secret unless the request has shown it.
    """

    def __init__(self, properties: Mapping[str, Any] | None) -> None:
        self.texts: set[str] = set()
        """The strings that are secret by themselves."""
        self._places: set[_Path] = set()
        self._shown: set[tuple[_Path, object]] = set()
        for key, value in (properties or {}).items():
            self._learn(value, (key,))

    def _learn(self, value: Any, path: _Path) -> None:
        inner = value.value
        if value.is_secret:
            self._places.add(path)
            if isinstance(inner, str):
                self.texts.add(inner)
        elif isinstance(inner, Mapping):
            for key, item in inner.items():
                self._learn(item, (*path, key))
        elif isinstance(inner, tuple):
            for item in inner:
                self._learn(item, (*path, "[]"))
        else:
            self._shown.add((path, wire.to_plain(value)))

    def mark(self, value: Any, path: _Path = ()) -> Any:
        """Return plain properties with a `Secret` around each secret value."""
        if not self._places or value is None or isinstance(value, Secret):
            return value
        if path in self._places:
            is_shown = (
                not isinstance(value, dict | list) and (path, value) in self._shown
            )
            return value if is_shown else Secret(value)
        if isinstance(value, Mapping):
            return {key: self.mark(item, (*path, key)) for key, item in value.items()}
        if isinstance(value, list | tuple):
            return [self.mark(item, (*path, "[]")) for item in value]
        return value

"""Separates the settings that are valid in only one cloud: secrets and image digests.

The project's stack file has Azure's. The sandbox keeps its own in SANDBOX_HOME/private,
and its mirror of the stack file has those instead. All other settings are shared.
"""

import functools
import pathlib
import re
from collections.abc import Iterable

import yaml

from azure_swarm import user_files, yaml_edits
from azure_swarm.sandbox import home, passphrase
from azure_swarm.yaml_edits import Path, Values
lazy from azure_swarm.migrations import format_3

FOLDER = "private"
_DIGESTS = "imageDigests"
_EMPTY_MAP = "--- {}\n"
_MENTION = re.compile(rf"\bsecure\b|{_DIGESTS}")


class PrivateSettings:
    """The sandbox's own values for one stack file.

    Most methods raise a `YAMLError` if a text is not valid.
    """

    def __init__(self, mirrored_file: pathlib.Path) -> None:
        self._mirrored_file = mirrored_file
        self._file = home.get_beside(mirrored_file.parent, FOLDER) / mirrored_file.name
        if not mirrored_file.exists():
            # `pulumi stack rm` has deleted the settings, and the salt of their key.
            self._file.unlink(missing_ok=True)
        text = self._file.read_text("utf-8") if self._file.exists() else ""
        self._own = yaml_edits.Document(text).values

    def affects(self, text: str) -> bool:
        """True if the sandbox or this text may have a private value."""
        return bool(self._own or _MENTION.search(text))

    def are_equivalent(self, first: str, second: str) -> bool:
        """True if two texts are equal, or are valid and give Pulumi the same settings."""
        try:
            return first == second or self._interpret(first) == self._interpret(second)
        except yaml.YAMLError, ValueError:
            return False

    def _interpret(self, text: str) -> dict[Path, object]:
        values = self._parse(text).values
        return {path: _interpret_value(path, value) for path, value in values.items()}

    def adopt(self, original: str, last: str) -> None:
        """Keep the sandbox's values in `last`, the mirror's previous text."""
        if not _MENTION.search(last):
            return
        foreign = self._list_foreign(self._parse(original).values)
        mirrored = self._parse(last).values
        displaced = format_3.find_displaced_secrets(mirrored, foreign, self._is_own)
        self._store({**displaced, **self._own})

    def make_mirror(self, original: str) -> str:
        """Return the project's text with the sandbox's values in place of Azure's."""
        if not self.affects(original):
            return original
        document = self._parse(original)
        foreign = self._list_foreign(document.values)
        shared = _drop(document.values, [*foreign, *self._own])
        return document.replace(shared | self._own)

    def take_changes(self, original: str, last: str, changed: str) -> str:
        """Store Pulumi's private changes, and return the project's text with the rest."""
        document = self._parse(original)
        foreign = self._list_foreign(document.values)
        before = self._parse(last).values
        after = self._parse(changed).values
        removed = before.keys() - after.keys()
        written = {
            path: text
            for path, text in after.items()
            if _unquote(text) != _unquote(before.get(path, ""))
            # Removing the last entry of a map leaves an empty map.
            and not (text == _EMPTY_MAP and yaml_edits.overlaps(path, removed))
        }
        private = {
            path: text
            for path, text in written.items()
            if _is_private(path, text) or yaml_edits.overlaps(path, foreign)
        }

        shared = _drop(written, private)
        deleted = [
            path
            for path in removed
            if not yaml_edits.overlaps(path, self._own | private)
        ]
        self._store(_drop(self._own, [*removed, *written]) | private)
        wanted = _drop(document.values, [*deleted, *shared]) | shared
        return original if wanted == document.values else document.replace(wanted)

    def _list_foreign(self, values: Values) -> list[Path]:
        return [
            path
            for path, text in values.items()
            if _is_digest(path) or not self._can_decrypt(text)
        ]

    def _is_own(self, path: Path, text: str) -> bool:
        return _is_private(path, text) and self._can_decrypt(text)

    def _can_decrypt(self, text: str) -> bool:
        ciphertexts = yaml_edits.list_ciphertexts(yaml.compose(text))
        return passphrase.can_decrypt(self._mirrored_file, ciphertexts)

    def _store(self, values: Values) -> None:
        if values != self._own:
            self._own = dict(values)
            self._file.parent.mkdir(exist_ok=True)
            text = yaml_edits.Document("").replace(values)
            user_files.write_private(self._file, text.encode())

    def _parse(self, text: str) -> yaml_edits.Document:
        return yaml_edits.Document(text, self._project_name)

    @functools.cached_property
    def _project_name(self) -> str:
        file = self._mirrored_file.with_name("Pulumi.yaml")
        content = file.read_bytes() if file.exists() else b""
        project = yaml.load(content, yaml.CBaseLoader)
        return str(project.get("name", "")) if isinstance(project, dict) else ""


def _unquote(text: str) -> object:
    """Return a value without its quotes, which Pulumi changes whenever it saves a file."""
    return yaml.load(text, yaml.BaseLoader)


def _interpret_value(path: Path, text: str) -> object:
    """Return what Pulumi keeps of a value: types matter only inside a map or a list."""
    written = _unquote(text)
    typed = yaml.safe_load(text)
    is_nested = len(path) > 2
    if is_nested or not isinstance(written, str):
        return written, typed
    if isinstance(typed, float):
        return str(typed).removesuffix(".0")
    return written.lower() if isinstance(typed, bool) else written


def _is_digest(path: Path) -> bool:
    return len(path) > 1 and path[1].endswith(f":{_DIGESTS}")


def _is_private(path: Path, text: str) -> bool:
    return _is_digest(path) or bool(yaml_edits.list_ciphertexts(yaml.compose(text)))


def _drop(values: Values, paths: Iterable[Path]) -> dict[Path, str]:
    return {
        path: text
        for path, text in values.items()
        if not yaml_edits.overlaps(path, paths)
    }

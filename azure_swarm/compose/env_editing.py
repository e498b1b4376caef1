"""Lists and changes the entries of an env file, and leaves all other lines as they are."""

import contextlib
import pathlib
from collections.abc import Iterable

from azure_swarm import wording
from azure_swarm.compose import debug_settings, env_files, env_sources, errors

_ESCAPES = str.maketrans(
    {"\\": "\\\\", '"': '\\"', "$": "$$", "\n": "\\n", "\r": "\\r"}
)


class EnvFile:
    """The text of an env file, with the syntax that its uses require."""

    def __init__(
        self,
        file: pathlib.Path,
        content: bytes,
        uses: Iterable[env_sources.Use],
    ) -> None:
        self._file = file
        self._text = env_files.decode(file, content)
        self._uses = [use for use in uses if use.file == file]
        self._is_literal = any(use.is_literal for use in self._uses)
        if self._is_literal:
            self._positions = list(env_files.locate_literal_entries(self._text))
        else:
            self._positions = list(env_files.locate_dotenv_entries(self._text))

    @property
    def entries(self) -> dict[str, str]:
        """The assignments as they are written, by name."""
        return {name: self._text[span].rstrip("\r") for name, span in self._positions}

    def list_debug_settings(self) -> list[str]:
        """List the names of the entries that select a debug or development mode."""
        values: dict[str, str] = {}
        for line in self.entries.values():
            # A literal file may have lines that are invalid in a `.env`.
            with contextlib.suppress(errors.FileError):
                env_files.read_dotenv(self._file, values, {}, line.encode())
        return sorted(debug_settings.choose_replacements(values))

    def make_with(self, name: str, value: str) -> bytes:
        """Return the content with an entry set to a value. Raise a `FileError`."""
        line = self._make_line(name, value)
        if name in self.entries:
            # The entry keeps its position, since later lines may refer to it.
            return self._replace(name, line)
        separator = "\n" if self._text and not self._text.endswith("\n") else ""
        return f"{self._text}{separator}{line}\n".encode()

    def make_without(self, name: str) -> bytes:
        """Return the content without an entry."""
        return self._replace(name, "")

    def _replace(self, name: str, line: str) -> bytes:
        text = self._text
        for found, span in reversed(self._positions):
            if found == name:
                text = text[: span.start] + line + text[span.stop :]
        return text.encode()

    def _make_line(self, name: str, value: str) -> str:
        """Return an assignment from which each use of the file reads exactly this value."""
        for written in (value, f'"{value.translate(_ESCAPES)}"'):
            line = f"{name}={written}"
            if self._is_read_as(f"{line}\n".encode(), name, value):
                return line
        raise errors.FileError(
            env_sources.show(self._file),
            f"the value of {name} needs quotes, but a service reads this file literally "
            "and would keep them. "
            f"Use the secret {wording.spell('setting variables')}.{name} instead.",
        )

    def _is_read_as(self, content: bytes, name: str, value: str) -> bool:
        literal: dict[str, str] = {}
        parsed: dict[str, str] = {}
        try:
            if self._is_literal:
                env_files.read_literal(self._file, literal, {}, content)
                if literal != {name: value}:
                    return False
                if all(use.is_literal for use in self._uses):
                    return True
            env_files.read_dotenv(self._file, parsed, {}, content)
        except errors.FileError:
            return False
        return parsed == {name: value}

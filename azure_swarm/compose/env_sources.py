"""Where env files come from, and which of their entries an application uses.

A stack's setting `envFiles` holds whole files, byte for byte, because the meaning of a
line depends on the key that names the file. Pulumi masks each secret setting wherever
its text appears, so a secret for each entry would mask words such as `80` in all output.
"""

import base64
import dataclasses
import os
import pathlib
import re
from collections.abc import Mapping

from azure_swarm.compose import documents, file_trees

SETTING = "envFiles"
ENCRYPTED = b"# The content of this file is encrypted.\n"
"""The content of a stored file for readers that do not have the stack's key."""

_PREFIX = "env-v1:"
_BASE64 = re.compile(r"(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]=)?")
# The loader looks these variables up only to write a warning.
_WITHOUT_EFFECT = {"COMPOSE_FILE", "COMPOSE_PATH_SEPARATOR"}


def encode(content: bytes) -> str:
    """Return the content of a file as a value of the setting."""
    return _PREFIX + base64.b64encode(content).decode()


def check_value(value: str) -> str | None:
    """Return the expected form if a value of the setting is invalid, or else None."""
    if value.startswith(_PREFIX) and _BASE64.fullmatch(value, len(_PREFIX)):
        return None
    return "a value that 'azure-swarm env import' of this or an older version wrote"


def normalize(file: pathlib.Path) -> pathlib.Path:
    """Return the absolute path of a file, which is the same whether or not it exists."""
    try:
        return pathlib.Path(os.path.realpath(file.parent), file.name)
    except ValueError:
        # The path has a null character, so it matches no file.
        return file


def find_root() -> pathlib.Path:
    """Return the folder where users work: the project's, or the parent of `deploy`."""
    folder = pathlib.Path.cwd()
    return folder.parent if folder.name == "deploy" else folder


def show(file: pathlib.Path) -> str:
    """Return a path as users type it."""
    return os.path.relpath(file, find_root())


class StoredFiles:
    """The env files of a stack. Each takes the place of the local file at its path."""

    def __init__(
        self,
        setting: Mapping[str, str] | None = None,
        folder: pathlib.Path = pathlib.Path(),
        tree: file_trees.Tree | None = None,
    ) -> None:
        """Decode the setting, whose paths start in `folder`. `tree` has the local files."""
        self.tree = tree or file_trees.Tree()
        self.contents = {
            normalize(folder / path): base64.b64decode(value.removeprefix(_PREFIX))
            for path, value in (setting or {}).items()
        }

    def __contains__(self, file: pathlib.Path) -> bool:
        return bool(self.contents) and normalize(file) in self.contents

    @property
    def is_encrypted(self) -> bool:
        """True if the real contents are unknown, as in a run against mocks."""
        return ENCRYPTED in self.contents.values()

    def exists(self, file: pathlib.Path) -> bool:
        """True if the stack or this machine has a file."""
        return file in self or self.tree.is_file(file)

    def read(self, file: pathlib.Path) -> bytes:
        """Return the stored content, or else the local one. Raise a `FileError`."""
        if file in self:
            return self.contents[normalize(file)]
        return documents.read_bytes(file, self.tree.read)

    def read_size(self, file: pathlib.Path) -> int:
        """Return the size in bytes of the stored file, or else of the local one."""
        return len(self.read(file)) if file in self else self.tree.read_size(file)


@dataclasses.dataclass
class Use:
    """One use of an env file: for `${NAME}`, as a mount, or as the `env_file` of a service."""

    file: pathlib.Path
    exists: bool
    service: str = ""
    """The service that gets all entries; empty unless the file is its `env_file`."""
    is_literal: bool = False
    """Whether quotes, comments and dollar signs are part of the values."""
    values: dict[str, str] = dataclasses.field(default_factory=dict, repr=False)
    requested: set[str] = dataclasses.field(default_factory=set)
    """The variables that were looked up in the file, with or without success."""
    overridden: set[str] = dataclasses.field(default_factory=set)
    """The variables that the service sets itself, or gets from a later file."""

    def needs(self, name: str) -> bool:
        """True if an entry with this name has an effect, or would have one."""
        if self.service:
            return name not in self.overridden
        return name in self.requested and name not in _WITHOUT_EFFECT

    def list_supplied(self) -> list[str]:
        """List the names of the file's entries that have an effect."""
        return sorted(filter(self.needs, self.values))

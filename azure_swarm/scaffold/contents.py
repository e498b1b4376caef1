"""Finds out whether local paths hold code, configuration or data: by proof, or by asking.

The names in this file only lead to questions and suggested answers.
"""

import enum
import os
import pathlib
import re

from azure_swarm.compose import local_folders
from azure_swarm.scaffold import choices, ignores, local_mounts
from azure_swarm.scaffold.local_mounts import Mount

_DATA_NAME = re.compile(r".*(uploads?|media|storage|logs?|backups?|data|db|sqlite3?)")
_CONFIGURATION_PATH = re.compile(r"/etc/|/conf|/docker-entrypoint|/dashboards|/\.")
_USUAL_DATA = ("data", "media", "storage/app", "storage", "uploads", "public/uploads")
_CODE_SUFFIX = re.compile(r"\.(py|[jt]sx?|vue|rb|php|go|rs|java|kt|cs|ex|html|s?css)")


class Content(enum.StrEnum):
    """What a local path holds."""

    CODE = "code"
    CONFIGURATION = "configuration"
    DATA = "data"


class Survey:
    """The contents of the mounted paths, and of the data folders inside the code."""

    def __init__(self, mounts: list[Mount], ask: choices.Ask) -> None:
        self.mounts = mounts
        self.contents: dict[pathlib.Path, Content] = {}
        self.questions: dict[pathlib.Path, str] = {}
        """The unanswered questions. For their paths, `contents` has the suggestion."""
        self.warnings: list[str] = []
        self._ask = ask

        # Of the mounts of one path, the mount with the best evidence decides.
        writable = [mount for mount in mounts if mount.is_writable]
        proven = [mount for mount in writable if mount.is_proven_code]
        for mount in (*proven, *writable, *mounts):
            if mount.path not in self.contents:
                content = self._deduce(mount) or self._ask_for_content(mount)
                self.contents[mount.path] = content
        for path, mount in {mount.path: mount for mount in writable}.items():
            if self.contents[path] is Content.CODE and os.path.isdir(path):
                self._ask_for_data_folders(mount)

    def list_data(self) -> list[pathlib.Path]:
        """List the folders that need a volume."""
        paths = [path for path in self.contents if self.contents[path] is Content.DATA]
        return [path for path in paths if not os.path.isfile(path)]

    def list_data_inside(self, mount: Mount) -> list[pathlib.Path]:
        """List the data folders that a service reaches through a mount of an outer folder."""
        folders = [path for path in self.list_data() if mount.path in path.parents]
        if self.contents[mount.path] is not Content.CODE:
            return folders
        # An application reaches a database over the network, and not through its files.
        private = [other.path for other in self.mounts if other.is_database_storage]
        return [path for path in folders if path not in private]

    def _deduce(self, mount: Mount) -> Content | None:
        """Return the content of a path if it needs no answer."""
        if mount.is_proven_code:
            return Content.CODE
        if mount.is_writable:
            return Content.DATA if mount.is_empty_in_clone else None

        # Another service may write to a read-only folder, through an overlapping mount.
        written = [
            other.path
            for other in self.mounts
            if other.is_writable and local_mounts.overlap(other.path, mount.path)
            if other.service != mount.service or other.is_empty_in_clone
        ]
        if written and mount.is_empty_in_clone:
            is_data = any(self.contents[path] is Content.DATA for path in written)
            is_empty = local_folders.is_empty(mount.path)
            return Content.DATA if is_data or is_empty else None
        is_shared = os.path.isdir(mount.path) and set(written) & set(mount.path.parents)
        if is_shared and not _CONFIGURATION_PATH.search(mount.target):
            return None
        return Content.CONFIGURATION

    def _ask_for_content(self, mount: Mount) -> Content:
        question = (
            f"Service '{mount.service}' mounts '{mount.title}' at {mount.target}. "
            "Is that code, configuration or data?"
        )
        suggestion = _suggest_content(mount)
        answer = choices.select(self._ask, question, list(Content), suggestion)
        if answer is None:
            self.questions[mount.path] = f"{question} Suggested: {suggestion}."
        if (answer or suggestion) == Content.DATA and os.path.isfile(mount.path):
            self.warnings.append(
                f"A volume cannot replace the single file '{mount.title}'. To keep data in it, "
                "let the application store it in a folder, and mount a named volume there."
            )
        return answer or suggestion

    def _ask_for_data_folders(self, mount: Mount) -> None:
        code = mount.path
        known = [folder for folder in self.list_data() if code in folder.parents]
        kept = f", apart from {local_folders.join_names(known, code)}" if known else ""
        place = f"inside '{mount.title}'{kept}"
        question = f"Which folders hold uploads or other data {place}?"
        candidates = _suggest_data_folders(code, known)
        suggestion = [folder for folder in candidates if folder not in self.contents]
        answer = choices.select_folders(self._ask, question, code, suggestion)
        folders = suggestion if answer is None else answer
        self.contents |= dict.fromkeys(folders, Content.DATA)
        if answer is None and (suggestion or code in self.questions):
            names = local_folders.join_names(suggestion, code) or "none"
            text = f"{question} Suggested: {names}."
            self.questions[code] = f"{self.questions.get(code, '')} {text}".strip()
        elif answer is None:
            self.warnings.append(
                f"Each release deletes the files that services write {place}. If a folder there "
                "holds uploads or other data, mount a named volume at it in the override file."
            )


def _suggest_content(mount: Mount) -> Content:
    """Suggest an answer. In doubt, a writable folder is data, because that loses no files."""
    is_project = mount.project.directory.is_relative_to(mount.path)
    if is_project or (mount.path / "Dockerfile").exists():
        return Content.CODE
    if _DATA_NAME.fullmatch(mount.target) and not _has_code(mount.path):
        return Content.DATA
    if _CONFIGURATION_PATH.search(mount.target) or os.path.isfile(mount.path):
        return Content.CONFIGURATION
    if _has_code(mount.path):
        return Content.CODE
    return Content.DATA if mount.is_writable else Content.CONFIGURATION


def _suggest_data_folders(
    code: pathlib.Path, known: list[pathlib.Path]
) -> list[pathlib.Path]:
    """List the further folders of a source tree in which frameworks keep uploads."""
    found: list[pathlib.Path] = []
    for folder in [*map(code.joinpath, _USUAL_DATA), *sorted(code.glob("*/uploads"))]:
        # To git, a blank line with CRLF matches every path that ends in a slash.
        is_ignored = ignores.ask_git(folder.parent, "check-ignore", f"{folder.name}/x")
        is_plausible = is_ignored or (os.path.isdir(folder) and not _has_code(folder))
        is_new = not any(local_mounts.overlap(folder, other) for other in known + found)
        if is_plausible and is_new and not os.path.isfile(folder):
            found.append(folder)
    return found


def _has_code(folder: pathlib.Path) -> bool:
    return any(_CODE_SUFFIX.fullmatch(file.suffix) for file in folder.rglob("*"))

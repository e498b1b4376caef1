"""Finds out whether local paths hold code, configuration or data: by proof, or by asking.

The names in this file only lead to questions and suggested answers.
"""

import enum
import os
import pathlib
import re

from azure_swarm import operate
from azure_swarm.compose import local_files, local_folders
from azure_swarm.engine_api import homes
from azure_swarm.scaffold import choices, ignores, images, local_mounts
from azure_swarm.scaffold.local_mounts import Mount

_DATA_NAME = re.compile(r"(.*[/_-])?(uploads?|media|storage|logs?|backups?)")
_DATA_SUFFIX = re.compile(r"(?i)(\.(png|jpe?g|gif|webp|pdf|mp[34]|txt|log))?")
_AMBIGUOUS_NAME = re.compile(r".*[/._-](data|db|sqlite3?)")
_CONFIGURATION_PATH = re.compile(r"/etc/|/conf|/docker-entrypoint|/dashboards|/\.")
_USUAL_DATA = ("data", "media", "storage", "uploads", "public/uploads")


class Content(enum.StrEnum):
    """What a local path holds."""

    CODE = "code"
    CONFIGURATION = "configuration"
    DATA = "data"


class Survey:
    """The contents of the mounted paths, and of the data folders inside the code."""

    def __init__(self, mounts: list[Mount], ask: choices.Ask) -> None:
        self.mounts = mounts
        self.contents: dict[pathlib.Path, Content | None] = {}
        self.questions: dict[pathlib.Path, str] = {}
        """The unanswered questions. For their paths, `contents` has the suggestion, if any."""
        self.warnings: list[str] = []
        self._ask = ask

        # Of the mounts of one path, the mount with the best evidence decides.
        writable = [mount for mount in mounts if mount.is_writable]
        proven = [mount for mount in writable if mount.is_proven_code]
        for mount in (*proven, *writable, *mounts):
            if mount.path not in self.contents:
                content = self._deduce(mount) or self._ask_for_content(mount)
                self.contents[mount.path] = content
        for path in dict.fromkeys(mount.path for mount in writable):
            writers = [mount for mount in writable if mount.path == path]
            if self.contents[path] is Content.CODE and os.path.isdir(path):
                self._ask_for_data_folders(path, writers)

    def list_data(self) -> list[pathlib.Path]:
        """List the folders that need a volume."""
        return [path for path in self.contents if self.contents[path] is Content.DATA]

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
        if mount.is_file and mount.ignored_certificates:
            return Content.CONFIGURATION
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

    def _ask_for_content(self, mount: Mount) -> Content | None:
        question = (
            f"Service '{mount.service}' mounts '{mount.title}' at {mount.target}. "
            "Is that code, configuration or data?"
        )
        if mount.is_file:
            question += " A file that the service writes to is data."
        suggestion = _suggest_content(mount)
        answer = choices.select(self._ask, question, list(Content), suggestion)
        if answer is Content.DATA and mount.is_file:
            raise operate.ToolError(_explain_written_file(mount))
        if answer is None:
            self._leave_open(mount.path, question, suggestion)
        return answer or suggestion

    def _leave_open(self, path: pathlib.Path, question: str, hint: str | None) -> None:
        ending = choices.describe_suggestion(hint)
        earlier = self.questions.get(path, "")
        self.questions[path] = f"{earlier} {question} {ending}".strip()
        if not hint:
            self.contents[path] = None

    def _ask_for_data_folders(self, code: pathlib.Path, writers: list[Mount]) -> None:
        known = set.intersection(*(writer.covered_folders for writer in writers))
        known |= {folder for folder in self.list_data() if code in folder.parents}
        kept = local_folders.join_names(sorted(known), code)
        exception = f", apart from {kept}" if kept else ""
        place = f"inside '{writers[0].title}'{exception}"
        question = f"Which folders hold uploads or other data {place}?"
        found = sorted(_find_candidates(code, known) - self.contents.keys())
        names = local_folders.join_names(found, code)
        is_clear = all(map(_seems_data, found) if found else map(_seems_code, writers))
        candidates = f" Candidates: {names}." if found else ""

        # Other folders may hold data too, so the question has no default.
        answer = choices.select_folders(self._ask, question + candidates, code, found)
        folders = found if answer is None and is_clear else answer or []
        self.contents |= {path: Content.DATA for path in folders if path not in known}
        if answer is None and (found or code in self.questions):
            if is_clear:
                self._leave_open(code, question, names or "none")
            else:
                self._leave_open(code, question + candidates, None)
        if answer is None:
            self.warnings.append(
                f"Each release deletes the files that services write {place}. If a folder there "
                "holds uploads or other data, mount a named volume at it in the override file."
            )


def _explain_written_file(mount: Mount) -> str:
    volume = f"{mount.service}-files"
    file = f"/{volume}/{mount.path.name}"
    return (
        f"Service '{mount.service}' cannot write to '{mount.title}', because the hosts get a "
        "read-only copy, and a volume cannot replace a single file. In the compose file, "
        f"replace that mount with '{volume}:/{volume}', and declare '{volume}' under the "
        f"top-level volumes. Then configure the application to use {file}, or add these lines "
        "to its Dockerfile:\n"
        f"  RUN mkdir -p /{volume} && touch {file}\n"
        f"  RUN ln -sf {file} {mount.target}\n"
        f"The service's user must own /{volume} in the image. After the first deployment, "
        "upload the file with 'azure-swarm cp'. If the service can work without changing the "
        "file, add :ro to the mount instead."
    )


def _suggest_content(mount: Mount) -> Content | None:
    """Suggest an answer. In doubt there is none, because a wrong answer loses data or code."""
    # Many applications store their settings or a generated key in their env file.
    if _AMBIGUOUS_NAME.fullmatch(mount.target) or mount.is_env_file:
        return None
    if mount.is_file:
        return Content.CONFIGURATION if local_files.fits_configs(mount.path) else None
    if any(map(_DATA_NAME.fullmatch, (mount.title, mount.target))):
        return None if _has_code(mount.path) else Content.DATA
    if _seems_code(mount):
        return Content.CODE
    return Content.CONFIGURATION if _CONFIGURATION_PATH.search(mount.target) else None


def _seems_code(mount: Mount) -> bool:
    is_project = mount.project.directory.is_relative_to(mount.path)
    if is_project or mount.is_proven_code or (mount.path / "Dockerfile").exists():
        return True
    # An image that runs its default command, such as WordPress, may write beside the code.
    stage = images.read_stage(mount.project, mount.service)
    command = mount.project.services[mount.service].get("command") or stage.command
    return bool(command or mount.is_in_image) and _has_code(mount.path)


def _seems_data(folder: pathlib.Path) -> bool:
    # Other committed files may be templates, as in views/uploads.
    files = local_folders.list_cloned_files(folder)
    if not all(_DATA_SUFFIX.fullmatch(file.suffix) for file in files):
        return False
    return bool(_DATA_NAME.fullmatch(folder.name)) or local_folders.is_empty(folder)


def _find_candidates(code: pathlib.Path, known: set[pathlib.Path]) -> set[pathlib.Path]:
    """Return the further folders of a source tree that have a usual name, or ignored files."""
    found = set(local_folders.list_ignored_folders(code))
    cloned = {file.parent for file in local_folders.list_cloned_files(code)} - {code}
    named = [folder for folder in cloned if folder.name in ("upload", "uploads")]
    for folder in [*map(code.joinpath, _USUAL_DATA), *code.glob("*/uploads"), *named]:
        # To git, a blank line with CRLF matches every path that ends in a slash.
        is_ignored = ignores.ask_git(folder.parent, "check-ignore", f"{folder.name}/x")
        if is_ignored or (os.path.isdir(folder) and not _has_code(folder)):
            found.add(folder)
    return {
        folder
        for folder in found
        if found.isdisjoint(folder.parents) and not _is_covered(folder, known)
        if not homes.is_cache(relative := f"/{folder.relative_to(code)}")
        if "/." not in relative and not os.path.isfile(folder)
    }


def _is_covered(folder: pathlib.Path, known: set[pathlib.Path]) -> bool:
    """True if a folder is inside a known folder, or only leads to known folders."""
    parents = {parent for path in known for parent in path.parents}
    only_leads_there = {folder, *folder.glob("[!.]*")} <= parents | known
    return only_leads_there or any(map(folder.is_relative_to, known))


def _has_code(folder: pathlib.Path) -> bool:
    files = local_folders.list_cloned_files(folder)
    return any(map(local_folders.has_code_suffix, files))

"""Replaces the mounts of local paths, which the hosts of a swarm do not have.

The entries also store the answers: data is a volume, configuration is read-only, and the
target of code has the label `ephemeral`.
"""

import itertools
import os
import pathlib
import posixpath
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm import compose, user_files
from azure_swarm.compose import (
    dockerfiles,
    env_files,
    local_files,
    local_folders,
    model,
)
from azure_swarm.engine_api import homes, postgres
from azure_swarm.scaffold import (
    choices,
    contents,
    fixes,
    ignores,
    images,
    local_mounts,
    override,
)
from azure_swarm.scaffold.contents import Content
from azure_swarm.scaffold.local_mounts import Mount
from azure_swarm.scaffold.override import Entry

# With the application's name and a number, the name of a secret stays within the swarm's limit.
_LONGEST_SECRET_KEY = 18
# For each folder of packages: the file that lists them, and the commands that install them.
_INSTALLERS = {
    "vendor": ("composer.json", r"composer\S* .*(install|update)"),
    "node_modules": ("package.json", r"npm (ci|i)|yarn|pnpm|\bbun\b"),
    ".venv": ("requirements.txt", r"pip3? |\buv |poetry|pipenv|conda"),
}


def adapt(
    project: compose.Project,
    ask: choices.Ask,
    adaptation: override.Adaptation,
    is_new: bool,
) -> None:
    """Add the entries that remove, copy or replace the services' local mounts."""
    mounts = local_mounts.list_mounts(project)
    survey = contents.Survey(mounts, ask)
    adaptation.warnings += survey.warnings
    adaptation.open_choices += survey.questions.values()
    # No other entry waits for the answer about a file.
    open_files = {
        mount.path for mount in mounts if mount.is_file
    } & survey.questions.keys()
    undecided = survey.questions.keys() - open_files
    unknown = [path for path in undecided if survey.contents[path] is None]

    def is_unknown(path: pathlib.Path) -> bool:
        return any(local_mounts.overlap(path, other) for other in unknown)

    def is_blocked(mount: Mount) -> bool:
        if mount.path in open_files:
            return not local_files.fits_configs(mount.path)
        return is_unknown(mount.path)

    def is_pending(path: pathlib.Path) -> bool:
        return any(local_mounts.overlap(path, other) for other in undecided)

    keys = _name_volumes(project, survey)
    secrets: dict[pathlib.Path, str] = {}
    for name in project.services:
        own = [mount for mount in mounts if mount.service == name]
        rewrite = _Rewrite(project, name, survey, keys, secrets)
        blocked = list(filter(is_blocked, own))
        unchanged = open_files | {mount.path for mount in blocked}
        changed = [mount for mount in own if mount.path not in unchanged]
        affected = [*changed, *filter(survey.list_data_inside, blocked)]
        must_wait = any(is_pending(mount.path) for mount in affected)
        entries = adaptation.pending if must_wait else adaptation.entries
        entries += rewrite.list_entries(changed, affected, is_new)
        adaptation.warnings += rewrite.warnings
        targets = [mount.target for mount in blocked]
        for mount in blocked:
            folders = filter(is_unknown, survey.list_data_inside(mount))
            targets += map(mount.locate, folders)
        if targets:
            adaptation.placeholders.append(rewrite.make_placeholder(targets))
    for folder, key in keys.items():
        entries = adaptation.pending if is_pending(folder) else adaptation.entries
        entries.append(Entry(("volumes", key), {}))
    for file, key in secrets.items():
        source = override.escape(local_mounts.show(project, file))
        adaptation.entries.append(Entry(("secrets", key, "file"), source))
    data = survey.list_data()
    adaptation.data_folders += [folder for folder in data if not is_pending(folder)]
    filled = {folder for folder in data if not local_folders.is_empty(folder)}
    databases = {mount.path for mount in mounts if mount.is_database_storage}
    adaptation.filled_folders += sorted(filled - databases)


def _name_volumes(
    project: compose.Project, survey: contents.Survey
) -> dict[pathlib.Path, str]:
    """Return a key for each data folder that the loader does not turn into a volume."""
    writable = [mount for mount in survey.mounts if mount.is_writable]
    automatic = [mount.path for mount in writable if mount.is_empty_in_clone]
    keys: dict[pathlib.Path, str] = {}
    for folder in survey.list_data():
        if folder not in automatic:
            words = re.findall(r"[A-Za-z0-9_]+", local_mounts.show(project, folder))
            key = "-".join(words) or "files"
            while key in (*project.volumes, *keys.values()):
                key += "-files"
            keys[folder] = key
    return keys


class _Rewrite:
    """Rewrites the mounts of one service."""

    def __init__(
        self,
        project: compose.Project,
        name: str,
        survey: contents.Survey,
        keys: Mapping[pathlib.Path, str],
        secrets: dict[pathlib.Path, str],
    ) -> None:
        """`secrets` collects the keys of the files that become secrets, for all services."""
        self._project = project
        self._name = name
        self._service = project.services[name]
        self._build = dockerfiles.find_build(project, name)
        self._survey = survey
        self._keys = keys
        self._secrets = secrets
        self._secret_mounts: list[dict[str, str]] = []
        self._volumes = {
            posixpath.normpath(volume["target"]): volume
            for volume in self._service["volumes"]
            if volume["place"].key == "volumes"
        }
        self._lines = {
            target: _write_unchanged(project, volume)
            for target, volume in self._volumes.items()
        }
        self._code: list[Mount] = []
        self._ephemeral: list[str] = []
        self._reasons: list[str] = []
        self.warnings: list[str] = []

    def list_entries(
        self, changed: list[Mount], outer: list[Mount], is_new: bool
    ) -> Iterator[Entry]:
        """List the entries that replace mounts, and keep the data folders in `outer` mounts."""
        for mount in changed:
            self._replace(mount)
        for mount in outer:
            for folder in self._survey.list_data_inside(mount):
                if mount.locate(folder) not in self._volumes:
                    self._add_volume(mount, folder)
        if self._code and self._build:
            self._remove_package_volumes()
        self._uncover_code()
        if fixes.has_outdated_mount(self._project, self._name, is_new):
            self._move_database()

        path = ("services", self._name)
        yield from self._list_volumes()
        if self._secret_mounts:
            yield Entry((*path, "secrets"), self._secret_mounts)
        if self._ephemeral:
            labels = self._service.get("deploy", {}).get("labels", {})
            targets = [labels.get(homes.EPHEMERAL_LABEL), *self._ephemeral]
            value = override.escape(",".join(filter(None, targets)))
            yield Entry((*path, "deploy", "labels", homes.EPHEMERAL_LABEL), value)
        yield from self._pass_dotenv()
        missing = [mount for mount in self._code if not mount.is_in_image]
        if copies := {mount.target: mount.path for mount in missing}:
            yield from images.add_copies(self._project, self._name, copies)
        if copies and self._build:
            self.warnings.append(
                f"The Dockerfile of {self._name} does not copy all files for {', '.join(copies)}. "
                "Let it copy the code and install the dependencies. Then delete any 'build' in "
                "the override file: it adds the files, but ignores later edits of the Dockerfile."
            )
        else:
            self.warnings += filter(None, map(self._check_packages, self._code))

    def _list_volumes(self) -> Iterator[Entry]:
        """List the entry of the service's mounts. If it only adds a mount, it replaces no list."""
        tag = override.REPLACE if self._reasons else ""
        lines = list(self._lines.values()) if tag else []
        if shared_memory := fixes.find_shared_memory(self._project, self._name):
            lines.append(shared_memory)
            self._reasons.append("A tmpfs replaces shm_size, which a swarm ignores.")
        if reason := " ".join(dict.fromkeys(self._reasons)):
            yield Entry(("services", self._name, "volumes"), lines, reason, tag)

    def _move_database(self) -> None:
        written = self._lines.get(postgres.OLD_DEFAULT)
        if isinstance(written, Mapping):
            self._lines[postgres.OLD_DEFAULT] = {**written, "target": postgres.HOME}
        elif postgres.OLD_DEFAULT in str(written):
            source, _, mode = str(written).rpartition(postgres.OLD_DEFAULT)
            self._lines[postgres.OLD_DEFAULT] = source + postgres.HOME + mode
        else:
            # The target is a variable.
            return
        self._reasons.append(
            f"The volume is at {postgres.HOME}, because PostgreSQL 18 and newer do not start "
            f"with a mount at {postgres.OLD_DEFAULT}."
        )

    def _check_packages(self, code: Mount) -> str:
        """Return a warning if only the mounted folder of code seems to have its packages."""
        command = " ".join(self._service.get("command") or ())
        steps = (
            f"{command}\n{dockerfiles.read_text(self._build) if self._build else ''}"
        )
        listed = {
            code.path / folder: installer
            for folder, (manifest, installer) in _INSTALLERS.items()
            if (code.path / manifest).exists()
        }
        for folder, installer in listed.items():
            # Beside another language's packages, those of Node.js are usually only tools.
            if folder.name == "node_modules" and len(listed) > 1:
                continue
            is_needed = self._build or command or folder.is_dir()
            is_cloned = folder.is_dir() and local_folders.list_cloned_files(folder)
            if is_needed and not is_cloned and not re.search(installer, steps):
                return (
                    f"The image of '{self._name}' seems incomplete, because a clone does not have "
                    f"{local_mounts.show(self._project, folder)}, and no build step installs those "
                    "packages. Install them with a RUN step in its Dockerfile."
                )
        return ""

    def make_placeholder(self, targets: list[str]) -> Entry:
        """Return the rewritten mounts, with a tmpfs at each target that waits for an answer."""
        lines = dict(self._lines)
        for target in targets:
            lines[target] = {"type": "tmpfs", "target": override.escape(target)}
        path = ("services", self._name, "volumes")
        return Entry(path, list(lines.values()), tag=override.REPLACE)

    def _replace(self, mount: Mount) -> None:
        path = mount.title
        if self._survey.contents[mount.path] is Content.DATA:
            if mount.path in self._keys:
                self._add_volume(mount, mount.path)
        elif mount.is_in_home:
            self._remove(mount.target, f"The hosts do not get '{path}'.")
        elif self._belongs_in_image(mount):
            self._code.append(mount)
            self._remove(mount.target, f"The image replaces the mount of '{path}'.")
            self._reasons.append("A release discards files written there.")
        elif mount.ignored_certificates:
            self._use_secrets(mount)
        elif mount.is_writable:
            self._lines[mount.target] = _make_read_only(self._lines[mount.target])
            self._reasons.append(f"The hosts get a read-only copy of '{path}'.")

    def _use_secrets(self, mount: Mount) -> None:
        """Replace a mount's ignored certificates with secrets, and mount its other files singly."""
        del self._lines[mount.target]
        for file in mount.ignored_certificates:
            target = override.escape(mount.locate(file))
            key = self._name_secret(file)
            self._secret_mounts.append({"source": key, "target": target})
        others = set(local_folders.find_entries(mount.path)) - set(self._secrets)
        for file in sorted(filter(os.path.isfile, others)):
            if file.stat().st_size and not local_folders.is_placeholder(file):
                source = local_mounts.show(self._project, file)
                target = mount.locate(file)
                self._lines.setdefault(target, override.escape(f"{source}:{target}:ro"))
        names = local_folders.join_names(
            mount.ignored_certificates, self._project.directory
        )
        self._reasons.append(f"Secrets replace the files that git ignores: {names}.")

    def _name_secret(self, file: pathlib.Path) -> str:
        words = re.findall(r"[A-Za-z0-9]+", file.name)
        stem = "-".join(words)[:_LONGEST_SECRET_KEY].rstrip("-") or "certificate"
        keys = itertools.chain([stem], (f"{stem}-{n}" for n in itertools.count(2)))
        taken = {*self._project.secrets, *self._secrets.values()}
        unused = next(key for key in keys if key not in taken)
        return self._secrets.setdefault(file, unused)

    def _belongs_in_image(self, mount: Mount) -> bool:
        """True for a folder of code, and for configuration that configs cannot deliver."""
        if not os.path.isdir(mount.path):
            return not local_files.fits_configs(mount.path) and mount.is_in_image
        if self._survey.contents[mount.path] is Content.CODE:
            return True
        signs = [
            self._project.directory.is_relative_to(mount.path),
            self._survey.list_data_inside(mount),
            not local_files.fits_configs(mount.path),
        ]
        return any(signs) and not mount.is_empty_in_clone

    def _remove(self, target: str, reason: str) -> None:
        self._lines.pop(target, None)
        self._ephemeral.append(target)
        self._reasons.append(reason)

    def _add_volume(self, mount: Mount, folder: pathlib.Path) -> None:
        path = local_mounts.show(self._project, folder)
        target = mount.locate(folder)
        self._lines[target] = _write(self._keys.get(folder, path), target, mount.volume)
        self._reasons.append(f"A volume keeps the data that is written to '{path}'.")
        if mount.is_writable:
            warnings = images.check_owner(self._project, self._name, folder, target)
            self.warnings += warnings

    def _remove_package_volumes(self) -> None:
        """Remove the volumes that would hide the packages of newer images."""
        needed = [str(path) for path in self._survey.contents]
        for name, service in self._project.services.items():
            # A service with another image gets the packages only through the volume.
            if dockerfiles.find_build(self._project, name) != self._build:
                needed += [volume.get("source", "") for volume in service["volumes"]]
        for target in filter(local_mounts.PACKAGES.fullmatch, self._volumes):
            source = self._volumes[target].get("source")
            if not source or source not in needed:
                self._remove(target, f"The image supplies the packages in {target}.")

    def _uncover_code(self) -> None:
        """Give code inside a volume an anonymous volume, which each task fills from its image."""
        declared = images.read_stage(self._project, self._name).volumes
        kept = {*declared, *self._lines} - set(self._ephemeral)
        for mount in self._code:
            is_covered = any(mount.target.startswith(f"{outer}/") for outer in kept)
            if is_covered and os.path.isdir(mount.path):
                self._lines[mount.target] = override.escape(mount.target)

    def _pass_dotenv(self) -> Iterator[Entry]:
        """Pass on the `.env` that an application has read from its mounted source tree."""
        project = self._project
        # A web server such as nginx serves the files, and does not run them.
        runs_code = self._build or self._service.get("command")
        for mount in self._code if runs_code else ():
            file = mount.path / ".env"
            is_used = any(mount.path.glob(".env*")) or (mount.path / "artisan").exists()
            if not is_used or self._has_dotenv(mount, file):
                continue
            path = local_mounts.show(project, file)
            if any(use.service == self._name for use in project.env_uses):
                place, line = project.locate(("services", self._name, "env_file"))
                self.warnings.append(
                    f"Service '{self._name}' no longer has {path}. If it reads that file "
                    f"itself, make it the first entry of env_file at {place}:{line}."
                )
                continue
            self._warn_of_overrides(file, path)
            reason = (
                f"The image does not contain {path}, so the service gets that file's "
                "entries as environment variables."
            )
            value = [{"path": override.escape(path), "required": False}]
            yield Entry(("services", self._name, "env_file"), value, reason)
            return

    def _has_dotenv(self, mount: Mount, file: pathlib.Path) -> bool:
        """True if a `.env` is the service's `env_file`, or is committed and stays in its image."""
        project = self._project
        if any(
            use.service == self._name and use.file == file for use in project.env_uses
        ):
            return True
        is_committed = ignores.ask_git(mount.path, "ls-files", "--", file.name)
        is_copied = images.contains(project, self._name, file, mount.locate(file))
        return bool(is_committed) and (is_copied or not self._build)

    def _warn_of_overrides(self, file: pathlib.Path, path: str) -> None:
        """Warn of the values that took precedence over a `.env` that the application read."""
        text = user_files.read_for_search(file)
        names = {name for name, _ in env_files.locate_dotenv_entries(text)}
        in_image = images.read_stage(self._project, self._name).variables
        rivals = [
            f"the Dockerfile's {name}" for name in sorted(names & in_image.keys())
        ]
        rivals += sorted(one.name for one in file.parent.glob(".env.prod*"))
        if rivals:
            self.warnings.append(
                f"The entries of {path} now override {', '.join(rivals)} in '{self._name}'. "
                "After 'env import', remove or change those entries for each stack."
            )


def _make_read_only(written: object) -> object:
    """Return a mount in its short or long form as read-only, keeping its variables."""
    if isinstance(written, Mapping):
        return {**written, "read_only": True}
    return re.sub(r":[A-Za-z,]+$", "", str(written)) + ":ro"


def _write_unchanged(project: compose.Project, volume: dict[str, Any]) -> object:
    """Return a mount as the team wrote it, so that its variables and options remain."""
    folder = volume["place"].document.file.resolve().parent
    is_local = isinstance(volume.get("source"), model.LocalPath)
    if is_local and folder != project.directory.resolve():
        # The path is relative to another folder.
        source = local_mounts.show(project, pathlib.Path(volume["source"]))
        return _write(source, volume["target"], volume)
    return volume["place"].written


def _write(source: str, target: str, volume: dict[str, Any]) -> str:
    """Return the short form of a mount, with the mode of `volume`."""
    mode = ":ro" if volume.get("read_only") else ""
    return override.escape(f"{source}:{target}{mode}")

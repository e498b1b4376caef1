"""A loaded project: every section in long form, merged over all files."""

import collections
import dataclasses
import enum
import os
import pathlib
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple, Self

from azure_swarm import wording
from azure_swarm.compose import (
    documents,
    env_sources,
    errors,
    file_trees,
    interpolation,
)
from azure_swarm.engine_api import names

Section = dict[str, dict[str, Any]]

# The names that the setting `applications` accepts; Docker accepts more characters.
STACK_NAME = "[a-z][a-z0-9-]{0,30}"
SECTIONS = ("services", "networks", "volumes", "secrets", "configs")
DEFAULT_NETWORK = "default"

_FEWEST_REPETITIONS = 3


class LocalPath(str):
    """An absolute path on this machine, not on the nodes.

    The file has it as a relative path, or as one in the home directory.
    """

    written = ""
    """The path as the file has it."""
    without_pwd = ""
    """The rest of a path that begins with an unset `${PWD}`."""


class Place(NamedTuple):
    """Where a file declares a mount. Merging changes its index, and `extends` its service."""

    key: str
    """`volumes` or `tmpfs`."""
    position: int
    service: str
    document: documents.Document

    @property
    def path(self) -> errors.Path:
        """The mount's path in the document."""
        return ("services", self.service, self.key, self.position)

    @property
    def written(self) -> object:
        """The mount as the document has it."""
        return self.document.get(self.path)

    def __str__(self) -> str:
        return f"{self.document.file}:{self.document.line_of(self.path)}"


class Dialect(enum.Enum):
    """The rules by which files are read."""

    STACK = "stack"
    """Those of `docker stack deploy`."""
    SPEC = "spec"
    """Those of the current Compose Specification."""


@dataclasses.dataclass(frozen=True, order=True)
class Notice:
    """A key that does not do what it seems to do.

    `reason` is the predicate of a sentence about the key.
    """

    file: str
    line: int
    service: str
    key: str
    reason: str
    is_harmless: bool = dataclasses.field(default=False, kw_only=True)
    """True if it means neither downtime, data loss, exposure nor a failed deployment."""
    is_preview_only: bool = dataclasses.field(default=False, kw_only=True)
    """True for a harmless notice that `compose check` cannot list, since it needs a stack."""
    unset_variable: str = dataclasses.field(default="", kw_only=True, compare=False)
    """The name of the variable, if the notice says that a variable is not set."""

    @classmethod
    def at(
        cls,
        file: str,
        line: int,
        path: errors.Path,
        reason: str,
        **fields: Any,
    ) -> Self:
        """Return the notice about the key at `path`."""
        service = ""
        if path[0] == "services" and len(path) > 1:
            service = str(path[1])
            path = path[2:]
        return cls(file, line, service, errors.dotted(path), reason, **fields)

    @property
    def full_key(self) -> str:
        """The key, with the service it belongs to."""
        if not self.service:
            return self.key
        service = f"services.{self.service}"
        return f"{service}.{self.key}" if self.key else service

    def __str__(self) -> str:
        return str(self.make_error())

    def make_preview_note(self) -> Self:
        """Return it as a harmless notice that only a preview can give."""
        return dataclasses.replace(self, is_harmless=True, is_preview_only=True)

    def make_error(self) -> errors.StrictError:
        """Return the error that is raised for the notice if `strict` is set."""
        text = f"{self.reason}."
        return errors.StrictError(self.file, text, self.line, (self.full_key,))


def condense[Kind: "Notice"](notices: Iterable[Kind]) -> list[Kind]:
    """Sort notices, and let one stand for many that say the same about a key."""
    groups = collections.defaultdict(list)
    for notice in _join_unset(sorted(set(notices))):
        key, _, _ = notice.key.partition("[")
        groups[notice.file, key, notice.reason, notice.is_harmless].append(notice)

    condensed = []
    for first, *others in groups.values():
        if len(others) < _FEWEST_REPETITIONS:
            condensed += [first, *others]
            continue
        places = dict.fromkeys(other.service or other.key for other in others)
        reason = f"{first.reason} ({len(others)} more like it in {', '.join(places)})"
        condensed.append(dataclasses.replace(first, reason=reason))
    return sorted(condensed)


def _join_unset[Kind: "Notice"](notices: list[Kind]) -> list[Kind]:
    """Replace the notices about unset variables by the first, which then names them all."""
    kept = []
    by_variable: dict[str, Kind] = {}
    for notice in notices:
        if variable := notice.unset_variable:
            by_variable.setdefault(variable, notice)
        else:
            kept.append(notice)
    if not by_variable:
        return kept

    variable, *others = by_variable
    first = by_variable[variable]
    reason = first.reason
    if others:
        reason += f". Other variables that are not set: {', '.join(others)}"
    return [*kept, dataclasses.replace(first, reason=reason)]


@dataclasses.dataclass(frozen=True)
class Options:
    """What the caller chooses beside the files."""

    environment: Mapping[str, str] = dataclasses.field(repr=False)
    strict: bool = False
    allow_outside: bool = False
    profiles: frozenset[str] = frozenset()
    secrets: Mapping[str, Any] = dataclasses.field(default_factory=dict, repr=False)
    """What secrets have in place of their sources: `token`, or `shop_token` in one stack."""
    stored: env_sources.StoredFiles = dataclasses.field(
        default_factory=env_sources.StoredFiles,
        compare=False,
    )
    """The env files that take the place of local ones."""
    replicas: Mapping[str, int] = dataclasses.field(default_factory=dict)
    """What services have in place of their replicas: `web`, or `shop_web` in one stack."""
    reads_project_name: bool = False
    """Whether the user's `COMPOSE_PROJECT_NAME` counts. Only `migrations` sets this."""


@dataclasses.dataclass
class Project:
    """The loaded files of one stack.

    Paths are absolute, durations are in nanoseconds, sizes in bytes.
    """

    stack: str
    dialect: Dialect
    directory: pathlib.Path
    options: Options
    files: list[documents.Document]
    services: Section = dataclasses.field(default_factory=dict)
    networks: Section = dataclasses.field(default_factory=dict)
    volumes: Section = dataclasses.field(default_factory=dict)
    secrets: Section = dataclasses.field(default_factory=dict)
    configs: Section = dataclasses.field(default_factory=dict)
    given: Options = dataclasses.field(init=False, repr=False, compare=False)
    """The caller's options, without the variables of `.env`."""
    named_files: list[documents.Document] = dataclasses.field(
        default_factory=list, init=False
    )
    """The files that the caller named, without included and extended ones."""
    notices: list[Notice] = dataclasses.field(default_factory=list, init=False)
    profiles: set[str] = dataclasses.field(default_factory=set, init=False)
    """The profiles that services have, active or not."""
    kept_networks: set[str] = dataclasses.field(default_factory=set, init=False)
    """The networks of services that were removed after loading. Others may use them."""
    env_files: set[pathlib.Path] = dataclasses.field(default_factory=set, init=False)
    """The files that variables were read from."""
    env_uses: list[env_sources.Use] = dataclasses.field(
        default_factory=list, init=False
    )
    """Each use of an env file, including optional files that are missing."""
    reading: str = dataclasses.field(default="", init=False)
    """Why a file with version 3 is read as Docker Compose reads it; otherwise empty."""
    uses_own_name: bool = dataclasses.field(default=False, init=False)
    """Whether a file has looked up the built-in variable `COMPOSE_PROJECT_NAME`."""
    has_cronjob: bool = dataclasses.field(default=False, init=False)
    """Whether swarm-cronjob runs elsewhere, or may, and starts the labelled services."""
    dependencies: dict[str, dict[str, str]] = dataclasses.field(
        default_factory=dict,
        init=False,
    )
    """For each service, the services that it waits for, with the condition."""
    outputs: dict[str, Any] = dataclasses.field(
        default_factory=dict,
        init=False,
        repr=False,
    )
    """By name, what a deployment puts in place of each placeholder."""

    @property
    def tree(self) -> file_trees.Tree:
        """The local files, through which everything that affects a spec must be read."""
        return self.options.stored.tree

    def find_scaling(self, service: str) -> str | None:
        """Return the key of the option `replicas` that applies to a service."""
        keys = (f"{self.stack}_{service}", service)
        return next((key for key in keys if key in self.options.replicas), None)

    def object_name(self, section: str, key: str) -> str:
        """Return the name on the swarm of the object that is declared under `key`."""
        declaration = getattr(self, section).get(key, {})
        return str(declaration.get("name") or f"{self.stack}_{key}")

    def make_labels(self, labels: Mapping[str, str] | None) -> dict[str, str]:
        """Return an object's labels together with the stack's label."""
        return {**(labels or {}), names.STACK_LABEL: self.stack}

    def list_used_networks(self) -> list[str]:
        """List the keys of the networks that services join.

        A service without networks joins `default`.
        """
        used = set(self.kept_networks)
        for service in self.services.values():
            used.update(service.get("networks") or [DEFAULT_NETWORK])
        return sorted(used)

    def list_env_entries(self) -> list[tuple[str, str, str]]:
        """List the file, service and name of each entry that env files have supplied."""
        return [
            (os.path.relpath(use.file, self.directory), use.service, name)
            for use in self.env_uses
            for name in use.list_supplied()
        ]

    def list_awaited(self, condition: str) -> list[str]:
        """List the services that others depend on with this condition."""
        awaited = set()
        for conditions in self.dependencies.values():
            awaited |= {name for name in conditions if conditions[name] == condition}
        return sorted(awaited)

    def get_written(self, path: errors.Path) -> errors.Path:
        """Return the path in the files of a key here. That of a volume may differ."""
        place = self._find_place(path)
        return (*place.path, *path[len(place.path) :]) if place else path

    def _find_place(self, path: errors.Path) -> Place | None:
        """Return the place of the mount that a path leads to or into."""
        match path:
            case ("services", str(name), "volumes", int(index), *_):
                place: Place = self.services[name]["volumes"][index]["place"]
                return place
        return None

    def list_ignored(self, path: errors.Path) -> list[str]:
        """List the values that the files give a key which the loader has left out."""
        values = []
        for document in self.files:
            raw = document.get(path) or []
            values += raw if isinstance(raw, list) else [raw]
        return [self._interpolate(value) for value in values]

    def _find_entry(self, path: errors.Path) -> errors.Path:
        """Return the path of a label, which a file may have in a list of `key=value`."""
        if path[-2:-1] != ("labels",):
            return path
        for document in reversed(self.files):
            if document.holds(path):
                break
            entries = document.get(path[:-1])
            if not isinstance(entries, list):
                continue
            for index, entry in reversed(list(enumerate(entries))):
                key, _, _ = self._interpolate(entry).partition("=")
                if key == path[-1]:
                    return (*path[:-1], index)
        return path

    def _interpolate(self, raw: object) -> str:
        """Return a value of a file with its variables replaced, as far as they are known."""
        try:
            return interpolation.replace_variables(
                str(raw),
                self.options.environment,
                literal=self.dialect is Dialect.STACK,
            )
        except errors.Refusal:
            # An included file has variables of its own.
            return str(raw)

    def locate(self, path: errors.Path) -> tuple[str, int]:
        """Return the file and line of a key, in the last file that has it.

        If no file has it, return those of its nearest parent.
        """
        if place := self._find_place(path):
            line = place.document.line_of(self.get_written(path))
            return str(place.document.file), line
        for length in range(len(path), 0, -1):
            nearest = path[:length]
            for document in reversed(self.files):
                if document.holds(nearest):
                    return str(document.file), document.line_of(nearest)
        return str(self.files[0].file), 1

    def refuse(
        self,
        path: errors.Path,
        text: str,
        missing: errors.Missing = None,
    ) -> errors.KeyRefused:
        """Return the error that refuses a key of the merged files."""
        place = self.locate(self._find_entry(path))
        if path[2:] == ("deploy", "replicas") and (
            key := self.find_scaling(str(path[1]))
        ):
            text += (
                f" The value comes from {wording.spell('the setting replicas')}.{key}."
            )
        refusal = errors.Refusal(text, self.get_written(path), missing)
        return interpolation.refuse(place, refusal, self.list_unset(path))

    def require_declared(self, path: errors.Path, section: str, key: str) -> None:
        """Refuse the reference at `path`, unless a section has its key."""
        if key not in getattr(self, section):
            shown = errors.show(key)
            text = f"must be declared under the top-level {section}; {shown} is not."
            raise self.refuse(path, text)

    def lacks_variable(self, path: errors.Path) -> bool:
        """Return whether the value of a key uses an unset variable without a default."""
        return bool(self.list_unset(path))

    def list_unset(self, path: errors.Path) -> list[str]:
        """List the variables in the value of a key that are not set and have no default."""
        entry = self._find_entry(path)
        holding = [document for document in self.files if document.holds(entry)]
        raw = holding[-1].get(entry) if holding else None
        if place := self._find_place(path):
            raw = place.document.get(self.get_written(path))
            if isinstance(raw, str):
                raw = interpolation.LEADING_PWD.sub("", raw)
        return interpolation.list_unset(raw, self.options.environment)

    def make_notice(self, path: errors.Path, reason: str) -> Notice:
        """Return a warning about a key of the merged files."""
        file, line = self.locate(self._find_entry(path))
        return Notice.at(file, line, self.get_written(path), reason)

    def warn(self, path: errors.Path, reason: str, is_harmless: bool = False) -> None:
        """Add a notice about a key."""
        notice = self.make_notice(path, reason)
        self.add(dataclasses.replace(notice, is_harmless=is_harmless))

    def ignore(self, path: errors.Path, reason: str, is_harmless: bool = False) -> None:
        """Add the notice that a key has no effect."""
        self.warn(path, f"has no effect: {reason}", is_harmless)

    def add(self, notice: Notice) -> None:
        """Add a notice, or raise it if `strict` is set."""
        if self.options.strict:
            raise notice.make_error()
        self.notices.append(notice)

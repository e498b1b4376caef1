"""Decides whether a PostgreSQL server can use the files in its volumes, without any I/O.

The rules are those of the official image's entrypoint, which PostGIS and pgvector inherit.
"""

import dataclasses
import posixpath
import re
from collections.abc import Iterable, Mapping

from azure_swarm.engine_api import ApiObject, Service, databases, mounts

_HOME = "/var/lib/postgresql"
_OLD_DEFAULT = f"{_HOME}/data"
_USUAL_DIRECTORY = re.compile(rf"{_HOME}(/data|/\d+/docker)?")
_SERVER_COMMAND = re.compile(r"(postgres( |$)|-)")
_OWN_DIRECTORY = re.compile(r"(^| )-D|data[-_]directory")


@dataclasses.dataclass(frozen=True)
class Server:
    """The major version and the data directory of a PostgreSQL server."""

    major: str
    directory: str

    def find_conflict(self, spec: ApiObject, versions: Mapping[str, str]) -> str:
        """Explain why the server cannot use a service's volumes; empty if it can.

        `versions` has the content of each `PG_VERSION` file, by folder in the container.
        """
        if versions.get(self.directory) == self.major:
            return ""
        # The default of version 18 and later.
        is_versioned = self.directory == f"{_HOME}/{self.major}/docker"
        folders = [self.directory]
        if is_versioned or self.directory == _OLD_DEFAULT:
            folders += sorted(filter(_USUAL_DIRECTORY.fullmatch, versions))
        for folder in folders:
            if folder in versions:
                return (
                    f"cannot use the files of PostgreSQL {versions[folder]} at {folder}. "
                    "Keep the major version and the mount that belong to those files, or "
                    "move the data with a dump, as docs/postgresql.md describes"
                )
        if is_versioned and _OLD_DEFAULT in mounts.index(spec):
            return (
                f"does not start with a mount at {_OLD_DEFAULT}. "
                f"Mount the volume at {_HOME} instead"
            )
        return ""


def may_serve(spec: ApiObject) -> bool:
    """True if a service has PostgreSQL's mount, and lets its image start a server."""
    service = Service(spec)
    if not any(f"{path}/".startswith(f"{_HOME}/") for path in mounts.index(spec)):
        return False
    if service.container.get("Command") or not service.tasks.high:
        return False
    arguments = service.container.get("Args") or ["postgres"]
    return starts_server(arguments) and databases.is_database(spec)


def list_overrides(spec: ApiObject) -> list[str]:
    """List a service's environment variables that replace its image's data directory."""
    return [entry for entry in Service(spec).environment if entry.startswith("PGDATA=")]


def find_server(spec: ApiObject, config: ApiObject) -> Server | None:
    """Return the server that a service starts, if its image's configuration proves it."""
    entries = [*(config.get("Env") or ()), *list_overrides(spec)]
    variables = dict(entry.partition("=")[::2] for entry in entries)
    # Another entrypoint may upgrade the files first. PGTARGET belongs to pgautoupgrade.
    if config.get("Entrypoint") != ["docker-entrypoint.sh"] or "PGTARGET" in variables:
        return None
    arguments = Service(spec).container.get("Args") or config.get("Cmd") or ()
    if not starts_server(arguments) or not {"PG_MAJOR", "PGDATA"} <= variables.keys():
        return None
    return Server(variables["PG_MAJOR"], posixpath.normpath(variables["PGDATA"]))


def starts_server(arguments: Iterable[str]) -> bool:
    """True if these arguments make the entrypoint start a server on `PGDATA`."""
    command = " ".join(arguments)
    return bool(_SERVER_COMMAND.match(command)) and not _OWN_DIRECTORY.search(command)

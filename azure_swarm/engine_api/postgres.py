"""Decides whether a PostgreSQL server can use the files in its volumes, without any I/O.

The rules are those of the official image's entrypoint, which PostGIS and pgvector inherit.
"""

import dataclasses
import posixpath
import re
from collections.abc import Mapping
from typing import ClassVar

from azure_swarm.engine_api import ApiObject, Service, mounts

HOME = "/var/lib/postgresql"
OLD_DEFAULT = f"{HOME}/data"
_USUAL_DIRECTORY = re.compile(rf"{HOME}(/data|/\d+/docker)?")


@dataclasses.dataclass(frozen=True)
class Server:
    """The major version and the data directory of a PostgreSQL server."""

    major: str
    directory: str
    file_format: ClassVar[str] = "postgres"

    def __str__(self) -> str:
        return f"PostgreSQL {self.major}"

    def find_conflict(self, spec: ApiObject, versions: Mapping[str, str]) -> str:
        """Explain why the server cannot use a service's volumes; empty if it can.

        `versions` has the content of each `PG_VERSION` file, by folder in the container.
        """
        if versions.get(self.directory) == self.major:
            return ""
        # The default of version 18 and later.
        is_versioned = self.directory == f"{HOME}/{self.major}/docker"
        folders = [self.directory]
        if is_versioned or self.directory == OLD_DEFAULT:
            folders += sorted(filter(_USUAL_DIRECTORY.fullmatch, versions))
        for folder in folders:
            if folder in versions:
                return (
                    f"cannot use the files of PostgreSQL {versions[folder]} at {folder}. "
                    "Keep the major version and the mount that belong to those files, or "
                    "move the data with a dump, as docs/postgresql.md describes"
                )
        if is_versioned and OLD_DEFAULT in mounts.index(spec):
            return (
                f"does not start with a mount at {OLD_DEFAULT}. "
                f"Mount the volume at {HOME} instead"
            )
        return ""


def list_overrides(spec: ApiObject) -> list[str]:
    """List a service's environment variables that replace its image's data directory."""
    return [entry for entry in Service(spec).environment if entry.startswith("PGDATA=")]


def find_server(variables: Mapping[str, str]) -> Server | None:
    """Return the server that the environment variables of an official image declare."""
    # PGTARGET belongs to pgautoupgrade, which upgrades the files first.
    if "PGTARGET" in variables or not {"PG_MAJOR", "PGDATA"} <= variables.keys():
        return None
    return Server(variables["PG_MAJOR"], posixpath.normpath(variables["PGDATA"]))

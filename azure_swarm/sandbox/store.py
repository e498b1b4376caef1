"""The sandbox's records of its resources.

A record has the inputs as last applied, and what the sandbox assigned to the resource.

The records are one JSON file under a lock, since the plugins of several stacks may run
at once. It holds no secrets: user-data goes into the machine, and passwords into files
of their own.
"""

import contextlib
import dataclasses
import fcntl
import json
import pathlib
from collections.abc import Iterator

from azure_swarm import user_files
from azure_swarm.providers import kit


@dataclasses.dataclass(frozen=True)
class Record:
    """A resource: its type, its inputs without secrets, and the facts assigned to it."""

    id: str
    token: str
    group: str
    inputs: kit.Plain
    facts: kit.Plain = dataclasses.field(default_factory=dict)

    @property
    def name(self) -> str:
        """The last part of the id."""
        return self.id.rsplit("/", 1)[-1]


class Store:
    """Records by id. As on Azure, ids are not case-sensitive."""

    def __init__(self, path: pathlib.Path) -> None:
        self._path = path

    def find(self, resource_id: str) -> Record | None:
        """Return the record with an id, or None."""
        return self._read().get(resource_id.lower())

    def list_all(self) -> list[Record]:
        """List all records by id."""
        return [record for _, record in sorted(self._read().items())]

    def list_of(self, token: str) -> list[Record]:
        """List the records of a type by id."""
        return [record for record in self.list_all() if record.token == token]

    def list_in(self, group: str) -> list[Record]:
        """List the records in a resource group, including the group itself."""
        return [
            record
            for record in self.list_all()
            if record.group.lower() == group.lower()
        ]

    def put(self, record: Record) -> None:
        """Add or replace a record."""
        with self.transaction() as records:
            records[record.id.lower()] = record

    def set_facts(self, resource_id: str, facts: kit.Plain) -> None:
        """Add facts to a record, or change them."""
        with self.transaction() as records:
            records[resource_id.lower()].facts.update(facts)

    def remove(self, resource_id: str) -> None:
        """Remove a record if it exists."""
        with self.transaction() as records:
            records.pop(resource_id.lower(), None)

    @contextlib.contextmanager
    def transaction(self) -> Iterator[dict[str, Record]]:
        """Lock the store and yield all records by lower-case id.

        Changes are written unless the block raises.
        """
        self._path.parent.mkdir(parents=True, exist_ok=True, mode=0o700)
        with open(self._path.with_suffix(".lock"), "a", encoding="utf-8") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            records = self._read()
            yield records
            content = json.dumps([vars(record) for record in records.values()])
            user_files.write_private(self._path, content.encode())

    def _read(self) -> dict[str, Record]:
        try:
            records = json.loads(self._path.read_text(encoding="utf-8"))
        except FileNotFoundError:
            return {}
        return {record["id"].lower(): Record(**record) for record in records}

"""Records which real objects the program still owns, so that they are not deleted.

When a component is renamed or moved to another parent, its new resources adopt the objects of the
old resources. Pulumi then deletes the old resources, and the objects must survive. Pulumi starts
one process per provider resource, and any process may have adopted an object. The processes
therefore share these records (claims) as empty files.
"""

import hashlib
import json
import os
import pathlib


class Claims:
    """Object ownership records, shared by all provider processes of one Pulumi run."""

    def __init__(self, engine_address: str) -> None:
        home = os.environ.get("PULUMI_HOME") or pathlib.Path.home() / ".pulumi"
        self._folder = pathlib.Path(home) / "azure-swarm/claims"
        self.connect(engine_address)

    def connect(self, engine_address: str) -> None:
        """Switch to the ownership records of the Pulumi run at `engine_address`."""
        # A later run may get the same address, but not the same parent process as well.
        port = engine_address.rpartition(":")[2]
        self._run = f"{os.getppid()}-{port}"

    def add(self, token: str, resource_id: str) -> None:
        """Record that a resource of the program will still own this object when the run ends."""
        self._folder.mkdir(parents=True, exist_ok=True)
        claim = _hash(token, resource_id)
        file = self._folder / f"{self._run}.{os.getpid()}.{claim}"
        file.touch()

    def has(self, token: str, resource_id: str) -> bool:
        """True if a resource in this Pulumi run still owns the object, so it must be kept."""
        claim = _hash(token, resource_id)
        files = self._folder.glob(f"{self._run}.*.{claim}")
        return any(files)

    def close(self) -> None:
        """Delete the marker files with which this process protected objects from deletion."""
        for file in self._folder.glob(f"{self._run}.{os.getpid()}.*"):
            file.unlink()


def _hash(token: str, resource_id: str) -> str:
    text = json.dumps([token, resource_id])
    return hashlib.sha256(text.encode()).hexdigest()

"""Claims: the real objects that a program's resources still own when a run ends.

If a component gets another name or parent, its new resources adopt the objects of the
old ones, and Pulumi deletes the old resources last. That must not delete the objects.
Pulumi starts a process for each provider resource, and any of them may have adopted
something, so they share their claims: each claim is an empty file.
"""

import hashlib
import json
import os
import pathlib


class Claims:
    """The claims of all provider processes that serve the same run of the engine."""

    def __init__(self, engine_address: str) -> None:
        home = os.environ.get("PULUMI_HOME") or pathlib.Path.home() / ".pulumi"
        self._folder = pathlib.Path(home) / "azure-swarm/claims"
        self.connect(engine_address)

    def connect(self, engine_address: str) -> None:
        """Share the claims of another run from now on."""
        # A later run may get the same address, but not the same parent process as well.
        port = engine_address.rpartition(":")[2]
        self._run = f"{os.getppid()}-{port}"

    def add(self, token: str, resource_id: str) -> None:
        """Note that a resource of the program owns this object when the run ends."""
        self._folder.mkdir(parents=True, exist_ok=True)
        claim = _hash(token, resource_id)
        file = self._folder / f"{self._run}.{os.getpid()}.{claim}"
        file.touch()

    def has(self, token: str, resource_id: str) -> bool:
        """True if any process has claimed this object."""
        claim = _hash(token, resource_id)
        files = self._folder.glob(f"{self._run}.*.{claim}")
        return any(files)

    def close(self) -> None:
        """Delete the claims of this process."""
        for file in self._folder.glob(f"{self._run}.{os.getpid()}.*"):
            file.unlink()


def _hash(token: str, resource_id: str) -> str:
    text = json.dumps([token, resource_id])
    return hashlib.sha256(text.encode()).hexdigest()

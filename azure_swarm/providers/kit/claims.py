"""What the resources of a program still have when a run ends.

If a component gets another name or parent, its new resources take over what the old
ones have, and Pulumi deletes the old ones last. Then what they had must stay. Pulumi
starts a process for each provider resource, and any of them may have taken something
over, so they share their claims: each claim is an empty file.
"""

import hashlib
import json
import os
import pathlib


class Claims:
    """The claims of all provider processes that serve the same run of the engine."""

    def __init__(self, engine_address: str) -> None:
        home = pathlib.Path(
            os.environ.get("PULUMI_HOME") or pathlib.Path.home() / ".pulumi"
        )
        self._folder = home / "azure-swarm/claims"
        self.connect(engine_address)

    def connect(self, engine_address: str) -> None:
        """Share the claims of another run from now on."""
        # A later run may get the same address, but not the same parent process as well.
        self._run = f"{os.getppid()}-{engine_address.rpartition(':')[2]}"

    def add(self, token: str, resource_id: str) -> None:
        """Note that a resource of the program has this when the run ends."""
        self._folder.mkdir(parents=True, exist_ok=True)
        (
            self._folder / f"{self._run}.{os.getpid()}.{_hash(token, resource_id)}"
        ).touch()

    def has(self, token: str, resource_id: str) -> bool:
        """True if any process has noted it."""
        return any(self._folder.glob(f"{self._run}.*.{_hash(token, resource_id)}"))

    def close(self) -> None:
        """Delete the claims of this process."""
        for file in self._folder.glob(f"{self._run}.{os.getpid()}.*"):
            file.unlink()


def _hash(token: str, resource_id: str) -> str:
    return hashlib.sha256(json.dumps([token, resource_id]).encode()).hexdigest()

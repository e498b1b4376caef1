"""The facts that a cluster's shared resources were deployed for (docs/adr/releases.md).

`up APPLICATION` does not update those resources, so it requires that these facts still hold.
"""

import dataclasses
from collections.abc import Mapping, Sequence

Hashes = Mapping[str, str]
"""Hashes, keyed by a name that messages can show, such as `published ports`."""


@dataclasses.dataclass(frozen=True)
class Baseline:
    """The settings and the applications' requirements in the last full update."""

    settings: Hashes
    requirements: Mapping[str, Hashes]
    """The parts of each application that shared resources depend on."""
    services: Sequence[str]
    dependents: Sequence[str]
    """The services of the applications that use another application's objects."""
    external: Sequence[str]
    """The references, such as `net:shop_front`, that any application declares `external`."""
    routes: Sequence[str]
    """A hash of each router, backend and middleware of the built-in proxy."""
    tcp_ports: Sequence[int]
    udp_ports: Mapping[str, Sequence[int]]
    """The forwarded UDP ports, keyed by service name."""

    def keep_unaffected(self, failed: "Baseline") -> "Baseline | None":
        """Return the part of this baseline that still holds after a failed full update."""
        if self.settings != failed.settings or self.dependents != failed.dependents:
            return None
        requirements = {
            application: hashes
            for application, hashes in self.requirements.items()
            if hashes == failed.requirements.get(application)
        }
        return dataclasses.replace(self, requirements=requirements)


def list_changes(before: Hashes, after: Hashes) -> list[str]:
    """List the names of the hashes that were added, removed or changed."""
    return sorted({name for name, _ in before.items() ^ after.items()})

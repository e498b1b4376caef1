"""Selects the resources that `up APPLICATION` leaves as they are."""

import re
from collections.abc import Collection

from azure_swarm.releases import requests, versions

_COMPONENT = "azure-swarm:components:"
# Only the user's resources are children of a `Cluster`.
_SHARED = re.compile(
    rf"{_COMPONENT}(?!Cluster\$)|(::|\$)(pulumi:|swarm:index:BackupSchedule)"
)


def select(urns: Collection[str], request: requests.Request) -> list[str]:
    """List the resources of the other applications, and the program's own resources."""
    updated = []
    for urn in urns:
        types, _, name = urn.rpartition("::")
        if types.endswith(f"{_COMPONENT}Sites"):
            updated.append(name)
        elif types.endswith(f"{_COMPONENT}SwarmCluster") and request.covers(name):
            updated.append(name.removesuffix("swarm") + request.application)

    def is_excluded(urn: str) -> bool:
        types, _, name = urn.rpartition("::")
        if f"{_COMPONENT}ComposeStack" in types:
            return re.split("_|-restored-", name)[0] not in updated
        return not _SHARED.search(types)

    return sorted(filter(is_excluded, set(urns)))


def make_hash(urns: Collection[str], request: requests.Request) -> str:
    """Return a hash that shows whether another update has added a resource to the selection."""
    return versions.make_hash(select(urns, request))

"""Format 2: early builds of azure-swarm 0.2.0 (commit f74b921), which have no release history."""

from collections.abc import Mapping
from typing import Any

from azure_swarm.releases import record, versions
lazy from azure_swarm.boot import ssh_keys

_Outputs = Mapping[tuple[str, str], dict[str, Any]]
"""The outputs of each resource, by type and Pulumi name."""

_SITES = "azure-swarm:components:Sites"


def tolerate_sites(resources: _Outputs) -> None:
    """Record every deployed site as exposed, because this format did not check access control.

    An exposed site causes a warning, whereas a new loss of protection is refused.
    """
    for (kind, _), sites in resources.items():
        if kind == _SITES and "names" in sites:
            sites.setdefault("exposed", [*sites["names"], ""])


def seal_jump_host(user_data: Mapping[str, Any], user: str) -> dict[str, Any]:
    """Return the user-data that names a jump host of this format, which cannot change its keys."""
    newer = ssh_keys.list_jump_files(user)
    files = [file for file in user_data["write_files"] if file not in newer]
    return {**user_data, "write_files": files}


def make_promoted(
    deployed: record.Services, digests: Mapping[str, str]
) -> record.Services:
    """Return the services of a promotion, given the setting `imageDigests` of its update.

    In this format, only the settings in Pulumi's history show the promotions.
    """
    promoted = {}
    for name, version in deployed.items():
        repository = version.image.partition("@")[0]
        image = f"{repository}@{digests[name]}" if name in digests else version.image
        promoted[name] = versions.Version(image)
    return promoted

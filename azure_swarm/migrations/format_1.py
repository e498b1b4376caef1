"""Format 1: azure-swarm 0.1.0 (commit 6c9ab74), which has no data disk."""

import pathlib
from collections.abc import Collection, Mapping
from typing import Any

from azure_swarm import user_files
lazy from azure_swarm import pulumi_secrets

CGROUPS = "/sys/fs/cgroup"


def list_tolerated(
    network: Mapping[str, Any], invalid: Collection[str]
) -> Collection[str]:
    """List the invalid settings that a deployed network may keep, given its outputs.

    This format did not check the settings, so it may run with any that are invalid now.
    """
    tolerated: Collection[str] = network.get("wrong", invalid)
    return tolerated


def recover_passphrase(sandbox: pathlib.Path, users: str) -> None:
    """Store the passphrase that opens a sandbox's secrets in its file, unless that is known to fit.

    This format encrypted them with the user's PULUMI_CONFIG_PASSPHRASE, if that was set.
    """
    mark = sandbox / "passphrase-fits"
    if mark.exists():
        return
    file = sandbox / "passphrase"
    settings = sandbox.glob("project/Pulumi.*.yaml")
    salts = list(filter(None, map(pulumi_secrets.find_salt, settings)))

    own = file.read_text("utf-8").strip()
    for passphrase in (own, users):
        if not salts or any(pulumi_secrets.fits(passphrase, salt) for salt in salts):
            user_files.write_private(file, f"{passphrase}\n".encode())
            mark.touch(0o600)
            return


def render_device_permission(
    container: Mapping[str, Any], devices: Collection[str]
) -> str:
    """Return the script that lets a sandbox's running machine use disks; empty if it may already.

    The script needs `CGROUPS`, and works only with version 1 of cgroups.
    """
    if container["HostConfig"].get("DeviceCgroupRules"):
        return ""
    lines = "; ".join(f"echo '{rule}' >\"$group/devices.allow\"" for rule in devices)
    # The container's own group comes before those of its services.
    return (
        f"find {CGROUPS}/devices -type d -path '*{container['Id']}*' | while read -r group; "
        f"do {lines}; done\n"
    )

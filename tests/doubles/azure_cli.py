"""A stand-in for Azure's CLI, which answers `az rest` about sizes and quotas as Azure does.

The answers have the form of azure-cli's own recordings
(test_list_compute_skus_filter.yaml, test_vm_usage.yaml), with restrictions as others
reported them of westeurope.
"""

import json
import pathlib
from collections.abc import Sequence
from typing import Any


def make_sku(
    name: str,
    family: str,
    cpus: int = 2,
    *,
    restrictions: Sequence[Any] = (),
    **capabilities: str,
) -> dict[str, Any]:
    """Return a VM size of westeurope."""
    features = {"vCPUs": str(cpus), "HyperVGenerations": "V1,V2", **capabilities}
    return {
        "resourceType": "virtualMachines",
        "name": name,
        "tier": "Standard",
        "family": family,
        "locations": ["westeurope"],
        "locationInfo": [
            {"location": "westeurope", "zones": ["2", "1", "3"], "zoneDetails": []}
        ],
        "capabilities": [
            {"name": key, "value": value} for key, value in features.items()
        ],
        "restrictions": list(restrictions),
    }


def make_restriction(*zones: str) -> dict[str, Any]:
    """Return the restriction of a size in some zones, or in the whole region."""
    info = {"locations": ["westeurope"], **({"zones": list(zones)} if zones else {})}
    return {
        "type": "Zone" if zones else "Location",
        "values": ["westeurope"],
        "restrictionInfo": info,
        "reasonCode": "NotAvailableForSubscription",
    }


def make_usage(name: str, title: str, limit: int, used: int = 0) -> dict[str, Any]:
    """Return a quota."""
    return {
        "limit": limit,
        "unit": "Count",
        "currentValue": used,
        "name": {"value": name, "localizedValue": title},
    }


_DISK = {
    "resourceType": "disks",
    "name": "Premium_LRS",
    "locations": ["westeurope"],
    "capabilities": [],
}
SKUS = [
    _DISK,
    make_sku("Standard_B2ats_v2", "standardBasv2Family"),
    make_sku("Standard_B2als_v2", "standardBasv2Family"),
    make_sku("Standard_D2as_v5", "standardDASv5Family"),
    make_sku("Standard_D2s_v5", "standardDSv5Family"),
]
USAGES = [
    make_usage("availabilitySets", "Availability Sets", 2500),
    make_usage("cores", "Total Regional vCPUs", 10),
    # The skus have another case.
    make_usage("standardBASv2Family", "Standard BASv2 Family vCPUs", 10),
    make_usage("standardDASv5Family", "Standard DASv5 Family vCPUs", 10),
    make_usage("standardDSv5Family", "Standard DSv5 Family vCPUs", 10),
]


def install(
    folder: pathlib.Path, skus: Sequence[Any] = SKUS, usages: Sequence[Any] = USAGES
) -> None:
    """Write `az` into a folder, which belongs on the PATH."""
    for name, items in {"skus": skus, "usages": usages}.items():
        (folder / f"{name}.json").write_text(json.dumps({"value": items}))
    write_script(
        folder,
        'case "$*" in */skus\\?*) cat skus.json ;; */usages\\?*) cat usages.json ;; esac',
    )


def write_script(folder: pathlib.Path, command: str) -> None:
    """Write an `az` that runs a command of the shell, and logs its arguments."""
    script = folder / "az"
    script.write_text(
        f'#!/bin/sh\ncd "$(dirname "$0")"\necho "$*" >> az.log\n{command}\n'
    )
    script.chmod(0o755)

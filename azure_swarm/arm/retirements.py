"""The days on which API versions, sizes and images end, as announced by December 2026.

Pure. What is not listed has no announced end. GPU, FPGA and HPC sizes are left out.

https://learn.microsoft.com/azure/key-vault/general/access-control-default,
https://learn.microsoft.com/azure/virtual-machines/sizes/lifecycle/retirements-and-capacity-restrictions,
https://wiki.debian.org/LTS, https://ubuntu.com/about/release-cycle
"""

import dataclasses
import datetime
import re
from collections.abc import Iterator, Mapping
from typing import Any

from azure_swarm.arm import catalogue

# By type, as a state has it.
_API_VERSIONS = {r"azure-native:keyvault:\w+": "2027-02-27"}
_SIZES = {
    r"Standard_DC\d+s?_v2": "2026-06-30",
    r"Standard_[DE]C\d+ad?s_cc_v5": "2026-09-01",
    r"Standard_M192id?m?s_v2": "2027-03-31",
    r"Standard_(DS?[\d-]+(_v2)?|L\d+s)": "2028-05-01",
    r"Standard_(A\d+m?_v2|B\d+[lm]?s|F\d+s?|[FL]\d+s_v2|GS?[\d-]+)": "2028-11-15",
    r"Standard_DC\d+d?s_v3": "2029-10-31",
    r"Standard_[DE][\d-]+i?s?_v3": "2029-11-15",
}
# By offer: the end of its free security updates.
_IMAGES = {
    r".*ubuntu-.*focal.*": "2025-05-29",
    r"debian-11.*": "2026-08-31",
    r".*ubuntu-(.*jammy|22_04).*": "2027-06-01",
    r"debian-12.*": "2028-06-30",
    r"ubuntu-24_04.*": "2029-05-31",
    r"debian-13.*": "2030-06-30",
    r"ubuntu-26_04.*": "2031-05-29",
}


@dataclasses.dataclass(frozen=True, order=True)
class End:
    """Something that a resource uses, the day on which it ends, and what to do."""

    day: datetime.date
    subject: str
    advice: str


def list_ends(token: str, inputs: Mapping[str, Any]) -> Iterator[End]:
    """List what ends of a resource."""
    if day := _find_day(_API_VERSIONS, token):
        advice = (
            "Azure then refuses to read, change or delete it. "
            "Running 'up' moves the vault of secretExpiry to a newer version. "
            "For a vault of your own, upgrade pulumi-azure-native, "
            "or add its package keyvault v20260201."
        )
        yield End(day, "Key Vault's default API version", advice)
    if token != catalogue.MACHINE:
        return

    size = inputs.get("hardwareProfile", {}).get("vmSize", "")
    if day := _find_day(_SIZES, size):
        advice = "Azure then stops the machine. Set another size, which replaces it."
        yield End(day, f"The size {size}", advice)
    offer = inputs.get("storageProfile", {}).get("imageReference", {}).get("offer", "")
    if day := _find_day(_IMAGES, offer):
        advice = "Security updates end. Set a newer hostImage, which replaces the host."
        yield End(day, f"The image {offer}", advice)


def _find_day(days: Mapping[str, str], name: str) -> datetime.date | None:
    for pattern, day in days.items():
        if re.fullmatch(pattern, name, re.IGNORECASE):
            return datetime.date.fromisoformat(day)
    return None

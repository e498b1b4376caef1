"""Keeps the data disk on the host that `recover` has moved it to.

The functions read the previous state, in which `recover` lists the hosts that the disk
has left. A checkout that still names such a host as `storageHost` must not move the disk
back, because that host may be down, and a move causes downtime.
"""

import dataclasses
from collections.abc import Mapping, Sequence
from typing import Any

import pulumi

from azure_swarm import wording
from azure_swarm.boot import host_names
from azure_swarm.components import inputs, last_update, stack_hints
from azure_swarm.components.host import plans
from azure_swarm.engine_api import disk, homes


def follow(disk_name: str, hosts: Sequence[plans.HostPlan]) -> list[plans.HostPlan]:
    """Return the hosts, with the `storage` label moved to the host that `recover` chose."""
    previous = find_attachment(disk_name)
    labelled = [host for host in hosts if homes.STORAGE_LABEL in host.labels]
    configured = (labelled or hosts)[0].name
    current = host_names.strip_generation(previous.get("host", ""))
    is_usable = any(host.name == current and not host.drained for host in hosts)
    if configured not in previous.get(disk.FORMER_HOSTS, ()) or not is_usable:
        return list(hosts)

    pulumi.warn(
        f"A recovery assigned the data disk to {current} instead of {configured}. "
        f"Make {current} the {wording.spell('storageHost')} to end this warning, "
        f"or return to {configured} with '{_make_command(configured)}'."
    )
    return [
        dataclasses.replace(
            host, labels=homes.set_storage_label(host.labels, host.name == current)
        )
        for host in hosts
    ]


def list_former_hosts(disk_name: str, host: str) -> list[str]:
    """List the hosts that `recover` has taken the data disk from, if the disk stays on `host`.

    Raise a `ComponentError` if `host` is one of them.
    """
    previous = find_attachment(disk_name)
    former = list(previous.get(disk.FORMER_HOSTS, ()))
    current = host_names.strip_generation(previous.get("host", ""))
    wanted = host_names.strip_generation(host)
    if wanted in former:
        raise inputs.ComponentError(
            f"A recovery assigned the data disk to {current} instead of {wanted}, and an update "
            f"does not undo that. Keep {current} as the storage host, or first run "
            f"'{_make_command(wanted)}'."
        )
    return former if wanted == current else []


def find_attachment(disk_name: str) -> Mapping[str, Any]:
    """Return the outputs that a data disk's attachment had in the previous state."""
    return last_update.find("swarm:index:AttachedDisk", f"{disk_name}-place")


def _make_command(host: str) -> str:
    return stack_hints.make().make("recover", TO=host)

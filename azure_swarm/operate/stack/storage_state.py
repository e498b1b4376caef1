"""Pure functions that record a move of the data disk in an exported Pulumi state.

`begin` names the new storage host before the disk moves, so that no later run returns to
the old host. `finish` records that the `storage` label has followed. If the move is
interrupted in between, the next `recover` or `up` completes it.
"""

from typing import Any

from azure_swarm.boot import host_names
from azure_swarm.engine_api import disk, homes
from azure_swarm.operate.stack import release_state, state

_DISK = "swarm:index:AttachedDisk"
_NODE = "swarm:index:SwarmNode"
_SWARM = "swarm:index:Swarm"


def begin(
    whole_export: Any, export: Any, host: str, machine_id: str, zone: str
) -> dict[str, Any]:
    """Return a copy of the Pulumi state that assigns a cluster's data disk to a new host."""
    edit = release_state.Edit(whole_export, export)
    (attachment,) = state.list_current(edit.cluster, _DISK)
    before = attachment["inputs"]
    if before["host"] != host:
        left = {
            *before.get(disk.FORMER_HOSTS, ()),
            host_names.strip_generation(before["host"]),
        }
        former = sorted(left - {host_names.strip_generation(host)})
        changes = {"host": host, "machineId": machine_id, "zone": zone}
        for part in ("inputs", "outputs"):
            attachment[part] |= {**changes, disk.FORMER_HOSTS: former}
    return edit.result


def finish(whole_export: Any, export: Any, host: str) -> dict[str, Any]:
    """Return a copy of the Pulumi state with a cluster's `storage` node label moved to a host."""
    edit = release_state.Edit(whole_export, export)
    for part in ("inputs", "outputs"):
        for entry in state.list_current(edit.cluster, _NODE):
            node = entry[part]
            labels = node.get("labels") or {}
            node["labels"] = homes.set_storage_label(labels, node["host"] == host)
        for entry in state.list_current(edit.cluster, _SWARM):
            for name, spec in entry[part].get("nodes", {}).items():
                spec["Labels"] = homes.set_storage_label(spec["Labels"], name == host)
    return edit.result


def list_labelled(swarm: state.DesiredSwarm) -> list[str]:
    """List the hosts with the `storage` label. A custom program may not use that label."""
    return [
        host
        for host, node in swarm.nodes.items()
        if homes.STORAGE_LABEL in (node.get("labels") or {})
    ]


def was_left(swarm: state.DesiredSwarm, host: str) -> bool:
    """True if `recover` has moved the data disk away from a host."""
    former = (swarm.disk or {}).get(disk.FORMER_HOSTS, ())
    return host_names.strip_generation(host) in former


def find_abandoned_host(swarm: state.DesiredSwarm) -> str:
    """Return the host that an unfinished move takes the data disk from, or an empty string."""
    return next((host for host in list_labelled(swarm) if was_left(swarm, host)), "")

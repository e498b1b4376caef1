"""The invariant that a refused command changes nothing: swarm, VMs, data disk or state.

Three kinds of `up` can be refused only after they have begun, as the manual says: an `up`
without a preview, an `up` during which a task puts new data on a host, and an `up` that finds
the files of an unused volume when it mounts the data disk.
"""

import json
import re
from typing import Any

from azure_swarm.engine_api import homes
from azure_swarm.releases import storage
from tests.simulation import model
from tests.simulation.data import rows, world

_FILES_ON_DISK = re.compile(
    r"[Vv]olume '([^']+)' (?:behind|already contains .* Its folder|has separate files .* and)"
    " on the data disk"
)


def observe(machines: world.World, pulumi: model.Model) -> dict[str, str]:
    """Return everything that a command may change, by name."""
    seen: dict[str, Any] = {
        "stopped VMs": sorted(machines.asleep),
        "the disk's mount": machines.volumes.mounted_on,
        # Tasks append rows at any time, so a folder is identified by its object.
        "the disk's folders": {
            name: id(folder) for name, folder in machines.volumes.disk.items()
        },
    }
    for record in machines.records.values():
        seen[f"Azure's {record.name}"] = [record.inputs, record.facts.get("machine")]
    for swarm in machines.swarms:
        for node in swarm.nodes.values():
            seen[f"node {node['Description']['Hostname']}"] = node["Spec"]
        for spec in swarm.objects.list_specs():
            seen[f"service {spec['Name']}"] = spec
    for entry in pulumi.resources:
        # The recorded program writes no release record, so `up` imports it from the swarm.
        if entry["type"] != storage.TYPE:
            seen[f"the state of {entry['urn'].rpartition('$')[2]}"] = entry
    return {name: json.dumps(seen[name], sort_keys=True, default=str) for name in seen}


def list_changes(before: dict[str, str], after: dict[str, str]) -> list[str]:
    """List what differs between two observations."""
    return sorted({name for name, _ in before.items() ^ after.items()})


def list_filled(machines: world.World) -> dict[tuple[str, str], str]:
    """Return how a refusal names each bind mount and each volume with files, by host and source."""
    filled = {}
    for host, machine in machines.all.items():
        files = machine.files
        for name in (*files.folders, *files.volumes):
            if name in files.folders or machines.volumes.read_host(host, name):
                filled[host, name] = f"'{name}' on node '{host}'"
        for container in files.containers.values():
            for mount in container.mounts:
                if mount.is_anonymous and mount.folder.rows:
                    filled[host, mount.source] = rows.get_name(container, mount)
    return filled


def list_unobservable(machines: world.World) -> set[str]:
    """List the data disk's volumes that neither a host nor a service's spec can reveal."""
    host = machines.all.get(machines.volumes.mounted_on)
    if host and host.up:
        return set()
    specs = [spec for swarm in machines.swarms for spec in swarm.objects.list_specs()]
    mounted = [homes.list_data(spec, homes.Kind.DISK) for spec in specs]
    return set(machines.volumes.disk).difference(*mounted)


def is_about(errors: list[str], volumes: set[str]) -> bool:
    """True if each error refuses a change because of these volumes' files on the data disk."""
    return all(volumes.intersection(_FILES_ON_DISK.findall(error)) for error in errors)

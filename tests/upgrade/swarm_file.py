"""The swarm in memory as plain data, in the words of Docker's Engine API: it outlives
changes of the doubles.
"""

import base64
import json
import re
from collections.abc import Mapping
from typing import Any

from azure_swarm.engine_api import disk
from tests.doubles import memory_swarm

# Ids of new objects begin here, or after those of a recording that was itself upgraded.
_FIRST_ID = 10_000
_KINDS = ("networks", "configs", "secrets", "services")


def dump(machines: memory_swarm.Machines) -> dict[str, Any]:
    """Return the hosts by name, and the swarm that they form."""
    swarm = machines.swarm
    objects = machines.swarm.objects
    return {
        "hosts": {
            name: {
                "Address": host.address,
                "NodeID": host.node_id,
                "Containers": host.containers,
            }
            for name, host in machines.all.items()
        },
        "swarm": {
            "ID": swarm.id,
            "Spec": swarm.spec,
            "JoinTokens": swarm.tokens,
            "UnlockKey": swarm.unlock_key,
            "Start": swarm.start,
            "Version": {"Index": swarm.version},
        },
        "nodes": [swarm.describe(node_id) for node_id in swarm.nodes],
        **{kind: [*objects.stored[kind].values()] for kind in _KINDS},
        "tasks": [*objects.tasks.values()],
        # What the engine never shows, and a host has in a file.
        "data": {
            key: base64.b64encode(content).decode()
            for key, content in objects.contents.items()
            if content
        },
    }


async def load(machines: memory_swarm.Machines, data: Mapping[str, Any]) -> None:
    """Put hosts and their swarm into `machines`, in the time of their loop."""
    used = re.findall(r'"I[Dd]": "[a-z]+-(\d+)"', json.dumps(data))
    machines._last_id = max([_FIRST_ID - 1, *map(int, used)])
    for name, host in data["hosts"].items():
        machine = machines.boot(name)
        machine.address = host["Address"]
        # The double of the first two releases has recorded no state, which Docker always has.
        machine.containers = {
            key: {"State": {"Running": True}} | container
            for key, container in host["Containers"].items()
        }
    swarm = memory_swarm.Swarm(machines)
    machines.swarms.append(swarm)
    known = data["swarm"]
    swarm.id = known["ID"]
    swarm.spec = known["Spec"]
    swarm.tokens = known["JoinTokens"]
    swarm.unlock_key = known["UnlockKey"]
    swarm.start = known["Start"]
    swarm.version = known["Version"]["Index"]
    for node in data["nodes"]:
        host = next(
            name for name, host in data["hosts"].items() if host["NodeID"] == node["ID"]
        )
        # The double has its own id, and what the API does not show.
        swarm.add(
            machines.all[host], node["Spec"]["Role"], node["Spec"]["Availability"]
        )
        if node["Spec"]["Availability"] == "drain":
            # A drained host has a file that keeps its traffic away.
            machines.all[host].leaving_since = 0
        hidden = swarm.nodes.pop(machines.all[host].node_id)
        machines.all[host].node_id = node["ID"]
        swarm.nodes[node["ID"]] = hidden | {
            key: value for key, value in node.items() if key != "ManagerStatus"
        }
        if node.get("ManagerStatus", {}).get("Leader"):
            swarm.leader = node["ID"]
        if disk.is_on(node):
            machines.volumes.mounted_on = host
    objects = swarm.objects
    for kind in _KINDS:
        objects.stored[kind] = {
            item.get("Id") or item["ID"]: item for item in data[kind]
        }
    for spec in filter(disk.follows, objects.list_specs()):
        for volume in disk.list_volumes(spec):
            machines.volumes.put_on_disk(volume)
    objects.tasks = {task["ID"]: task for task in data["tasks"]}
    # The tasks run what their services say.
    objects.orchestrator._endpoints = {
        task["ID"]: objects.stored["services"][task["ServiceID"]]["Spec"][
            "EndpointSpec"
        ]
        for task in data["tasks"]
    }
    objects.contents = {
        key: base64.b64decode(content) for key, content in data["data"].items()
    }

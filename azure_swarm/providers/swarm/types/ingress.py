"""Recreates a new swarm's `ingress` network, which routes published ports, with our MTU.

Docker creates this network with the swarm and cannot modify it, so it is replaced before
the first service is deployed. A swarm label marks the replacement as unfinished. If a run
is interrupted, even after deleting the old network, the next run continues. A swarm without
the label keeps its network.
"""

from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.types import network

_UNFINISHED = "azure-swarm.ingress"
LABELS = {_UNFINISHED: "unfinished"}
"""A new swarm's initial labels, which mark its ingress network as not yet replaced."""
_SPEC = network.add_mtu({"Name": "ingress", "Driver": "overlay", "Ingress": True})
_SECONDS = 60
_TAKEN = 409


async def finish(client: SwarmClient) -> None:
    """Recreate a new swarm's ingress network with our MTU, unless an earlier run has done so."""
    swarm = await client.request("GET", "/swarm")
    if _UNFINISHED not in (swarm["Spec"].get("Labels") or {}):
        return
    # Services that somebody deployed after an interrupted run need the network.
    is_used = bool(await client.list_services())
    waiter = waiting.Waiter("the swarm's new network 'ingress'", _SECONDS)
    while True:
        networks = await client.request("GET", "/networks")
        existing = next((item for item in networks if item.get("Ingress")), None)
        if existing is None:
            try:
                await client.request("POST", "/networks/create", body=_SPEC)
            except EngineError as error:
                # The engine frees the old network's name shortly after the managers do.
                if error.status != _TAKEN:
                    raise
                waiter.last_seen = str(error).rstrip(".")
            else:
                waiter.last_seen = "created"
        elif is_used or network.has_mtu(existing):
            break
        # A new network reports no driver until the managers have set its options.
        elif existing["Driver"]:
            try:
                await client.request("DELETE", f"/networks/{existing['Id']}")
            except EngineError as error:
                # The engine returns status 500 for a network whose deletion it is still
                # processing.
                if "not found" not in str(error):
                    raise
        await waiter.pause()
    await client.change("/swarm", lambda spec: spec["Labels"].pop(_UNFINISHED, None))

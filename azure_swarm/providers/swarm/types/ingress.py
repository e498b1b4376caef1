"""The network `ingress`, by which the nodes forward published ports.

The engine creates it with the swarm, and cannot change it. So a new swarm gets another
one, before its first service. Until that is done, the swarm has a label: if a run is
interrupted, even after the removal, the next one goes on. A swarm without the label
keeps its network.
"""

from azure_swarm.providers.swarm.transport import waiting
from azure_swarm.providers.swarm.transport.hosts import EngineError
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from azure_swarm.providers.swarm.types import network

_UNFINISHED = "azure-swarm.ingress"
LABELS = {_UNFINISHED: "unfinished"}
"""The labels that a new swarm starts with."""
_SPEC = network.add_mtu({"Name": "ingress", "Driver": "overlay", "Ingress": True})
_SECONDS = 60
_TAKEN = 409


async def finish(client: SwarmClient) -> None:
    """Give a new swarm its network, unless an earlier run has done so."""
    swarm = await client.request("GET", "/swarm")
    if _UNFINISHED not in (swarm["Spec"].get("Labels") or {}):
        return
    # Services that somebody deployed after an interrupted run need the network.
    is_used = bool(await client.request("GET", "/services"))
    waiter = waiting.Waiter("the swarm's new network 'ingress'", _SECONDS)
    while True:
        networks = await client.request("GET", "/networks")
        existing = next((item for item in networks if item.get("Ingress")), None)
        if existing is None:
            try:
                await client.request("POST", "/networks/create", body=_SPEC)
            except EngineError as error:
                # The engine forgets the old network a moment after the managers.
                if error.status != _TAKEN:
                    raise
                waiter.last_seen = str(error).rstrip(".")
            else:
                waiter.last_seen = "created"
        elif is_used or network.has_mtu(existing):
            break
        # A new network has no driver until the managers have given it its options.
        elif existing["Driver"]:
            try:
                await client.request("DELETE", f"/networks/{existing['Id']}")
            except EngineError as error:
                # Until the engine has forgotten a deleted network, its status is 500.
                if "not found" not in str(error):
                    raise
        await waiter.pause()
    await client.change("/swarm", lambda spec: spec["Labels"].pop(_UNFINISHED, None))

"""An engine that was stopped until its certificate had expired: a real one, and the one
in memory.
"""

import pytest

from azure_swarm.engine_api import nodes
from azure_swarm.providers.swarm.transport.hosts import EngineError
from tests.sandbox import contract_swarm


@pytest.mark.parametrize("kind", ["memory", "engine"])
def test_it_can_only_leave(kind):
    with contract_swarm.open_swarm(kind) as swarm:
        swarm.expire()

        info = swarm.request("GET", "/info")["Swarm"]
        with pytest.raises(EngineError, match="This node is not a swarm manager"):
            swarm.request(
                "POST",
                "/swarm/init",
                {"ForceNewCluster": True, "ListenAddr": "0.0.0.0:2377"},
            )
        swarm.request("POST", "/swarm/leave?force=true")

        assert nodes.read_info(info) == nodes.EngineInfo(
            nodes.LocalState.ERROR, expired=True
        )
        assert info["NodeAddr"] != ""
        assert (
            nodes.read_info(swarm.request("GET", "/info")["Swarm"]).state
            is nodes.LocalState.INACTIVE
        )

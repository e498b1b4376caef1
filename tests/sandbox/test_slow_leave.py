"""A real engine leaves its swarm while a container needs more than 15 seconds to stop."""

import pytest

from azure_swarm.providers.swarm.transport.hosts import EngineError
from tests.sandbox import contract_swarm

_SLOW_TO_STOP = "trap 'exec sleep 99' TERM; sleep 1000 & wait"


@pytest.mark.long
def test_a_leave_that_timed_out_is_completed_by_another_request():
    def list_commands():
        return [
            process[-1]
            for container in swarm.request("GET", "/containers/json")
            for process in swarm.request("GET", f"/containers/{container['Id']}/top")[
                "Processes"
            ]
        ]

    spec = contract_swarm.make_spec("slow", command=_SLOW_TO_STOP)
    spec["TaskTemplate"]["ContainerSpec"] |= {
        "StopSignal": "SIGTERM",
        "StopGracePeriod": 60 * contract_swarm.SECOND,
    }
    with contract_swarm.open_swarm("engine") as swarm:
        service = contract_swarm.create(swarm, spec)
        contract_swarm.wait_for(swarm, lambda: "sleep 1000" in list_commands())
        swarm.request("DELETE", f"/services/{service}")
        contract_swarm.wait_for(swarm, lambda: "sleep 99" in list_commands())

        with pytest.raises(EngineError, match=r"^context deadline exceeded$"):
            swarm.request("POST", "/swarm/leave?force=true")
        swarm.request("POST", "/swarm/leave?force=true")

        assert swarm.request("GET", "/info")["Swarm"]["LocalNodeState"] == "inactive"

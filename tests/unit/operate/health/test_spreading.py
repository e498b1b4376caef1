"""When `status` and `doctor` say that a worker stays empty."""

import pytest

from azure_swarm.operate.health import doctor, spreading
from azure_swarm.operate.stack import state
from tests.unit.operate import samples

VOLUME = {"Image": samples.IMAGE, "Mounts": [{"Type": "volume", "Source": "data"}]}


def observe(hosts, availability="active", **template):
    """Return two workers, and a service with a task on each of these hosts."""
    spec = samples.make_spec(len(hosts))
    spec["TaskTemplate"].update(template)
    nodes = [
        *samples.make_swarm().nodes,
        samples.make_node("worker-1", Availability=availability),
    ]
    tasks = [
        samples.make_task(NodeID=f"id-{host}", Slot=slot)
        for slot, host in enumerate(hosts, 1)
    ]
    services = [samples.make_service(spec)]
    swarm = samples.make_swarm(nodes=nodes, services=services, tasks=tasks)
    members = samples.make_observation().desired.nodes | {
        "worker-1": {"role": "worker"}
    }
    desired = state.DesiredSwarm(members, {"shop_web": spec})
    return samples.make_observation(swarm=swarm, desired=desired)


def test_an_empty_worker_is_a_hint_and_nothing_wrong():
    text = doctor.make_text(observe(["worker-0", "worker-0"]), [])

    assert text.startswith(
        "Hint: No replicated service runs on worker-1, because swarm does not move "
        "running tasks. Run './azure-swarm restart --service shop_web' to rebalance that "
        "service.\n\n"
        "Nothing is wrong: "
    )


@pytest.mark.parametrize(
    ("hosts", "changes"),
    [
        (["manager-0", "worker-0"], {}),
        (["worker-0", "worker-0", "worker-1"], {}),
        (["worker-0"] * 2, {"availability": "drain"}),
        (["worker-0"] * 2, {"Placement": {"Constraints": ["node.hostname==worker-0"]}}),
        (["worker-0"] * 2, {"ContainerSpec": VOLUME}),
        (["worker-0"] * 2, {"RestartPolicy": {"Condition": "none"}}),
    ],
    ids=["one each", "none is empty", "drained", "pinned", "has data", "runs once"],
)
def test_there_is_no_hint_if_a_restart_would_not_help(hosts, changes):
    observation = observe(hosts, **changes)

    assert spreading.make_hint(observation.swarm, observation.commands) == ""

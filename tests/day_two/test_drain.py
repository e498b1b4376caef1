"""A host is drained for a while, under load."""

import pytest

COMPOSE = "examples/shop/compose.yaml"
TWO = "    deploy:\n      replicas: 2\n      endpoint_mode: dnsrr\n"


@pytest.mark.every_engine
def test_the_only_task_of_a_service_leaves_a_drained_node_without_a_lost_request(
    scenarios,
):
    scenarios.settle()
    env = scenarios.env
    name = next(
        node["name"]
        for node in env.outputs["nodes"]
        if node["name"].startswith("worker-1")
    )
    only = (
        TWO.replace("2", "1")
        + f"      placement: {{constraints: [node.hostname == {name}]}}\n"
    )

    with scenarios.edited(COMPOSE, lambda text: text.replace(TWO, only, 1)):
        # Swarm does not move the task when the constraint is relaxed.
        env.edit(COMPOSE, lambda text: text.replace(f"== {name}", "!= nowhere", 1))
        env.up()
        before = env.tasks("shop_web")
        env.pulumi("config", "set", "--path", "drainedHosts[0]", "worker-1")

        scenarios.lossless(
            "a service with one replica, start-first, its node drained", env.up
        )

        assert _list_hosts(before) == {"worker-1"}
        assert "worker-1" not in _list_hosts(env.tasks("shop_web"))
        assert _get_availabilities(env) == {
            "manager-0": "Active",
            "worker-0": "Active",
            "worker-1": "Drain",
        }
        env.pulumi("config", "rm", "--path", "drainedHosts[0]")

    assert set(_get_availabilities(env).values()) == {"Active"}


def _list_hosts(tasks):
    return {task["Node"].rpartition("-")[0] for task in tasks}


def _get_availabilities(env):
    return {
        node["Hostname"].rpartition("-")[0]: node["Availability"]
        for node in env.swarm("node", "ls")
    }

"""Hosts are restarted under load, one at a time, drained."""

from tests.e2e import environment

# The seconds that the shop's API waits for its store.
STORE_TIMEOUT = 20


def list_boots(env):
    """Return when each host's container was started."""
    return {
        name: environment.docker("inspect", "--format", "{{.State.StartedAt}}", name)
        for name in env.list_node_containers()
    }


def list_nodes(scenarios):
    return {
        (node["Status"], node["Availability"])
        for node in scenarios.env.swarm("node", "ls")
    }


def test_every_host_that_needs_a_restart_is_restarted(scenarios):
    scenarios.settle()
    before = list_boots(scenarios.env)
    for name in before:
        environment.docker("exec", name, "touch", "/var/run/reboot-required")

    with scenarios.under_load("every host restarted, one at a time, drained") as tally:
        scenarios.env.run("reboot")

    assert tally.list_lost_beside_store() == []
    # The store is down only during the boot, so no client reaches the timeout twice.
    assert tally.outage_seconds < STORE_TIMEOUT
    after = list_boots(scenarios.env)
    assert [name for name in before if after[name] == before[name]] == []
    assert list_nodes(scenarios) == {("Ready", "Active")}


def test_no_other_host_is_restarted(scenarios):
    scenarios.settle()
    before = list_boots(scenarios.env)

    output = scenarios.env.run("reboot")

    assert "No host needs a restart." in output
    assert list_boots(scenarios.env) == before

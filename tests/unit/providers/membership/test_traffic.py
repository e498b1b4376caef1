"""When a host gets requests: after its restart, while it is drained, and with a wrong clock."""

import pytest

from azure_swarm.boot import software, upkeep
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import traffic
from tests.doubles import swarm_provider, virtual_time

_DRIFT = {"availability": kit.Change(kit.ChangeKind.UPDATE)}


def _make():
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    return provider, provider.join_all()["worker-0"]


def test_a_host_that_an_interrupted_reboot_left_drained_serves_after_the_next_up():
    provider, node = _make()
    machine = provider.machines.all["worker-0"]
    provider.swarm.nodes[node.id]["Spec"]["Availability"] = "drain"
    # The restart has cleared /run.
    machine.restarting = True

    drift = provider.find_drift(node)
    provider.update(node)

    assert drift == _DRIFT
    assert provider.names("worker") == ["worker-0", "worker-1"]
    assert not machine.restarting
    assert provider.find_drift(node) == {}


def test_a_drained_host_that_has_restarted_gets_no_traffic_after_the_next_up():
    provider, node = _make()
    drained = provider.update(node, availability="drain")
    machine = provider.machines.all["worker-0"]
    machine.leaving_since = None

    drift = provider.find_drift(drained)
    provider.update(drained)

    assert drift == _DRIFT
    assert machine.leaving_since is not None
    assert provider.find_drift(drained) == {}


def test_the_replacement_of_a_drained_host_gets_no_traffic():
    provider, _ = _make()
    machine = provider.machines.boot("worker-2")

    node = provider.join("worker-2", availability="drain")

    assert machine.leaving_since is not None
    assert provider.names("worker") == ["worker-0", "worker-1"]
    assert provider.find_drift(node) == {}


def test_a_run_that_fails_while_it_waits_for_the_last_requests_can_be_taken_back(
    monkeypatch,
):
    provider, node = _make()
    provider.create(
        "Service",
        {
            "name": "web",
            "spec": {"TaskTemplate": {"ContainerSpec": {"Image": "web@sha256:1"}}},
        },
    )
    node.state["drainSeconds"] = 15
    plain = provider.machines.run

    async def fail(host, command, *, seconds=60):
        if command.startswith("date"):
            raise kit.ResourceError("The VPN is away.")
        return await plain(host, command, seconds=seconds)

    monkeypatch.setattr(provider.machines, "run", fail)
    with pytest.raises(kit.ResourceError, match="VPN"):
        provider.delete(node)

    assert provider.find_drift(node) == _DRIFT


@pytest.mark.parametrize("ahead", [-600, 0, 600])
def test_a_host_leaves_as_soon_as_the_load_balancer_knows_the_new_one_whatever_their_clocks_say(
    ahead,
):
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    provider.join_all()
    node = provider.join("worker-0", readySeconds=15)
    provider.machines.all["worker-1"].clock_ahead = ahead
    ports = [{"TargetPort": 80, "PublishedPort": 80, "PublishMode": "host"}]
    template = {"ContainerSpec": {"Image": "edge@sha256:1"}}
    spec = {
        "TaskTemplate": template,
        "Mode": {"Global": {}},
        "EndpointSpec": {"Ports": ports},
    }
    provider.create("Service", {"name": "edge", "spec": spec})
    provider.machines.times.clear()
    start = virtual_time.get_time()

    provider.delete(node)

    assert 15 <= provider.machines.times[0] - start < 20


def test_the_marker_of_a_drained_host_is_no_file_that_updates_rewrite():
    assert traffic._LASTING not in upkeep.make_script(software.Software())

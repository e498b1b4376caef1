"""A changed endpoint reaches every task, and an unchanged one restarts none."""

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider


def _spec(*ports, image="web@sha256:1", **template):
    published = []
    for port in ports:
        number, protocol = port.split("/")
        published.append({"Protocol": protocol, "PublishedPort": int(number)})
    return {
        "Labels": {"com.docker.stack.namespace": "shop"},
        "TaskTemplate": {"ContainerSpec": {"Image": image}, **template},
        "Mode": {"Replicated": {"Replicas": 2}},
        "EndpointSpec": {"Ports": published},
    }


def _deploy(*ports):
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0", "worker-1")
    nodes = provider.join_all()
    web = provider.create("Service", {"name": "shop_web", "spec": _spec(*ports)})
    return provider, nodes, web


def _read_ports(provider, service):
    """Return the ports that each running task has started with."""
    objects = provider.swarm.objects
    found = {}
    for task in objects.tasks.values():
        if task["ServiceID"] == service.id and task["Status"]["State"] == "running":
            ports = objects.orchestrator._endpoints[task["ID"]]["Ports"]
            found[task["ID"]] = [port["PublishedPort"] for port in ports]
    return found


@pytest.mark.parametrize("moves", [False, True])
@pytest.mark.parametrize("placement", [{}, {"Constraints": ["node.hostname!=other"]}])
def test_a_new_port_reaches_every_task(moves, placement):
    provider, nodes, web = _deploy("80/tcp")
    if moves:
        provider.delete(nodes["worker-0"])

    provider.update(web, spec=_spec("80/tcp", "81/tcp", Placement=placement))

    assert list(_read_ports(provider, web).values()) == [[80, 81]] * 2


def test_a_failed_edit_with_another_port_can_be_taken_back():
    provider, _, web = _deploy("80/tcp")
    with pytest.raises(kit.InitializationFailed):
        provider.update(web, spec=_spec("81/tcp", image="broken@sha256:2"))

    provider.update(web)

    assert list(_read_ports(provider, web).values()) == [[80]] * 2


def test_ports_in_another_order_restart_nothing():
    provider, _, web = _deploy("443/tcp", "443/udp")
    before = _read_ports(provider, web)
    swapped = _spec("443/udp", "443/tcp")
    swapped["Labels"]["team"] = "web"

    provider.update(web, spec=swapped)

    assert _read_ports(provider, web) == before


def test_moved_tasks_lose_a_port_that_another_service_takes():
    provider, nodes, web = _deploy("80/tcp", "81/tcp")
    provider.delete(nodes["worker-0"])

    provider.create("Service", {"name": "shop_api", "spec": _spec("81/tcp")})
    provider.update(web, spec=_spec("80/tcp"))

    assert list(_read_ports(provider, web).values()) == [[80]] * 2

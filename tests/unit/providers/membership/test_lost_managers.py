"""Managers whose machines are lost: they come back, or fewer are wanted."""

import pytest

from tests.doubles import swarm_provider


def _make(count):
    provider = swarm_provider.SwarmProvider(
        *(f"manager-{number}" for number in range(count))
    )
    return provider, provider.join_all()


@pytest.mark.parametrize(("count", "lost"), [(3, 1), (5, 2), (7, 3)])
def test_as_many_managers_as_the_quorum_allows_can_be_lost_and_come_back(count, lost):
    provider, _ = _make(count)
    for host in provider.managers[-lost:]:
        provider.machines.kill(host)
    for host in provider.managers[-lost:]:
        provider.machines.boot(host)

    # Each new machine joins before the next one does.
    for host in provider.managers[-lost:]:
        provider.join(host)

    assert provider.names("manager") == provider.managers
    assert len(provider.swarm.managers()) == count


@pytest.mark.parametrize("lost", ["manager-1", "manager-2"])
def test_one_of_three_managers_stays_although_another_is_dead(lost):
    provider, nodes = _make(3)
    swarm = provider.make_swarm()
    provider.machines.kill(lost)
    provider.managers = ["manager-0"]

    provider.update(swarm, managers=["manager-0"])
    for host in ("manager-2", "manager-1"):
        provider.delete(nodes[host])

    assert provider.names("manager") == ["manager-0"]
    assert len(provider.swarm.nodes) == 1


def test_a_dead_manager_leaves_the_list_even_if_a_refresh_has_forgotten_it():
    provider, nodes = _make(5)
    swarm = provider.make_swarm()
    provider.machines.kill("manager-3")
    provider.managers = provider.managers[:3]

    provider.update(swarm, managers=provider.managers)
    provider.delete(nodes["manager-4"])

    assert len(provider.swarm.nodes) == 3


def test_existing_hosts_leave_at_the_end_although_a_manager_is_dead():
    provider, nodes = _make(3)
    provider.machines.kill("manager-1")

    for host in ("manager-2", "manager-1", "manager-0"):
        provider.delete(nodes[host])

    assert provider.machines.swarms == []

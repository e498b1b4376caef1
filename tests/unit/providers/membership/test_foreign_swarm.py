"""Hosts in different swarms: somebody once ran `docker swarm init`, or all managers are
replaced.
"""

import dataclasses

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.manager_errors import NoManager
from tests.doubles import swarm_provider, virtual_time


def _make():
    """Return a swarm on manager-0, and a wanted manager-1 in another one."""
    provider = swarm_provider.SwarmProvider("manager-0")
    resource = provider.make_swarm()
    provider.machines.boot("manager-1")

    async def start():
        await (await provider.machines.engine("manager-1")).request(
            "POST", "/swarm/init", body={}
        )

    virtual_time.run(start())
    # The first that is asked answers first.
    provider.managers = ["manager-1", "manager-0"]
    return provider, resource


def test_only_managers_of_the_same_swarm_get_requests():
    provider, resource = _make()
    ours, foreign = provider.machines.swarms

    provider.update(resource, taskHistoryLimit=9)

    assert ours.spec["Orchestration"]["TaskHistoryRetentionLimit"] == 9
    assert foreign.spec["Orchestration"]["TaskHistoryRetentionLimit"] == 5


def test_the_other_swarm_is_forgotten_once_the_id_is_known():
    provider, resource = _make()

    async def ask_before_and_after(type_):
        client = provider._make_client()
        before = await client.cluster_id()
        client.remember([], resource.id)
        return [before, await client.cluster_id()]

    assert provider.run("Swarm", ask_before_and_after) == [
        provider.machines.swarms[1].id,
        resource.id,
    ]


def test_the_other_swarm_says_nothing_about_one_that_does_not_answer():
    provider, resource = _make()
    provider.machines.kill("manager-0")

    with pytest.raises(
        NoManager, match=r"manager-0: cannot be reached.*: Host 'manager-0'"
    ):
        provider.read(resource)


def test_a_refresh_drops_a_swarm_whose_managers_are_all_in_another_one():
    provider, resource = _make()
    provider.managers = ["manager-1"]

    assert (
        provider.read(
            swarm_provider.Resource(
                "Swarm", resource.id, {**resource.state, "addressBook": []}
            )
        )
        is None
    )


def _replace_manager(*former):
    """Return a swarm whose only manager is not wanted any more; `former` are the
    managers in the provider's state.
    """
    provider = swarm_provider.SwarmProvider("manager-0", "worker-0")
    provider.join_all()
    provider.machines.boot("manager-1")
    provider.managers = ["manager-1"]
    configs = [{"managers": list(former)}] if former else []
    return provider, dataclasses.replace(provider.context(), former_configs=configs)


def _start(provider, context):
    inputs = {"managers": provider.managers, "nodes": {"manager-1": {}, "worker-0": {}}}
    checked = swarm_provider.make_type("Swarm").check(inputs, {}).inputs
    provider.run("Swarm", lambda type_: type_.create(context, checked))


@pytest.mark.parametrize(
    ("former", "member"), [([], "worker-0"), (["manager-0"], "manager-0")]
)
def test_no_second_swarm_starts_beside_that_of_the_program(former, member):
    provider, context = _replace_manager(*former)

    with pytest.raises(
        kit.ResourceError,
        match=(
            f": a swarm already runs on {member}, and none of the configured managers "
            "belongs to it. Keep"
        ),
    ):
        _start(provider, context)

    assert len(provider.machines.swarms) == 1


def test_a_new_swarm_starts_if_the_managers_of_the_old_one_are_lost():
    provider, context = _replace_manager("manager-0")
    provider.machines.kill("manager-0")

    _start(provider, context)

    started = provider.machines.swarms[-1].nodes.values()
    assert [node["Description"]["Hostname"] for node in started] == ["manager-1"]

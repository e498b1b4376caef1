"""New networks have an MTU that Azure's network does not split. Present ones keep theirs."""

import asyncio
import contextlib

import pytest

from tests.doubles import swarm_provider, virtual_time

_MTU = "com.docker.network.driver.mtu"


def _manager():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.join_all()
    return provider


def _make_inputs(**options):
    return {"name": "back", "spec": {"Driver": "overlay", "Options": options}}


def _get_mtu(provider, network_id):
    mtu: str | None = provider.swarm.objects.stored["networks"][network_id][
        "Options"
    ].get(_MTU)
    return mtu


@pytest.mark.parametrize(
    ("options", "mtu"),
    [({}, "1400"), ({"encrypted": ""}, "1400"), ({_MTU: "9000"}, "9000")],
)
def test_a_new_network_has_the_default_unless_it_names_another(options, mtu):
    provider = _manager()

    network = provider.create("Network", _make_inputs(**options))

    assert _get_mtu(provider, network.id) == mtu
    assert provider.read(network) == network


def test_a_network_of_another_driver_has_its_drivers_default():
    provider = _manager()

    network = provider.create(
        "Network", {"name": "back", "spec": {"Driver": "macvlan"}}
    )

    assert _get_mtu(provider, network.id) is None


def test_a_network_that_is_older_than_the_default_is_adopted_as_it_is():
    provider = _manager()
    network = provider.create("Network", _make_inputs())
    del provider.swarm.objects.stored["networks"][network.id]["Options"][_MTU]

    adopted = provider.create("Network", _make_inputs())

    assert adopted.id == network.id
    assert _get_mtu(provider, network.id) is None


def test_a_network_whose_mtu_is_taken_back_is_replaced():
    provider = _manager()
    network = provider.create("Network", _make_inputs(**{_MTU: "9000"}))

    replacement = provider.create("Network", _make_inputs())

    assert replacement.id != network.id
    assert _get_mtu(provider, replacement.id) == "1400"


def _get_ingress_mtu(provider):
    mtu: str | None = provider.swarm.objects.coming_ingress["Options"].get(_MTU)
    return mtu


def test_the_network_for_published_ports_has_the_default_in_a_new_swarm():
    provider = _manager()

    assert _get_ingress_mtu(provider) == "1400"
    assert provider.swarm.spec["Labels"] == {}


def test_an_adopted_swarm_keeps_its_network_for_published_ports():
    provider = swarm_provider.SwarmProvider("manager-0")

    async def start_by_hand():
        await (await provider.machines.engine("manager-0")).request(
            "POST", "/swarm/init", body={}
        )

    virtual_time.run(start_by_hand())

    provider.make_swarm()

    assert _get_ingress_mtu(provider) is None


def _interrupt_start(at, before):
    """Start a swarm, and interrupt that at its n-th change, if it has as many."""
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.machines.interrupt_at = at
    provider.machines.interrupt_before = before
    with contextlib.suppress(asyncio.CancelledError):
        provider.make_swarm()
    provider.machines.interrupt_at = None
    return provider


@pytest.mark.parametrize("before", [True, False])
@pytest.mark.parametrize("at", range(1, 7))
def test_a_swarm_whose_start_was_interrupted_anywhere_gets_its_network_from_the_next_run(
    at, before
):
    provider = _interrupt_start(at, before)

    provider.make_swarm()

    assert _get_ingress_mtu(provider) == "1400"


def test_services_of_an_interrupted_start_keep_their_network_for_published_ports():
    provider = _interrupt_start(1, before=False)
    provider.create(
        "Service",
        {"name": "web", "spec": {"TaskTemplate": {"ContainerSpec": {"Image": "web"}}}},
    )

    provider.make_swarm()

    assert _get_ingress_mtu(provider) is None


def test_a_lost_answer_creates_no_second_network_for_published_ports():
    provider = swarm_provider.SwarmProvider("manager-0")
    provider.machines.lost_answers = ["/networks/create"]

    provider.make_swarm()

    assert _get_ingress_mtu(provider) == "1400"

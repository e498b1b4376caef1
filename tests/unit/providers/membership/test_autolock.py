"""Managers that need the unlock key after a restart."""

import pytest

from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import quorum
from azure_swarm.providers.swarm.transport.manager_errors import QuorumLost
from tests.doubles import swarm_provider

_UPDATE = {"addressBook": kit.Change(kit.ChangeKind.UPDATE)}
_UNKNOWN = (
    "Manager 'manager-0' is locked and its key is unknown. "
    "Unlock it with 'docker swarm unlock', then run the command again."
)


def _start(count=3, **settings):
    """Return a swarm of managers as `up` left it."""
    provider = swarm_provider.SwarmProvider(
        *(f"manager-{index}" for index in range(count))
    )
    provider.make_swarm(**settings)
    for host in provider.managers:
        provider.join(host)
    return provider, provider.make_swarm(**settings)


def _lock_by_hand(provider):
    """Switch autolock on as `docker swarm update --autolock` does."""
    provider.make_swarm(autolock=True)


def _list_states(provider):
    return {machine.state for machine in provider.machines.all.values()}


def test_the_state_has_the_key_only_with_autolock():
    provider, resource = _start()

    locked = provider.update(resource, autolock=True)
    unlocked = provider.update(locked, autolock=False)

    assert (resource.state["unlockKey"], unlocked.state["unlockKey"]) == ("", "")
    assert locked.state["unlockKey"].startswith("SWMKEY")


@pytest.mark.parametrize(
    "restarted", [["manager-0"], ["manager-2"], ["manager-0", "manager-1", "manager-2"]]
)
def test_an_up_without_changes_unlocks_the_managers_that_have_restarted(restarted):
    provider, resource = _start(autolock=True)
    assert provider.find_drift(resource) == {}
    for host in restarted:
        provider.machines.restart(host)

    assert provider.find_drift(resource) == _UPDATE
    provider.preview_update(resource)
    assert provider.infos == [f"'up' unlocks {', '.join(restarted)}."]
    assert "locked" in _list_states(provider)
    after = provider.update(resource)

    assert _list_states(provider) == {"active"}
    assert after == resource


def test_a_manager_whose_key_is_unknown_stops_preview_and_up_before_any_change():
    provider, resource = _start(1)
    _lock_by_hand(provider)
    provider.machines.restart("manager-0")
    provider.machines.changes.clear()

    assert provider.find_drift(resource) == _UPDATE
    for operation in (provider.preview_update, provider.update):
        with pytest.raises(quorum.Refused) as caught:
            operation(resource)
        assert str(caught.value) == _UNKNOWN
    with pytest.raises(quorum.Refused) as caught:
        provider.make_swarm()

    assert str(caught.value) == _UNKNOWN
    assert provider.machines.changes == []


def test_a_key_that_does_not_fit_is_as_good_as_none():
    provider, resource = _start(1, autolock=True)
    resource.state["unlockKey"] = "SWMKEY-old"
    provider.machines.restart("manager-0")

    with pytest.raises(quorum.Refused) as caught:
        provider.update(resource)

    assert str(caught.value) == _UNKNOWN


def test_autolock_that_was_switched_on_by_hand_ends_once_every_manager_is_unlocked():
    provider, resource = _start()
    _lock_by_hand(provider)
    provider.machines.restart("manager-1")

    after = provider.update(resource)

    assert _list_states(provider) == {"active"}
    assert after.state["unlockKey"] == provider.swarm.unlock_key == ""


@pytest.mark.parametrize("change", [{"autolock": False}, {"tokenRotation": "2027"}])
def test_the_key_does_not_change_while_a_manager_is_missing(change):
    provider, resource = _start(autolock=True)
    provider.machines.kill("manager-2")

    with pytest.raises(kit.ResourceError) as caught:
        provider.update(resource, **change)

    assert str(caught.value) == (
        "Waited 30 s for all managers to be reachable, "
        "because a manager that misses a change of the unlock key stays locked; last seen: "
        "without manager-2."
    )
    assert provider.swarm.unlock_key == resource.state["unlockKey"]


def test_the_key_changes_before_the_new_machine_of_a_lost_manager_joins():
    provider, resource = _start(autolock=True)
    provider.machines.kill("manager-2")
    provider.machines.boot("manager-2")

    after = provider.update(resource, tokenRotation="2027")
    provider.join("manager-2")

    assert after.state["unlockKey"] != resource.state["unlockKey"]
    assert provider.names("manager") == provider.managers


def test_the_key_rotates_with_the_tokens():
    provider, resource = _start(autolock=True)

    after = provider.update(resource, tokenRotation="2027")

    assert (
        after.state["unlockKey"]
        == provider.swarm.unlock_key
        != resource.state["unlockKey"]
    )


def test_an_up_records_a_key_that_was_rotated_by_hand():
    provider, resource = _start(autolock=True)
    provider.update(resource, tokenRotation="by hand")

    assert provider.find_drift(resource) == _UPDATE
    assert provider.update(resource).state["unlockKey"] == provider.swarm.unlock_key


def test_a_manager_that_missed_a_rotation_is_unlocked_with_the_recorded_key():
    provider, resource = _start(autolock=True)
    provider.machines.restart("manager-2")
    # A rotation by hand does not wait for the missing manager.
    provider.swarm.unlock_key = "SWMKEY-new"

    after = provider.update(resource)

    assert _list_states(provider) == {"active"}
    assert after.state["unlockKey"] == "SWMKEY-new"


def test_a_refresh_keeps_a_locked_swarm():
    provider, resource = _start(autolock=True)
    node = provider.join("manager-0")
    for host in provider.managers:
        provider.machines.restart(host)

    for kept in (resource, node):
        with pytest.raises(QuorumLost) as caught:
            provider.read(kept)
        assert (
            str(caught.value)
            == "The swarm is locked until 'unlock' or 'up' unlocks manager-0, manager-1, manager-2."
        )

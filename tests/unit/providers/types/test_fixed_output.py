"""FixedOutput keeps a value through the preview of an update, and hides no real change."""

import pytest

from azure_swarm.providers import kit
from tests.doubles import swarm_provider

_INPUTS = {"ownerId": "/ip", "output": "192.0.2.1"}


@pytest.mark.parametrize(
    ("changed", "replaces"),
    [
        ({"output": kit.UNKNOWN}, {}),
        ({"output": "192.0.2.2"}, {"output": False}),
        ({"ownerId": kit.UNKNOWN, "output": kit.UNKNOWN}, {"ownerId": True}),
    ],
)
def test_an_unknown_output_is_a_change_only_with_another_owner(changed, replaces):
    provider = swarm_provider.SwarmProvider()
    fixed = provider.create("FixedOutput", _INPUTS)

    changes = provider.diff(fixed, **changed)

    assert {path: change.replace for path, change in changes.items()} == replaces


def test_the_value_follows_a_known_output():
    provider = swarm_provider.SwarmProvider()
    fixed = provider.create("FixedOutput", _INPUTS)

    updated = provider.update(fixed, output="192.0.2.2")

    assert swarm_provider.predict_create("FixedOutput", _INPUTS) == {
        "value": "192.0.2.1"
    }
    assert [fixed.state["value"], updated.state["value"]] == ["192.0.2.1", "192.0.2.2"]

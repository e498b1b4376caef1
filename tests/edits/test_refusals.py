"""What a running environment cannot change is refused before anything has changed, with
and without a preview.
"""

import pytest

from tests.edits.small_stack import SmallStack

_SUBNET = (
    "/subscriptions/00000000-0000-0000-0000-000000000000/resourceGroups/a/providers/Microsoft.Network/virtualNetworks/b"
    "/subnets/c"
)
_REFUSALS = [
    ("location", "northeurope", "location must be 'westeurope'"),
    ("addressSpace", "10.99.0.0/16", "address_space must be '10.80.0.0/16'"),
    ("subnetId", _SUBNET, "subnet_id must be ''"),
    ("dataPathPort", "4790", "data_path_port must be '4789'"),
    ("swarmAddressPool", "10.0.0.0/9", "swarm_address_pool must be '10.0.0.0/8'"),
    ("swarmSubnetSize", "25", "swarm_subnet_size must be '24'"),
    (
        "workerSize",
        "Standard_D2_v3",
        "the size of host 'worker-0' must be a size with Trusted Launch",
    ),
    (
        "dockerVersion",
        "29.1.3",
        "docker_version must be another version for host 'manager-0', such as "
        "'28.5.2', since this one cuts the connections of tasks that stop",
    ),
    (
        "jumpSize",
        "Standard_A2_v2",
        "the size of the jump host must be a size with Trusted Launch",
    ),
]


@pytest.fixture(scope="module")
def stack(tmp_path_factory):
    with SmallStack(tmp_path_factory.mktemp("stack")).open() as opened:
        assert opened.project.up().error == ""
        yield opened


def list_cases():
    """List each refusal in an update and in a preview. CI runs only the first update."""
    for row in _REFUSALS:
        setting = row[0]
        marks = () if setting == "location" else pytest.mark.long
        yield pytest.param(
            *row, "up --continue-on-error", id=f"{setting}-up", marks=marks
        )
        yield pytest.param(
            *row, "preview", id=f"{setting}-preview", marks=pytest.mark.long
        )


@pytest.mark.parametrize(("setting", "value", "refusal", "command"), [*list_cases()])
def test_a_refused_setting_changes_nothing(stack, setting, value, refusal, command):
    before = stack.project.save()
    # The tags alone would change nearly every resource.
    stack.configure(tags={"team": "shop"}, **{setting: value})

    verb, *flags = command.split()
    refused = getattr(stack.project, verb)(*flags)

    after = stack.project.save()
    assert refusal in refused.error
    assert "RuntimeWarning" not in refused.error
    assert "goroutine" not in refused.error
    assert (after.azure, after.swarm) == (before.azure, before.swarm)

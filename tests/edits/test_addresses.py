"""The jump host needs no DNS: it gets the hosts' addresses, also of hosts that are leaving."""

import pytest

from tests.edits.small_stack import UNAVAILABLE, SmallStack

_INTERFACE = "azure-native:network:NetworkInterface"


@pytest.fixture
def stack(tmp_path):
    with SmallStack(tmp_path).open() as opened:
        assert opened.project.up().error == ""
        yield opened


def list_nodes(stack):
    """List the members of the swarm, without their generations."""
    swarm = stack.project.machines.swarm
    return sorted(
        node["Description"]["Hostname"].rpartition("-")[0]
        for node in swarm.nodes.values()
    )


@pytest.mark.long
def test_an_old_host_leaves_after_an_update_that_failed(stack):
    stack.configure(managerSize="Standard_D2as_v5", workerSize=UNAVAILABLE)
    assert "SkuNotAvailable" in stack.project.up("--continue-on-error").error
    stack.configure(managerSize="Standard_D2as_v5")

    assert stack.project.up().error == ""
    assert list_nodes(stack) == ["manager-0", "worker-0"]
    assert stack.project.preview().changes == []
    assert stack.project.destroy().error == ""


@pytest.mark.long
def test_a_host_without_an_address_stops_no_other(stack):
    stack.configure(workers="3")
    created = [urn for urn in stack.project.preview().changes if _INTERFACE in urn]
    records = stack.project.save().azure
    present = next(record for record in records if record["token"] == _INTERFACE)
    # Azure refuses to create one that exists already.
    taken = {
        **present,
        "id": present["id"].rpartition("/")[0] + "/" + created[0].rpartition("::")[2],
    }
    stack.project.write_records([*records, taken])

    update = stack.project.up("--continue-on-error")

    assert "already existing resource" in update.error
    assert len(list_nodes(stack)) == 3

"""The rules of containers outside the swarm. tests/e2e/test_registry_of_blobs.py runs them."""

from typing import Any

import pytest

from tests.doubles import swarm_provider

_STATE: dict[str, Any] = {
    "host": "host-0",
    "name": "registry",
    "spec": {"Image": "registry:3"},
}


@pytest.mark.parametrize(
    ("change", "deletes_first"),
    [({"spec": {"Image": "registry:4"}}, True), ({"host": "host-1"}, False)],
    ids=["same ports", "another host"],
)
def test_a_change_replaces_a_container_that_goes_first_if_both_need_its_ports(
    change, deletes_first
):
    container = swarm_provider.make_type("Container")

    changes = container.diff(_STATE, _STATE | change)

    assert [found.replace for found in changes.values()] == [True]
    assert container.deletes_first(_STATE, _STATE | change) is deletes_first

"""The settings of the environments, and the hosts that follow from them."""

import pytest

from tests.unit.stacks import environments


def test_dev_is_one_manager_and_two_workers():
    dev = environments.load_settings("dev")

    assert [
        (host.name, host.role, host.size, host.zone) for host in dev.plan.hosts
    ] == [
        ("manager-0", "manager", "Standard_B2als_v2", ""),
        ("worker-0", "worker", "Standard_B2als_v2", ""),
        ("worker-1", "worker", "Standard_B2als_v2", ""),
    ]


def test_test_is_dev_with_other_sizes():
    dev, test = (
        environments.load_settings(stack).plan.hosts for stack in ("dev", "test")
    )

    assert [host.name for host in test] == [host.name for host in dev]
    assert {host.size for host in test} & {host.size for host in dev} == set()


def test_prod_has_three_managers_and_workers_in_three_zones_and_is_protected():
    prod = environments.load_settings("prod")

    assert [host.zone for host in prod.plan.hosts] == ["1", "2", "3", "1", "2", "3"]
    assert prod.cluster["protect"]


def test_no_two_environments_share_addresses():
    spaces = {
        environments.load_settings(stack).network.address_space
        for stack in ("dev", "test", "prod")
    }

    assert len(spaces) == 3


def test_a_new_host_does_not_change_the_zones_of_the_others():
    few, more = (
        environments.load_settings("dev", zones=["1", "3"], workers=count).plan.hosts
        for count in (3, 4)
    )

    assert [host.zone for host in few] == ["1", "1", "3", "1"]
    assert more[:4] == few


def test_a_host_can_have_its_own_size():
    hosts = environments.load_settings(
        "prod", hostSizes={"worker-2": "Standard_D4s_v5"}
    ).plan.hosts

    assert [host.size for host in hosts if host.role == "worker"] == [
        "Standard_D4as_v5",
        "Standard_D4as_v5",
        "Standard_D4s_v5",
    ]


@pytest.mark.parametrize(
    ("stack", "workers", "storage"),
    [("dev", 2, "manager-0"), ("dev", 0, "manager-0"), ("prod", 3, "worker-0")],
)
def test_one_host_stores_the_data_whatever_the_number_of_workers(
    stack, workers, storage
):
    hosts = environments.load_settings(stack, workers=workers).plan.hosts

    assert {host.name: host.labels for host in hosts if host.labels} == {
        storage: {"storage": "true"}
    }

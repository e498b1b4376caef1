"""An environment goes on under this program, with its data.

`tests/upgrade/releases` lists the releases. Their program runs with its own sandbox, as
on a laptop where somebody updates the checkout.
"""

import pytest

from tests.e2e import environment, laptops
from tests.upgrade import releases

_SMALL = {"managers": 1, "workers": 2, "addressSpace": "10.127.0.0/16"}


@pytest.fixture(scope="module", params=releases.list_cases(in_ci=(releases.LATEST,)))
def laptop(request, tmp_path_factory):
    """A release that has deployed an environment with prod's protection, and an order
    in its store.
    """
    folder = tmp_path_factory.mktemp("upgrade")
    laptop = laptops.Laptop(request.param, folder, "azsw-upgrade", "prod")
    laptop.check_out(release=True)
    env = laptop.env
    try:
        env.pulumi("stack", "init")
        env.configure(**_SMALL)
        assert "Installing the pinned Python packages" not in env.make("up")
        assert env.count_orders("PUT", "orders/customer/first-order") == 1
        yield laptop
    finally:
        laptop.check_out(release=False)
        # `make down` keeps what is protected.
        env.shell("./azure-swarm sweep")


def update(env):
    """Run `make up` under load, and return the lost requests."""
    with env.load() as tally:
        env.make("up")
    assert tally.requests > 100
    assert env.count_orders() == 1
    return tally.list_lost_beside_store()


def observe_kept(laptop):
    """Return what an upgrade must not change. Older defaults restart services once."""
    env = laptop.env
    kept = {"hosts": env.containers()}
    if laptop.release == releases.LATEST:
        kept["tasks"] = env.list_task_ids()
        kept["history"] = env.read_releases()
    assert all(kept.values())
    return kept


def test_this_program_takes_over_with_all_data(laptop):
    before = observe_kept(laptop)
    laptop.check_out(release=False)
    if laptop.release != releases.LATEST:
        laptop.env.configure(defaultsVersion=3)

    assert update(laptop.env) == []

    assert observe_kept(laptop) == before
    assert laptop.env.changes() == {}


@pytest.mark.long
def test_a_killed_update_that_replaces_the_host_with_the_data_continues(laptop):
    env = laptop.env
    laptop.check_out(release=False)
    env.pulumi("config", "set", "--path", "hostSizes.worker-0", "Standard_D8as_v5")
    with env.running_up() as run:
        run.wait_for_output("moving the data disk to worker-0-", environment.SECONDS)

    env.make("up")

    assert env.count_orders() == 1
    nodes = env.outputs["nodes"]
    assert [task["Node"] for task in env.tasks("shop_store")] == [nodes[1]["name"]]
    assert env.changes() == {}

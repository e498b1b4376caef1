"""An environment outlives failures, scaling, lost machines and changes by hand.

The tests share the environment and run in order. Each one leaves it as the settings describe it.
"""

import re

import pytest

from azure_swarm.sandbox import store, topology
from tests import waiting
from tests.e2e import environment, mishaps

pytestmark = pytest.mark.long

LOST = "requests were lost"


@pytest.fixture(scope="module", autouse=True)
def first_up(dev):
    dev.run("up")


def test_an_interrupted_rotation_of_the_registrys_passwords_continues_and_restarts_no_task(
    dev,
):
    def list_passwords():
        tokens = store.Store(dev.state / "resources.json").list_of(
            topology.REGISTRY_TOKEN
        )
        return [sorted(token.facts["passwords"]) for token in tokens]

    before = dev.list_task_ids()
    dev.configure(registryRotation="2027-01")
    with dev.running_up():
        waiting.wait_for(
            lambda: ["password1", "password2"] in list_passwords(),
            120,
            "a new password exists",
        )

    dev.run("up")

    assert list_passwords() == [["password2"], ["password2"]]
    assert dev.list_task_ids() == before
    dev.run("refresh")
    dev.up("--expect-no-changes")


def test_a_missing_digest_fails_the_up_without_a_lost_request(dev):
    with dev.load() as tally:
        with mishaps.missing_digest(dev) as image:
            output = dev.up(check=False)
        dev.up()

    assert tally.failures == [], LOST
    assert f"No such image: {image}" in output
    assert "could not pull it: manifest for" in output


def test_a_release_arrives_although_a_new_host_has_no_capacity(dev, monkeypatch):
    size = "Standard_B2as_v2"
    before = {task["Image"] for task in dev.tasks("shop_api")}
    dev.configure(workers=3)
    dev.pulumi("config", "set", "--path", "hostSizes.worker-2", size)
    dev.edit("examples/shop/api/Dockerfile", lambda text: f"{text}LABEL release=2\n")

    with dev.load() as tally:
        with monkeypatch.context() as azure:
            azure.setenv("SANDBOX_UNAVAILABLE_SIZES", size)
            output = dev.run("up", check=False)
        released = {task["Image"] for task in dev.tasks("shop_api")}
        dev.run("up")
        grown = dev.swarm("node", "ls")
        dev.configure(workers=2)
        dev.clear("hostSizes")
        dev.up()

    assert tally.failures == [], LOST
    assert f"Azure has no capacity for worker-2, {size}" in output
    assert len(released) == 1
    assert not released & before
    assert (len(grown), len(dev.swarm("node", "ls"))) == (4, 3)


def test_a_new_jump_host_changes_nothing_else(dev):
    dev.configure(jumpSize="Standard_B2als_v2")

    previewed = dev.changes()
    output = dev.up()

    # Before the old way goes, the first manager must answer by the new one. 'up' says
    # so if it has to wait for that.
    manager = next(
        node["name"] for node in dev.outputs["nodes"] if node["role"] == "manager"
    )
    expected = previewed.keys() - {f"{manager}-ready"}
    changed = set(re.findall(r" (\S+) (?:created|updated|deleted|replaced) ", output))
    assert changed - {f"{manager}-ready"} == expected
    assert {name for name in expected if not name.startswith("net-jump-")} == {
        "swarm-provider"
    }


def test_after_a_sleep_of_months_a_wake_and_an_up_bring_everything_back(dev):
    before = dev.swarm_id()
    dev.expire_certificates()
    dev.run("sleep")

    output = dev.run("wake", check=False)
    dev.run("up", "--keep-images")

    assert (
        "expired while they were stopped. Run './azure-swarm up --keep-images' to join them"
        in output
    )
    assert dev.swarm_id() == before
    assert [node["Status"] for node in dev.swarm("node", "ls")] == ["Ready"] * 3


def test_a_lost_machine_is_found_by_refresh_and_replaced(dev):
    lost = next(
        node["name"]
        for node in dev.outputs["nodes"]
        if node["name"].startswith("worker-1-")
    )
    environment.docker("rm", "--force", f"{dev.prefix}-{lost}")

    output = dev.run("refresh")
    dev.run("up")

    assert lost in output
    nodes = [(node["Hostname"], node["Status"]) for node in dev.swarm("node", "ls")]
    assert sorted(nodes) == sorted(
        (node["name"], "Ready") for node in dev.outputs["nodes"]
    )


def test_manual_changes_are_found_and_reverted(dev):
    dev.swarm_do("service", "scale", "shop_web=3")

    dev.run("refresh")

    assert dev.changes() == {
        "shop_web": {"op": "update", "paths": ["spec.Mode.Replicated.Replicas"]}
    }
    dev.run("up")
    assert len(dev.tasks("shop_web")) == 2


def test_a_killed_up_can_continue(dev):
    dev.configure(workers=3)
    dev.kill_up(seconds=6)

    dev.run("up")

    nodes = [(node["Hostname"], node["Status"]) for node in dev.swarm("node", "ls")]
    assert sorted(nodes) == sorted(
        (node["name"], "Ready") for node in dev.outputs["nodes"]
    )
    assert len(nodes) == 4
    dev.up("--expect-no-changes")


def test_an_edit_that_was_killed_and_undone_does_not_stay(dev):
    def read_variables():
        (service,) = dev.swarm("service", "inspect", "shop_api")
        return list(service["Spec"]["TaskTemplate"]["ContainerSpec"]["Env"])

    address = "      - STORE_ADDRESS=store:6379\n"
    abandoned = f"{address}      - ABANDONED=yes\n"
    dev.edit(
        "examples/shop/compose.yaml", lambda text: text.replace(address, abandoned)
    )
    with dev.running_up():
        waiting.wait_for(
            lambda: "ABANDONED=yes" in read_variables(), 120, "the swarm has the edit"
        )
    dev.edit(
        "examples/shop/compose.yaml", lambda text: text.replace(abandoned, address)
    )

    dev.run("up")

    assert "ABANDONED=yes" not in read_variables()
    dev.up("--expect-no-changes")


def test_a_volume_comes_back_from_a_snapshot(dev):
    orders = dev.count_orders("PUT", "orders/customer/first-order")
    (taken,) = dev.run_json("backup")
    assert dev.count_orders("PUT", "orders/customer/later-order") == orders + 1

    refused = dev.run("restore", "shop_date", check=False)
    dev.run("restore", "shop_data", f"--from={taken['name']}")

    assert "--volume must be one of shop_data; got 'shop_date'." in refused
    assert dev.count_orders() == orders
    assert taken["name"] in dev.run("backups")
    dev.up("--expect-no-changes")

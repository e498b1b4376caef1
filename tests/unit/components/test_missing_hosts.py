"""Services on a swarm of which a host cannot be created or does not boot."""

import threading

import pytest

from azure_swarm import testing
from azure_swarm.components.swarm import compose_stack, swarm_cluster
from tests.unit.components import samples

_SERVICE = "swarm:index:Service"


def _program():
    """Declare a service that can run anywhere, and one that needs worker-1."""
    store = samples.make_service()
    store["TaskTemplate"]["Placement"] = {
        "Constraints": ["node.labels.storage == true"]
    }
    services = {"web": samples.make_service(), "store": store}
    model = samples.make_model(
        services=services, configs={"catalog": samples.make_object("shop_catalog")}
    )
    cluster = samples.create_cluster(
        workers=2, labels={"worker-1": {"storage": "true"}}
    )
    compose_stack.ComposeStack("shop", {"cluster": cluster, "model": model})


def test_services_wait_for_all_nodes_and_configs_for_the_managers(monkeypatch):
    order = []
    answer = testing.Mocks.new_resource

    def note(mocks, args):
        order.append(args.name)
        return answer(mocks, args)

    monkeypatch.setattr(testing.Mocks, "new_resource", note)

    deployed = testing.deploy(_program)

    assert order.index("shop_web") > max(map(order.index, ["worker-0", "worker-1"]))
    # The state of a service does not grow with the number of workers.
    assert deployed.one(_SERVICE, "shop_web").depends_on == ["manager-0", "swarm"]
    assert deployed.one("swarm:index:Config").depends_on == ["manager-0"]


@pytest.mark.parametrize("failing", ["worker-1-ready", "worker-1"])
def test_a_host_that_fails_stops_only_the_services_that_need_it(failing):
    deployed = testing.deploy(_program, failing=[failing])

    assert deployed.names(_SERVICE) == ["shop_web"]
    assert deployed.one(_SERVICE).depends_on == ["manager-0", "swarm"]


def test_no_service_starts_without_the_managers():
    assert testing.deploy(_program, failing=["manager-0"]).names(_SERVICE) == []


def test_a_host_that_hangs_stops_only_the_services_that_need_it(monkeypatch, caplog):
    started = threading.Event()
    order = list[str]()
    answer = testing.Mocks.new_resource

    def hang(mocks, args):
        if args.name == "worker-1-ready":
            assert started.wait(60)
        order.append(args.name)
        if args.name == "shop_web":
            started.set()
        return answer(mocks, args)

    monkeypatch.setattr(testing.Mocks, "new_resource", hang)
    monkeypatch.setattr(swarm_cluster, "BOOT_SECONDS", 1)

    deployed = testing.deploy(_program)

    assert order[-5:-1] == ["shop_web", "worker-1-ready", "worker-1", "shop_store"]
    assert deployed.one(_SERVICE, "shop_web").depends_on == ["manager-0", "swarm"]
    assert (
        "Services start without worker-1, which did not boot within 1 s." in caplog.text
    )

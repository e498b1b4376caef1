"""The shop in real containers: tasks are replaced under load, and no request is lost."""

import pytest

from tests import load, waiting
from tests.apps import shop_containers

# In CI, the smoke test updates the shop under load.
pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(
        not shop_containers.has_base_image(),
        reason="needs a Docker engine with the image debian:trixie-slim",
    ),
]
# After this many requests, every client has used the changed containers.
_AFTERWARDS = 500
_SECONDS = shop_containers.READY_SECONDS


@pytest.fixture(scope="module")
def containers(tmp_path_factory):
    with shop_containers.create_containers(tmp_path_factory.mktemp("shop")) as shop:
        for service in ("store", "api", "web"):
            shop.start(service, f"{service}-0")
        yield shop


@pytest.fixture(scope="module")
def edge(containers):
    return _start_edge(containers, "edge-0")


def _start_edge(containers, node):
    port = containers.start_edge(node)
    waiting.wait_for(
        lambda: _answers(port), _SECONDS, "answers of both tiers through the edge"
    )
    return port


def _answers(port):
    return [load.get_json(port, path)[0] for path in ("/where", "/api/where")] == [
        200,
        200,
    ]


@pytest.mark.parametrize("service", ["web", "api"])
def test_the_only_task_is_replaced(containers, edge, service):
    with load.Load(edge) as running:
        containers.start(service, f"{service}-1")
        status = containers.stop(service, f"{containers.name}-{service}-0")
        running.wait_for_more(_AFTERWARDS)

    assert running.tally.failures == []
    assert f"{service}-1" in running.tally.nodes
    assert status == 0


def test_the_store_is_replaced_and_keeps_its_data(containers, edge):
    with load.Load(edge) as running:
        status = containers.stop("store", f"{containers.name}-store-0")
        containers.start("store", "store-1")
        running.wait_for_more(_AFTERWARDS)
    _, body = load.get_json(edge, "/api/shop/loadtester")

    assert running.tally.failures == []
    assert (status, body["store"]) == (
        0,
        {"tier": "store", "node": "store-1", "digest": "sha256:store-1"},
    )
    assert (
        next(
            product["quantity"]
            for product in body["products"]
            if product["sku"] == "honey"
        )
        == 3
    )


def test_a_killed_task_costs_no_request(containers, edge):
    task = containers.start("web", "web-2")
    with load.Load(edge) as running:
        waiting.wait_for(
            lambda: "web-2" in running.tally.nodes,
            _SECONDS,
            "an answer of the new task",
        )
        shop_containers.docker("kill", task)
        running.wait_for_more(_AFTERWARDS)

    assert running.tally.failures == []


def test_a_stopping_edge_fails_its_readiness_check_before_it_closes(containers):
    leaving = _start_edge(containers, "edge-1")
    container = f"{containers.name}-edge-1"

    shop_containers.docker("kill", "--signal", "USR1", container)
    waiting.wait_for(
        lambda: load.get_status(leaving, "/-/ready") == (503, True),
        _SECONDS,
        "a failed readiness check",
    )
    still_served = load.get_status(leaving, "/where")
    status = int(shop_containers.docker("wait", container))

    # True: the edge closes the connection, so that the client opens a new one.
    assert (still_served, status) == ((200, True), 0)

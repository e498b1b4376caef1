"""On real hosts, a pinned service leaves its volume only if the volume stays empty."""

import pytest

from azure_swarm.engine_api import constraints
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.membership import evacuation
from azure_swarm.providers.swarm.transport.swarm_client import SwarmClient
from tests.doubles import virtual_time
from tests.sandbox import test_attached_disk

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def hosts(azure):
    return test_attached_disk.Environment(azure)


def _start(hosts, name, at_shutdown):
    hosts.front.run("docker node update --availability active back")
    hosts.front.run(
        f"docker service create --quiet --no-resolve-image --name {name} "
        f"--mount source={name},target=/data --constraint NODE.HOSTNAME==back "
        f"tools /busybox sh -c 'trap \"{at_shutdown}; exit\" TERM; sleep 999 & wait'"
    )


def _evacuate(hosts, name):
    """Move the services off the worker, and return the host that one of them is pinned to."""

    async def run():
        machines = test_attached_disk._Hosts(hosts.front, hosts.back)
        client = SwarmClient(machines, ["front"])
        node = (await client.request("GET", "/nodes/back"))["ID"]
        await evacuation.check_shutdown(client, node, seconds=120, progress=print)
        hosts.front.run("docker node update --availability pause back")
        await evacuation.evacuate(
            client,
            "back",
            node,
            returns=False,
            seconds=120,
            progress=print,
            warn=pytest.fail,
        )
        return constraints.find_pin(await client.request("GET", f"/services/{name}"))

    return virtual_time.run_in_real_time(run())


def test_a_service_without_files_moves_and_is_pinned_again(hosts):
    _start(hosts, "cache", "true")

    assert _evacuate(hosts, "cache") == "front"
    assert hosts.front.run("docker ps -q --filter name=cache")


def test_a_service_that_saves_at_shutdown_keeps_running_with_its_file(hosts):
    _start(hosts, "store", "echo row >/data/dump")

    with pytest.raises(kit.ResourceError, match="volume 'store' on node 'back'"):
        _evacuate(hosts, "store")

    read = "docker exec $(docker ps -q --filter name=store) /busybox cat /data/dump"
    assert hosts.back.run(read).strip() == "row"

"""What a real engine and a real registry say about the platforms of images, and its cost."""

import asyncio
import re

import pytest

from azure_swarm.engine_api import Service
from azure_swarm.providers import kit
from azure_swarm.providers.swarm.transport.swarm_client import (
    SwarmClient,
    SwarmClientSource,
)
from tests import waiting
from tests.doubles import virtual_time
from tests.sandbox.compose import real_engine, real_hosts
from tests.sandbox.contract_swarm import REGISTRY

# An image whose program is for no processor, and an index that has it as several.
_PUSH = f"""
export DOCKER_HOST=tcp://127.0.0.1:2375 DOCKER_CLI_EXPERIMENTAL=enabled
cd $(mktemp -d); printf '\\177ELF' > app; chmod +x app
tar -c app | docker import --platform linux/s390x -c 'CMD ["/app"]' - {REGISTRY}/foreign:1
docker push {REGISTRY}/foreign:1
docker manifest create --insecure {REGISTRY}/box:all {REGISTRY}/box:1 {REGISTRY}/box:2
docker manifest annotate --arch arm --variant v7 {REGISTRY}/box:all {REGISTRY}/box:2
docker manifest push --insecure {REGISTRY}/box:all
"""

pytestmark = pytest.mark.long


@pytest.fixture(scope="module")
def engine():
    with real_engine.RealEngine(str(real_engine.find_image())) as started:
        started.activate()
        started.serve_registry()
        started.execute("sh", "-ec", _PUSH)
        yield started


def _create(engine, name, image):
    """Create a service with the provider, and return its platforms."""

    async def create():
        source = SwarmClientSource()
        source.set(SwarmClient(real_hosts.RealHosts(engine), ["manager-0"]))
        run = real_hosts.Run(source)
        spec = {"TaskTemplate": {"ContainerSpec": {"Image": image}}}
        inputs = run.check("Service", {"name": name, "spec": spec})
        async with asyncio.timeout(90):
            await run.types["Service"].create(run.context(), inputs)

    virtual_time.run_in_real_time(create())
    return Service(engine.get(f"/services/{name}")).platforms


def _list_requests(engine):
    return re.findall(r'"(\w+) /v2/box/manifests/', engine.read_registry_log())


def test_an_engine_pulls_a_manifest_to_say_what_a_tag_means(engine):
    before = len(_list_requests(engine))

    engine.get(f"/distribution/{REGISTRY}/box:1/json")

    waiting.wait_for(lambda: "GET" in _list_requests(engine)[before:], 30, "a GET")
    assert _list_requests(engine)[before:] == ["HEAD", "GET"]


@pytest.mark.parametrize("tag", ["1", "all"])
def test_an_image_with_a_digest_gets_the_platforms_that_dockers_client_gives(
    engine, tag
):
    engine.docker("service", "create", "-d", f"--name=a{tag}", f"{REGISTRY}/box:{tag}")
    theirs = engine.get(f"/services/a{tag}")["Spec"]

    ours = _create(engine, f"b{tag}", theirs["TaskTemplate"]["ContainerSpec"]["Image"])

    assert ours
    assert ours == Service(theirs).platforms


def test_an_image_that_the_node_cannot_execute_fails_in_one_sentence(engine):
    with pytest.raises(kit.InitializationFailed, match="cannot execute its image"):
        _create(engine, "foreign", f"{REGISTRY}/foreign:1")

"""The packets that tasks and published ports send, on a real engine."""

import asyncio

import pytest

from tests.sandbox.compose import real_engine, real_hosts, real_stack

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)

_FILE = """
services:
  web: {image: "box:1", ports: ["8080:80"], networks: [plain], stop_grace_period: 1s}
  vault: {image: "box:1", networks: [secret], stop_grace_period: 1s}
  copies: {image: "box:1", networks: [large], stop_grace_period: 1s}
networks:
  plain:
  secret: {driver_opts: {encrypted: ""}}
  large: {driver_opts: {com.docker.network.driver.mtu: "1500"}}
"""


@pytest.fixture
def engine():
    """An engine whose swarm the provider has started."""
    with real_engine.RealEngine(str(_IMAGE)) as running:
        running.activate()
        running.docker("swarm", "leave", "--force")
        run = real_hosts.start_run(running)
        inputs = run.check("Swarm", {"managers": ["manager-0"]})
        asyncio.run(run.types["Swarm"].create(run.context(), inputs))
        yield running


def test_no_packet_between_hosts_is_larger_than_azure_allows(engine, tmp_path):
    (tmp_path / "compose.yaml").write_text(_FILE)
    real_stack.Stack(engine).up(tmp_path / "compose.yaml", "shop")

    def read_mtu(service):
        container = engine.docker(
            "ps", "--quiet", "--filter", f"name=shop_{service}"
        ).strip()
        return int(engine.docker("exec", container, "cat", "/sys/class/net/eth0/mtu"))

    interfaces = engine.execute(
        "nsenter", "--net=/run/docker/netns/ingress_sbox", "ip", "link"
    )

    # VXLAN adds 50 bytes, and encryption 26.
    assert {name: read_mtu(name) for name in ("web", "vault", "copies")} == {
        "web": 1350,
        "vault": 1324,
        "copies": 1450,
    }
    assert "mtu 1350" in interfaces

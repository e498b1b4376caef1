"""Idle connections to a service's virtual address, which the sandbox's hosts forget as
IPVS does.
"""

import pytest

from tests import waiting
from tests.sandbox.compose import real_engine, real_stack

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)

_FILE = """
services:
  echo: {image: "box:1", command: [nc, -ll, -p, "80", -e, cat], stop_grace_period: 1s}
  client:
    image: box:1
    stop_grace_period: 1s
    sysctls: {net.ipv4.tcp_keepalive_time: 1, net.ipv4.tcp_keepalive_intvl: 1}
"""
_BALANCE = (
    "mkdir -p /var/lib/sandbox/mesh; exec python3 /usr/local/lib/sandbox/mesh.py "
    ">/dev/null 2>&1 &"
)
_TIMEOUT = "/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_established"
# Connects twice from the client's network, waits until the balancer has forgotten one
# connection, and uses both.
_CONNECT = """
import os, pathlib, socket, sys, time
client, balancer, address = sys.argv[1:]
os.setns(os.open(client, os.O_RDONLY))
connections = [socket.create_connection((address, 80), 10) for _ in range(2)]
connections[1].setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
os.setns(os.open(balancer, os.O_RDONLY))
idle, deadline = f"sport={connections[0].getsockname()[1]} ", time.monotonic() + 30
while idle in pathlib.Path("/proc/thread-self/net/nf_conntrack").read_text():
    assert time.monotonic() < deadline, "the balancer forgets nothing"
    time.sleep(0.1)
for connection in connections:
    try:
        connection.sendall(b"alive")
        print(connection.recv(5).decode())
    except ConnectionResetError:
        print("reset")
"""


@pytest.fixture
def engine():
    with real_engine.RealEngine(str(_IMAGE)) as running:
        running.activate()
        yield running


def test_a_connection_without_keepalive_is_forgotten(engine, tmp_path):
    (tmp_path / "compose.yaml").write_text(_FILE)
    real_stack.Stack(engine).up(tmp_path / "compose.yaml", "shop")
    engine.execute("sh", "-c", _BALANCE)
    (echo,) = engine.get('/services?filters={"name":["shop_echo"]}')
    (address,) = echo["Endpoint"]["VirtualIPs"]
    balancer = f"/run/docker/netns/lb_{address['NetworkID'][:9]}"
    container = engine.docker("ps", "--quiet", "--filter", "name=shop_client").strip()
    client = engine.docker(
        "inspect", "--format", "{{.NetworkSettings.SandboxKey}}", container
    ).strip()

    def read_timeout():
        return engine.execute("nsenter", f"--net={balancer}", "cat", _TIMEOUT).strip()

    waiting.wait_for(
        lambda: read_timeout() == "900",
        60,
        "idle connections have the time that IPVS gives them",
    )
    engine.execute("nsenter", f"--net={balancer}", "sh", "-c", f"echo 3 >{_TIMEOUT}")
    answers = engine.execute(
        "python3", "-c", _CONNECT, client, balancer, address["Addr"].partition("/")[0]
    )

    assert answers.split() == ["reset", "alive"]

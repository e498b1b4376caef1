"""The sandbox's replacement for IPVS, while network namespaces come and go."""

import pytest

from tests.sandbox.compose import real_engine

_IMAGE = real_engine.find_image()
pytestmark = pytest.mark.skipif(
    _IMAGE is None, reason="needs an engine and the image of the sandbox's nodes"
)

# Runs the given commands, and one round of the mesh after each.
_ROUNDS = """
import subprocess, sys
sys.path.append("/usr/local/lib/sandbox")
import mesh
mesh.SHARED.mkdir(parents=True, exist_ok=True)
applied = {}
for command in sys.argv[1:]:
    subprocess.run(["sh", "-ec", command], check=True)
    mesh.publish(mesh.Engine())
    mesh.balance_host(mesh.Engine(), applied)
"""


@pytest.fixture(scope="module")
def engine():
    with real_engine.RealEngine(str(_IMAGE)) as running:
        running.activate()
        yield running


def create_service(engine, name, *options):
    options = ("--quiet", "--no-resolve-image", f"--name={name}", *options)
    engine.docker("service", "create", *options, "box:1", "sleep", "1000")


def create_idle_network(engine, name):
    """Create a network whose service has no task, and return its namespace's path."""
    network = engine.docker("network", "create", "--driver=overlay", name)
    create_service(engine, name, f"--network={name}", "--replicas=0")
    return f"/run/docker/netns/lb_{network[:9]}"


def list_rules(engine, namespace):
    return engine.execute("nsenter", f"--net={namespace}", "iptables-save", "-t", "nat")


def test_a_namespace_that_is_created_again_gets_its_rules_again(engine):
    namespace = create_idle_network(engine, "restarted")
    create = (
        f"touch {namespace}; unshare --net={namespace} ip link add eth0 type bridge"
    )
    # Linux reuses the inode number as soon as it has freed the old namespace.
    recreate = f"""
        old=$(stat -c %i {namespace})
        for attempt in $(seq 100); do
            umount {namespace}; {create}
            [ "$(stat -c %i {namespace})" != "$old" ] || break
        done
    """

    engine.execute("python3", "-c", _ROUNDS, create, recreate)

    assert "-A PREROUTING -j MESH" in list_rules(engine, namespace)


def test_the_namespace_of_a_finished_job_does_not_block_a_published_port(engine):
    namespace = create_idle_network(engine, "job")
    create_service(engine, "web", "--publish=8080:80")

    # After a network's last task, Docker leaves this empty file for up to a minute.
    engine.execute("python3", "-c", _ROUNDS, f"touch {namespace}")

    rules = list_rules(engine, "/run/docker/netns/ingress_sbox")
    assert "--dport 8080 -j DNAT" in rules

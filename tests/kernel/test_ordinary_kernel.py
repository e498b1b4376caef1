"""The sandbox on the kernel that most users have.

`make test-kernel` boots it and sets DOCKER_HOST to its engine.
"""

import pytest

from azure_swarm import boot
from azure_swarm.sandbox.images import names
from tests import engines
from tests.doubles import host_keys
from tests.sandbox import docker
from tests.sandbox.azure import USER, make_rule, run_sandbox

PORT = 8080
HOST_PORT = 8081
TIMED_OUT = "wget: download timed out"
# An emulated machine is ten times slower.
SECONDS = 300
# The equivalent of `ports: ["8080:80"]`. The answer is /etc/hostname, which Docker
# writes into every container.
DEPLOY = f"""
docker swarm init --advertise-addr eth0
tar --create --directory=/bin busybox | docker import - web
docker service create --name web --hostname web --publish {PORT}:80 \\
    --publish mode=host,published={HOST_PORT},target=80 web /busybox httpd -f -p 80 -h /etc
"""


@pytest.fixture(scope="module")
def azure(tmp_path_factory):
    with run_sandbox("kernel", tmp_path_factory.mktemp("sandbox")) as sandbox:
        yield sandbox


@pytest.fixture(scope="module")
def public(azure):
    """The load balancer's address."""
    azure.create_group()
    azure.create_network()
    azure.create_security_group(make_rule(100, "Internet", PORT))
    azure.create_subnet()
    address = azure.create_address("front")
    azure.create("LoadBalancer", azure.balancer_inputs(address, PORT))
    return str(address.state["ipAddress"])


@pytest.fixture(scope="module")
def node(azure, public):
    """A swarm of one, with a service."""
    pool = azure.id_of("loadBalancers/lb/backendAddressPools/hosts")
    engine = engines.choose()
    software = boot.Software(engine.docker_version)
    user_data = boot.make_container_host(host_keys.KEYS, USER, software)
    machine = azure.create_machine(
        "node", user_data, pools=[pool], offer=engine.host_image
    )
    # One command that waits, since under emulation every command takes a second to start.
    machine.run(
        f"timeout {SECONDS} sh -c 'until test -e /run/cloud-init/result.json; do sleep 1; done'"
    )
    machine.run(DEPLOY)
    return machine


def test_a_published_port_answers_on_the_node(node):
    answer = node.run(f"curl -fsS http://{node.address}:{PORT}/hostname")

    assert answer == "web"


def ask_from_a_task(node, port):
    task = node.run("docker ps --quiet --filter name=web")
    url = f"http://{node.address}:{port}/hostname"
    return node.run(f"docker exec {task} /busybox wget -T 20 -qO- {url} 2>&1 || true")


def test_a_task_reaches_an_ingress_port_of_its_own_node_before_docker_29_8(node):
    expected = TIMED_OUT if engines.choose().version == "29.8.1" else "web"

    assert ask_from_a_task(node, PORT) == expected


def test_a_task_does_not_reach_a_host_port_of_its_own_node(node):
    assert ask_from_a_task(node, HOST_PORT) == TIMED_OUT


@pytest.mark.usefixtures("node")
def test_a_published_port_answers_through_the_load_balancer(public):
    answer = docker.run_on_this_machine(
        names.services_image(), "curl", "-fsS", f"http://{public}:{PORT}/hostname"
    )

    assert answer == "web"


def test_the_mesh_service_does_not_run_on_a_kernel_with_ipvs(node):
    assert (
        node.run("systemctl show --value --property Result mesh.service")
        == "exec-condition"
    )

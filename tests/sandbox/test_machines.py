"""Machines on a subnet: their boot, the ports that clients can reach, and their way to
the internet.
"""

import ipaddress

import asyncssh
import pytest

from azure_swarm import boot
from azure_swarm.providers.swarm.types import host_ready
from azure_swarm.sandbox.home import CLIENT_ADDRESS
from azure_swarm.sandbox.packet_filter import PROBE_ADDRESS
from tests.doubles import host_keys, virtual_time
from tests.sandbox import docker, web
from tests.sandbox.azure import USER, make_rule
from tests.waiting import wait_for

OPENED = 8080
CLOSED = 8081
PROBED = 9180
SSH_FROM_OUTSIDE = make_rule(100, "Internet", 22)
PROBES_ALONE = [
    make_rule(110, "AzureLoadBalancer", PROBED),
    make_rule(120, "*", PROBED, "Deny"),
]
OPEN = make_rule(130, "Internet", OPENED)
RULE_SECONDS = 5
NOTE = "known to the machine alone"


@pytest.fixture(scope="module")
def key():
    return asyncssh.generate_private_key("ssh-ed25519")


@pytest.fixture(scope="module")
def group(azure):
    azure.create_group()
    return azure.create_security_group(SSH_FROM_OUTSIDE, *PROBES_ALONE)


@pytest.fixture(scope="module")
def subnet(azure, group):
    azure.create_network()
    return azure.create_subnet()


@pytest.fixture(scope="module")
def machines(azure, subnet, key):
    user_data = web.make_user_data(OPENED, CLOSED, PROBED, note=NOTE)
    public_key = key.export_public_key().decode()
    front = azure.create_machine(
        "front", user_data, public=azure.create_address("front"), key=public_key
    )
    back = azure.create_machine("back", user_data, key=public_key)
    return front.wait_until_booted(), back.wait_until_booted()


@pytest.fixture(scope="module")
def front(machines):
    """The machine with a public address."""
    return machines[0]


@pytest.fixture(scope="module")
def back(machines):
    """The machine without one."""
    return machines[1]


@pytest.fixture(scope="module")
def outside(azure):
    """A web server on this machine and outside the virtual network, as `ADDRESS:PORT`."""
    address = str(next(ipaddress.IPv4Network(azure.outside_prefix).hosts()))
    name = f"{azure.home.prefix}-outside"
    placed = ("--subnet", azure.outside_prefix, "--gateway", address)
    docker.check_output("network", "create", "--label", azure.label, *placed, name)
    with web.serve(address) as port:
        yield f"{address}:{port}"


@pytest.fixture
def opened(azure, group):
    """A rule that admits clients."""
    azure.update(group, securityRules=[SSH_FROM_OUTSIDE, *PROBES_ALONE, OPEN])
    yield
    azure.update(group, securityRules=[SSH_FROM_OUTSIDE, *PROBES_ALONE])


@pytest.fixture
def way_out(azure, subnet):
    """A NAT gateway."""
    gateway = azure.create_way_out()
    azure.update(subnet, natGateway={"id": gateway.id})
    yield
    del subnet.inputs["natGateway"]
    azure.update(subnet)
    azure.delete(gateway)


def log_in(machine, key, user=USER):
    """Log in through the public address; return the host name, the user, and the user
    after sudo.
    """

    async def run():
        async with asyncssh.connect(
            machine.public, username=user, client_keys=[key], known_hosts=None
        ) as connection:
            return str(
                (
                    await connection.run("hostname; id -un; sudo -n id -un", check=True)
                ).stdout
            )

    return virtual_time.run_in_real_time(run())


def reaches(machine, server):
    """True if a machine gets an answer from a web server."""
    return machine.succeeds(f"curl -fsS -m 2 http://{server}/")


def test_cloud_init_runs_the_user_data(front, back):
    assert [machine.run("cat /etc/note") for machine in (front, back)] == [NOTE, NOTE]


def test_cloud_init_reports_no_errors(front):
    assert front.run("cloud-init status") == "status: done"
    assert '"errors": []' in front.run("cat /run/cloud-init/result.json")


@pytest.mark.usefixtures("subnet")
def test_a_failed_installation_is_a_failed_boot(azure):
    machine = azure.create_machine(
        "broken", boot.make_container_host(host_keys.KEYS, "missing")
    ).wait_until_booted()

    assert "status: error" in machine.run("cloud-init status || true")
    assert (
        machine.run(host_ready.READ_LOG).splitlines()[-1]
        == "usermod: user 'missing' does not exist"
    )
    azure.delete(machine.resource)
    azure.delete(machine.interface)


def test_the_engine_in_a_machine_answers(front):
    wait_for(
        lambda: front.succeeds("docker info"), 60, "the engine in the machine answers"
    )

    assert front.run("docker info --format '{{.Driver}}'") == "overlay2"


@pytest.mark.long
@pytest.mark.usefixtures("subnet")
def test_an_older_debian_boots_from_an_image_of_its_own(azure):
    machine = azure.create_machine(
        "older", web.make_user_data(), offer="debian-12"
    ).wait_until_booted()

    assert machine.run('. /etc/os-release; echo "$VERSION_CODENAME"') == "bookworm"
    wait_for(
        lambda: machine.succeeds("docker info"), 60, "the engine in the machine answers"
    )
    azure.delete(machine.resource)
    azure.delete(machine.interface)


def test_the_admin_user_logs_in_with_the_key_and_can_use_sudo(front, key):
    assert log_in(front, key).split() == ["front", USER, "root"]


@pytest.mark.parametrize("user", [USER, "root"])
def test_nobody_logs_in_with_another_key(front, user):
    with pytest.raises(asyncssh.PermissionDenied):
        log_in(front, asyncssh.generate_private_key("ssh-ed25519"), user)


def test_a_machine_knows_its_own_name_and_no_other(front, back):
    assert back.run("hostname; getent hosts back").split() == [
        "back",
        back.address,
        "back",
    ]
    assert not front.succeeds("getent hosts back")


def test_machines_of_one_network_reach_each_other(front, back):
    assert reaches(front, f"{back.address}:{CLOSED}")


@pytest.mark.parametrize("port", [OPENED, CLOSED])
def test_a_port_without_a_rule_cannot_be_reached_from_outside(azure, front, back, port):
    assert web.fetch(front.public, port) == {}
    assert web.fetch(front.address, port) == {}
    assert web.fetch(back.address, port, source=CLIENT_ADDRESS) == {}
    assert web.fetch(back.address, port, source=azure.gateway) == {}


@pytest.mark.usefixtures("opened")
def test_a_rule_opens_its_port_only(front):
    wait_for(lambda: web.fetch(front.public, OPENED), RULE_SECONDS, "the port answers")

    assert web.fetch(front.public, OPENED) == {
        "host": "front",
        "client": CLIENT_ADDRESS,
    }
    assert web.fetch(front.public, CLOSED) == {}


def test_removing_a_rule_closes_the_port(azure, group, front):
    azure.update(group, securityRules=[SSH_FROM_OUTSIDE, *PROBES_ALONE, OPEN])
    wait_for(lambda: web.fetch(front.public, OPENED), RULE_SECONDS, "the port answers")

    azure.update(group, securityRules=[SSH_FROM_OUTSIDE, *PROBES_ALONE])

    assert web.fetch(front.public, OPENED) == {}
    assert web.fetch(front.address, OPENED, source=CLIENT_ADDRESS) == {}


@pytest.mark.usefixtures("opened")
def test_a_machine_without_a_public_address_can_be_reached_from_its_network_only(
    azure, front, back
):
    assert web.fetch(back.address, OPENED, source=azure.gateway) == {}
    assert reaches(front, f"{back.address}:{OPENED}")


def test_a_port_for_probes_does_not_answer_clients(front, back):
    assert web.fetch(back.address, PROBED, source=PROBE_ADDRESS) == {
        "host": "back",
        "client": PROBE_ADDRESS,
    }
    assert web.fetch(back.address, PROBED, source=CLIENT_ADDRESS) == {}
    assert web.fetch(front.public, PROBED) == {}
    assert not reaches(front, f"{back.address}:{PROBED}")


def test_a_restarted_machine_boots_with_its_latest_filter(azure, group, back):
    azure.update(group, securityRules=[SSH_FROM_OUTSIDE, *PROBES_ALONE, OPEN])
    docker.check_output("restart", back.container)
    serve(back, OPENED)
    serve(back, CLOSED)

    answers = [
        web.fetch(back.address, port, source=CLIENT_ADDRESS)
        for port in (OPENED, CLOSED)
    ]
    azure.update(group, securityRules=[SSH_FROM_OUTSIDE, *PROBES_ALONE])

    assert answers == [{"host": "back", "client": CLIENT_ADDRESS}, {}]
    assert web.fetch(back.address, OPENED, source=CLIENT_ADDRESS) == {}


def serve(machine, port):
    """Start a web server again after a restart."""
    machine.run(f"python3 /opt/serve.py {port} >/dev/null 2>&1 &")
    wait_for(
        lambda: machine.succeeds(f"curl -fsS http://127.0.0.1:{port}/"),
        60,
        "the server is up again",
    )


@pytest.mark.usefixtures("subnet")
def test_a_machine_without_a_filter_does_not_boot(azure):
    machine = azure.create_machine("unfiltered", web.make_user_data())
    machine.run("rm /var/lib/sandbox/filter")

    docker.check_output("restart", machine.container)

    # Docker keeps restarting it, as it does a machine that reboots itself; each start
    # ends before the boot.
    wait_for(
        lambda: docker.inspect(machine.container)[0]["RestartCount"] > 1,
        60,
        "the machine ended and ended again",
    )
    assert "/var/lib/sandbox/filter" in docker.run("logs", machine.container).stderr
    azure.delete(machine.resource)
    azure.delete(machine.interface)


def test_without_a_nat_gateway_a_machine_cannot_reach_the_internet(back, outside):
    assert not reaches(back, outside)


@pytest.mark.usefixtures("way_out")
def test_with_a_nat_gateway_a_machine_can_reach_the_internet(back, outside):
    assert reaches(back, outside)


def test_the_user_data_is_not_in_readable_files_or_dockers_descriptions(
    azure, front, back
):
    described = str(docker.inspect(front.container, back.container))
    encoded = front.resource.inputs["osProfile"]["customData"]
    files = [path for path in azure.home.folder.rglob("*") if path.is_file()]

    assert NOTE not in described
    assert encoded not in described
    assert [
        path
        for path in files
        if NOTE.encode() in path.read_bytes() or encoded.encode() in path.read_bytes()
    ] == []
    assert (
        front.run(
            f"grep -rl '{NOTE}' /etc /var/lib/cloud /var/log | xargs -I{{}} find {{}} -perm /077"
        )
        == ""
    )


def test_only_the_owner_can_read_the_sandboxs_files(azure, front):
    paths = [
        path
        for path in azure.home.folder.rglob("*")
        if path.is_file() and path.suffix != ".lock"
    ]

    assert {oct(path.stat().st_mode & 0o777) for path in paths} == {"0o600"}

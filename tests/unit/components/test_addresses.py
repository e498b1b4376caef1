"""Networks whose subnets are too small for their tasks, services and nodes."""

import pytest

from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.services import addresses
from tests.unit.components import samples
from tests.unit.stacks import environments

_HOSTS = [plans.HostPlan(f"worker-{index}", "worker", "") for index in range(3)]
# 16 addresses, of which a network can use 13 (seen on engine 26.1.5: 12 tasks and a
# virtual IP, and no room for nodes).
_SMALL = "ipam: {config: [{subnet: 10.99.0.0/28}]}"


def _read(folder, text):
    (folder / "compose.yaml").write_text(text)
    return {
        "shop": compose_stack.read_compose_files(
            "shop", [str(folder / "compose.yaml")]
        ).model
    }


def _refuse(models, subnet_size=24):
    try:
        addresses.refuse_full_networks(models, _HOSTS, subnet_size)
    except inputs.ComponentError as error:
        return str(error)
    return ""


@pytest.mark.parametrize(
    ("service", "needs"),
    [
        ("deploy: {replicas: 9}", ""),
        (
            "deploy: {replicas: 10}",
            "14 addresses (10 for tasks, 1 for services, 3 for nodes)",
        ),
        ("deploy: {replicas: 10, endpoint_mode: dnsrr}", ""),
        (
            "deploy: {replicas: 11, endpoint_mode: dnsrr}",
            "14 addresses (11 for tasks, 0 for services, 3 for nodes)",
        ),
        (
            "deploy: {replicas: 11, placement: {constraints: [node.hostname == worker-0]}}",
            "",
        ),
        ("deploy: {mode: global}", ""),
    ],
)
def test_tasks_services_and_nodes_have_an_address_each(tmp_path, service, needs):
    models = _read(
        tmp_path,
        f"services: {{a: {{image: a, {service}}}}}\nnetworks: {{default: {{{_SMALL}}}}}",
    )

    expected = (
        f"Network 'shop_default' must have {needs}. Its subnet, a /28, has only 13."
        if needs
        else ""
    )
    assert _refuse(models) == expected


def test_published_services_share_the_ingress_network(tmp_path):
    service = (
        "{{image: a, ports: ['{}:80'], deploy: {{replicas: 125}}, networks: [{}]}}"
    )
    services = f"{{a: {service.format(8080, 'a')}, b: {service.format(8081, 'b')}}}"
    models = _read(tmp_path, f"services: {services}\nnetworks: {{a: {{}}, b: {{}}}}")

    assert _refuse(models, 23) == ""
    assert _refuse(models) == (
        "Network 'ingress' must have 255 addresses (250 for tasks, 2 for services, "
        "3 for nodes). Its subnet, a /24, has only 253."
    )


def test_ports_in_host_mode_need_no_address_on_the_ingress_network(tmp_path):
    port = "{target: 80, published: 8080, mode: host}"
    models = _read(
        tmp_path,
        f"services: {{a: {{image: a, ports: [{port}], deploy: {{mode: global}}}}}}",
    )

    assert _refuse(models, 29).startswith(
        "Network 'shop_default' must have 7 addresses"
    )


@pytest.mark.parametrize(
    ("order", "parallelism", "needed"),
    [
        ("stop-first", 5, 0),
        ("start-first", 2, 0),
        ("start-first", 3, 14),
        ("start-first", 0, 15),
    ],
)
def test_updates_need_room_for_new_tasks_beside_the_old_ones(
    tmp_path, order, parallelism, needed
):
    update = f"update_config: {{order: {order}, parallelism: {parallelism}}}"
    deploy = f"deploy: {{replicas: 4, {update}}}"
    models = _read(
        tmp_path,
        f"services: {{a: {{image: a, {deploy}}}}}\nnetworks: {{default: {{{_SMALL}}}}}",
    )

    warning = (
        f"Network 'shop_default' has 13 IP addresses, but needs {needed} while new tasks "
        "and hosts start beside the old ones. Give it a larger subnet, or updates may hang."
    )
    assert addresses.list_warnings(models, _HOSTS, 24) == ([warning] if needed else [])


def test_the_program_refuses_a_full_network(tmp_path):
    (tmp_path / "compose.yaml").write_text(
        "services: {a: {image: a, deploy: {replicas: 3}}}"
    )
    applications = [f"shop={tmp_path / 'compose.yaml'}"]

    program = environments.make_program(
        "dev", applications=applications, swarmSubnetSize=29
    )

    assert samples.refusal_of(program).startswith(
        "Network 'shop_default' must have 7 addresses"
    )

"""Services that no planned node can run. placement/*.yaml has a case for each rule, for
a manager and two workers.
"""

import dataclasses
import pathlib

import pytest
import yaml

from azure_swarm.arm import sizes
from azure_swarm.components import inputs
from azure_swarm.components.host import plans
from azure_swarm.components.swarm import compose_stack
from azure_swarm.components.swarm.services import placement
from tests.unit.components import samples
from tests.unit.stacks import environments

CASES = sorted(pathlib.Path(__file__).with_name("placement").glob("*.yaml"))


def _read_models(case, folder, name="shop"):
    file = folder / "compose.yaml"
    file.write_text(
        yaml.safe_dump(
            {key: case[key] for key in ("services", "volumes") if key in case}
        )
    )
    return {name: compose_stack.read_compose_files(name, [str(file)]).model}


def _make_nodes(size="Standard_B2als_v2"):
    return [
        plans.HostPlan("manager-0", "manager", size),
        plans.HostPlan("worker-0", "worker", size, {"storage": "true"}),
        plans.HostPlan("worker-1", "worker", size),
    ]


def _find_refusal(models, nodes):
    try:
        placement.refuse_unplaceable(models, nodes)
    except inputs.ComponentError as error:
        return str(error)
    return ""


@pytest.mark.parametrize("file", CASES, ids=lambda file: file.stem)
def test_a_service_that_no_node_can_run_is_refused(file, tmp_path):
    case = yaml.safe_load(file.read_text())
    models = _read_models(case, tmp_path)
    nodes = _make_nodes(case.get("size", "Standard_B2als_v2"))

    assert _find_refusal(models, nodes) == case["refusal"]
    assert placement.list_warnings(models, nodes) == case.get("warnings", [])


def test_two_applications_cannot_publish_the_same_port(tmp_path):
    case = {"services": {"a": {"image": "dns", "ports": ["53:53/udp"]}}}
    models = _read_models(case, tmp_path) | _read_models(case, tmp_path, "dns")

    refusal = "Port 53/udp must be published by one service; got 'shop_a' and 'dns_a'."
    assert _find_refusal(models, _make_nodes()) == refusal


def test_a_drained_node_runs_no_service():
    settings = environments.load_settings("dev", drainedHosts=["manager-0"])
    models = {
        "shop": compose_stack.read_compose_files(
            "shop", ["examples/shop/compose.yaml"]
        ).model
    }

    assert _find_refusal(models, settings.plan.hosts) == (
        "ComposeStack 'shop': service 'store' fits on none of 3 nodes: "
        "manager-0: is drained; worker-0, worker-1: label storage is not 'true'."
    )


def test_the_processors_of_a_drained_node_do_not_count(tmp_path):
    case = {
        "services": {
            "a": {
                "image": "a",
                "deploy": {"resources": {"reservations": {"cpus": "1.5"}}},
            }
        }
    }
    case["services"]["b"] = case["services"]["a"]
    nodes = [
        dataclasses.replace(node, drained=node.name == "worker-1")
        for node in _make_nodes()[1:]
    ]

    assert _find_refusal(_read_models(case, tmp_path), nodes) == (
        "The services reserve 3 vCPUs, but 1 node can offer only 2 vCPUs."
    )


def test_a_long_list_of_nodes_is_shortened(tmp_path):
    case = {
        "services": {
            "a": {
                "image": "a",
                "deploy": {"placement": {"constraints": ["node.role == manager"]}},
            }
        }
    }
    nodes = [plans.HostPlan(f"w-{index}", "worker", "") for index in range(10)]

    assert _find_refusal(_read_models(case, tmp_path), nodes) == (
        "ComposeStack 'shop': service 'a' fits on none of 10 nodes: "
        "w-0, w-1, w-2, w-3, w-4, w-5, w-6, w-7 and 2 more: role is not 'manager'."
    )


@pytest.mark.parametrize("stack", ["dev", "test", "prod"])
def test_the_sizes_of_the_environments_are_known(stack):
    nodes = environments.load_settings(stack).plan.hosts

    assert [node.name for node in nodes if sizes.find_capacity(node.size) is None] == []


def test_the_program_refuses_an_impossible_placement(tmp_path):
    file = tmp_path / "compose.yaml"
    file.write_text(
        'services: {a: {image: a, deploy: {placement: {constraints: ["node.labels.ssd == yes"]}}}}'
    )
    program = environments.make_program("dev", applications=[f"shop={file}"])

    assert samples.refusal_of(program) == (
        "ComposeStack 'shop': service 'a' fits on none of 3 nodes: "
        "manager-0, worker-0, worker-1: label ssd is not 'yes'. Remove the constraint, "
        "or give a host the label in hostLabels."
    )


def test_the_checks_grow_with_hosts_plus_services(tmp_path, monkeypatch):
    services = {f"web-{index}": {"image": "web"} for index in range(200)}
    services["agent"] = {"image": "agent", "deploy": {"mode": "global"}}
    models = _read_models({"services": services}, tmp_path)
    hosts = plans.make_plan(1, 199)
    looks = []
    monkeypatch.setattr(sizes, "find_capacity", looks.append)

    placement.refuse_unplaceable(models, hosts)
    placement.list_warnings(models, hosts)
    placement.plan_services(models, hosts)

    assert 0 < len(looks) < 10 * (len(hosts) + len(services))

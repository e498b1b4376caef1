"""The rules for downtime, ports and costs. tests/team/test_summaries.py uses real previews."""

import pytest

from azure_swarm.operate import settings_files
from azure_swarm.operate.display import plans, tokens
from azure_swarm.operate.stack import events

IMAGE = ["spec.TaskTemplate.ContainerSpec.Image"]
GROUP = "azure-native:network:NetworkSecurityGroup"
ADDRESS = "azure-native:network:PublicIPAddress"
RULE = {
    "access": "Allow",
    "direction": "Inbound",
    "protocol": "Tcp",
    "sourceAddressPrefix": "203.0.113.0/24",
    "destinationPortRange": "22",
}


def make_step(operation, token, name, **fields):
    return events.Step(operation, f"urn:pulumi:dev::notes::{token}::{name}", **fields)


def make_service(operation, mode, **update):
    inputs = {"spec": {"Mode": mode, "UpdateConfig": update, "TaskTemplate": {}}}
    fields = {"old": inputs, "new": inputs, "paths": IMAGE}
    return make_step(operation, tokens.SERVICE, "notes_web", **fields)


def make_node(operation):
    return make_step(operation, tokens.NODE, "worker-0", old={"host": "worker-0"})


def replicas(number):
    return {"Replicated": {"Replicas": number}}


def make_plan(*steps):
    return plans.Plan(steps, [], settings_files.read_prices())


@pytest.mark.parametrize(
    ("service", "has_downtime"),
    [
        (make_service("update", replicas(1)), True),
        (make_service("update", replicas(1), Order="start-first"), False),
        (make_service("update", replicas(2)), False),
        (make_service("update", replicas(2), Parallelism=2), True),
        (make_service("update", replicas(5), Parallelism=0), True),
        (make_service("update", replicas(0)), False),
        (make_service("update", {"Global": {}}), True),
        (make_service("update", {"ReplicatedJob": {}}), False),
        (make_service("replace", replicas(2), Order="start-first"), True),
        (make_service("same", replicas(1)), False),
    ],
)
def test_a_service_has_downtime_if_all_its_tasks_stop_together(service, has_downtime):
    plan = make_plan(service, make_node("same"))

    assert ("notes_web" in plan.downtime) == has_downtime


@pytest.mark.parametrize(
    ("labels", "ports", "expected"),
    [
        ({"azure-swarm.backend-ports": "web=80"}, "web=81", True),
        ({"azure-swarm.backend-ports": "web=80"}, "api=90 web=81", True),
        ({"traefik.http.services.web.loadbalancer.server.port": "80"}, "web=81", True),
        ({"azure-swarm.backend-ports": "web=80"}, "api=81 web=80", False),
    ],
)
def test_a_replaced_backend_port_has_downtime(labels, ports, expected):
    old = {"spec": {"Labels": labels}}
    new = {"spec": {"Labels": {"azure-swarm.backend-ports": ports}}}
    step = make_step("update", tokens.SERVICE, "web", old=old, new=new)

    assert ("from 80 to 81" in str(make_plan(step).downtime)) == expected
    assert ("port changes" in str(make_plan(step).downtime)) == expected


def test_of_a_route_change_only_a_removed_host_name_is_downtime():
    names = {"old": {"names": ["a.org", "b.org"]}, "new": {"names": ["b.org", "c.org"]}}
    restart = make_service("update", replicas(1))
    restart.old["name"] = "sites_certificates"

    plan = make_plan(make_step("update", tokens.SITES, "sites", **names), restart)

    assert plan.downtime == {"a.org": "The sites no longer serve this host name."}


def test_an_unchanged_single_task_may_stop_when_a_host_is_drained():
    plan = make_plan(make_service("same", replicas(1)), make_node("delete"))

    assert plan.downtime == {
        "notes_web": "It stops while it moves, if it runs on worker-0."
    }


def test_a_port_that_moves_to_another_service_has_downtime():
    inputs = {"spec": {"EndpointSpec": {"Ports": [{"PublishedPort": 80}]}}}
    plan = make_plan(
        make_step("delete", tokens.SERVICE, "old", old=inputs),
        make_step("create", tokens.SERVICE, "new", new=inputs),
    )

    assert list(plan.downtime) == ["old", "port 80/tcp"]
    assert plan.closed == []


@pytest.mark.parametrize(
    ("rules", "opened"),
    [
        ([RULE, RULE | {"sourceAddressPrefix": "*"}], [("*", "22/tcp")]),
        ([RULE | {"access": "Deny", "destinationPortRange": "80"}], []),
        ([RULE | {"sourceAddressPrefix": events.UNKNOWN}], [("[unknown]", "22/tcp")]),
        (events.UNKNOWN, [("[unknown]", "[unknown]")]),
    ],
)
def test_a_port_opens_for_each_new_source(rules, opened):
    inputs = {"old": {"securityRules": [RULE]}, "new": {"securityRules": rules}}

    assert make_plan(make_step("update", GROUP, "hosts", **inputs)).opened == opened


@pytest.mark.parametrize("kind", ["compute:VirtualMachine", "sql:Server"])
def test_a_resource_without_a_known_price_is_named(kind):
    step = make_step("create", f"azure-native:{kind}", "own", new={"a": events.UNKNOWN})

    assert make_plan(step).list_rows()[-1].text.endswith("without a known price: own.")


def test_a_size_without_a_known_price_is_not_shown_as_a_saving():
    disk = {"diskSizeGB": 32, "managedDisk": {"storageAccountType": "Premium_LRS"}}
    old, new = (
        {"hardwareProfile": {"vmSize": size}, "storageProfile": {"osDisk": disk}}
        for size in ("Standard_D2as_v5", "Standard_F2as_v7")
    )
    machine = "azure-native:compute:VirtualMachine"

    plan = make_plan(make_step("update", machine, "own", old=old, new=new))

    assert "a month (the change is unknown)" in plan.list_rows()[-1].text


def test_a_retained_resource_is_not_called_deleted_and_keeps_its_cost():
    plan = make_plan(make_step("delete", ADDRESS, "ip", old={"a": 1}, is_retained=True))

    assert ("Forget", f"{ADDRESS} ip") in plan.list_rows()
    assert plan.cost.after == plan.cost.before > 0


def test_a_deletion_that_a_failed_update_left_is_listed():
    plan = make_plan(
        make_step("same", ADDRESS, "ip"),
        make_step("delete-replaced", ADDRESS, "ip"),
    )

    assert ("Delete", f"{ADDRESS} ip") in plan.list_rows()

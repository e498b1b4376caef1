"""The swarm that hosts form."""

import dataclasses
from typing import Any

import pulumi
import pytest

from azure_swarm import ssh, testing
from azure_swarm.components.swarm import swarm_cluster
from tests.unit.components import samples

_NODE = "swarm:index:SwarmNode"
_OTHER_ACCESS = ssh.SshAccess[pulumi.Input[str]](
    ca_public_key="other", operator_private_key="key"
)


def _program(managers, workers, /, **args):
    hosts = {
        "managers": samples.make_existing_hosts("manager", managers),
        "workers": samples.make_existing_hosts("worker", workers),
    }
    inputs: Any = {**hosts, **args}
    return lambda: swarm_cluster.SwarmCluster("swarm", inputs)


def test_managers_join_one_after_another():
    deployed = testing.deploy(_program(3, 0))

    assert [node.depends_on for node in deployed.all(_NODE)] == [
        ["manager-0-ready", "swarm"],
        ["manager-0", "manager-1-ready", "swarm"],
        ["manager-1", "manager-2-ready", "swarm"],
    ]


def test_workers_join_in_parallel_after_the_first_manager():
    deployed = testing.deploy(_program(1, 2))

    assert deployed.one(_NODE, "worker-0").depends_on == [
        "manager-0",
        "swarm",
        "worker-0-ready",
    ]
    assert deployed.one(_NODE, "worker-1").depends_on == [
        "manager-0",
        "swarm",
        "worker-1-ready",
    ]


def test_an_existing_host_may_have_labels_that_the_program_does_not_set():
    spec = samples.make_service()
    spec["TaskTemplate"]["Placement"] = {"Constraints": ["node.labels.gpu == true"]}
    model = samples.make_model(services={"web": spec})

    deployed = testing.deploy(_program(1, 0, applications=[model]))

    assert list(deployed.one("swarm:index:Swarm").inputs["mounts"]) == ["shop_web"]


def test_every_host_is_a_node_of_its_role():
    deployed = testing.deploy(_program(1, 2))

    assert [
        (node.inputs["host"], node.inputs["role"]) for node in deployed.all(_NODE)
    ] == [
        ("manager-0", "manager"),
        ("worker-0", "worker"),
        ("worker-1", "worker"),
    ]


def test_the_swarm_starts_once_the_managers_are_ready():
    swarm = testing.deploy(_program(3, 1)).one("swarm:index:Swarm")

    assert swarm.inputs["managers"] == ["manager-0", "manager-1", "manager-2"]
    assert swarm.depends_on == ["manager-0-ready", "manager-1-ready", "manager-2-ready"]


def test_a_swarm_starts_with_its_networks_and_its_port():
    deployed = testing.deploy(
        _program(1, 0, address_pool="10.20.0.0/16", subnet_size=22, data_path_port=7777)
    )

    inputs = deployed.one("swarm:index:Swarm").inputs
    assert inputs["defaultAddressPools"] == ["10.20.0.0/16"]
    assert (inputs["subnetSize"], inputs["dataPathPort"]) == (22, 7777)


def test_only_drained_hosts_have_an_availability():
    deployed = testing.deploy(_program(1, 2, drained=["worker-1"]))

    assert deployed.one(_NODE, "worker-1").inputs["availability"] == "drain"
    assert "availability" not in deployed.one(_NODE, "worker-0").inputs


def test_labels_are_on_the_node_of_their_host_only():
    deployed = testing.deploy(_program(1, 2, labels={"worker-1": {"storage": "true"}}))

    assert deployed.one(_NODE, "worker-1").inputs["labels"] == {"storage": "true"}
    assert "labels" not in deployed.one(_NODE, "worker-0").inputs


def test_the_swarm_knows_the_role_and_the_labels_of_every_node():
    deployed = testing.deploy(_program(1, 1, labels={"worker-0": {"storage": "true"}}))

    assert deployed.one("swarm:index:Swarm").inputs["nodes"] == {
        "manager-0": {"Role": "manager", "Labels": {}},
        "worker-0": {"Role": "worker", "Labels": {"storage": "true"}},
    }


def test_every_node_has_the_drain_time():
    deployed = testing.deploy(_program(1, 1, drain_seconds=10))

    assert [node.inputs["drainSeconds"] for node in deployed.all(_NODE)] == [10, 10]


def test_some_settings_are_those_of_the_provider():
    program = _program(
        1, 1, max_unavailable=2, resolve_image="never", allow_data_loss=["shop_data"]
    )

    inputs = testing.deploy(program).one("pulumi:providers:swarm").inputs

    settings = inputs["maxUnavailable"], inputs["resolveImage"], inputs["allowDataLoss"]
    assert settings == (2, "never", ["shop_data"])


def test_existing_machines_are_reached_directly():
    deployed = testing.deploy(_program(1, 1))

    assert deployed.one("pulumi:providers:swarm").inputs == {
        "user": "azureuser",
        "operatorPrivateKey": "key",
        "caPublicKey": "ssh-ed25519 CA",
        "managers": ["manager-0"],
        "resolveImage": "changed",
        "restoreFailedUpdates": True,
    }


def test_existing_machines_are_members_with_their_addresses():
    program = _program(1, 1)

    deployed = testing.deploy(lambda: pulumi.export("members", program().members))

    assert deployed.outputs["members"] == [
        {"name": "manager-0", "role": "manager", "privateIp": "10.0.9.0", "zone": ""},
        {"name": "worker-0", "role": "worker", "privateIp": "10.0.9.0", "zone": ""},
    ]


def test_azure_hosts_are_reached_through_the_jump_host():
    def program():
        swarm_cluster.SwarmCluster(
            "swarm",
            {"managers": samples.create_hosts(samples.create_network(), "m", 1)},
        )

    deployed = testing.deploy(program)

    jump = deployed.one("azure-swarm:components:JumpHost").name
    provider = deployed.one("pulumi:providers:swarm")
    assert provider.inputs["jumpName"].startswith(f"{jump}-")
    assert provider.inputs["jumpHost"] == f"address-of-{provider.inputs['jumpName']}-ip"
    assert list(provider.inputs["addresses"]) == provider.inputs["managers"]
    assert provider.secrets == {"operatorPrivateKey"}


def test_hosts_can_be_reached_through_a_proxy_command():
    access = dataclasses.replace(samples.SSH, proxy_command="gate %h %p")
    host = swarm_cluster.ExistingHost(
        host_name="m", private_ip="10.0.9.0", access=access
    )
    deployed = testing.deploy(
        lambda: swarm_cluster.SwarmCluster("swarm", {"managers": [host]})
    )

    assert deployed.one("pulumi:providers:swarm").inputs["proxyCommand"] == "gate %h %p"


def test_the_wait_for_an_azure_host_starts_after_its_machine_is_created():
    def program():
        swarm_cluster.SwarmCluster(
            "swarm",
            {"managers": samples.create_hosts(samples.create_network(), "m", 1)},
        )

    ready = testing.deploy(program).one("swarm:index:HostReady")

    host = ready.inputs["host"]
    assert ready.depends_on == [host, f"{host}-settings"]
    assert ready.provider == "swarm-provider"


def test_a_swarm_is_deleted_with_the_group_of_all_its_hosts():
    def program():
        swarm_cluster.SwarmCluster(
            "swarm",
            {"managers": samples.create_hosts(samples.create_network(), "m", 1)},
        )

    deployed = testing.deploy(program)

    assert deployed.one("swarm:index:Swarm").deleted_with == "net-group"
    assert deployed.one(_NODE).deleted_with == "net-group"


def test_azure_hosts_and_an_existing_machine_can_form_one_swarm():
    def program():
        net = samples.create_network()
        old = swarm_cluster.ExistingHost(
            host_name="old-machine", private_ip="10.80.1.99", access=net.access
        )
        swarm_cluster.SwarmCluster(
            "swarm", {"managers": samples.create_hosts(net, "m", 1), "workers": [old]}
        )

    deployed = testing.deploy(program)

    assert deployed.one(_NODE, "old-machine").inputs["role"] == "worker"
    assert deployed.one("swarm:index:HostReady", "old-machine-ready").depends_on == []


def test_only_an_existing_machine_may_have_a_failed_cloud_init():
    def program():
        net = samples.create_network()
        old = swarm_cluster.ExistingHost(
            host_name="old-machine", private_ip="10.80.1.99", access=net.access
        )
        swarm_cluster.SwarmCluster(
            "swarm", {"managers": samples.create_hosts(net, "m", 1), "workers": [old]}
        )

    deployed = testing.deploy(program)

    existing = {
        ready.name: ready.inputs["existing"]
        for ready in deployed.all("swarm:index:HostReady")
    }
    assert [name for name in existing if existing[name]] == ["old-machine-ready"]


def test_with_an_existing_machine_every_node_leaves_the_swarm_in_order():
    def program():
        net = samples.create_network()
        old = swarm_cluster.ExistingHost(
            host_name="old-machine", private_ip="10.80.1.99", access=net.access
        )
        swarm_cluster.SwarmCluster(
            "swarm", {"managers": samples.create_hosts(net, "m", 1), "workers": [old]}
        )

    assert {node.deleted_with for node in testing.deploy(program).all(_NODE)} == {""}


@pytest.mark.parametrize("managers", [0, 2, 4, 6, 8, 9])
def test_an_even_or_too_large_number_of_managers_is_refused(managers):
    assert samples.refusal_of(_program(managers, 0)) == (
        "SwarmCluster 'swarm': managers must be 1, 3, 5 or 7 hosts, "
        f"since an even number does not improve fault tolerance; got {managers}."
    )


@pytest.mark.parametrize(
    ("change", "refusal"),
    [
        ({"managers": None}, "managers must be given; got nothing."),
        ({"managers": "m"}, "managers must be a list; got 'm'."),
        ({"workers": ["w"]}, "workers[0] must be a Host; got 'w'."),
        (
            {"workers": samples.make_existing_hosts("manager", 1)},
            "managers and workers must be hosts whose names differ before the first "
            "dot; got ['manager-0'].",
        ),
        (
            {
                "workers": [
                    swarm_cluster.ExistingHost(
                        host_name=name, private_ip="10.0.9.9", access=samples.SSH
                    )
                    for name in ("web.eu.example.org", "db", "Web.us.example.org")
                ]
            },
            "managers and workers must be hosts whose names differ before the first dot; "
            "got ['Web.us.example.org', 'web.eu.example.org'].",
        ),
        (
            {
                "workers": [
                    swarm_cluster.ExistingHost(
                        host_name="a b", private_ip="10.0.9.9", access=samples.SSH
                    )
                ]
            },
            "host_name must be a DNS name such as 'worker-0' or 'worker-0.example.org'; got 'a b'.",
        ),
        (
            {"drain_seconds": -1},
            "drain_seconds must be a whole number, 0 or more; got -1.",
        ),
        (
            {"max_unavailable": 0},
            "max_unavailable must be a whole number, 1 or more; got 0.",
        ),
        (
            {"resolve_image": "no"},
            "resolve_image must be one of auto, always, changed, never; got 'no'.",
        ),
        ({"drained": "worker-0"}, "drained must be a list; got 'worker-0'."),
        ({"drained": ["x"]}, "drained must be among the hosts ['manager-0']; got 'x'."),
        ({"labels": []}, "labels must be a map; got []."),
        (
            {"labels": {"x": {}}},
            "labels must be among the hosts ['manager-0']; got 'x'.",
        ),
        (
            {"labels": {"manager-0": "storage"}},
            "labels['manager-0'] must be a map; got 'storage'.",
        ),
        (
            {"labels": {"manager-0": {"a b": "c"}}},
            "labels['manager-0'] must be letters, digits, '.', '_', '/' and '-', "
            "such as 'storage'; got 'a b'.",
        ),
        (
            {
                "workers": [
                    swarm_cluster.ExistingHost(
                        host_name="w", private_ip="10.0.9.9", access=_OTHER_ACCESS
                    )
                ]
            },
            "access must be the same for every host as for 'manager-0'; got ['w'].",
        ),
        (
            {"hosts": []},
            "every input must be one of address_pool, allow_data_loss, applications, "
            "autolock, data_path_port, defaults_version, drain_seconds, "
            "drained, labels, managers, max_unavailable, mounts, moving_volumes, "
            "readiness, ready_seconds, registry_authorities, "
            "resolve_image, storage_host, subnet_size, token_rotation, update, workers; "
            "got 'hosts'.",
        ),
    ],
)
def test_a_wrong_input_is_refused(change, refusal):
    assert (
        samples.refusal_of(_program(1, 0, **change))
        == f"SwarmCluster 'swarm': {refusal}"
    )

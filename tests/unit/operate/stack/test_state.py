"""What is read from a state and from outputs, and what happens to pending creates."""

import json
from typing import Any

import pytest

from azure_swarm import hints, operate
from azure_swarm.operate.stack import state
from tests.doubles.fake_pulumi import AZURE, FakePulumi, open_stack

ACCESS = {
    "user": "azureuser",
    "caPublicKey": "ssh-ed25519 CA",
    "jumpHost": "127.0.0.2",
    "jumpName": "jump-0",
}
SECRET = {"4dabf18193072939515e22adb298388d": "1b47061264138c4ac30d75fd1eb44270"}
SUBSCRIPTION = "11111111-2222-3333-4444-555555555555"
GROUP = f"/subscriptions/{SUBSCRIPTION}/resourceGroups/shop"
UP = "'./azure-swarm up'"


def make_export(*resources):
    return {"deployment": {"resources": list(resources)}}


def open_state(export=None, outputs=None):
    return open_stack(FakePulumi(export, outputs))


def make_resource(kind, **inputs):
    return {
        "urn": f"urn:pulumi:dev::azure-swarm::{kind}::one",
        "type": kind,
        "inputs": inputs,
    }


def make_node(host, role="worker"):
    return make_resource("swarm:index:SwarmNode", host=host, role=role)


def make_service(name, **inputs):
    spec = {"TaskTemplate": {"ContainerSpec": {"Image": "web"}}}
    return make_resource(
        "swarm:index:Service", **{"name": name, "spec": spec, **inputs}
    )


def make_secret(value):
    return {**SECRET, "plaintext": json.dumps(value)}


def test_nodes_and_services_are_read():
    swarm = state.read_swarm(
        make_export(make_node("manager-0", "manager"), make_service("shop_web"))
    )

    assert (list(swarm.nodes), list(swarm.services), swarm.managers) == (
        ["manager-0"],
        ["shop_web"],
        ["manager-0"],
    )


def test_hosts_outside_the_swarm_are_listed_too():
    hosts = [
        make_resource("swarm:index:HostReady", host=host)
        for host in ("box", "manager-0")
    ]

    assert state.list_hosts(make_export(*hosts, make_node("manager-0"))) == [
        "box",
        "manager-0",
    ]


@pytest.mark.parametrize(
    "change",
    [{"delete": True}, {"inputs": {"name": "shop_web", "spec": make_secret({})}}],
)
def test_services_that_are_being_deleted_or_are_secret_are_ignored(change):
    assert (
        state.read_swarm(make_export({**make_service("shop_web"), **change})).services
        == {}
    )


@pytest.mark.parametrize(
    ("stored", "read"),
    [(make_secret("A=b"), "A=b"), ({**SECRET, "ciphertext": "v1:x"},) * 2],
)
def test_a_secret_variable_is_read_if_the_export_shows_it(stored, read):
    spec = {"TaskTemplate": {"ContainerSpec": {"Env": [stored]}}}

    services = state.read_swarm(make_export(make_service("web", spec=spec))).services

    assert services["web"]["TaskTemplate"]["ContainerSpec"]["Env"] == [read]


@pytest.mark.parametrize(
    "export",
    [None, {}, {"deployment": {}}, make_export(make_resource("pulumi:pulumi:Stack"))],
)
def test_an_empty_state_has_no_nodes_and_means_that_nothing_is_deployed(export):
    assert state.read_swarm(export).nodes == {}
    assert open_state(export).explain_absence() == (
        f"Stack dev is not deployed in the sandbox: {UP} deploys it there. "
        "If it is on Azure, add --cloud azure."
    )


def test_an_unfinished_up_is_explained_by_its_resources():
    virtual = (
        "pulumi:pulumi:Stack",
        "pulumi:providers:docker",
        "azure-swarm:components:Ingress",
    )
    export = make_export(*map(make_resource, (*virtual, "a:b:C", "d:e:F")))

    assert open_state(export).explain_absence() == (
        "The last 'up' of stack dev has not finished, and has created 2 resources. "
        f"Unless it is still running, run {UP} to continue, or './azure-swarm down' to clean up."
    )


def test_the_way_on_is_spelt_as_the_command_was_called(monkeypatch):
    monkeypatch.setenv(hints.VARIABLE, '{"program": "azure-swarm"}')
    pulumi = FakePulumi(stack="prod")

    assert open_stack(pulumi).explain_absence().endswith("add --cloud azure.")
    monkeypatch.setenv("PULUMI_BACKEND_URL", "s3://team")
    assert open_stack(pulumi, AZURE).explain_absence() == (
        "Stack prod is not deployed in the backend s3://team (from PULUMI_BACKEND_URL): "
        "'azure-swarm up -s prod --cloud azure' deploys it. If its state is in another "
        "backend, set backend.url in Pulumi.yaml and unset PULUMI_BACKEND_URL."
    )
    with pytest.raises(operate.ToolError, match=r"^--host must be one of a; got 'b'"):
        state.require_host("b", ["a"])


def test_pending_creates_count_as_resources():
    operations = [
        {"type": kind, "resource": {"type": "a:b:C"}}
        for kind in ("creating", "deleting")
    ]

    stack = open_state({"deployment": {"pending_operations": operations}})

    assert "has created 1 resource." in stack.explain_absence()


def test_a_state_that_lost_the_swarm_is_explained_by_the_outputs():
    outputs = {"nodes": [{"name": "manager-0", "role": "manager"}]}

    stack = open_state(make_export(make_resource("a:b:C")), outputs)

    assert stack.explain_absence() == (
        "The state of stack dev has no swarm, but its outputs list 1 node. "
        f"Run {UP} to adopt the swarm if it is still running."
    )


def test_nodes_that_only_the_outputs_have_are_listed():
    outputs = {"nodes": [{"name": name, "role": "worker"} for name in ("w-0", "w-1")]}
    ready = make_resource("swarm:index:HostReady", host="w-1")

    stack = open_state(make_export(make_node("w-0"), ready), outputs)

    assert stack.lost_nodes == ["w-1"]


@pytest.mark.parametrize("name", ["worker-0-0a1b2c", "worker-0"])
def test_a_host_is_named_with_or_without_its_generation(name):
    assert (
        state.require_host(name, ["worker-0-0a1b2c", "worker-1-0a1b2c"])
        == "worker-0-0a1b2c"
    )


@pytest.mark.parametrize("name", ["worker-1", "worker", ""])
def test_an_unknown_or_ambiguous_host_is_refused(name):
    with pytest.raises(operate.ToolError) as caught:
        state.require_host(name, ["worker-1-3d4e5f", "worker-1-0a1b2c"])

    assert (
        str(caught.value)
        == f"--host must be one of worker-1-0a1b2c, worker-1-3d4e5f; got '{name}'."
    )


def test_every_registry_login_is_listed_once():
    login = {"username": "u", "password": "p", "serveraddress": "registry"}
    services = [
        make_service(name, registryAuth=make_secret(login)) for name in ("a", "b")
    ]

    assert state.list_registry_logins(make_export(*services, make_service("c"))) == [
        login
    ]


@pytest.mark.parametrize(
    ("changes", "jump_host", "proxy_command"),
    [
        ({}, "127.0.0.2", None),
        ({"jumpHost": ""}, None, None),
        ({"jumpHost": "", "proxyCommand": "gate"}, None, "gate"),
    ],
)
def test_outputs_have_the_connection_settings(changes, jump_host, proxy_command):
    outputs = {"access": {**ACCESS, **changes}, "operatorKey": "key"}

    access = open_state(None, outputs).access

    assert (
        access.jump_host,
        access.jump_name,
        access.user,
        access.operator_private_key,
    ) == (
        jump_host,
        "jump-0",
        "azureuser",
        "key",
    )
    assert access.proxy_command == proxy_command


@pytest.mark.parametrize("outputs", [{}, {"operatorKey": "key"}, {"access": ACCESS}])
def test_outputs_without_connection_settings_are_refused(outputs):
    with pytest.raises(operate.ToolError) as caught:
        _ = open_state(None, outputs).access

    assert str(caught.value) == (
        "The stack has no output 'access', which says how to reach its hosts. "
        "Run './azure-swarm up' to add it."
    )


def test_the_provider_has_the_connection_settings_of_an_unfinished_up():
    inputs: dict[str, Any] = {
        "user": "u",
        "caPublicKey": "CA",
        "jumpHost": "127.0.0.2",
        "jumpPort": "22",
    }
    inputs["operatorPrivateKey"] = make_secret("key")
    # Another stack, whose registry only its hosts reach.
    other = {
        **inputs,
        "jumpHost": "127.0.0.3",
        "jumpName": "other",
        "forwards": {"127.0.0.1:2000": "registry:5000"},
    }
    providers = [
        make_resource("pulumi:providers:swarm", **config)
        for config in ({}, other, inputs)
    ]

    access = state.find_access(make_export(*providers))

    assert access is not None
    assert (access.jump_host, access.jump_port, access.operator_private_key) == (
        "127.0.0.2",
        22,
        "key",
    )
    assert state.find_access(make_export()) is None
    old = {"access": ACCESS, "operatorKey": "old"}
    assert open_state(make_export(*providers), old).access == access


def test_the_providers_have_the_addresses_of_this_stack():
    inputs: dict[str, Any] = {
        "user": "u",
        "operatorPrivateKey": "key",
        "caPublicKey": "CA",
    }
    swarm = {**inputs, "addresses": {"manager-0": "10.80.0.4"}}
    registry = {
        **inputs,
        "addresses": {"registry": "10.80.0.5"},
        "forwards": {"127.0.0.1:2000": "registry:5000"},
    }
    other = {**registry, "caPublicKey": "other", "addresses": {"registry": "10.80.0.9"}}
    providers = [
        make_resource("pulumi:providers:swarm", **config)
        for config in (registry, swarm, other)
    ]

    access = state.find_access(make_export(*providers))

    assert access is not None
    assert access.addresses == {"manager-0": "10.80.0.4", "registry": "10.80.0.5"}


def test_only_the_registry_of_this_stack_is_forwarded():
    swarm = {"user": "u", "caPublicKey": "CA"}
    own = {**swarm, "forwards": {"127.0.0.1:2000": "registry:5000"}}
    other = {**swarm, "caPublicKey": "X", "forwards": {"127.0.0.1:3": "registry:5000"}}
    providers = [
        make_resource("pulumi:providers:swarm", **config)
        for config in (other, own, swarm)
    ]

    assert state.list_forwards(make_export(*providers)) == own["forwards"]


def test_the_swarm_has_the_unlock_key_of_an_unfinished_up():
    swarm = make_resource("swarm:index:Swarm") | {
        "outputs": {"unlockKey": make_secret("new")}
    }

    assert open_state(make_export(swarm), {"unlockKey": "old"}).unlock_key == "new"
    assert open_state(make_export(), {"unlockKey": "old"}).unlock_key == "old"
    assert open_state().unlock_key == ""


@pytest.mark.parametrize(
    ("kind", "found", "declared"),
    [
        (
            "network:PublicIPAddress",
            {"natGateway": {"id": "nat"}, "zones": ["1"]},
            {"zones": ["1"]},
        ),
        (
            "network:LoadBalancer",
            {
                "backendAddressPools": [
                    {"name": "hosts", "loadBalancerBackendAddresses": [{"name": "a"}]}
                ]
            },
            {"backendAddressPools": [{"name": "hosts"}]},
        ),
        ("compute:AvailabilitySet", {"virtualMachines": [{"id": "vm"}]}, {}),
        (
            "network:NetworkSecurityGroup",
            {
                "securityRules": [
                    {"name": "ssh", "etag": "2", "provisioningState": "Succeeded"}
                ]
            },
            {"securityRules": [{"name": "ssh"}]},
        ),
        ("consumption:Budget", {"amount": 5, "eTag": "2"}, {"amount": 5}),
        (
            "network:Subnet",
            {"natGateway": {"id": "nat"}},
            {"natGateway": {"id": "nat"}},
        ),
    ],
)
def test_what_only_azure_maintains_is_no_input(kind, found, declared):
    kept = state.drop_back_references(
        make_export(make_resource(f"azure-native:{kind}", **found))
    )

    assert kept == make_export(make_resource(f"azure-native:{kind}", **declared))


@pytest.mark.parametrize(
    ("pooled", "targets"),
    [([], ["w"]), (["m", "w"], ["m", "w"]), (["m", "old"], ["m"])],
)
def test_the_interfaces_say_which_hosts_get_requests(pooled, targets):
    pool = {"loadBalancerBackendAddressPools": [{"id": "pool"}]}
    resources = [
        {"type": "swarm:index:SwarmNode", "inputs": {"host": "m", "role": "manager"}},
        {"type": "swarm:index:SwarmNode", "inputs": {"host": "w", "role": "worker"}},
    ]
    for host in pooled:
        inputs = {"networkInterfaceName": f"{host}-nic", "ipConfigurations": [pool]}
        resources.append(
            {"type": "azure-native:network:NetworkInterface", "inputs": inputs}
        )

    swarm = state.read_swarm({"deployment": {"resources": resources}})

    assert swarm.targets == targets


@pytest.mark.parametrize("open_ports", [[], [80]])
def test_hosts_are_asked_only_about_the_ports_that_the_network_opens(open_ports):
    ports = [{"PublishedPort": 80}, {"PublishedPort": 5432}]
    spec = {"TaskTemplate": {}, "EndpointSpec": {"Ports": ports}}
    export = make_export(
        make_service("shop_web", spec=spec),
        make_resource("azure-swarm:components:ClusterNetwork", openPorts=open_ports),
    )

    assert state.read_swarm(export).published_ports == open_ports


def test_hosts_are_not_asked_about_a_port_that_stays_closed():
    pool = f"{GROUP}/loadBalancers/edge/backendAddressPools/hosts"
    ports = [{"PublishedPort": 80}, {"PublishedPort": 5432}]
    spec = {"TaskTemplate": {}, "EndpointSpec": {"Ports": ports}}
    export = make_export(
        make_node("worker-0"),
        make_service("shop_web", spec=spec),
        make_resource(
            "azure-native:network:NetworkInterface",
            networkInterfaceName="worker-0-nic",
            ipConfigurations=[{"loadBalancerBackendAddressPools": [{"id": pool}]}],
        ),
        make_resource(
            "azure-native:network:LoadBalancer",
            loadBalancingRules=[{"protocol": "Tcp", "backendPort": 80}],
        )
        | {"id": f"{GROUP}/loadBalancers/edge"},
    )

    assert state.read_swarm(export).published_ports == [80]

"""The life of each main type on a real engine: create, refuse, update, lose, delete."""

import grpc
import pytest
from pulumi.runtime.proto import provider_pb2

from azure_swarm.sandbox import home
from azure_swarm.sandbox.images import names
from tests.sandbox import docker, web
from tests.sandbox.azure import (
    Resource,
    code_of,
    make_balancing_rule,
    make_rule,
    run_sandbox,
)

RULE = make_rule(100, "Internet", 22)
TYPES = (
    "ResourceGroup", "VirtualNetwork", "NetworkSecurityGroup", "NatGateway", "Subnet", "PublicIPAddress",
    "LoadBalancer", "NetworkInterface", "VirtualMachine", "Registry",
)  # fmt: skip


def create_all(azure):
    """Create one resource of each type, in the order of their references."""
    resources = {
        "ResourceGroup": azure.create_group(),
        "VirtualNetwork": azure.create_network(),
    }
    resources["NetworkSecurityGroup"] = azure.create_security_group(RULE)
    resources["NatGateway"] = azure.create_way_out()
    resources["Subnet"] = azure.create_subnet(
        natGateway={"id": resources["NatGateway"].id}
    )
    resources["PublicIPAddress"] = azure.create_address("front")
    resources["LoadBalancer"] = azure.create(
        "LoadBalancer", azure.balancer_inputs(resources["PublicIPAddress"], 80)
    )
    machine = azure.create_machine("vm", web.make_user_data())
    resources["NetworkInterface"] = machine.interface
    resources["VirtualMachine"] = machine.resource
    resources["Registry"] = azure.create("Registry", azure.registry_inputs("images"))
    return resources


@pytest.fixture(scope="module")
def resources(azure):
    return create_all(azure)


@pytest.mark.parametrize("name", TYPES)
def test_a_new_resource_has_azures_id_and_reads_as_it_was_created(
    azure, resources, name
):
    resource = resources[name]

    assert resource.id.startswith(
        f"/subscriptions/{home.SUBSCRIPTION}/resourceGroups/rg"
    )
    assert azure.read(resource) == resource.state
    assert azure.diff(resource).changes == provider_pb2.DiffResponse.DIFF_NONE


def with_unknown_pool(azure):
    rule = {
        **make_balancing_rule(80),
        "backendAddressPool": {"id": "$self/backendAddressPools/nowhere"},
    }
    return {"loadBalancingRules": [rule]}


@pytest.mark.parametrize(
    ("name", "change", "code"),
    [
        (
            "VirtualNetwork",
            lambda _: {"addressSpace": {"addressPrefixes": ["10.123.1.1/8"]}},
            "InvalidAddressPrefixFormat",
        ),
        (
            "Subnet",
            lambda azure: {"addressPrefix": azure.outside_prefix},
            "NetcfgInvalidSubnet",
        ),
        (
            "Subnet",
            lambda azure: {"addressPrefix": azure.prefix.replace("/25", "/26")},
            "InUsePrefixCannotBeDeleted",
        ),
        (
            "NetworkSecurityGroup",
            lambda _: {"securityRules": [RULE, {**RULE, "name": "b"}]},
            "SecurityRuleConflict",
        ),
        (
            "NatGateway",
            lambda azure: {
                "publicIpAddresses": [{"id": azure.id_of("publicIPAddresses/none")}]
            },
            "InvalidResourceReference",
        ),
        (
            "PublicIPAddress",
            lambda _: {"publicIPAllocationMethod": "Dynamic"},
            "StandardSkuPublicIPAddressesMustBeStatic",
        ),
        ("LoadBalancer", with_unknown_pool, "InvalidResourceReference"),
        (
            "NetworkInterface",
            lambda azure: {
                "ipConfigurations": [
                    {
                        "name": "primary",
                        "subnet": {
                            "id": azure.id_of("virtualNetworks/net/subnets/none")
                        },
                    }
                ]
            },
            "InvalidResourceReference",
        ),
        (
            "VirtualMachine",
            lambda _: {"hardwareProfile": {"vmSize": "huge"}},
            "InvalidParameter",
        ),
        ("VirtualMachine", lambda _: {"zones": ["2"]}, "PropertyChangeNotAllowed"),
        ("Registry", lambda _: {"sku": {"name": "Huge"}}, "InvalidSku"),
    ],
)
def test_an_invalid_change_is_refused_with_azures_code(
    azure, resources, name, change, code
):
    with pytest.raises(grpc.RpcError) as caught:
        azure.update(resources[name], **change(azure))

    assert code_of(caught) == code
    assert azure.read(resources[name]) == resources[name].state


TAGS = {"tags": {"owner": "me"}}


@pytest.mark.parametrize(
    ("name", "change"),
    [
        ("ResourceGroup", lambda _: TAGS),
        (
            "VirtualNetwork",
            lambda azure: {
                "addressSpace": {"addressPrefixes": [azure.prefix, "10.123.255.0/24"]}
            },
        ),
        (
            "NetworkSecurityGroup",
            lambda _: {"securityRules": [RULE, make_rule(110, "Internet", 80)]},
        ),
        ("NatGateway", lambda _: {"idleTimeoutInMinutes": 10}),
        ("Subnet", lambda _: {"privateEndpointNetworkPolicies": "Disabled"}),
        ("PublicIPAddress", lambda _: TAGS),
        (
            "LoadBalancer",
            lambda _: {"probes": [{"name": "web", "protocol": "Tcp", "port": 80}]},
        ),
        ("NetworkInterface", lambda _: TAGS),
        (
            "VirtualMachine",
            lambda _: {"hardwareProfile": {"vmSize": "Standard_D2s_v5"}},
        ),
        ("Registry", lambda _: {"sku": {"name": "Premium"}}),
    ],
)
def test_a_change_is_applied_in_place(azure, resources, name, change):
    changes = change(azure)

    assert list(azure.diff(resources[name], **changes).replaces) == []
    azure.update(resources[name], **changes)

    state = azure.read(resources[name])
    assert state == resources[name].state
    if rules := state.get("securityRules"):
        # Azure adds the group's etag to each rule.
        etag = {"etag": rules[0]["etag"]}
        changes = {"securityRules": [rule | etag for rule in changes["securityRules"]]}
    assert changes.items() <= state.items()


def test_a_changed_address_space_keeps_the_subnet(azure, resources):
    azure.update(resources["VirtualNetwork"], **TAGS)

    assert azure.read(resources["Subnet"]) == resources["Subnet"].state


def test_an_uncovered_type_is_refused_with_a_list_of_the_covered_ones(azure):
    with pytest.raises(grpc.RpcError) as caught:
        azure.client.check("azure-native:web:WebApp", {})

    assert (
        "does not support 'azure-native:web:WebApp'. It supports azure-native:"
        in caught.value.details()
    )


def test_a_stopped_machine_exists(azure, resources):
    container = f"{azure.home.prefix}-vm"
    docker.check_output("kill", container)

    assert azure.read(resources["VirtualMachine"]) == resources["VirtualMachine"].state
    azure.update(resources["VirtualMachine"], **TAGS)
    assert not docker.inspect(container)[0]["State"]["Running"]


def test_a_removed_machine_is_gone_and_can_be_created_again(azure, resources):
    container = f"{azure.home.prefix}-vm"
    docker.check_output("rm", "-f", container)

    assert azure.read(resources["VirtualMachine"]) == {}
    again = azure.create(
        "VirtualMachine", azure.machine_inputs("vm", web.make_user_data())
    )

    assert azure.read(again) == again.state
    assert docker.inspect(container)[0]["State"]["Running"]


def test_a_killed_registry_is_gone_and_can_be_created_again(azure, resources):
    docker.check_output("rm", "-f", f"{azure.home.prefix}-images")

    assert azure.read(resources["Registry"]) == {}
    again = azure.create("Registry", azure.registry_inputs("images"))

    assert (
        azure.read(again)["loginServer"] == resources["Registry"].state["loginServer"]
    )


def test_a_removed_network_is_gone_and_can_be_created_again(azure, resources):
    space = {"addressPrefixes": [azure.outside_prefix]}
    named = {"virtualNetworkName": "other"}
    azure.create(
        "VirtualNetwork",
        {**resources["VirtualNetwork"].inputs, **named, "addressSpace": space},
    )
    inputs = {
        **resources["Subnet"].inputs,
        **named,
        "addressPrefix": azure.outside_prefix,
    }
    subnet = azure.create("Subnet", inputs)
    networks = (
        "network",
        "ls",
        "-q",
        "--filter",
        f"label={home.RESOURCE_LABEL}={subnet.id}",
    )
    docker.check_output("network", "rm", docker.check_output(*networks))

    assert azure.read(subnet) == {}
    # As others do while a subnet is being created: its record is there first.
    azure.update(
        resources["LoadBalancer"],
        loadBalancingRules=[make_balancing_rule(80), make_balancing_rule(81)],
    )
    assert azure.read(azure.create("Subnet", inputs)) == subnet.state
    assert docker.check_output(*networks) != ""


def test_a_preview_creates_nothing(azure, resources):
    before = docker.list_labelled(azure.label)

    azure.client.create(
        resources["Registry"].token, azure.registry_inputs("previewed"), preview=True
    )

    assert docker.list_labelled(azure.label) == before
    assert (
        azure.read(
            Resource(
                resources["Registry"].token, azure.id_of("registries/previewed"), {}, {}
            )
        )
        == {}
    )


def test_deleting_every_resource_leaves_nothing(tmp_path):
    with run_sandbox("delete", tmp_path) as azure:
        resources = create_all(azure)
        resources["way-out"] = Resource(
            resources["PublicIPAddress"].token,
            azure.id_of("publicIPAddresses/way-out"),
            {},
            {},
        )
        first = [
            resources.pop(name)
            for name in (
                "VirtualMachine",
                "NetworkInterface",
                "LoadBalancer",
                "Subnet",
                "NatGateway",
            )
        ]
        for resource in [*first, *reversed(resources.values())]:
            azure.delete(resource)
            assert azure.read(resource) == {}

        assert azure.list_remains() == []


@pytest.mark.long
def test_deleting_the_group_leaves_nothing_after_the_balancer_was_killed(tmp_path):
    with run_sandbox("group", tmp_path) as azure:
        resources = create_all(azure)

        docker.check_output("kill", f"{azure.home.prefix}-edge")

        azure.delete(resources["ResourceGroup"])

        assert azure.read(resources["VirtualMachine"]) == {}
        assert azure.list_remains() == []


@pytest.mark.long
def test_deleting_the_group_leaves_nothing_after_a_sweep_was_killed(tmp_path):
    with run_sandbox("cut", tmp_path) as azure:
        resources = create_all(azure)
        left = f"{azure.home.prefix}-sweep"
        docker.check_output(
            "create",
            "--name",
            left,
            "--label",
            azure.label,
            names.services_image(),
            "true",
        )

        azure.delete(resources["ResourceGroup"])

        assert azure.list_remains() == []


@pytest.mark.long
def test_the_next_delete_completes_a_killed_one(tmp_path):
    with run_sandbox("end", tmp_path) as azure:
        group = azure.create_group()
        azure.delete(group)
        left = f"{azure.home.prefix}-edge"
        docker.check_output(
            "create",
            "--name",
            left,
            "--label",
            azure.label,
            names.services_image(),
            "true",
        )

        azure.delete(group)

        assert azure.list_remains() == []


def test_deleting_a_missing_resource_is_no_error(azure, resources):
    azure.delete(
        Resource(resources["Registry"].token, azure.id_of("registries/never"), {}, {})
    )

    assert azure.read(resources["Registry"])

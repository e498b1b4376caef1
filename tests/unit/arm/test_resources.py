"""The snapshot of a program's resources, and the request that each becomes."""

import difflib
from typing import Any

import pulumi
import pulumi_azure_native.resources as azure_resources
import pytest
import yaml

from azure_swarm import arm, testing
from azure_swarm.arm import catalogue
from tests import goldens
from tests.unit.stacks import environments

_GROUP_ID = catalogue.make_group_id("g")


def _make(token=catalogue.MACHINE, name="web-0-aaaaaa", **fields):
    return arm.Resource(**{"token": token, "name": name, "inputs": {}, **fields})


def _read_snapshot(stack):
    text = arm.format_snapshot(environments.deploy_environment(stack).resources)
    resources: list[dict[str, Any]] = yaml.safe_load(text)["resources"]
    return resources


@pytest.mark.parametrize("stack", environments.STACKS)
def test_the_golden_snapshot_is_current(stack):
    golden = (goldens.SNAPSHOTS / f"{stack}.yaml").read_text(encoding="utf-8")
    text = arm.format_snapshot(
        arm.list_azure(environments.deploy_environment(stack).resources)
    )

    diff = difflib.unified_diff(
        golden.splitlines(), text.splitlines(), "golden", "now", n=2, lineterm=""
    )
    assert text == golden, (
        "`make goldens` writes it; review what it changes on Azure:\n" + "\n".join(diff)
    )


def test_a_snapshot_has_every_resource_in_order():
    names = [(resource["type"], resource["name"]) for resource in _read_snapshot("dev")]

    assert names == sorted(names)
    assert len(names) == len(environments.deploy_environment("dev").resources)


def test_a_snapshot_has_version_options_and_dependencies():
    subnet = next(
        resource
        for resource in _read_snapshot("dev")
        if resource["name"] == "net-hosts"
    )

    assert {key: value for key, value in subnet.items() if key != "inputs"} == {
        "type": "azure-native:network:Subnet",
        "name": "net-hosts",
        "apiVersion": "2024-05-01",
        "parent": "net",
        "dependsOn": ["net-group", "net-nat", "net-nsg", "net-vnet"],
    }


def test_a_description_has_every_option_that_changes_a_deployment():
    options = pulumi.ResourceOptions(
        retain_on_delete=True,
        import_="/groups/ours",
        custom_timeouts=pulumi.CustomTimeouts(create="40m", delete="1h"),
        aliases=[pulumi.Alias(name="before"), "urn:pulumi:dev::p::t::n"],
    )
    deployment = testing.deploy(
        lambda: azure_resources.ResourceGroup(
            "ours", resource_group_name="ours", opts=options
        ),
        project="p",
    )

    assert arm.describe(deployment.resources[0]) == {
        "type": "azure-native:resources:ResourceGroup",
        "name": "ours",
        "apiVersion": "2024-03-01",
        "parent": "p-dev",
        "retainOnDelete": True,
        "customTimeouts": {"create": "40m", "delete": "1h"},
        "import": "/groups/ours",
        "aliases": ["name: before", "urn:pulumi:dev::p::t::n"],
        "inputs": {"resourceGroupName": "ours"},
    }


@pytest.mark.parametrize(
    "secret",
    ["ca-private", "operator-private", "private-", "pass-word", "token-", "ssh_keys"],
)
def test_no_secret_is_in_a_snapshot(secret):
    assert secret not in arm.format_snapshot(
        environments.deploy_environment("prod").resources
    )


def test_every_value_of_a_secret_object_is_masked_except_public_ones():
    inputs = {"osProfile": {"customData": "aG9zdA==", "computerName": "web"}}

    masked = arm.mask(_make(inputs=inputs, secrets=frozenset({"osProfile"})))
    assert masked == {"osProfile": {"customData": "[secret]", "computerName": "web"}}


def test_all_of_a_secret_object_of_another_type_is_masked():
    inputs: dict[str, Any] = {"spec": {"a": [1, {"b": "c"}]}, "open": True}

    masked = arm.mask(
        _make("other:index:Type", inputs=inputs, secrets=frozenset({"spec"}))
    )
    assert masked == {"spec": {"a": ["[secret]", {"b": "[secret]"}]}, "open": True}


def test_a_generation_appears_once():
    snapshot = yaml.safe_load(
        arm.format_snapshot([_make(inputs={"id": "/nics/web-0-aaaaaa-nic"})])
    )

    assert snapshot["generations"] == {"web-0": "aaaaaa"}
    assert snapshot["resources"][0]["name"] == "web-0-<generation>"
    assert snapshot["resources"][0]["inputs"] == {"id": "/nics/web-0-<generation>-nic"}


def test_a_new_generation_changes_one_line():
    old, new = (
        arm.format_snapshot([_make(name=name)])
        for name in ("web-0-aaaaaa", "web-0-bbbbbb")
    )

    added = [
        line
        for line in difflib.ndiff(old.splitlines(), new.splitlines())
        if line.startswith("+")
    ]
    assert added == ["+   web-0: bbbbbb"]


def _make_body(token, **inputs):
    return arm.make_body(
        _make(f"azure-native:{token}", inputs={"resourceGroupName": "g", **inputs})
    )


def test_a_body_has_no_names_and_most_inputs_in_properties():
    body = _make_body(
        "network:PublicIPAddress",
        publicIpAddressName="ip",
        location="westeurope",
        sku={"name": "Standard"},
        zones=["1"],
        dnsSettings={},
    )

    assert body == {
        "location": "westeurope",
        "sku": {"name": "Standard"},
        "zones": ["1"],
        "properties": {"dnsSettings": {}},
    }


def test_the_parts_of_a_resource_have_their_own_properties():
    group = _make_body(
        "network:NetworkSecurityGroup", securityRules=[{"name": "a", "access": "Deny"}]
    )
    machine = _make_body(
        "compute:VirtualMachine",
        networkProfile={"networkInterfaces": [{"id": "/nic", "primary": True}]},
    )

    assert group["properties"] == {
        "securityRules": [{"name": "a", "properties": {"access": "Deny"}}]
    }
    assert machine["properties"] == {
        "networkProfile": {
            "networkInterfaces": [{"id": "/nic", "properties": {"primary": True}}]
        }
    }


def test_a_body_uses_azures_names():
    properties = {
        "contentType": "password",
        "attributes": {"enabled": True, "expires": 5},
    }

    assert _make_body("keyvault:Secret", vaultName="v", properties=properties)[
        "properties"
    ] == {
        "contentType": "password",
        "attributes": {"enabled": True, "exp": 5},
    }


def test_self_becomes_the_resources_id():
    rules = [{"name": "r", "probe": {"id": "$self/probes/p"}}]
    body = _make_body(
        "network:LoadBalancer", loadBalancerName="lb", loadBalancingRules=rules
    )

    probe = body["properties"]["loadBalancingRules"][0]["properties"]["probe"]
    assert probe == {
        "id": f"{_GROUP_ID}/providers/Microsoft.Network/loadBalancers/lb/probes/p"
    }


def test_a_body_without_properties_omits_them():
    assert _make_body("resources:ResourceGroup", location="westeurope") == {
        "location": "westeurope"
    }

"""The ARM template of an environment deploys what the program deploys."""

import base64
import functools
import json
from typing import Any

import pytest
import yaml

from azure_swarm import arm, boot
from azure_swarm.arm import catalogue, expressions, template
from tests import goldens
from tests.unit.arm import evaluator
from tests.unit.stacks import environments

pytestmark = pytest.mark.slow

_PARAMETERS: dict[str, Any] = {
    template.OPERATOR_KEY: "ssh-ed25519 OPERATOR",
    template.NETWORKS: ["203.0.113.0/24"],
    "vaultOperatorSshKeyValue": "operator-private",
    "vaultRegistryPasswordValue": "pass-word",
}
_EVERY_STACK = pytest.mark.parametrize("stack", environments.STACKS)


def _list_resources(stack):
    return environments.deploy_judged(stack).resources


@functools.cache
def _make(stack):
    return template.make_template(_list_resources(stack))


def _evaluate(stack, **parameters):
    return evaluator.evaluate(
        _make(stack), _get_group(stack), {**_PARAMETERS, **parameters}
    )


def _get_group(stack):
    return f"azure-swarm-{'prod' if stack == 'everything' else stack}-net"


def _find(resources, name):
    return next(resource for resource in resources if resource["name"] == name)


def _normalize(body):
    """Return a body as text, without user-data, and with the operators' networks as a
    list, as in the parameter.
    """
    copy = json.loads(json.dumps(body))
    copy["properties"].get("osProfile", {}).pop("customData", None)
    for rule in copy["properties"].get("securityRules", []):
        if (
            rule["properties"].get("sourceAddressPrefix")
            in _PARAMETERS[template.NETWORKS]
        ):
            rule["properties"]["sourceAddressPrefixes"] = [
                rule["properties"].pop("sourceAddressPrefix")
            ]
    return json.dumps(copy, sort_keys=True)


@pytest.mark.parametrize("stack", [*environments.STACKS, "everything"])
def test_a_template_sends_the_same_bodies_as_the_program(stack):
    resources = template.list_resources(_list_resources(stack))
    own_names = {
        resource.name: str(
            resource.inputs[catalogue.TYPES[resource.token].name_inputs[-1]]
        )
        for resource in resources
    }
    # A template generates the names that must be unique in all of Azure.
    names = {
        f"{name}Name": own_names[name]
        for name in ("registry", "vault")
        if name in own_names
    }
    month = next(
        (
            resource.inputs["timePeriod"]["startDate"]
            for resource in resources
            if resource.name == "budget"
        ),
        "",
    )

    bodies = {}
    for resource in _evaluate(stack, **names, budgetStart=month):
        name = resource["name"].rpartition("/")[2]
        beside = ("type", "apiVersion", "name", "dependsOn", "scope")
        bodies[name] = _normalize(
            {key: value for key, value in resource.items() if key not in beside}
        )
    assert bodies == {
        own_names[resource.name]: _normalize(arm.make_body(resource))
        for resource in resources
    }


@_EVERY_STACK
def test_the_golden_template_is_current(stack):
    golden = (goldens.SNAPSHOTS / f"{stack}.json").read_text(encoding="utf-8")

    assert json.loads(golden) == _make(stack), "`make goldens` writes it."


@_EVERY_STACK
def test_a_resource_depends_on_every_resource_that_it_refers_to(stack):
    resources = _evaluate(stack)
    ids = {_make_id(stack, resource) for resource in resources}
    references = {
        resource["name"]: _find_references(resource, ids) - {_make_id(stack, resource)}
        for resource in resources
    }

    missing = [
        resource["name"]
        for resource in resources
        if references[resource["name"]] - set(resource.get("dependsOn", []))
    ]
    assert missing == []
    assert sum(len(ids) for ids in references.values()) > len(resources) / 2


def _find_references(resource, ids):
    """Return the resources whose ids, or whose parts' ids, are in a body.

    A subnet is a resource, not a part.
    """
    body = {key: value for key, value in resource.items() if key != "dependsOn"}
    references = set()
    for text in json.dumps(body).split('"'):
        owners = [id_ for id_ in ids if f"{text}/".startswith(f"{id_}/")]
        if owners:
            references.add(max(owners, key=len))
    return references


def _make_id(stack, resource):
    provider, *types = resource["type"].split("/")
    parts = "/".join(
        f"{type_}/{name}"
        for type_, name in zip(types, resource["name"].split("/"), strict=True)
    )
    parent = resource.get("scope") or catalogue.make_group_id(_get_group(stack))
    return f"{parent}/providers/{provider}/{parts}"


def test_a_lock_comes_after_the_settings_that_it_would_block():
    lock = _find(_evaluate("prod"), "registry-lock")

    assert {id_.rpartition("/")[2] for id_ in lock["dependsOn"]} >= {
        "registry-diagnostics",
        "edge-lb-diagnostics",
    }


@_EVERY_STACK
def test_every_dependency_is_in_the_template(stack):
    resources = _evaluate(stack)

    dependencies = {
        id_ for resource in resources for id_ in resource.get("dependsOn", [])
    }
    assert dependencies - {_make_id(stack, resource) for resource in resources} == set()


@pytest.mark.parametrize(
    "secret",
    ["ca-private", "operator-private", "private-", "pass-word", "token-", "203.0.113."],
)
def test_a_template_has_no_secret_and_no_network_of_its_exporter(secret):
    assert secret not in template.format_template(_list_resources("everything"))


def test_a_host_without_user_data_uses_the_templates():
    host = _find(_evaluate("dev"), "manager-0")

    text = base64.b64decode(host["properties"]["osProfile"]["customData"]).decode()
    assert text.startswith("#cloud-config\n")
    assert "ssh_keys" not in yaml.safe_load(text)
    assert "install-docker" in text


def test_a_host_uses_the_user_data_of_its_parameter():
    host = _find(_evaluate("dev", manager0UserData="Z2l2ZW4="), "manager-0")

    assert host["properties"]["osProfile"]["customData"] == "Z2l2ZW4="


def test_hosts_of_one_kind_share_their_user_data():
    assert list(_make("prod")["variables"]) == ["userData1", "userData2"]


def test_a_changed_name_reaches_every_reference():
    resources = _evaluate("dev", netVnetName="other", manager0Name="first")

    assert (
        _find(resources, "other/net-hosts")["type"]
        == "Microsoft.Network/virtualNetworks/subnets"
    )
    assert "/virtualNetworks/other/subnets/net-hosts" in json.dumps(
        _find(resources, "manager-0-nic")
    )
    assert "net-vnet" not in json.dumps(resources)
    assert (
        _find(resources, "first")["properties"]["osProfile"]["computerName"] == "first"
    )


def test_a_resource_in_another_group_keeps_its_id():
    subnet = (
        "/subscriptions/aaaaaaaa-0000-0000-0000-000000000000/resourceGroups/shared"
        "/providers/Microsoft.Network/virtualNetworks/corp/subnets/swarm"
    )
    deployment = environments.deploy_changed("dev", subnetId=subnet, applications=[])
    resources = evaluator.evaluate(
        template.make_template(deployment.resources), "azure-swarm-dev-net", _PARAMETERS
    )

    interface = _find(resources, "worker-0-nic")["properties"]
    assert interface["ipConfigurations"][0]["properties"]["subnet"] == {"id": subnet}


def test_a_template_has_no_generation():
    machines = [
        resource.name
        for resource in _list_resources("prod")
        if resource.token == catalogue.MACHINE
    ]

    assert [
        name
        for name in machines
        if name in template.format_template(_list_resources("prod"))
    ] == []


def test_the_outputs_are_addresses_and_the_registry():
    outputs = _make("dev")["outputs"]

    assert outputs["edgeIpAddress"]["value"] == (
        "[reference(resourceId('Microsoft.Network/publicIPAddresses', "
        "parameters('edgeIpName'))).ipAddress]"
    )
    assert sorted(outputs) == [
        "edgeIpAddress",
        "manager0NicAddress",
        "netJumpIpAddress",
        "netJumpNicAddress",
        "netNatIpAddress",
        "registryServer",
        "worker0NicAddress",
        "worker1NicAddress",
    ]


def test_a_lock_has_the_scope_of_its_resource():
    resources = _evaluate("prod")
    registry = next(
        resource for resource in resources if resource["type"].endswith("/registries")
    )

    locks = [
        resource
        for resource in resources
        if resource["type"] == "Microsoft.Authorization/locks"
    ]
    assert {lock["name"]: lock["scope"] for lock in locks} == {
        "registry-lock": _make_id("prod", registry),
        "volumes-lock": _make_id("prod", _find(resources, "volumes")),
    }


def test_text_that_looks_like_an_expression_is_escaped():
    assert expressions.escape("[a]") == "[[a]"
    assert evaluator.evaluate_text(_make("dev"), "g", "[[a]") == "[a]"


def test_a_type_without_an_entry_in_the_catalogue_is_refused():
    database = arm.Resource(token="azure-native:sql:Server", name="db", inputs={})

    with pytest.raises(catalogue.UncoveredTypeError) as refused:
        template.make_template([*_list_resources("dev"), database])
    assert str(refused.value).startswith(
        "The type must be one of azure-native:applicationinsights:Component, "
    )
    assert str(refused.value).endswith("; got 'azure-native:sql:Server'.")


def test_flatcar_hosts_depend_on_their_availability_set_and_have_no_trusted_launch():
    flatcar = template.make_template(
        environments.deploy_judged("flatcar in sets").resources
    )
    host = _find(flatcar["resources"], "[parameters('worker0Name')]")

    availability_set = (
        "[resourceId('Microsoft.Compute/availabilitySets', parameters('workers2Name'))]"
    )
    assert availability_set in host["dependsOn"]
    assert host["properties"]["availabilitySet"] == {"id": availability_set}
    assert "securityType" not in host["properties"].get("securityProfile", {})
    assert "worker-0" not in json.dumps(flatcar["variables"])


def test_the_plan_of_an_image_stands_beside_the_properties():
    resources = template.make_template(
        environments.deploy_judged("an image with a plan").resources
    )["resources"]

    plans = [
        resource["plan"]["product"] for resource in resources if "plan" in resource
    ]
    assert plans == ["flatcar-container-linux-free"] * 6


def test_user_data_without_identity_is_the_same_for_all_hosts():
    keys = {
        "ssh_keys": {"ed25519_private": "k"},
        "ssh_deletekeys": True,
        "locale": False,
    }
    cloud_config = _encode(f"#cloud-config\n{yaml.safe_dump(keys)}")

    assert template.strip_identity(cloud_config) == "#cloud-config\nlocale: false\n"


def test_an_ignition_config_without_identity_is_the_same_for_all_hosts():
    first, second = (
        template.strip_identity(_encode(_make_ignition(name)))
        for name in ("web-0", "web-1")
    )

    assert first == second
    assert json.loads(first) == boot.container_host_facts(
        "azureuser", form=boot.Format.IGNITION
    )


def _make_ignition(name):
    keys = boot.HostKeys(
        name=name, private=f"{name}-key", public="p", certificate="c", operator="o"
    )
    return boot.make_container_host(keys, "azureuser", form=boot.Format.IGNITION)


def _encode(text):
    return base64.b64encode(text.encode()).decode()


def test_a_resource_in_no_region_stays_global():
    inputs = {"resourceGroupName": "g", "location": "global", "workspaceName": "logs"}
    resource = arm.Resource(
        token="azure-native:operationalinsights:Workspace", name="logs", inputs=inputs
    )

    assert template.make_template([resource])["resources"][0]["location"] == "global"

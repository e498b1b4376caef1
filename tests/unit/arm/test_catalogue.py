"""The catalogue of azure-native types, compared with the SDK; the ids and the
operator's role that derive from it.
"""

import inspect
import json
import pathlib
import re
import subprocess

import pulumi_azure_native as azure_native
import pytest

from azure_swarm.arm import catalogue, images
from tests import checkout, goldens

_GROUP = catalogue.make_group_id("g")
_SHARED = catalogue.make_group_id("shared")


def _find_class(token):
    module, name = token.split(":")[1:]
    return getattr(getattr(azure_native, module), name)


@pytest.mark.parametrize("token", catalogue.TYPES)
def test_the_api_version_is_the_one_that_the_sdk_sends(token):
    file = pathlib.Path(inspect.getfile(_find_class(token)))

    text = file.read_text(encoding="utf-8")
    wanted = catalogue.TYPES[token].api_version

    if ":keyvault:" in token:
        # These come from the package of their version.
        assert re.search(rf"Other available API versions: [^.]*\b{wanted}[,.]", text)
    else:
        versions = re.findall(r"Uses Azure REST API version ([\w-]+)\.", text)
        assert set(versions) == {wanted}


# A secret takes 15, fewer than an environment may have.
@pytest.mark.parametrize(
    "token", sorted(set(catalogue.TYPES) - {"azure-native:keyvault:Secret"})
)
def test_a_type_takes_tags_if_the_sdk_does(token):
    inputs = inspect.signature(_find_class(token)._internal_init).parameters

    assert catalogue.TYPES[token].takes_tags == ("tags" in inputs)


@pytest.mark.parametrize(
    ("token", "names", "path"),
    [
        ("resources:ResourceGroup", {}, ""),
        (
            "compute:VirtualMachine",
            {"vmName": "a"},
            "/providers/Microsoft.Compute/virtualMachines/a",
        ),
        (
            "network:Subnet",
            {"virtualNetworkName": "v", "subnetName": "s"},
            "/providers/Microsoft.Network/virtualNetworks/v/subnets/s",
        ),
    ],
)
def test_an_id_is_made_of_the_inputs(token, names, path):
    assert (
        catalogue.make_id(f"azure-native:{token}", {"resourceGroupName": "g", **names})
        == f"{_GROUP}{path}"
    )


@pytest.mark.parametrize(
    ("token", "names"),
    [("sql:Server", {}), ("compute:VirtualMachine", {"vmName": None})],
)
def test_an_unknown_type_or_name_has_no_id(token, names):
    assert (
        catalogue.make_id(f"azure-native:{token}", {"resourceGroupName": "g", **names})
        is None
    )


def test_an_id_is_parsed_into_type_and_names():
    text = f"{_GROUP}/providers/Microsoft.Network/virtualNetworks/v/subnets/s"

    assert catalogue.parse_id(text) == (
        "Microsoft.Network/virtualNetworks/subnets",
        ["v", "s"],
    )
    assert catalogue.parse_id(_GROUP) is None
    assert catalogue.parse_id("10.0.0.0/16") is None


def test_the_role_in_the_docs_is_current():
    assert (
        json.loads(goldens.ROLE.read_text(encoding="utf-8")) == catalogue.make_role()
    ), "`make goldens` writes it."


@pytest.mark.parametrize(
    "path",
    [
        "images/host",
        "galleries/ours/images/host",
        "galleries/ours/images/host/versions/1.0.0",
    ],
)
def test_the_role_reads_every_kind_of_image_that_a_host_may_have(path):
    image = f"{_SHARED}/providers/Microsoft.Compute/{path}"
    parsed = catalogue.parse_id(image)

    assert images.find_image(image) is not None
    assert parsed is not None
    assert f"{parsed[0]}/read" in catalogue.make_role()["Actions"]


def test_the_role_changes_only_the_types_of_the_catalogue_and_deployments():
    actions = catalogue.make_role()["Actions"]
    changed = {
        action.rpartition("/")[0]
        for action in actions
        if action.endswith(("/write", "/delete"))
    }

    assert changed - {type_.arm_type for type_ in catalogue.TYPES.values()} == {
        # `backup` creates them, and no program does.
        "Microsoft.Compute/snapshots",
        # `--admit` writes one rule alone.
        "Microsoft.Network/networkSecurityGroups/securityRules",
        # `check-alerts` sends them.
        "Microsoft.Insights/createNotifications",
        # Our provider creates them.
        "Microsoft.DataProtection/backupVaults/backupInstances",
        "Microsoft.DataProtection/backupVaults/backupPolicies",
        # In the names of rights, the type of a blob container lacks the name of its service.
        "Microsoft.Storage/storageAccounts/blobServices/containers",
        # The type of a record is one of its inputs.
        "Microsoft.Network/dnsZones/A",
        "Microsoft.Resources/deployments",
        "Microsoft.Resources/subscriptions/resourceGroups",
    }


@pytest.mark.parametrize(
    "part", ["registries", "registries/scopeMaps", "registries/tokens"]
)
def test_the_role_polls_each_operation_of_a_registry(part):
    # Azure's examples poll them after a creation and a deletion: ScopeMapCreate.json,
    # TokenDelete.json and others in azure-rest-api-specs.
    assert (
        f"Microsoft.ContainerRegistry/{part}/operationStatuses/read"
        in catalogue.make_role()["Actions"]
    )


def test_the_role_has_no_right_on_a_dns_zone_but_on_its_a_records():
    actions = catalogue.make_role()["Actions"]

    assert [action for action in actions if "/dnsZones" in action] == [
        "Microsoft.Network/dnsZones/A/delete",
        "Microsoft.Network/dnsZones/A/read",
        "Microsoft.Network/dnsZones/A/write",
    ]


def test_the_role_has_a_wildcard_only_for_action_groups_and_assigns_no_roles():
    actions = catalogue.make_role()["Actions"]

    assert [
        action for action in actions if "*" in action or "Authorization/role" in action
    ] == ["Microsoft.Insights/actionGroups/*"]


def test_the_guide_registers_every_provider(tmp_path, monkeypatch):
    (tmp_path / "role.json").symlink_to(checkout.ROOT / "docs/azure-role.json")
    monkeypatch.chdir(tmp_path)
    guide = (checkout.ROOT / "docs/azure.md").read_text(encoding="utf-8")
    (words,) = re.findall(r"for provider in (.+?); do az provider register", guide)

    registered = subprocess.run(
        ["sh", "-c", f"echo {words}"], check=True, capture_output=True, text=True
    ).stdout

    # Images with a plan also need the marketplace's.
    providers = {type_.arm_type.partition("/")[0] for type_ in catalogue.TYPES.values()}
    assert set(registered.split()) == {*providers, "Microsoft.MarketplaceOrdering"}

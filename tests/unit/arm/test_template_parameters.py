"""The parameters of a template: what differs between those who deploy it."""

import json
import re
import shlex
from typing import Any

import pytest

from azure_swarm.arm import template
from tests import variations
from tests.unit.arm import evaluator
from tests.unit.stacks import environments

pytestmark = pytest.mark.slow

_PARAMETERS: dict[str, Any] = {
    template.OPERATOR_KEY: "ssh-ed25519 OPERATOR",
    template.NETWORKS: ["198.51.100.7/32", "192.0.2.0/24"],
    "vaultOperatorSshKeyValue": "key",
    "vaultRegistryPasswordValue": "word",
}


def _make(name):
    return template.make_template(environments.deploy_judged(name).resources)


def _evaluate(name, group="ours", **parameters):
    return evaluator.evaluate(_make(name), group, {**_PARAMETERS, **parameters})


def _find_sources(resources, rule):
    groups = [
        resource
        for resource in resources
        if resource["type"] == "Microsoft.Network/networkSecurityGroups"
    ]
    rules = {
        rule["name"]: rule["properties"]
        for group in groups
        for rule in group["properties"]["securityRules"]
    }
    return rules[rule].get(
        "sourceAddressPrefixes", rules[rule].get("sourceAddressPrefix")
    )


def _find(resources, type_):
    return next(resource for resource in resources if resource["type"] == type_)


@pytest.mark.parametrize(
    ("name", "rule"),
    [
        ("dev", "operator-ssh"),
        ("everything", "operator-ssh"),
        ("everything", "operator-https"),
    ],
)
def test_operators_connect_from_the_networks_of_whoever_deploys(name, rule):
    assert _find_sources(_evaluate(name), rule) == ["198.51.100.7/32", "192.0.2.0/24"]


def test_a_premium_registry_admits_the_public_networks_and_the_hosts():
    registry = _find(
        _evaluate("everything", publicNetworks=["192.0.2.0/24"]),
        "Microsoft.ContainerRegistry/registries",
    )

    sources = ["192.0.2.0/24", "address-of-net-nat-ip"]
    rules = [{"action": "Allow", "value": source} for source in sources]
    assert registry["properties"]["networkRuleSet"] == {
        "defaultAction": "Deny",
        "ipRules": rules,
    }


def test_a_vault_admits_the_operators_networks_or_its_own():
    type_ = "Microsoft.KeyVault/vaults"
    default = _find(_evaluate("everything"), type_)["properties"]["networkAcls"]
    own = _find(_evaluate("everything", publicNetworks=[]), type_)["properties"][
        "networkAcls"
    ]

    assert default["ipRules"] == [
        {"value": "198.51.100.7/32"},
        {"value": "192.0.2.0/24"},
    ]
    assert own == {"bypass": "None", "defaultAction": "Deny", "ipRules": []}


@pytest.mark.parametrize(
    ("type_", "form"),
    [
        ("Microsoft.ContainerRegistry/registries", r"[a-zA-Z0-9]{5,50}"),
        ("Microsoft.KeyVault/vaults", r"[a-zA-Z](?!.*--)[a-zA-Z0-9-]{1,22}[a-zA-Z0-9]"),
    ],
)
def test_names_that_must_be_unique_in_azure_differ_between_groups(type_, form):
    names = {
        _find(_evaluate("everything", group), type_)["name"]
        for group in ("ours", "theirs")
    }

    assert len(names) == 2
    assert [name for name in names if not re.fullmatch(form, name)] == []


def test_a_unique_name_can_be_set():
    registry = _find(
        _evaluate("dev", registryName="own"), "Microsoft.ContainerRegistry/registries"
    )

    assert registry["name"] == "own"


def test_a_budget_begins_with_the_month_of_the_deployment():
    budget = _find(_evaluate("everything"), "Microsoft.Consumption/budgets")

    assert budget["properties"]["timePeriod"] == {"startDate": "2026-11-01"}
    assert (
        _make("everything")["parameters"]["budgetStart"]["defaultValue"]
        == "[utcNow('yyyy-MM-01')]"
    )


def test_a_template_without_vault_and_budget_has_no_parameters_for_them():
    assert (
        set(_make("dev")["parameters"])
        & {template.PUBLIC_NETWORKS, template.BUDGET_START}
        == set()
    )


@pytest.mark.parametrize("stack", environments.STACKS)
def test_only_the_operators_key_and_networks_are_required(stack):
    parameters = _make(stack)["parameters"]

    required = [
        name
        for name, parameter in parameters.items()
        if "defaultValue" not in parameter
    ]
    assert required == [template.OPERATOR_KEY, template.NETWORKS]
    assert all(
        parameter["metadata"]["description"].endswith(".")
        for parameter in parameters.values()
    )


def test_user_data_is_a_secure_parameter_and_empty_by_default():
    parameters = _make("dev")["parameters"]

    secure = {
        name: parameter["defaultValue"]
        for name, parameter in parameters.items()
        if parameter["type"] == "securestring"
    }
    assert secure == {
        "manager0UserData": "",
        "netJumpUserData": "",
        "worker0UserData": "",
        "worker1UserData": "",
    }


@pytest.mark.parametrize("name", variations.first(["dev", "prod", "everything"]))
def test_the_commands_set_every_required_parameter(name):
    *notes, _, deploy = template.make_commands(
        environments.deploy_judged(name).resources, "t.json"
    )

    words = shlex.split(deploy)
    in_command = {
        word.partition("=")[0] for word in words[words.index("--parameters") + 1 :]
    } - {"@t.secure.json"}
    files = [note.partition(": ")[2] for note in notes if note.startswith("# Write ")]
    in_file = {parameter for file in files for parameter in json.loads(file)}
    parameters = _make(name)["parameters"]
    assert in_command | in_file == {
        key for key, value in parameters.items() if "defaultValue" not in value
    }


def test_secrets_come_from_a_file_and_not_from_the_command_line():
    *_, note, _, deploy = template.make_commands(
        environments.deploy_judged("everything").resources, "t.json"
    )

    assert note == (
        '# Write t.secure.json, with mode 600: {"vaultOperatorSshKeyValue": {"value": "..."}, '
        '"vaultRegistryPasswordValue": {"value": "..."}}'
    )
    assert deploy.endswith(" @t.secure.json")
    assert "vault" not in deploy

"""The Azure part of an environment as an ARM template for an existing resource group, without any secret."""

import base64
import json
from collections.abc import Sequence
from typing import Any

import yaml

from azure_swarm import arm
from azure_swarm.arm import catalogue, expressions

LOCATION = "location"
OPERATOR_KEY = "operatorPublicKey"
NETWORKS = "operatorNetworks"
PUBLIC_NETWORKS = "publicNetworks"
BUDGET_START = "budgetStart"
_SCHEMA = (
    "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#"
)
_GROUP = "azure-native:resources:ResourceGroup"
_SECURITY_GROUP = "azure-native:network:NetworkSecurityGroup"
_VAULT = "azure-native:keyvault:Vault"
_REGISTRY = "azure-native:containerregistry:Registry"
_VAULT_SECRET = "azure-native:keyvault:Secret"
_BUDGET = "azure-native:consumption:Budget"
_SECURE = "securestring"
# How a shell supplies the parameters that have no default.
_SHELL_VALUES = {
    OPERATOR_KEY: '"$(cat ~/.ssh/id_ed25519.pub)"',
    NETWORKS: '"[\\"$(curl -s https://ifconfig.me)/32\\"]"',
}
_CLOUD_CONFIG = "#cloud-config\n"


def make_template(resources: Sequence[arm.Resource]) -> dict[str, Any]:
    """Return the template.

    Raises `UncoveredTypeError` for a type without an entry in the catalogue.
    """
    listed = list_resources(resources)
    names = expressions.Names(listed)
    machines = [resource for resource in listed if resource.token == catalogue.MACHINE]
    user_data = {
        machine.name: strip_identity(machine.inputs["osProfile"]["customData"])
        for machine in machines
    }
    # Hosts of one kind share their user-data.
    variables = {
        text: f"userData{index}"
        for index, text in enumerate(dict.fromkeys(user_data.values()), start=1)
    }
    templated = [
        _make_resource(
            resource, listed, names, variables.get(user_data.get(resource.name, ""), "")
        )
        for resource in listed
    ]
    _insert_parameters(templated)
    return {
        "$schema": _SCHEMA,
        "contentVersion": "1.0.0.0",
        "parameters": _declare_parameters(listed, names),
        "variables": {
            name: expressions.escape(text) for text, name in variables.items()
        },
        "resources": templated,
        "outputs": _make_outputs(listed, names),
    }


def format_template(resources: Sequence[arm.Resource]) -> str:
    """Return the template as JSON."""
    return json.dumps(make_template(resources), indent=2) + "\n"


def make_commands(resources: Sequence[arm.Resource], file: str) -> list[str]:
    """Return the commands that create the resource group and deploy the template to it.

    They set every parameter without a default. Secrets come from a file, since other
    users can see a command line.
    """
    group = next(resource.inputs for resource in resources if resource.token == _GROUP)
    name = group["resourceGroupName"]
    parameters = make_template(resources)["parameters"]
    required = {
        key: parameter["type"]
        for key, parameter in parameters.items()
        if "defaultValue" not in parameter
    }
    secure = {
        key: {"value": "..."} for key, type_ in required.items() if type_ == _SECURE
    }
    secure_file = f"{file.removesuffix('.json')}.secure.json"
    words = [f"{key}={_SHELL_VALUES[key]}" for key in required if key not in secure]
    words += [f"@{secure_file}"] if secure else []
    return [
        *(
            [f"# Write {secure_file}, with mode 600: {json.dumps(secure)}"]
            if secure
            else []
        ),
        f"az group create --name {name} --location {group['location']}",
        f"az deployment group create --resource-group {name} --template-file {file} "
        f"--parameters {' '.join(words)}",
    ]


def list_resources(resources: Sequence[arm.Resource]) -> list[arm.Resource]:
    """List the resources of a template.

    Hosts lose their generation, since a template does not replace them.
    """
    machines = {
        resource.name: resource.name.rpartition("-")[0]
        for resource in resources
        if resource.token == catalogue.MACHINE
    }
    return [
        arm.rename(resource, machines)
        for resource in arm.list_azure(resources)
        if resource.token != _GROUP
    ]


def strip_identity(custom_data: str) -> str:
    """Return the text of a host's user-data without its SSH identity and its name, which make it secret and unique.

    A host without an SSH identity generates its own keys.
    """
    text = base64.b64decode(custom_data).decode()
    if text.startswith(_CLOUD_CONFIG):
        document = yaml.safe_load(text)
        shared = {
            key: value
            for key, value in document.items()
            if key not in ("ssh_keys", "ssh_deletekeys")
        }
        return _CLOUD_CONFIG + yaml.safe_dump(shared, sort_keys=True)
    ignition = json.loads(text)
    for user in ignition["passwd"]["users"]:
        user.pop("sshAuthorizedKeys", None)
    files = ignition["storage"]["files"]
    # Azure's agent sets the name.
    own_files = ("/etc/ssh/ssh_host_", "/etc/hostname")
    ignition["storage"]["files"] = [
        file for file in files if not file["path"].startswith(own_files)
    ]
    return json.dumps(ignition, sort_keys=True)


def _declare_parameters(
    resources: Sequence[arm.Resource], names: expressions.Names
) -> dict[str, Any]:
    declare = expressions.declare
    tokens = {resource.token for resource in resources}
    parameters = {
        LOCATION: declare("The region of everything.", "[resourceGroup().location]"),
        OPERATOR_KEY: declare(
            "The SSH public key of those who may log in to the hosts."
        ),
    }
    if _SECURITY_GROUP in tokens:
        sentence = (
            "The networks from which operators are let in, such as 198.51.100.7/32."
        )
        parameters[NETWORKS] = declare(sentence, kind="array")
    if _VAULT in tokens or any(
        "networkRuleSet" in resource.inputs for resource in resources
    ):
        sentence = (
            "The networks that reach key vault and registry, which refuse private ones."
        )
        parameters[PUBLIC_NETWORKS] = declare(
            sentence, f"[{expressions.get_parameter(NETWORKS)}]", "array"
        )
    if _BUDGET in tokens:
        sentence = (
            "The first day of the budget's first month. "
            "Give the one that the budget has when you deploy again in "
            "another month: Azure refuses to change it."
        )
        # Azure refuses a new budget that begins before this month.
        parameters[BUDGET_START] = declare(sentence, "[utcNow('yyyy-MM-01')]")
    for resource in resources:
        type_ = catalogue.find_type(resource.token)
        unique = (
            f"[format('{type_.global_prefix}{{0}}', uniqueString(resourceGroup().id, "
            f"'{resource.name}'))]"
        )
        default = (
            unique if type_.global_prefix else resource.inputs[type_.name_inputs[-1]]
        )
        parameters[names.get_parameter(resource)] = declare(
            f"The name of a {type_.arm_type}.", default
        )
    for name in sorted(
        resource.name for resource in resources if resource.token == catalogue.MACHINE
    ):
        sentence = (
            f"User-data of {name} in base64, with a host key that you know; "
            "when empty, the host makes its own keys."
        )
        parameters[expressions.make_parameter_name(name, "UserData")] = declare(
            sentence, "", _SECURE
        )
    for secret in (
        resource for resource in resources if resource.token == _VAULT_SECRET
    ):
        sentence = f"What the key vault keeps as {secret.inputs['secretName']}."
        parameters[expressions.make_parameter_name(secret.name, "Value")] = declare(
            sentence, kind=_SECURE
        )
    return parameters


def _make_resource(
    resource: arm.Resource,
    resources: Sequence[arm.Resource],
    names: expressions.Names,
    user_data: str,
) -> dict[str, Any]:
    """Return the resource in the template.

    `user_data` names the variable for a machine whose parameter is empty.
    """
    type_ = catalogue.find_type(resource.token)
    dependencies = [
        item
        for item in resources
        if item is not resource and item.name in resource.depends_on
    ]
    references = sorted(
        f"[{names.make_own_reference(dependency)}]" for dependency in dependencies
    )
    scope = names.make_reference(resource.inputs.get(type_.scope, ""))
    own_user_data = expressions.get_parameter(
        expressions.make_parameter_name(resource.name, "UserData")
    )
    replacements = {
        "location": expressions.get_parameter(LOCATION),
        "keyData": expressions.get_parameter(OPERATOR_KEY),
        "computerName": expressions.get_parameter(names.get_parameter(resource)),
        "customData": (
            f"if(empty({own_user_data}), base64(variables('{user_data}')), "
            f"{own_user_data})"
        ),
        "tenantId": "subscription().tenantId",
    }
    if resource.inputs.get("location") == "global":
        # Resources such as alerts and DNS zones are in no region.
        del replacements["location"]
    if resource.token == _VAULT_SECRET:
        replacements["value"] = expressions.get_parameter(
            expressions.make_parameter_name(resource.name, "Value")
        )
    return {
        "type": type_.arm_type,
        "apiVersion": type_.api_version,
        "name": f"[{names.make_own_name(resource)}]",
        **({"scope": f"[{scope}]"} if scope else {}),
        **({"dependsOn": references} if references else {}),
        **expressions.convert(arm.make_body(resource), names, replacements),
    }


def _insert_parameters(resources: Sequence[dict[str, Any]]) -> None:
    """Replace the networks and the budget's month, which belong to whoever exported the template, with parameters."""

    def list_properties(token: str) -> list[dict[str, Any]]:
        type_ = catalogue.TYPES[token].arm_type
        return [
            resource["properties"]
            for resource in resources
            if resource["type"] == type_
        ]

    rules = [
        rule
        for group in list_properties(_SECURITY_GROUP)
        for rule in group["securityRules"]
    ]
    for rule in rules:
        # By HTTPS, operators connect to Azure Bastion.
        if rule["name"] in ("operator-ssh", "operator-https"):
            rule["properties"].pop("sourceAddressPrefix", None)
            rule["properties"].pop("sourceAddressPrefixes", None)
            rule["properties"]["sourceAddressPrefixes"] = (
                f"[{expressions.get_parameter(NETWORKS)}]"
            )
    for vault in list_properties(_VAULT):
        entry = "lambda('one', createObject('value', lambdaVariables('one')))"
        vault["networkAcls"]["ipRules"] = (
            f"[map({expressions.get_parameter(PUBLIC_NETWORKS)}, {entry})]"
        )
    for registry in list_properties(_REGISTRY):
        if "networkRuleSet" in registry:
            # The last rule lets the hosts in.
            way_out = registry["networkRuleSet"]["ipRules"][-1]["value"].strip("[]")
            entry = (
                "lambda('one', createObject('action', 'Allow', 'value', "
                "lambdaVariables('one')))"
            )
            sources = (
                f"concat({expressions.get_parameter(PUBLIC_NETWORKS)}, "
                f"createArray({way_out}))"
            )
            registry["networkRuleSet"]["ipRules"] = f"[map({sources}, {entry})]"
    for budget in list_properties(_BUDGET):
        budget["timePeriod"] = {
            "startDate": f"[{expressions.get_parameter(BUDGET_START)}]"
        }


def _make_outputs(
    resources: Sequence[arm.Resource], names: expressions.Names
) -> dict[str, Any]:
    outputs = {}
    for resource in resources:
        output = catalogue.find_type(resource.token).template_output
        if output is not None:
            value = f"[{names.make_output(resource, output[1])}]"
            outputs[expressions.make_parameter_name(resource.name, output[0])] = {
                "type": "string",
                "value": value,
            }
    return outputs

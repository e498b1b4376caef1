"""An ARM template inside a stack."""

import json
import pathlib

import pytest

from azure_swarm import arm
from azure_swarm.components import inputs
from azure_swarm.components.azure import arm_template
from tests.unit.components import samples

_STACK = "azure-native:resources:DeploymentStackAtResourceGroup"
_GROUP = "azure-native:resources:ResourceGroup"
_TEMPLATE = {
    "$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
    "parameters": {
        "size": {"type": "string"},
        "tier": {"type": "string", "defaultValue": "Basic"},
    },
    "resources": [],
}


@pytest.fixture
def file(tmp_path):
    """Return the path of a template with two parameters."""
    (tmp_path / "template.json").write_text(json.dumps(_TEMPLATE))
    return str(tmp_path / "template.json")


def _refusal(**args):
    return samples.refusal_on_network(arm_template.ArmTemplate, "old", args)


def _deploy(**args):
    return samples.deploy_on_network(arm_template.ArmTemplate, "old", args)


def test_the_resources_of_a_template_are_deleted_with_its_own_group(file):
    deployed = _deploy(file=file, parameters={"size": "S"})

    group = deployed.one(_GROUP, "old-group")
    stack = deployed.one(_STACK)
    assert group.inputs == {
        "resourceGroupName": "azure-swarm-dev-old",
        "location": "westeurope",
    }
    assert not group.protect
    # azure-native would delete the deployment stack and leave its resources. Deleting
    # their group removes both.
    assert stack.deleted_with == "old-group"
    assert stack.inputs == {
        "resourceGroupName": "azure-swarm-dev-old",
        "deploymentStackName": "old",
        "template": _TEMPLATE,
        "parameters": {"size": {"value": "S"}},
        "actionOnUnmanage": {
            "resources": "delete",
            "resourceGroups": "detach",
            "managementGroups": "detach",
        },
        "denySettings": {"mode": "none"},
    }


def test_the_body_of_a_deployment_stack_is_valid_for_azure(file):
    body = arm.make_body(_deploy(file=file, parameters={"size": "S"}).one(_STACK))

    assert body == {
        "properties": {
            "template": _TEMPLATE,
            "parameters": {"size": {"value": "S"}},
            "actionOnUnmanage": {
                "resources": "delete",
                "resourceGroups": "detach",
                "managementGroups": "detach",
            },
            "denySettings": {"mode": "none"},
        }
    }


def test_the_group_can_have_another_name_and_be_protected(file):
    deployed = _deploy(
        file=file, parameters={"size": "S"}, group_name="legacy", protect=True
    )

    group = deployed.one(_GROUP, "old-group")
    stack = deployed.one(_STACK)
    assert (
        group.inputs["resourceGroupName"]
        == stack.inputs["resourceGroupName"]
        == "legacy"
    )
    assert group.protect
    # A protected template must not be deleted silently with its group either.
    assert (stack.protect, stack.deleted_with) == (True, "")


@pytest.mark.parametrize("name", ["a b", "ends.", "", "x" * 91])
def test_an_invalid_group_name_is_refused(file, name):
    assert _refusal(file=file, group_name=name) == (
        "ArmTemplate 'old': group_name must be at most 90 letters, "
        f"digits and any of '._()-', not ending with '.'; got {inputs.show(name)}."
    )


def test_protection_must_be_true_or_false(file):
    assert (
        _refusal(file=file, protect="on")
        == "ArmTemplate 'old': protect must be true or false; got 'on'."
    )


def test_outputs_are_returned_without_their_types():
    assert arm_template.make_outputs({"a": {"type": "String", "value": "b"}}) == {
        "a": "b"
    }
    assert arm_template.make_outputs(None) == {}


def test_an_unknown_input_is_refused(file):
    assert _refusal(file=file, mode="Complete") == (
        "ArmTemplate 'old': every input must be one of file, group_name, network, "
        "parameters, protect; got 'mode'."
    )


@pytest.mark.parametrize("path", ["no-such-file.json", "README.md", "docs"])
def test_a_file_that_is_not_a_template_is_refused(path):
    sentence = _refusal(file=path)

    assert (
        sentence
        == f"ArmTemplate 'old': file must be the path of an ARM template in JSON; got {path!r}."
    )


def test_json_that_is_not_a_template_is_refused(tmp_path):
    path = tmp_path / "plain.json"
    path.write_text("{}")

    assert _refusal(file=str(path)).startswith(
        "ArmTemplate 'old': file must be the path of an ARM template in JSON; "
    )


def test_an_unknown_parameter_is_refused(file):
    assert _refusal(file=file, parameters={"size": "S", "sise": "S"}) == (
        "ArmTemplate 'old': every parameter must be one of size, tier; got 'sise'."
    )


def test_a_missing_parameter_is_refused(file):
    assert (
        _refusal(file=file)
        == "ArmTemplate 'old': parameter size must be given; got nothing."
    )


def test_the_templates_of_this_repository_are_accepted():
    template = pathlib.Path(__file__).parents[1] / "arm/golden/dev.json"
    parameters = {
        "operatorPublicKey": "ssh-ed25519 A",
        "operatorNetworks": ["198.51.100.7/32"],
    }
    deployed = samples.deploy_on_network(
        arm_template.ArmTemplate,
        "old",
        {"file": str(template), "parameters": parameters},
    )

    assert deployed.one(_STACK).inputs["parameters"] == {
        key: {"value": value} for key, value in parameters.items()
    }

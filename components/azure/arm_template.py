"""An existing ARM template inside a stack, in a resource group of its own."""

import json
import pathlib
from collections.abc import Iterator, Mapping
from typing import Annotated, Any, NotRequired, TypedDict

import pulumi
import pulumi_azure_native.resources as azure_resources

from azure_swarm import user_files
from azure_swarm.components import inputs, validators
from azure_swarm.components.azure import names, resources

# Azure's limit, in bytes.
_LARGEST_TEMPLATE = 4 * 1024**2


class ArmTemplateArgs(TypedDict):
    """Arguments of an `ArmTemplate`."""

    network: resources.Network
    """The network whose region the resource group is in."""
    file: str
    """The path of the template's JSON, relative to the project."""
    parameters: NotRequired[Mapping[str, pulumi.Input[Any]]]
    """The template's parameters; those without a default are required."""
    group_name: NotRequired[Annotated[str, validators.group_name]]
    """The resource group's name; default: derived from project, stack and logical name."""
    protect: NotRequired[bool]
    """Whether the group, and with it the template's resources, is protected from
    `destroy`; default no.
    """


class ArmTemplate(pulumi.ComponentResource):
    """A deployment stack in a resource group of its own.

    The deployment stack deletes what a newer template no longer contains. When it is
    destroyed, azure-native cannot tell Azure to delete the resources (`unmanageAction`
    is a query parameter of the request), so they go with the group. Resources that the
    template creates outside of the group stay.
    """

    outputs: pulumi.Output[dict[str, Any]]
    """The template's outputs, by name."""

    def __init__(
        self,
        name: str,
        args: ArmTemplateArgs,
        opts: pulumi.ResourceOptions | None = None,
    ) -> None:
        with inputs.Checks(f"ArmTemplate '{name}'") as checks:
            checks.check(ArmTemplateArgs, args)
            checks.require("name", name, validators.host_name()(name))
            template = read_template(args["file"])
            parameters = args.get("parameters", {})
            if not template:
                expected = "the path of an ARM template in JSON"
                checks.require("file", args["file"], expected)
            checks.refuse(list_conflicts(template, parameters))
        facts = {"file": args["file"]}
        super().__init__("azure-swarm:components:ArmTemplate", name, facts, opts)

        protect = args.get("protect", False)
        given_name = args.get("group_name")
        group = azure_resources.ResourceGroup(
            f"{name}-group",
            resource_group_name=given_name or names.make_group_name(name),
            location=args["network"].place.location,
            opts=resources.make_options(
                self,
                protect=protect,
                ignore_changes=() if given_name else ["resourceGroupName"],
            ),
        )
        deployment = azure_resources.DeploymentStackAtResourceGroup(
            name,
            resource_group_name=group.name,
            deployment_stack_name=name,
            template=template,
            parameters={key: {"value": value} for key, value in parameters.items()},
            action_on_unmanage={
                "resources": "delete",
                "resource_groups": "detach",
                "management_groups": "detach",
            },
            # Denials would apply to Pulumi, too, which deletes the group.
            deny_settings={"mode": "none"},
            opts=resources.make_options(self, group, protect=protect),
        )
        self.outputs = deployment.outputs.apply(make_outputs)
        self.register_outputs({"outputs": self.outputs})


def read_template(file: str) -> dict[str, Any]:
    """Return a template, or an empty one if the file contains none."""
    try:
        template = json.loads(user_files.read(pathlib.Path(file), _LARGEST_TEMPLATE))
    except (OSError, ValueError):
        return {}
    if not isinstance(template, dict):
        return {}
    return template if "deploymentTemplate.json" in str(template.get("$schema")) else {}


def list_conflicts(
    template: Mapping[str, Any],
    parameters: Mapping[str, Any],
) -> Iterator[inputs.Conflict]:
    """List unknown parameters, and missing ones that have no default."""
    declared: Mapping[str, Mapping[str, Any]] = template.get("parameters") or {}
    for key in sorted(set(parameters) - set(declared)):
        known = ", ".join(sorted(declared)) or "none"
        yield inputs.Conflict("every parameter", f"one of {known}", key)
    for key in sorted(set(declared) - set(parameters)):
        if "defaultValue" not in declared[key]:
            yield inputs.Conflict(f"parameter {key}", "given", None)


def make_outputs(outputs: Mapping[str, Mapping[str, Any]] | None) -> dict[str, Any]:
    """Return the values of a deployment's outputs, which ARM lists with their types."""
    return {key: output.get("value") for key, output in (outputs or {}).items()}

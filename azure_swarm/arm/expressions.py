"""The expressions of ARM templates: parameters, and references between resources."""

import re
from collections.abc import Mapping, Sequence
from typing import Any

from azure_swarm import arm
from azure_swarm.arm import catalogue


def make_parameter_name(name: str, suffix: str) -> str:
    """Return a logical name in camel case, with a suffix.

    manager-0-nic and Name give manager0NicName.
    """
    first, *others = re.split(r"[^a-zA-Z0-9]+", name)
    camel_case = first
    for word in others:
        camel_case += word[:1].upper() + word[1:]
    return camel_case + suffix


def get_parameter(name: str) -> str:
    """Return the expression of a parameter's value."""
    return f"parameters('{name}')"


def declare(
    description: str,
    default: Any = None,
    kind: str = "string",
) -> dict[str, Any]:
    """Return the declaration of a parameter. Without a default it is required."""
    declaration: dict[str, Any] = {"type": kind}
    if default is not None:
        declaration["defaultValue"] = default
    declaration["metadata"] = {"description": description}
    return declaration


def escape(text: str) -> str:
    """Escape text that Azure would evaluate as an expression."""
    return f"[{text}" if text.startswith("[") else text


class Names:
    """The parameters that name a template's resources, and references that use them."""

    def __init__(self, resources: Sequence[arm.Resource]) -> None:
        self._parameters = {
            _parse(resource): make_parameter_name(resource.name, "Name")
            for resource in resources
        }

        # The beginnings of the ids of the template's resources.
        prefixes = []
        for resource in resources:
            if "resourceGroupName" in resource.inputs:
                group = catalogue.make_group_id(resource.inputs["resourceGroupName"])
                prefixes.append(f"{group}/")
        self._prefixes = tuple(prefixes)

        # The expression for each value that Azure computes, such as an address.
        self.outputs: dict[str, str] = {}
        for resource in resources:
            output = catalogue.find_type(resource.token).template_output
            if output is None:
                continue
            _, path = output
            value = resource.outputs.get(path)
            if isinstance(value, str):
                self.outputs[value] = self.make_output(resource, path)

    def get_parameter(self, resource: arm.Resource) -> str:
        """Return the name of the parameter that holds a resource's name."""
        return self._parameters[_parse(resource)]

    def make_output(self, resource: arm.Resource, path: str) -> str:
        """Return the expression of what Azure computes for a resource."""
        return f"reference({self.make_own_reference(resource)}).{path}"

    def make_reference(self, text: str) -> str | None:
        """Return the expression of an id.

        Return None if the text is not the id of a resource in the template's group.
        """
        parsed = catalogue.parse_id(text)
        if parsed is None or not text.startswith(self._prefixes):
            return None
        arm_type, names = parsed
        words = [f"'{arm_type}'", *self._make_names(arm_type, names)]
        return f"resourceId({', '.join(words)})"

    def make_own_reference(self, resource: arm.Resource) -> str:
        """Return the expression of a resource's own id."""
        type_ = catalogue.find_type(resource.token)
        if not type_.scope:
            own_id = str(catalogue.make_id(resource.token, resource.inputs))
            return str(self.make_reference(own_id))

        scope_id = resource.inputs[type_.scope]
        scope = self.make_reference(scope_id) or "resourceGroup().id"
        name = get_parameter(self.get_parameter(resource))
        return f"extensionResourceId({scope}, '{type_.arm_type}', {name})"

    def make_own_name(self, resource: arm.Resource) -> str:
        """Return the expression of a resource's name.

        A child's name begins with its parent's.
        """
        names = self._make_names(*_parse(resource))
        if len(names) == 1:
            return names[0]
        placeholders = [f"{{{index}}}" for index in range(len(names))]
        form = "/".join(placeholders)
        arguments = ", ".join(names)
        return f"format('{form}', {arguments})"

    def _make_names(self, type_: str, names: Sequence[str]) -> list[str]:
        """Return the expressions of the names in an id.

        A resource of the template is named by its parameter, any other by plain text.
        """
        types = type_.split("/")
        expressions = []
        for index, name in enumerate(names):
            owner_type = "/".join(types[: index + 2])
            owner_names = tuple(names[: index + 1])
            parameter = self._parameters.get((owner_type, owner_names))
            if parameter is None:
                expressions.append(f"'{name}'")
            else:
                expressions.append(get_parameter(parameter))
        return expressions


def _parse(resource: arm.Resource) -> tuple[str, tuple[str, ...]]:
    """Return the type on Azure, and the names of the resource's parents and its own."""
    type_ = catalogue.find_type(resource.token)
    name_inputs = type_.name_inputs
    if type_.scope:
        name_inputs = name_inputs[-1:]
    names = tuple(str(resource.inputs[name]) for name in name_inputs)
    return type_.arm_type, names


def convert(
    value: Any,
    names: Names,
    replacements: Mapping[str, str],
    key: str = "",
) -> Any:
    """Convert a value from a request's body to its form in a template.

    Ids become references, and the text of each key in `replacements` becomes the
    expression given there.
    """
    if key == "tags":
        return {name: escape(value[name]) for name in sorted(value)}
    if isinstance(value, Mapping):
        return {
            name: convert(value[name], names, replacements, name)
            for name in sorted(value)
        }
    if isinstance(value, list):
        return [convert(item, names, replacements, key) for item in value]
    if not isinstance(value, str):
        return value

    expression = (
        replacements.get(key) or names.outputs.get(value) or names.make_reference(value)
    )
    if expression:
        return f"[{expression}]"
    return escape(value)

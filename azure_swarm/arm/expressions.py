"""The expressions of ARM templates: parameters, and references between resources."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from azure_swarm import arm
from azure_swarm.arm import catalogue


def make_parameter_name(name: str, suffix: str) -> str:
    """Return a logical name in camel case with a suffix: manager-0-nic and Name give manager0NicName."""
    first, *others = re.split(r"[^a-zA-Z0-9]+", name)
    return first + "".join(word[:1].upper() + word[1:] for word in others) + suffix


def get_parameter(name: str) -> str:
    """Return the expression of a parameter's value."""
    return f"parameters('{name}')"


def declare(
    description: str, default: Any = None, kind: str = "string"
) -> dict[str, Any]:
    """Return the declaration of a parameter. Without a default it is required."""
    defaults = {} if default is None else {"defaultValue": default}
    return {"type": kind, **defaults, "metadata": {"description": description}}


def escape(text: str) -> str:
    """Escape text that Azure would evaluate as an expression."""
    return f"[{text}" if text.startswith("[") else text


class Names:
    """The parameters that hold the names of a template's resources, and references that use these parameters."""

    def __init__(self, resources: Sequence[arm.Resource]) -> None:
        self._parameters = {
            _parse(resource): make_parameter_name(resource.name, "Name")
            for resource in resources
        }
        named = [
            resource.inputs
            for resource in resources
            if "resourceGroupName" in resource.inputs
        ]
        self._groups = tuple(
            f"{catalogue.make_group_id(inputs['resourceGroupName'])}/"
            for inputs in named
        )
        self._outputs = dict(self._list_outputs(resources))

    def get_parameter(self, resource: arm.Resource) -> str:
        """Return the name of the parameter that holds a resource's name."""
        return self._parameters[_parse(resource)]

    def _list_outputs(
        self, resources: Sequence[arm.Resource]
    ) -> Iterator[tuple[str, str]]:
        """List what Azure computes, such as addresses, with the expression that stands for it."""
        for resource in resources:
            _, path = catalogue.find_type(resource.token).template_output or ("", "")
            if isinstance(resource.outputs.get(path), str):
                yield resource.outputs[path], self.make_output(resource, path)

    def make_output(self, resource: arm.Resource, path: str) -> str:
        """Return the expression of what Azure computes for a resource."""
        return f"reference({self.make_own_reference(resource)}).{path}"

    def find_output(self, text: str) -> str | None:
        """Return the expression of a text that Azure computes for a resource of the template, or None."""
        return self._outputs.get(text)

    def make_reference(self, text: str) -> str | None:
        """Return the expression of an id, or None if the text is not the id of a resource in the template's group."""
        parsed = catalogue.parse_id(text)
        if parsed is None or not text.startswith(self._groups):
            return None
        words = [f"'{parsed[0]}'", *self._make_names(*parsed)]
        return f"resourceId({', '.join(words)})"

    def make_own_reference(self, resource: arm.Resource) -> str:
        """Return the expression of a resource's own id."""
        type_ = catalogue.find_type(resource.token)
        if not type_.scope:
            return str(
                self.make_reference(
                    str(catalogue.make_id(resource.token, resource.inputs))
                )
            )
        scope = (
            self.make_reference(resource.inputs[type_.scope]) or "resourceGroup().id"
        )
        return (
            f"extensionResourceId({scope}, '{type_.arm_type}', "
            f"{get_parameter(self.get_parameter(resource))})"
        )

    def make_own_name(self, resource: arm.Resource) -> str:
        """Return the expression of a resource's name. A child's name begins with its parent's."""
        names = self._make_names(*_parse(resource))
        form = "/".join(f"{{{index}}}" for index in range(len(names)))
        return names[0] if len(names) == 1 else f"format('{form}', {', '.join(names)})"

    def _make_names(self, type_: str, names: Sequence[str]) -> list[str]:
        """Return the names in an id: a parameter for each resource of the template, and text for the others."""
        types = type_.split("/")
        expressions = []
        for index, name in enumerate(names):
            owner = "/".join(types[: index + 2]), tuple(names[: index + 1])
            expressions.append(
                get_parameter(self._parameters[owner])
                if owner in self._parameters
                else f"'{name}'"
            )
        return expressions


def _parse(resource: arm.Resource) -> tuple[str, tuple[str, ...]]:
    """Return the type on Azure, and the names of the resource's parents and its own."""
    type_ = catalogue.find_type(resource.token)
    names = type_.name_inputs[-1:] if type_.scope else type_.name_inputs
    return type_.arm_type, tuple(str(resource.inputs[name]) for name in names)


def convert(
    value: Any, names: Names, replacements: Mapping[str, str], key: str = ""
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
        replacements.get(key) or names.find_output(value) or names.make_reference(value)
    )
    return f"[{expression}]" if expression else escape(value)

"""Passes Pulumi secrets and outputs into compose files, and hides secrets from previews."""

import base64
from collections.abc import Callable, Mapping
from typing import Any

import pulumi

from azure_swarm import values
from azure_swarm.components import inputs
from azure_swarm.components.swarm.variables import missing_outputs, stack_variables
from azure_swarm.compose import interpolation, pulumi_files, scalars, secret_texts

Variables = Mapping[str, str | int | pulumi.Output[Any]]
"""The values of compose interpolation variables, keyed by name."""

_Outputs = Mapping[str, pulumi.Input[Any]]
# Swarm evaluates the strings in these fields as Go templates.
_TEMPLATES = ("Env", "Mounts")


def make_environment(variables: Variables) -> interpolation.Variables:
    """Convert compose variables to strings, with placeholders for secrets and outputs.

    The conversion is needed because `pulumi config set` stores some values as numbers or
    booleans. A value that the stack stores encrypted is a secret, however it was passed.
    """
    if isinstance(variables, interpolation.Variables):
        return variables
    environment = interpolation.Variables()
    given = stack_variables.hide_encrypted(pulumi_files.drop_unset(variables))
    for name, value in given.items():
        placeholder = secret_texts.make_placeholder(name)
        if isinstance(value, pulumi.Output):
            environment.outputs[name] = value
            environment[name] = secret_texts.OutputText(placeholder)
        elif isinstance(value, inputs.Hidden) and value != "":
            environment.outputs[name] = value
            environment[name] = placeholder
        else:
            environment[name] = scalars.format_scalar(value)
    return environment


def hide(value: Any, outputs: _Outputs, quote: Callable[[str], str] = str) -> Any:
    """Return a spec with placeholders resolved and sensitive strings made Pulumi secrets."""
    if isinstance(value, dict):
        return {
            key: hide(item, outputs, _quote_template if key in _TEMPLATES else quote)
            for key, item in value.items()
        }
    if isinstance(value, list):
        return [hide(item, outputs, quote) for item in value]
    if not secret_texts.is_secret(value):
        return value

    def fill(part: str | secret_texts.Use) -> pulumi.Input[str]:
        if isinstance(part, str):
            return part
        if part.name not in outputs:
            return secret_texts.make_placeholder(part.name)
        given: pulumi.Output[Any] = pulumi.Output.from_input(outputs[part.name])
        return given.apply(lambda known: quote(missing_outputs.evaluate(part, known)))

    text = pulumi.Output.concat(*map(fill, secret_texts.split(value)))
    # Only a known text becomes a secret, so that a preview shows which texts are unknown.
    return pulumi.Output.unsecret(text).apply(pulumi.Output.secret)


def fill_data(data: pulumi.Input[str], outputs: _Outputs) -> pulumi.Input[str]:
    """Replace the placeholders in the base64 data of a config or secret with their values."""
    if not outputs or not isinstance(data, str):
        return data
    text = base64.b64decode(data).decode(errors="replace")
    if outputs.keys().isdisjoint(secret_texts.list_placeholders(text)):
        return data
    return encode(hide(text, outputs))


def encode(text: pulumi.Input[str]) -> pulumi.Output[str]:
    """Encode text as base64, for use as the data of a swarm config or secret."""
    known: pulumi.Output[str] = pulumi.Output.from_input(text)
    return known.apply(lambda text: base64.b64encode(text.encode()).decode())


def detach(
    data: pulumi.Input[str],
    options: pulumi.ResourceOptions,
) -> tuple[pulumi.Input[str], pulumi.ResourceOptions]:
    """Return a config's or secret's data and options, with its dependencies in `depends_on`.

    If Pulumi deletes a resource before replacing it, it first deletes each resource that one of
    its outputs could replace. Docker rejects that for an object that a service uses.
    """
    if not isinstance(data, pulumi.Output):
        return data, options

    async def list_sources() -> list[pulumi.Resource]:
        return list(await data.resources())

    content: Any = data.future(with_unknowns=True)
    detached: pulumi.Output[str] = pulumi.Output(
        set(), content, data.is_known(), data.is_secret()
    )
    sources: pulumi.Output[list[pulumi.Resource]] = pulumi.Output.from_input(
        list_sources()
    )
    return detached, options.merge(pulumi.ResourceOptions(depends_on=sources))


def list_secret_inputs(args: Mapping[str, Any]) -> list[str]:
    """List the names of the resource inputs that contain a sensitive string."""
    return [key for key in args if values.contains(args[key], secret_texts.is_secret)]


def _quote_template(text: str) -> str:
    return text.replace("{{", '{{"{{"}}')

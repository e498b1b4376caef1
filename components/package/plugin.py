"""Defines the Pulumi package: its schema and the function that constructs its components."""

from collections.abc import Mapping
from typing import Any

import pulumi

from azure_swarm import __version__
from azure_swarm.components.package import (
    arguments,
    component,
    environment,
    infrastructure,
    outputs,
    schema,
    workload,
)
from azure_swarm.providers.kit import constructor

COMPONENTS = (
    environment.Environment,
    infrastructure.Network,
    infrastructure.Host,
    infrastructure.Registry,
    workload.Swarm,
    workload.Application,
)


def make_package() -> constructor.Package:
    """Return the package's schema and component constructor, ready to serve to Pulumi."""
    described = schema.make_schema(__version__, COMPONENTS, [outputs.Node])
    return constructor.Package(described, construct)


def construct(
    token: str,
    name: str,
    given: Mapping[str, Any],
    opts: pulumi.ResourceOptions,
) -> constructor.Constructed:
    """Declare a component of the given Pulumi type, and return it with its outputs."""
    kinds: dict[str, Any] = {component.make_token(kind): kind for kind in COMPONENTS}
    if token not in kinds:
        raise pulumi.RunError(
            f"The type must be one of {', '.join(kinds)}; got '{token}'."
        )

    kind = kinds[token]
    made = kind(name, arguments.read(kind, name, given), opts)
    made.register_outputs(made.outputs)
    return made, made.outputs

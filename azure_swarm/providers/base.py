"""The base classes of an SDK, which is the side of a provider that programs use.

Property names are snake_case there and camelCase on the wire. The keys of nested values
(`spec`, `labels`) belong to the engine or to the user and stay as they are. Options
that name properties (`ignore_changes`, `replace_on_changes`) take wire names:
`registryAuth`, `spec.Mode`.
"""

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

import pulumi

from azure_swarm import plugins


def make_wire_name(name: str) -> str:
    """Return `caPrivateKey` for `ca_private_key`."""
    first, *others = name.split("_")
    return first + "".join(word.capitalize() for word in others)


def make_inputs(
    args: Mapping[str, Any],
    secrets: Sequence[str],
) -> dict[str, Any]:
    """Return the arguments by wire name; those in `secrets` become secret."""
    inputs = {}
    for name, value in args.items():
        if value is None:
            continue
        if name in secrets:
            value = pulumi.Output.secret(value)
        inputs[make_wire_name(name)] = value
    return inputs


class Resource(pulumi.CustomResource):
    """A resource of the provider; the annotations of its class are its outputs."""

    token: ClassVar[str]
    secret_inputs: ClassVar[Sequence[str]] = ()
    secret_outputs: ClassVar[Sequence[str]] = ()

    def __init__(
        self,
        name: str,
        args: Mapping[str, Any],
        opts: pulumi.ResourceOptions | None,
    ) -> None:
        plugins.provide()
        annotations = type(self).__annotations__
        wire_names = {output: make_wire_name(output) for output in annotations}
        secrets = [wire_names[output] for output in self.secret_outputs]
        secret_options = pulumi.ResourceOptions(additional_secret_outputs=secrets)

        inputs = make_inputs(args, self.secret_inputs)
        # Pulumi resolves only the outputs that are declared among the inputs.
        inputs.update(dict.fromkeys(wire_names.values()))
        options = pulumi.ResourceOptions.merge(opts, secret_options)
        super().__init__(self.token, name, inputs, options)

        for output, wire_name in wire_names.items():
            value = self.__dict__[wire_name]
            if annotations[output] == pulumi.Output[int]:
                # On the wire, every number is a float.
                value = value.apply(int)
            setattr(self, output, value)


class Provider(pulumi.ProviderResource):
    """The configuration of a provider.

    A change updates it in place and affects no resource. It has no version: the plugin
    is that of the program's own azure-swarm.
    """

    token: ClassVar[str]
    secret_inputs: ClassVar[Sequence[str]] = ()

    def __init__(
        self,
        name: str,
        args: Mapping[str, Any],
        opts: pulumi.ResourceOptions | None,
    ) -> None:
        plugins.provide()
        inputs = make_inputs(args, self.secret_inputs)
        super().__init__(self.token, name, inputs, opts)

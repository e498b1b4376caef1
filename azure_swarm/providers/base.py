"""What the classes of an SDK have in common. The SDK is the side of a provider that programs use.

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


def make_inputs(args: Mapping[str, Any], secrets: Sequence[str]) -> dict[str, Any]:
    """Return the arguments by wire name; those in `secrets` become secret."""
    return {
        make_wire_name(name): pulumi.Output.secret(value) if name in secrets else value
        for name, value in args.items()
        if value is not None
    }


class Resource(pulumi.CustomResource):
    """A resource of the provider; the annotations of its class are its outputs."""

    token: ClassVar[str]
    secret_inputs: ClassVar[Sequence[str]] = ()
    secret_outputs: ClassVar[Sequence[str]] = ()

    def __init__(
        self, name: str, args: Mapping[str, Any], opts: pulumi.ResourceOptions | None
    ) -> None:
        plugins.provide()
        outputs = {
            output: make_wire_name(output) for output in type(self).__annotations__
        }
        secrets = pulumi.ResourceOptions(
            additional_secret_outputs=[
                outputs[output] for output in self.secret_outputs
            ]
        )
        super().__init__(
            self.token,
            name,
            # Pulumi resolves only the outputs that are declared among the inputs.
            {
                **make_inputs(args, self.secret_inputs),
                **dict.fromkeys(outputs.values()),
            },
            pulumi.ResourceOptions.merge(opts, secrets),
        )
        for output, wire_name in outputs.items():
            value = self.__dict__[wire_name]
            # On the wire, every number is a float.
            whole = type(self).__annotations__[output] == pulumi.Output[int]
            setattr(self, output, value.apply(int) if whole else value)


class Provider(pulumi.ProviderResource):
    """The configuration of a provider. A change updates it in place and affects no resource.

    It has no version: the plugin is that of the program's own azure-swarm.
    """

    token: ClassVar[str]
    secret_inputs: ClassVar[Sequence[str]] = ()

    def __init__(
        self, name: str, args: Mapping[str, Any], opts: pulumi.ResourceOptions | None
    ) -> None:
        plugins.provide()
        super().__init__(self.token, name, make_inputs(args, self.secret_inputs), opts)

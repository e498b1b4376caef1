"""Reads the outputs of another stack, which `Cluster.export` has set."""

from typing import Any

import pulumi

from azure_swarm.components.registry import copied_image
from azure_swarm.providers.swarm import sdk


def read_images(stack: str) -> copied_image.ImageSource:
    """Return the images that another stack of this project has exported.

    A failed `up` changes no outputs (`failures.prevent_deletes`), so they name no image
    that did not work.
    """
    name = "/".join([pulumi.get_organization(), pulumi.get_project(), stack])
    source = pulumi.StackReference("images-from", stack_name=name)
    # A stack has no outputs until an `up` has succeeded.
    images = source.get_output("images").apply(lambda value: value or {})
    login = source.get_output("registryLogin").apply(lambda value: value or {})

    # The provider leads to a registry that only the other stack's hosts reach. For any
    # other registry, it has no configuration.
    access = source.get_output("access").apply(
        lambda known: known if known and known.get("forwards") else {}
    )

    def read(name: str) -> pulumi.Output[Any]:
        return access.apply(lambda known: known.get(name))

    def if_needed(value: Any) -> pulumi.Output[Any]:
        both = pulumi.Output.all(access, value)
        return both.apply(lambda known: known[1] if known[0] else None)

    args: sdk.ProviderArgs = {
        "user": read("user"),
        "operator_private_key": if_needed(source.get_output("operatorKey")),
        "ca_public_key": read("caPublicKey"),
        "managers": if_needed([]),
        "jump_host": read("jumpHost"),
        "jump_name": read("jumpName"),
        "proxy_command": read("proxyCommand"),
        "addresses": read("addresses"),
        "forwards": read("forwards"),
    }
    provider = sdk.Provider("images-from", args)
    return copied_image.ImageSource(make_title(stack), images, login, provider)


def make_title(stack: str) -> str:
    """Return the name of the `ImageSource` for a stack."""
    return f"stack {stack}"

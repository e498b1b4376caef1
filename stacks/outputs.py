"""The outputs of a stack, for people, for tools/, and for other programs through a StackReference."""

from typing import Any

import pulumi

from azure_swarm.components import cluster
from azure_swarm.components.registry import blob_registry, copied_image
from azure_swarm.providers.swarm import sdk
from stacks.settings import MONITORING

INGRESS = "ingress"
NODES = "nodes"
REGISTRY = "registry"
STACKS = "stacks"
IMAGES = "images"
REGISTRY_LOGIN = "registryLogin"
OPERATOR_KEY = "operatorKey"
UNLOCK_KEY = "unlockKey"
ACCESS = "access"


def export(deployed: cluster.Cluster) -> None:
    """Export the outputs."""
    access = deployed.network.access
    members = deployed.swarm.members
    registry = deployed.registry
    # Only hosts reach the address from which they pull.
    blobs = registry if isinstance(registry, blob_registry.BlobRegistry) else None
    pulumi.export(NODES, members)
    pulumi.export(REGISTRY, deployed.registry.server)
    pulumi.export(INGRESS, deployed.urls)
    pulumi.export(
        STACKS, {name: stack.images for name, stack in deployed.applications.items()}
    )
    pulumi.export(
        IMAGES,
        _list_images(
            deployed, blobs.push_login["serveraddress"] if blobs else registry.server
        ),
    )
    pulumi.export(
        REGISTRY_LOGIN,
        pulumi.Output.secret(blobs.push_login if blobs else registry.pull_login),
    )
    pulumi.export(OPERATOR_KEY, pulumi.Output.secret(access.operator_private_key))
    pulumi.export(UNLOCK_KEY, pulumi.Output.secret(deployed.swarm.swarm.unlock_key))
    pulumi.export(
        ACCESS,
        {
            "user": access.user,
            "caPublicKey": access.ca_public_key,
            "jumpHost": access.jump_host or "",
            "jumpName": access.jump_name or "",
            "proxyCommand": access.proxy_command or "",
            "forwards": blobs.forwards if blobs else {},
            "addresses": {
                **{member["name"]: member["privateIp"] for member in members},
                **(blobs.addresses if blobs else {}),
            },
        },
    )


def _list_images(
    deployed: cluster.Cluster, server: pulumi.Input[str]
) -> dict[str, pulumi.Output[str]]:
    """Return the images that other stacks may run, with the server by which operators reach them.

    Each stack builds the images of its monitoring itself.
    """
    stacks = [
        stack for name, stack in deployed.applications.items() if name != MONITORING
    ]
    return {
        service: pulumi.Output.concat(
            server, "/", image.apply(lambda text: text.partition("/")[2])
        )
        for stack in stacks
        for service, image in stack.built_images.items()
    }


def read_images(stack: str) -> copied_image.ImageSource:
    """Return the images that another stack of this project runs.

    A failed `up` changes no outputs (`failures.prevent_deletes`), so they name no image
    that did not work.
    """
    name = "/".join([pulumi.get_organization(), pulumi.get_project(), stack])
    source = pulumi.StackReference("images-from", stack_name=name)
    # A stack has no outputs until an `up` has succeeded.
    images, login = (
        source.get_output(output).apply(lambda value: value or {})
        for output in (IMAGES, REGISTRY_LOGIN)
    )
    return copied_image.ImageSource(f"stack {stack}", images, login, _connect(source))


def _connect(source: pulumi.StackReference) -> sdk.Provider:
    """Return the way to another stack's registry if only hosts reach that, else a provider without a configuration."""
    access = source.get_output(ACCESS).apply(
        lambda known: known if known and known.get("forwards") else {}
    )

    def read(name: str) -> pulumi.Output[Any]:
        return access.apply(lambda known: known.get(name))

    def add(value: Any) -> pulumi.Output[Any]:
        return pulumi.Output.all(access, value).apply(
            lambda known: known[1] if known[0] else None
        )

    args: sdk.ProviderArgs = {
        "user": read("user"),
        "operator_private_key": add(source.get_output(OPERATOR_KEY)),
        "ca_public_key": read("caPublicKey"),
        "managers": add([]),
        "jump_host": read("jumpHost"),
        "jump_name": read("jumpName"),
        "proxy_command": read("proxyCommand"),
        "addresses": read("addresses"),
        "forwards": read("forwards"),
    }
    return sdk.Provider("images-from", args)

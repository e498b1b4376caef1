"""The outputs of a stack: for people, for tools/, and for other programs."""

from typing import Any

import pulumi

from azure_swarm import sites
from azure_swarm.components import cluster
from azure_swarm.components.registry import blob_registry, copied_image
from azure_swarm.providers.swarm import sdk
from azure_swarm.stacks.settings import MONITORING

INGRESS = "ingress"
SITES = "sites"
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
    addresses = {member["name"]: member["privateIp"] for member in members}

    # Operators and other stacks reach a registry of blobs by another address than hosts.
    registry = deployed.registry
    server: pulumi.Input[str] = registry.server
    login = registry.pull_login
    forwards: pulumi.Input[dict[str, str]] = {}
    if isinstance(registry, blob_registry.BlobRegistry):
        server = registry.push_login["serveraddress"]
        login = registry.push_login
        forwards = registry.forwards
        addresses.update(registry.addresses)

    built_in = [MONITORING]
    served = []
    if deployed.sites is not None:
        built_in.append(sites.APPLICATION)
        for site in deployed.sites.routes.sites:
            served.append({"url": site.url, "service": site.service})

    stacks = {}
    images = {}
    for name, stack in deployed.applications.items():
        stacks[name] = stack.images
        if name in built_in:
            # Each stack builds these images itself.
            continue
        for service, image in stack.built_images.items():
            path = image.apply(lambda reference: reference.partition("/")[2])
            images[service] = pulumi.Output.concat(server, "/", path)

    pulumi.export(NODES, members)
    pulumi.export(REGISTRY, registry.server)
    pulumi.export(INGRESS, deployed.urls)
    pulumi.export(SITES, served)
    pulumi.export(STACKS, stacks)
    pulumi.export(IMAGES, images)
    pulumi.export(REGISTRY_LOGIN, pulumi.Output.secret(login))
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
            "forwards": forwards,
            "addresses": addresses,
        },
    )


def read_images(stack: str) -> copied_image.ImageSource:
    """Return the images that another stack of this project runs.

    A failed `up` changes no outputs (`failures.prevent_deletes`), so they name no image
    that did not work.
    """
    name = "/".join([pulumi.get_organization(), pulumi.get_project(), stack])
    source = pulumi.StackReference("images-from", stack_name=name)
    # A stack has no outputs until an `up` has succeeded.
    images = source.get_output(IMAGES).apply(lambda value: value or {})
    login = source.get_output(REGISTRY_LOGIN).apply(lambda value: value or {})

    # The provider leads to a registry that only the other stack's hosts reach. For any
    # other registry, it has no configuration.
    access = source.get_output(ACCESS).apply(
        lambda known: known if known and known.get("forwards") else {}
    )

    def read(name: str) -> pulumi.Output[Any]:
        return access.apply(lambda known: known.get(name))

    def if_needed(value: Any) -> pulumi.Output[Any]:
        both = pulumi.Output.all(access, value)
        return both.apply(lambda known: known[1] if known[0] else None)

    args: sdk.ProviderArgs = {
        "user": read("user"),
        "operator_private_key": if_needed(source.get_output(OPERATOR_KEY)),
        "ca_public_key": read("caPublicKey"),
        "managers": if_needed([]),
        "jump_host": read("jumpHost"),
        "jump_name": read("jumpName"),
        "proxy_command": read("proxyCommand"),
        "addresses": read("addresses"),
        "forwards": read("forwards"),
    }
    provider = sdk.Provider("images-from", args)
    return copied_image.ImageSource(f"stack {stack}", images, login, provider)

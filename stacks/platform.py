"""Deploys an environment: the cluster that the settings describe, and what belongs to the stack as a whole."""

import pulumi

from azure_swarm import transformations
from azure_swarm.components import cluster, options, validators
from azure_swarm.components.azure import lock
from azure_swarm.components.registry import existing_registry
from stacks import extras, outputs
from stacks.settings import Settings


def deploy(settings: Settings) -> None:
    """Declare an environment: network, hosts, swarm, registry, applications."""
    transformations.drop_version_aliases()
    declared = transformations.collect_resources()
    transformations.add_tags(settings.stack.tags)
    for warning in settings.list_warnings():
        pulumi.warn(warning)
    if any(options.list_lockouts(settings.access)):
        command = validators.allow_own_address(pulumi.get_stack())
        pulumi.warn(
            f"operatorNetworks lets nobody in. To allow your own address, run: {command}"
        )
    # Without a name, since a stack has only one.
    deployed = cluster.Cluster("", make_arguments(settings))
    extras.create_extras(settings, deployed)
    lock.StackLock("stack-lock", declared, protect=settings.stack.protect)
    outputs.export(deployed)


def make_arguments(settings: Settings) -> cluster.ClusterArgs:
    """Return the arguments of the cluster.

    To use another kind of registry, add it here as `registry`.
    """
    args: cluster.ClusterArgs = {
        "access_options": settings.access,
        "applications": settings.stack.compose_files,
        "hosts": settings.cluster.hosts,
        "network_options": settings.network,
        "host_options": settings.hosts,
        "registry_options": settings.registry,
        "image_digests": settings.stack.image_digests,
        "registry_accounts": settings.stack.registry_accounts,
        "mirrored_images": settings.stack.mirrored_images,
        "registry_authorities": settings.stack.registry_authorities,
        "zones": settings.cluster.zones,
        "max_unavailable": settings.cluster.max_unavailable,
        "resolve_image": settings.cluster.resolve_image,
        "require_digests": settings.cluster.require_digests,
        "storage_source": settings.cluster.storage_source,
        "storage_disk_gib": settings.cluster.storage_disk_gib,
        "allow_data_loss": settings.cluster.allow_data_loss,
        "autolock": settings.cluster.autolock,
        "token_rotation": settings.cluster.token_rotation,
        "tcp_keepalive": settings.stack.tcp_keepalive,
        "allow_outside": settings.stack.compose_allow_outside,
        "protect": settings.stack.protect,
        # `deploy` has one for the whole stack.
        "stack_lock": False,
    }
    if settings.stack.images_from:
        args["images_from"] = outputs.read_images(settings.stack.images_from)
    if settings.cluster.availability_sets and not settings.cluster.zones:
        args["fault_domains"] = settings.cluster.fault_domains
    if server := settings.stack.registry_server:
        args["registry"] = existing_registry.ExistingRegistry(
            "registry",
            {"server": server, "account": settings.stack.registry_accounts[server]},
        )
    return args

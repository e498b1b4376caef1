"""Deploys an environment: the cluster that the settings describe, and its extras."""

import pulumi

from azure_swarm import transformations
from azure_swarm.components import cluster, cluster_settings, options, validators
from azure_swarm.components.azure import lock
from azure_swarm.stacks import extras, outputs
from azure_swarm.stacks.settings import MONITORING, Settings


def deploy(settings: Settings) -> cluster.Cluster:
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

    # The cluster needs no name prefix, because it is the only cluster in this stack.
    deployed = cluster.Cluster("", make_arguments(settings))
    extras.create_extras(settings, deployed)
    everything: pulumi.Output[list[pulumi.Resource]]
    everything = pulumi.Output.from_input(_wait_for_all(declared))
    lock.StackLock("stack-lock", everything, protect=settings.cluster["protect"])
    deployed.export(built_everywhere=[MONITORING])
    return deployed


async def _wait_for_all(declared: list[pulumi.Resource]) -> list[pulumi.Resource]:
    """Wait until all declared resources are registered, and return them.

    The result includes resources that the program adds to the list in the meantime.
    """
    for resource in declared:
        await resource.urn.future()
    return declared


def make_arguments(settings: Settings) -> cluster.ClusterArgs:
    """Convert the stack's settings to the arguments of its `Cluster`.

    To use another kind of registry, add it here as `registry`.
    """
    args = cluster_settings.make_arguments(settings, "registry")
    # `deploy` declares a single `StackLock` for the whole stack.
    args["stack_lock"] = False
    if settings.stack.images_from:
        args["images_from"] = outputs.read_images(settings.stack.images_from)
    return args

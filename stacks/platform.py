"""Deploys an environment: the cluster that the settings describe, and its extras."""

import pulumi

from azure_swarm import arm, program_runs, transformations
from azure_swarm.components import (
    cluster,
    cluster_settings,
    inputs,
    options,
    validators,
)
from azure_swarm.components.azure import lock
from azure_swarm.stacks import extras, notifications, outputs, values
from azure_swarm.stacks.settings import MONITORING, Settings


def watch_resources(settings: Settings) -> list[pulumi.Resource]:
    """Tag the resources that are declared from now on, and collect them in the returned list.

    A second call returns the same list.
    """
    watched = _list_watched()
    if not watched:
        transformations.drop_version_aliases()
        watched.append(transformations.collect_resources())
        transformations.add_tags(settings.stack.tags)
    return watched[0]


@program_runs.once
def _list_watched() -> list[list[pulumi.Resource]]:
    return []


def deploy(
    settings: Settings,
    given: values.ProgramValues | None = None,
) -> cluster.Cluster:
    """Declare an environment: network, hosts, swarm, registry, applications."""
    declared = watch_resources(settings)

    for warning in settings.list_warnings():
        pulumi.warn(warning)
    notifications.report_gaps(settings)
    if any(options.list_lockouts(settings.access)):
        command = validators.allow_own_address(pulumi.get_stack())
        pulumi.warn(
            "operatorNetworks does not allow anyone to connect to the hosts. "
            f"To allow your own IP address, run: {command}"
        )

    args = make_arguments(settings)
    if given is not None:
        inputs.check("stacks.main()", cluster.ClusterInputs, vars(given))
        given.add_to(args)
        # Pulumi waits for every output, including one that nothing uses.
        _: pulumi.Output[None]
        _ = pulumi.Output.from_input(_warn_of_unwatched(given, declared))

    # The cluster needs no name prefix, because it is the only cluster in this stack.
    deployed = cluster.Cluster("", args)
    extras.create_extras(settings, deployed)
    record = deployed.swarm.record.as_dependency
    parts = pulumi.Output.all(_wait_for_all(declared), record)
    everything = parts.apply(lambda known: [*known[0], known[1]])
    lock.StackLock("stack-lock", everything, protect=settings.cluster["protect"])
    deployed.export(built_everywhere=[MONITORING])
    return deployed


async def _warn_of_unwatched(
    given: values.ProgramValues,
    declared: list[pulumi.Resource],
) -> None:
    """Warn of Azure resources that miss the stack's tags and destroy protection.

    These resources were declared before `stacks.prepare`. Only those that supply a compose
    variable or secret are found.
    """
    sources = await pulumi.Output.all(*given.list_outputs().values()).resources()
    names = [
        resource.pulumi_resource_name
        for resource in sources.difference(declared)
        if resource.pulumi_resource_type.startswith(arm.AZURE)
    ]
    for name in sorted(names):
        pulumi.warn(
            f"Resource '{name}' is missing the stack's tags and protection. "
            "Call stacks.prepare() before you declare it."
        )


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
    groups = ("backups", "vault", "budget", "logs", "outages")
    shared = {group: getattr(settings, group) for group in groups}
    args["extras"] = shared | {"lock": settings.stack.lock}
    if settings.stack.images_from:
        args["images_from"] = outputs.read_images(settings.stack.images_from)
    return args
